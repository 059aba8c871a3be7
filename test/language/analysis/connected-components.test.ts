/** Tests that dependencies are inferred separately for each connected component of a program. */
import { expect, test } from 'vitest';
import { connectedComponentOf } from '../../../src/language/analysis/dependencies/connected-components.ts';
import {
  equationsOf,
  inferDependencies,
} from '../../../src/language/analysis/dependencies/inference.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { programOf } from '../../support/protocols.ts';

const service = (at: number): string => `role r${at} {
  relation last${at}(c: client, id: int) key (c)
  last${at}(c, id) :- ask${at}(c, id)
  pass${at}@s(c, id) :~ last${at}(c, id), s${at}(s)
}
role s${at} {
  relation seen${at}(c: client, id: int)
  seen${at}(c, id) :- pass${at}(c, id)
  reply${at}@c(id) :~ seen${at}(c, id)
}
channel ask${at}(c: client, id: int): client -> r${at}
channel pass${at}(c: client, id: int): r${at} -> s${at}
channel reply${at}(id: int): s${at} -> client
`;
const program = (...services: readonly number[]): Program =>
  programOf({ name: 'p.ir', text: `role client external\n${services.map(service).join('')}` });

const names = (found: ReturnType<typeof connectedComponentOf>): readonly string[] =>
  [...found.roles, ...found.channels].map((each) => each.name);

test('a connected component contains the connected roles and their channels', () => {
  const two = program(0, 1);
  const mine = ['r1', 's1', 'ask1', 'pass1', 'reply1'];
  expect(names(connectedComponentOf(two, 'pass1'))).toEqual(mine);
  const [role] = two.roles.filter((each) => each.name === 's1');
  expect(role === undefined ? [] : names(connectedComponentOf(two, role))).toEqual(mine);
  expect(names(connectedComponentOf(two, 'nothing'))).toEqual([]);
});

test('a connected component has the same dependencies alone as in a larger program', () => {
  const both = inferDependencies(program(0, 1));
  const alone = inferDependencies(program(1));
  const places = [
    ['r1', 'last1'],
    ['r1', 'ask1'],
    ['s1', 'pass1'],
    ['s1', 'seen1'],
    ['client', 'reply1'],
  ] as const;
  for (const [role, relation] of places) {
    const found = equationsOf(both, role, relation, 'tick');
    expect(found).toEqual(equationsOf(alone, role, relation, 'tick'));
  }
  expect(equationsOf(both, 'r1', 'last1', 'tick').length).toBeGreaterThan(0);
  expect(equationsOf(both, 'r1', 'last0', 'tick')).toEqual([]);
});
