/**
 * `partition/partial` with durable writes that a delay triggers. Such a write happens between two
 * barrier rounds or during one; either way a crash leaves a state of the original.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { createSolver } from '../../../src/smt/solver.ts';
import { checkPlan, commandSet } from '../../verify/support.ts';
import { planBy } from '../broken-plans/plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const program = `
role client external
role front {
  raise@s(c, n) :~ up(c, n), server(s)
  put@s(c, k, n) :~ write(c, k, n), server(s)
}
role server {
  durable relation raised(n: int)
  relation top(n: int)
  relation waits(c: client, k: int, n: int)
  relation comes(c: client, k: int, n: int)
  durable relation cell(k: int)
  init raised(0)
  raised(n) :- raise(_, n)
  persist raised
  top(max<n>) :- raised(n)
  level@c(m) :~ raise(c, _), top(m)
  waits(c, k, n) :- put(c, k, n)
  waits(c, k, n) :+ waits(c, k, n), !comes(c, k, n)
  comes(c, k, n) :- after 100 since waits(c, k, n)
  cell(k) :- comes(_, k, n), top(n)
  persist cell
  done@c(k, n) :~ comes(c, k, n), top(n)
  held@c(k) :~ put(c, k, _), stable cell(k)
}
channel up(c: client, n: int): client -> front
channel write(c: client, k: int, n: int): client -> front
channel raise(c: client, n: int): front -> server
channel put(c: client, k: int, n: int): front -> server
channel level(m: int): server -> client
channel done(k: int, n: int): server -> client
channel held(k: int): server -> client
`;

const rule = defined(
  rules.find((each) => each.name === 'partition/partial'),
  'the rule is in the index',
);

test('a plan with delayed writes refines the original, with and without a crash', async () => {
  const text = await planBy(rule, program, solver)();
  expect(text).toContain('serverParts');
  const scope = {
    retries: 0,
    losses: 0,
    duplicates: 0,
    statesMax: 300_000,
    statesPerSearchMax: 300_000,
  };
  for (const commands of [
    ['up(0, 1)', 'write(0, 1, 1)'],
    ['write(0, 1, 0)', 'write(0, 1, 0)'],
  ]) {
    for (const crashes of [0, 1]) {
      expect(
        checkPlan(program, text, [commandSet(...commands)], { ...scope, crashes }).verdict,
      ).toBe('refines');
    }
  }
});
