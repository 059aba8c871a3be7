/**
 * The construction of partial partitioning with a sealed count, broken in each of its pieces: the judge tells every broken plan from the
 * original, and takes the whole one for what it is, however many processes it is written for.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import { printProgram } from '../../src/ir/print.ts';
import { planProblems } from '../../src/plan/check.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { judge, load, pool } from '../verify/judge.ts';
import { broken, counts, program, raises, two } from './broken-plans/partial.ts';
import { changed, planBy } from './broken-plans/plan.ts';
import { choosing, planProgram } from './support/choose-plan.ts';
import { search } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
const table: string[] = [];
afterAll(async () => {
  await solver.dispose();
  process.stdout.write(`what is broken | verdict\n${table.join('\n')}\n`);
});

const scope = {
  retries: 0,
  losses: 0,
  duplicates: 0,
  crashes: 0,
  statesMax: 200_000,
  statesPerSearchMax: 200_000,
};

const rule = defined(
  rules.find((each) => each.name === 'partition/sealing'),
  'it is in the list',
);

const plan = planBy(rule, program, solver);

test('the plan refines its original, with crashes too', async () => {
  const text = await plan();
  for (const commands of [raises, counts, two]) {
    expect(judge(program, text, [pool(...commands)], scope).verdict).toBe('refines');
  }
  for (const commands of [raises, counts]) {
    expect(judge(program, text, [pool(...commands)], { ...scope, crashes: 1 }).verdict).toBe(
      'refines',
    );
  }
});

test('with one process it is a plan as well', async () => {
  const saturated = await search(load(program), [rule], solver);
  const [node] = [...saturated.applications.keys()];
  const cutAlone = choosing(
    { ...saturated, applications: new Map() },
    defined(node, 'the rule applies'),
  );
  const one = planProgram(saturated, cutAlone);
  expect(one.parameters.map(({ name, value }) => [name, value])).toEqual([['serverParts', 1]]);
  expect(planProblems(load(program), one)).toEqual([]);
  expect(planProblems(load(program), load(await plan()))).toEqual([]);
  expect(judge(program, printProgram(one), [pool(...raises)], scope).verdict).toBe('refines');
});

test('it is judged with two processes, whatever number it is written for', async () => {
  const text = changed(await plan(), [['param serverParts = 2', 'param serverParts = 5']]);
  expect(judge(program, text, [pool(...raises)], scope).verdict).toBe('refines');
});

test('a process that starts again must be told what the coordinator has on disk', async () => {
  const text = changed(await plan(), [
    [
      'raisedStartTaken(x1) :- serverStarting(), raised(x1)',
      'raisedStartTaken(0) :- serverStarting()',
    ],
  ]);
  const commands = ['up(0, 1)', 'write(0, 1, 1)', 'write(0, 1, 0)'];
  const found = judge(program, text, [pool(...commands)], { ...scope, crashes: 1 }).verdict;
  table.push(`a process starts again with initial facts alone | ${found}`);
  expect(found).toBe('violated');
});

test.each(broken)('%s: the judge says so', async (what, changes, commands, verdict) => {
  const found = judge(program, changed(await plan(), changes), [pool(...commands)], scope).verdict;
  table.push(`${what} | ${found}`);
  expect(found).toBe(verdict);
});
