/**
 * The construction of asymmetric decoupling, broken in each of its pieces: the judge tells every broken plan from the
 * original, and takes the whole one for what it is.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { judge, load, pool } from '../verify/judge.ts';
import { asks, broken, program, votes } from './broken-plans/asymmetric.ts';
import { changed, planBy } from './broken-plans/plan.ts';
import { search } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
const table: string[] = [];
afterAll(async () => {
  await solver.dispose();
  process.stdout.write(`what is broken | verdict\n${table.join('\n')}\n`);
});

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/asymmetric'),
  'it is in the list',
);

async function declinedFor(text: string): Promise<readonly string[]> {
  const { declined } = await search(load(text), [rule], solver);
  return declined.map((each) => each.condition);
}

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

test('what is held back on a channel that may not lose it would be lost by a crash', async () => {
  const text = (await plan()).replace(/(channel told.*) lossy/, '$1 reliable');
  const original = program.replace(/(channel told.*) lossy/, '$1 reliable');
  const found = judge(original, text, [pool(...asks)], { ...scope, crashes: 1 });
  expect(found.verdict).toBe('stalls');
  expect(await declinedFor(original)).toEqual(['may-be-held-back']);
});

test.each(broken)('%s: the judge says so', async (what, changes, commands, verdict) => {
  const found = judge(program, changed(await plan(), changes), [pool(...commands)], scope).verdict;
  table.push(`${what} | ${found}`);
  expect(found).toBe(verdict);
});
