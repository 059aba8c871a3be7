/**
 * The construction of state-machine decoupling, broken in each of its pieces: the judge tells every broken plan from the
 * original, and takes the whole one for what it is.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { judge, pool } from '../verify/judge.ts';
import { changed, planBy } from './broken-plans/plan.ts';
import { asks, broken, program, votes } from './broken-plans/sequenced.ts';

const solver = createSolver({ workersMax: 1 });
const table: string[] = [];
afterAll(async () => {
  await solver.dispose();
  process.stdout.write(`what is broken | verdict\n${table.join('\n')}\n`);
});

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/state-machine'),
  'it is in the list',
);
const plan = planBy(rule, program, solver);

test('the plan refines its original, with crashes too', async () => {
  const text = await plan();
  for (const commands of [votes, asks]) {
    expect(judge(program, text, [pool(...commands)], scope).verdict).toBe('refines');
    expect(judge(program, text, [pool(...commands)], { ...scope, crashes: 1 }).verdict).toBe(
      'refines',
    );
  }
});

test.each(broken)('%s: the judge says so', async (what, changes, commands, verdict) => {
  const found = judge(program, changed(await plan(), changes), [pool(...commands)], scope).verdict;
  table.push(`${what} | ${found}`);
  expect(found).toBe(verdict);
});
