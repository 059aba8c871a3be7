/**
 * The construction of asymmetric decoupling with a stream for each key, broken in each of its pieces: the judge tells
 * every broken plan from the original, and takes the whole one for what it is.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { printProgram } from '../../src/ir/print.ts';
import { planProblems } from '../../src/plan/check.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { judge, load, pool } from '../verify/judge.ts';
import { asks, broken, keys, program, rests, turns, votes } from './broken-plans/keyed.ts';
import { changed, planBy } from './broken-plans/plan.ts';
import { choosing, planProgram } from './support/choose-plan.ts';
import { search } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
const table: string[] = [];
afterAll(async () => {
  await solver.dispose();
  process.stdout.write(`what is broken | verdict\n${table.join('\n')}\n`);
});

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/asymmetric-partitioned'),
  'it is in the list',
);
const plan = planBy(rule, program, solver);

test('the plan refines its original, with crashes too', async () => {
  const text = await plan();
  expect(planProblems(load(program), load(text))).toEqual([]);
  for (const commands of [votes, keys, asks, turns, rests]) {
    expect(judge(program, text, [pool(...commands)], scope).verdict).toBe('refines');
  }
  for (const commands of [votes, turns]) {
    expect(judge(program, text, [pool(...commands)], { ...scope, crashes: 1 }).verdict).toBe(
      'refines',
    );
  }
});

test('where every channel has a key there are no turns, whichever of the keys it is', async () => {
  const keyed = changed(program, [
    [/.*(?:raise[@(]|ranks|level).*\n/g, ''],
    [/report\(_, k, _\)/g, 'report(c, k, _)'],
    [/total\(k, /g, 'total(c, k, '],
    ['total(k: int', 'total(c: client, k: int'],
    ['  raised(k, n) :- ', '  low@c(k, x) :~ report(c, k, x)\n$&'],
  ]);
  const saturated = await search(load(keyed), [rule], solver);
  const texts = [...saturated.applications].flatMap(([node, { beside }]) =>
    beside.some((each) => each < node)
      ? []
      : [printProgram(planProgram(saturated, choosing(saturated, node)))],
  );
  expect(texts.map((text) => /report\(.*by \((.*)\)/.exec(text)?.[1])).toEqual(['c', 'k']);
  for (const text of texts) {
    expect(text).not.toContain('serverLock');
    for (const commands of [votes, keys, asks]) {
      expect(judge(keyed, text, [pool(...commands)], scope).verdict).toBe('refines');
    }
  }
});

test.each(broken)('%s: the judge says so', async (what, changes, commands, verdict) => {
  const found = judge(program, changed(await plan(), changes), [pool(...commands)], scope).verdict;
  table.push(`${what} | ${found}`);
  expect(found).toBe(verdict);
});
