/** The simulator checks each declared dependency in the sense in which the optimizer assumes it. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import { describeBrokenDependency } from '../../../src/engine/sim/dependency-monitor.ts';
import { defaultSimulationOptions, simulate } from '../../../src/engine/sim/simulate.ts';
import {
  determines,
  inferDependencies,
} from '../../../src/language/analysis/dependencies/inference.ts';
import { root } from '../../support/files.ts';
import { load } from '../verify/support.ts';

function broken(text: string, functions: ExternalFunctions = {}): readonly string[] {
  const result = simulate(load(text), { ...defaultSimulationOptions, commands: 40, functions });
  return result.brokenDependencies
    .map(describeBrokenDependency)
    .map(({ relation, dependency }) => `${relation} ${dependency}`);
}

const echo = ({ top = '', inside = '', request = '', reply = '', value = 'id' }): string => `
${top}
role client external
role server[2] {
  ${inside}
  response@c(id, ${value}) :~ request(c, id)
}
channel request(c: client, id: int): client -> server ${request}
channel response(id: int, x: int): server -> client ${reply}
workload { issue request(me, id) to server until response(id, _) }
`;

test('a dependency of a channel ranges over all ticks', () => {
  const text = readFileSync(join(root, 'test/cases/wrong-plans/declared-fd-trusted.ir'), 'utf8');
  expect(broken(text)).toEqual(['put fd (user -> shelf)']);
});

test.each([
  [{ request: 'key (c)' }, ['request key (c)']],
  [{ request: 'key (c, id)', reply: 'key (id)' }, []],
  [{ reply: 'key (x)', value: 'id % 2' }, ['response key (x)']],
  [{ inside: 'static t(k: int, v: int) key (k) { (1, 2), (1, 3) }' }, ['t key (k)']],
  [{ inside: 'relation r(c: client, id: int) key (c)  r(c, id) :- request(c, id)' }, []],
])('%j breaks %j', (parts, expected) => {
  expect(broken(echo(parts))).toEqual(expected);
});

test('the calls of an extern function are checked for its declarations and for purity', () => {
  const text = echo({ top: 'function f(x: int): int extern fd (result -> x)', value: 'f(id / 2)' });
  let calls = 0;
  expect(broken(text, { f: (x) => x })).toEqual([]);
  expect(broken(text, { f: () => 0 })).toEqual(['f fd (result -> x)']);
  expect(broken(text, { f: () => calls++ })).toEqual(['f fd (x -> result)']);
});

test.each([
  ['extern', true],
  ['= x % 2', false],
])('the dependency of a function `%s` is assumed: %s', (body, isAssumed) => {
  const top = `function f(x: int): int ${body} fd (result -> x)`;
  const program = load(
    echo({ top, inside: 'relation r(x: int, y: int)  r(id, f(id)) :- request(_, id)' }),
  );
  const at = { role: 'server', relation: 'r', scope: 'ever' } as const;
  expect(determines(inferDependencies(program), at, [1], [0])).toBe(isAssumed);
});

test('the keys of two tables with one name are unrelated', () => {
  const sender = (name: string, price: number): string => `role ${name} {
    static price(k: int, p: int) key (k) { (1, ${price}) }
    quote@s(k, p) :~ price(k, p), server(s)
  }`;
  const program = load(`${sender('shop', 1)} ${sender('outlet of shop', 2)}
    role server { relation seen(k: int, p: int)  seen(k, p) :- quote(k, p) }
    channel quote(k: int, p: int): shop -> server`);
  const at = { role: 'server', relation: 'seen', scope: 'ever' } as const;
  expect(determines(inferDependencies(program), at, [0], [1])).toBe(false);
});
