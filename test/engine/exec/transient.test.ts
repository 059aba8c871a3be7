/** Transient relations (codegen/plan/transient.ts) agree with the reference, tick by tick. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Machine } from '../../../src/engine/exec/machine.ts';
import type { NodeInput } from '../../../src/engine/exec/node-state.ts';
import { soak } from '../../support/tiers.ts';
import { codeOf, programOf } from './role-runner.ts';
import { compareWithReference } from './support/compare-reference.ts';
import { logInput, logOf } from './support/log-role.ts';

const ticks = fc.array(fc.array(logInput, { maxLength: 4 }), { maxLength: 16 });

test.each([
  ['alone', ''],
  ['with an event that derives a transient relation', 'fresh(x) :- pause(x)'],
  [
    'with a send clause that negates a transient relation',
    'seen@o(s) :~ next(s), !run(_, _), other(o)',
  ],
])('a log executed slot by slot agrees with the reference, %s', soak, (_, extra) => {
  const property = fc.property(ticks, (runs) => compareWithReference(logOf(extra), runs));
  fc.assert(property, { seed: 20261123, numRuns: 40 });
});

test('a relation is recomputed in each tick only if its readers use key lookups', () => {
  const { text } = codeOf(programOf(logOf('')), 'n');
  // This reader scans all of `held`, so `run` cannot be transient.
  const wide = logOf('relation all(x: int, y: int)\n  all(x, y) :- run(x, _), held(y)');
  const other = codeOf(programOf(wide), 'n').text;
  expect(text).toMatch(/function run_\d+__run\(/);
  expect(other).not.toMatch(/function run_\d+__run\(/);
});

// If an event blocks a transient clause through a negation, the next empty tick derives more.
test('a machine is not settled while an event blocks a transient fact', () => {
  const program = programOf(`
role other external
role n {
  relation register(x: int)
  relation shown(x: int)
  init register(1)
  register(x) :+ set(x)
  register(x) :+ register(x), !set(_)
  shown(x) :- register(x), !hold(_)
  first@o(x) :~ shown(x), other(o)
}
channel set(x: int): other -> n
channel hold(x: int): other -> n
channel first(x: int): n -> other
`);
  const machine = new Machine(codeOf(program, 'n'), 0);
  const sent = (inbox: readonly NodeInput[]): number => {
    const result = machine.tick(inbox);
    return result.kind === 'ticked' ? result.outbox.length : -1;
  };
  expect(sent([])).toBe(2);
  while (!machine.settled) expect(sent([])).toBe(0);
  expect(sent([{ kind: 'message', channel: 'hold', fact: [1] }])).toBe(0);
  expect(machine.settled).toBe(false);
  expect(sent([])).toBe(2);
});
