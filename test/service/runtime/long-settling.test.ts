/** The evaluator limits of a real process must not mistake a long catch-up for an endless loop. */
import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { compileRole, defaultCompileOptions } from '../../../src/engine/exec/compile.ts';
import { CompiledEvaluator } from '../../../src/engine/exec/evaluator.ts';
import { defaultExecLimits, type ExecLimits } from '../../../src/engine/exec/node-code.ts';
import { programOf } from './support/values.ts';

/** Executes one slot per tick, in order, like a Paxos replica. */
const text = `
role client external
role replica {
  relation next(s: int)
  relation learned(s: int)
  relation run(s: int)
  init next(0)
  learned(s) :- out(_, s)
  persist learned(s) until next(t), s < t
  run(s) :- next(s), learned(s)
  next(s + 1) :+ run(s)
  next(s) :+ next(s), !run(s)
  done@c(s) :~ out(c, _), run(s)
}
channel out(c: client, s: int): client -> replica
channel done(s: int): replica -> client
`;

const slots = 3000;

/**
 * Delivers all slots but the first, then the first. Returns the fault, if any, and the records
 * still held.
 */
function catchUp(limits: ExecLimits): { readonly fault: string | null; readonly waiting: number } {
  const program = programOf(text);
  const role = defined(program.roles[1], 'the replica');
  const code = compileRole(program, role, { ...defaultCompileOptions, limits, members: () => 1 });
  const machine = new CompiledEvaluator(code, 0, null);
  const out = (slot: number): Parameters<CompiledEvaluator['evaluate']>[0][number] => {
    return { kind: 'message', channel: 'out', fact: [0, slot] };
  };
  machine.evaluate(Array.from({ length: slots }, (_, at) => out(at + 1)));
  expect(machine.records()).toBeGreaterThanOrEqual(slots);
  const { fault } = machine.evaluate([out(0)]);
  return { fault: fault?.kind ?? null, waiting: machine.records() };
}

test('a missing message releases thousands of slots when it arrives', () => {
  const { fault, waiting } = catchUp(defaultExecLimits);
  expect(fault).toBeNull();
  expect(waiting).toBeLessThan(10);
});

test('the limit on settling ticks is still enforced', () => {
  expect(catchUp({ ...defaultExecLimits, settleTicksMax: 1000 }).fault).toBe('tick-limit');
});

test('a recursion may cover a large relation but is still bounded', () => {
  const program = programOf(`
role client external
role leader {
  relation span(s: int)
  span(0) :- upTo(_, _)
  span(s + 1) :- span(s), upTo(_, t), s < t
  done@c(t) :~ upTo(c, t), span(t)
}
channel upTo(c: client, t: int): client -> leader
channel done(t: int): leader -> client
`);
  const options = { ...defaultCompileOptions, limits: defaultExecLimits, members: () => 1 };
  const code = compileRole(program, defined(program.roles[1], 'the leader'), options);
  const faultOf = (last: number): string | undefined =>
    new CompiledEvaluator(code, 0, null).evaluate([
      { kind: 'message', channel: 'upTo', fact: [0, last] },
    ]).fault?.message;
  expect(faultOf(200_000)).toBeUndefined();
  expect(faultOf(2 ** 40)).toBe('one tick derives more than 1000000 facts');
});
