/**
 * The protocol of `decouple/asymmetric-partitioned`: the refinement checker accepts the generated
 * plan and rejects every mutant of it.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { defined } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { planProblems } from '../../../src/language/plan/check.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { checkPlan, commandSet, load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import {
  asks,
  broken,
  keys,
  program,
  votes,
  withRound,
  withRoundAndQuery,
} from '../broken-plans/asymmetric-partitioned.ts';
import { applyChanges, planBy } from '../broken-plans/plan.ts';
import { search } from '../support/apply-rules.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const scope = { retries: 0, losses: 0, duplicates: 0, crashes: 0 };

const rule = defined(
  rules.find((each) => each.name === 'decouple/asymmetric-partitioned'),
  'the rule is in the index',
);
const plan = planBy(rule, program, solver);

test('the plan refines the original, with and without a crash', soak, async () => {
  const text = await plan();
  expect(planProblems(load(program), load(text))).toEqual([]);
  for (const commands of [votes, keys, asks, withRound, withRoundAndQuery]) {
    expect(checkPlan(program, text, [commandSet(...commands)], scope).verdict).toBe('refines');
  }
  for (const commands of [votes, withRound]) {
    expect(
      checkPlan(program, text, [commandSet(...commands)], { ...scope, crashes: 1 }).verdict,
    ).toBe('refines');
  }
});

test('if every channel has a key, the plan has no barrier rounds, whichever key is chosen', async () => {
  const keyed = applyChanges(program, [
    [/.*(?:raise[@(]|ranks|level).*\n/g, ''],
    [/report\(_, k, _\)/g, 'report(c, k, _)'],
    [/total\(k, /g, 'total(c, k, '],
    ['total(k: int', 'total(c: client, k: int'],
    ['  raised(k, n) :- ', '  low@c(k, x) :~ report(c, k, x)\n$&'],
  ]);
  const saturated = await search(load(keyed), [rule], solver);
  const texts = [...saturated.applications].flatMap(([node, { siblings: beside }]) =>
    beside.some((each) => each < node)
      ? []
      : [printProgram(planProgram(saturated, choosing(saturated, node)))],
  );
  expect(texts.map((text) => /report\(.*by \((.*)\)/.exec(text)?.[1])).toEqual(['c', 'k']);
  for (const text of texts) {
    expect(text).not.toContain('serverLock');
    for (const commands of [votes, keys, asks]) {
      expect(checkPlan(keyed, text, [commandSet(...commands)], scope).verdict).toBe('refines');
    }
  }
});

test.each(broken)('the mutant is caught: %s', soak, async (_, changes, commands, verdict) => {
  const found = checkPlan(
    program,
    applyChanges(await plan(), changes),
    [commandSet(...commands)],
    scope,
  ).verdict;
  expect(found).toBe(verdict);
});
