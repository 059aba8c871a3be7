/** Relations that pass with a register (src/exec/codegen/plan/passing.ts) hold and send what the meaning says, tick by tick. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Machine } from '../../src/exec/machine.ts';
import type { NodeInput } from '../../src/exec/node-state.ts';
import { compareRuns } from './compare-runs.ts';
import { logInput, logOf } from './log-role.ts';
import { codeOf, programOf } from './role-runner.ts';

const ticks = fc.array(fc.array(logInput, { maxLength: 4 }), { maxLength: 16 });

test.each([
  ['alone', ''],
  ['beside what an event brings', 'fresh(x) :- pause(x)'],
  ['and denied where nothing else changes', 'seen@o(s) :~ next(s), !run(_, _), other(o)'],
])('a log that is run slot by slot, %s', (_, extra) => {
  const property = fc.property(ticks, (runs) => compareRuns(logOf(extra), runs));
  fc.assert(property, { seed: 20261123, numRuns: 40 });
});

test('what passes is run anew, and what may hold much is not', () => {
  const { text } = codeOf(programOf(logOf('')), 'n');
  // Who asks for all that is held looks at more than passes.
  const wide = logOf('relation all(x: int, y: int)\n  all(x, y) :- run(x, _), held(y)');
  const other = codeOf(programOf(wide), 'n').text;
  expect(text).toMatch(/function run_run_\d+\(/);
  expect(other).not.toMatch(/function run_run_\d+\(/);
});

// At the end of a tick with an event that something passing is denied by, an empty tick finds more.
test('a machine isn’t settled while an event holds back what would pass', () => {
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
