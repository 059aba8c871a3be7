/**
 * Tests open questions that only the solver can decide, on small programs and slightly broken
 * variants.
 */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { defaultRules as rules } from '../../rules/index.ts';
import { analyzeProgram } from '../../src/analysis/report.ts';
import type { Program } from '../../src/ir/program.ts';
import { type Answer, answerQuestions, questionsOf } from '../../src/prove/answer-questions.ts';
import { provenanceOf } from '../../src/prove/declared-dependencies.ts';
import type { Saturated } from '../../src/rewrite/saturate.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { programOf } from '../analysis/support.ts';
import { pairsOf, queriesOf, search, verifyTiny } from '../rules/support/apply-rules.ts';
import { choosing, planProgram } from '../rules/support/choose-plan.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const folder = new URL('../data/programs/questions/', import.meta.url);

function load(name: string): Program {
  return programOf(readFileSync(new URL(`${name}.ir`, folder), 'utf8'));
}

function optimize(name: string): Promise<Saturated> {
  return search(load(name), rules, solver);
}

/**
 * Returns the claims and hypotheses of the solver's proofs of one condition for partitioning a
 * role.
 */
async function proofs(found: Saturated, role: string, lemma: string): Promise<readonly string[]> {
  const all = [...found.applications.values()]
    .filter(
      ({ rule, match }) =>
        rule.name === 'partition/co-hashing' && match.site.component.role === role,
    )
    .map((each) => queriesOf(each, lemma, solver));
  return [...new Set((await Promise.all(all)).flat().map((texts) => texts.join(' | ')))];
}

function rejections(found: Saturated, role: string, condition: string): readonly string[] {
  return found.declined
    .filter((each) => each.at === role && each.condition === condition)
    .map(({ verdict, counterexample }) => `${verdict}: ${counterexample.join('; ')}`);
}

const stutters = 'stutter-insensitive';

test.each([
  ['lease', 'ticks without input eventually stop changing lease'],
  ['rounds', 'ticks without input eventually stop changing pong, ping'],
  ['through', 'ticks without input eventually stop changing open'],
])('the solver proves that %s settles', async (name, claim) => {
  const found = await optimize(name);
  expect(await proofs(found, 'server', stutters)).toEqual([claim]);
  expect(rejections(found, 'server', stutters)).toEqual([]);
});

test.each([
  ['lease', 'server', 'partition/co-hashing'],
  ['through', 'server', 'partition/co-hashing'],
])('the refinement checker accepts the partitioned plan of %s', async (name, role, rule) => {
  const found = await optimize(name);
  const [node] = [...found.applications].flatMap(([id, each]) =>
    each.rule.name === rule && each.match.site.component.role === role ? [id] : [],
  );
  if (node === undefined) throw new Error('the rule applies');
  const base = found.normalized.program;
  const plan = planProgram(found, choosing(found, node));
  const result = verifyTiny(base, plan, pairsOf(base).slice(0, 4));
  expect(result.verdict).toBe('refines');
});

test.each([
  ['lease-wrong', 'refuted: in one tick: lease(0, -1); in the next: lease(0, -2)'],
  ['rounds-wrong', 'refuted: in one tick: ping(0, 0); in the next: pong(0, 0)'],
  ['through-wrong', 'refuted: in one tick: open(2); in one tick: line(2, 1); in the next: open(1)'],
])('the solver refutes that %s settles, and shows a step', async (name, rejection) => {
  const found = await optimize(name);
  // Every rule with this condition is rejected with the same counterexample.
  expect([...new Set(rejections(found, 'server', stutters))]).toEqual([rejection]);
  expect(await proofs(found, 'server', stutters)).toEqual([]);
});

/** Returns the solver's answers on whether the store of a program may forget its facts. */
function forgettingOf(name: string): Promise<readonly Answer[]> {
  const program = load(name);
  const asked = questionsOf(analyzeProgram(program)).filter(({ kind }) => kind === 'forgetting');
  return answerQuestions({ program, declared: provenanceOf([]) }, asked, solver);
}

test('facts below a rising watermark are never read again', async () => {
  expect(await forgettingOf('window')).toMatchObject([
    { verdict: 'proved', claims: ['store.6 derives nothing from a held that store.5 deleted'] },
  ]);
});

test('deleting the fact at the watermark itself is refuted', async () => {
  const [answer] = await forgettingOf('window-wrong');
  expect(answer?.verdict).toBe('refuted');
  expect(answer?.counterexample).toContain('later: answer(0, string0)');
});

test('deleting below a watermark that can fall is not proved', async () => {
  const answers = await forgettingOf('window-sinking');
  expect(answers.filter(({ verdict }) => verdict === 'proved')).toEqual([]);
});

test('a duplicate is not harmless if it may reach a store that has restarted', async () => {
  const found = await optimize('window');
  expect(rejections(found, 'front', 'messages-carry-key')).toHaveLength(1);
});
