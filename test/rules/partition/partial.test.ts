/** `partition/partial` with delays on the partitions, and with replicated state on disk. */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { planBy } from '../broken-plans/plan.ts';
import { meetsFlush, readsBeforeFlush } from '../broken-plans/protocols.ts';
import { search } from '../support/apply-rules.ts';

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
  relation cell(k: int)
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
  held@c(k) :~ put(c, k, _), cell(k)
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

test(
  'a plan with delayed writes refines the original, with and without a crash',
  soak,
  async () => {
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
  },
);

test('a delay must not write to the disk of a partition', async () => {
  const durable = program.replace('relation cell', 'durable $&');
  const { applications, declined } = await search(load(durable), [rule], solver);
  expect(applications.size).toBe(0);
  expect(declined.map(({ condition }) => condition)).toContain('restored-alike');
});

test.each([
  ['no keyed input comes between a replicated write and its flush', readsBeforeFlush],
  ['a flush and the facts that were kept in its tick appear together', meetsFlush],
])('%s', async (_, original) => {
  const text = await planBy(rule, original, solver)();
  expect(text).toContain('raisedDiskCopy');
  const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };
  const commands = commandSet('up(0, 1)', 'read(0, 1)');
  expect(checkPlan(original, text, [commands], scope).verdict).toBe('refines');
});
