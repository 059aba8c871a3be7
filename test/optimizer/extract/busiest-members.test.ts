/** The cost model decides which member stands for a role. */

import { expect, test } from 'vitest';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import { withBusiestMembers } from '../../../src/optimizer/extract/busiest-members.ts';
import { NO_WORK } from '../../../src/optimizer/extract/cost-model.ts';
import { programOf } from '../../support/protocols.ts';

const text = `role client external
  role front {
    light@w(1) :~ put(_, _, _), worker(w), ordinal(w) == 0
    light@w(2) :~ put(_, _, _), worker(w), ordinal(w) == 0
    heavy@w(x) :~ put(_, _, x), worker(w), ordinal(w) == 1
    ok@c(id) :~ put(c, id, _)
  }
  role worker[2] {
    seen(n) :- light(n)
    seen(size(x)) :- heavy(x)
  }
  channel put(c: client, id: int, x: string): client -> front
  channel light(n: int): front -> worker
  channel heavy(x: string): front -> worker
  channel ok(id: int): front -> client
  workload { issue put(me, id, bytes(1000)) to front until ok(id) }`;
const program = programOf({ name: 'uneven.ir', text });

test.each([
  [0.0001, 'worker:0'],
  [0.01, 'worker:1'],
])('if a byte costs %d of a message, %s is the busiest', (byte, busiest) => {
  const profile = measureLoad(program, defaultLoadOptions);
  if (profile.kind === 'err') throw new Error(profile.error.message);
  const model = { work: { ...NO_WORK, receive: 1, byte } };
  const { roles } = withBusiestMembers(program, profile.value, model);
  expect(roles.map(({ process }) => process)).toEqual(['front', busiest]);
});
