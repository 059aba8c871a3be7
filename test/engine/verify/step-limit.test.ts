/**
 * Exceeding the limit on transitions of the original (`originalStepsMax`) makes a check incomplete,
 * and never a violation.
 */
import { expect, test } from 'vitest';
import { checkPlan, commandSet } from './support.ts';

const server = (clauses: string): string => `
role client external
role server {
  relation got(x: int)
  got(x) :- put(_, x)
  persist got
  ${clauses}
}
channel put(c: client, x: int): client -> server
channel ok(x: int): server -> client`;

const right = server('ok@c(x) :~ put(c, x)');
const commandSets = [commandSet('put(0, 1)', 'put(0, 2)')];

test('with enough steps the plan refines the original', () => {
  expect(checkPlan(right, right, commandSets).verdict).toBe('refines');
});

test.each([0, 1, 10, 30, 100])(
  'with %i steps a correct plan is incomplete or refines the original',
  (steps) => {
    const { verdict, report } = checkPlan(right, right, commandSets, { originalStepsMax: steps });
    expect(['incomplete', 'refines']).toContain(verdict);
    expect(report.complete && report.openCompletions === 0).toBe(verdict === 'refines');
    if (steps === 0) expect(verdict).toBe('incomplete');
  },
);

test('a wrong output is found with few steps', () => {
  const wrong = server('ok@c(x + 1) :~ put(c, x)');
  expect(checkPlan(right, wrong, commandSets, { originalStepsMax: 2_000 }).verdict).toBe(
    'violated',
  );
});
