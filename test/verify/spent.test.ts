/** Looking for histories in the original may take only so much (`originalStepsMax`): what is left open then is no finding. */
import { expect, test } from 'vitest';
import { judge, pool } from './judge.ts';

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
const pools = [pool('put(0, 1)', 'put(0, 2)')];

test('with enough steps the plan refines the original', () => {
  expect(judge(right, right, pools).verdict).toBe('refines');
});

test.each([0, 1, 10, 30, 100])(
  'with %i steps it is left open or refines, and never blamed',
  (steps) => {
    const { verdict, report } = judge(right, right, pools, { originalStepsMax: steps });
    expect(['incomplete', 'refines']).toContain(verdict);
    expect(report.complete && report.openCompletions === 0).toBe(verdict === 'refines');
    if (steps === 0) expect(verdict).toBe('incomplete');
  },
);

test('a plan that answers what nobody asked is found with few steps', () => {
  const wrong = server('ok@c(x + 1) :~ put(c, x)');
  expect(judge(right, wrong, pools, { originalStepsMax: 2_000 }).verdict).toBe('violated');
});
