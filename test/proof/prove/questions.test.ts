/**
 * Tests open questions that only the solver can decide, on small programs and slightly broken
 * variants.
 */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { analyzeProgram } from '../../../src/language/analysis/report.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Saturated } from '../../../src/optimizer/rewrite/saturate.ts';
import {
  type Answer,
  answerQuestions,
  questionsOf,
} from '../../../src/proof/prove/answer-questions.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { programOf } from '../../language/analysis/support.ts';
import { search } from '../../rules/support/apply-rules.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const folder = new URL('../../data/programs/questions/', import.meta.url);

function load(name: string): Program {
  return programOf(readFileSync(new URL(`${name}.ir`, folder), 'utf8'));
}

function optimize(name: string): Promise<Saturated> {
  return search(load(name), rules, solver);
}

function rejections(found: Saturated, role: string, condition: string): readonly string[] {
  return found.declined
    .filter((each) => each.at === role && each.condition === condition)
    .map(({ verdict, counterexample }) => `${verdict}: ${counterexample.join('; ')}`);
}

/** Returns the solver's answers on whether the store of a program may forget its facts. */
function forgettingOf(name: string): Promise<readonly Answer[]> {
  const program = load(name);
  const asked = questionsOf(analyzeProgram(program));
  return answerQuestions(program, asked, solver);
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
