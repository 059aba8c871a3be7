/**
 * The solver queries of analyses and certificates. They include both proved and refuted ones, and
 * other solvers contradict no verdict.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { shippedText } from '../../bench/shipped.ts';
import { rules } from '../../rules/index.ts';
import { optimize, prove } from '../../src/index.ts';
import { analyzeProgram } from '../../src/language/analysis/report.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { questionsOf } from '../../src/proof/prove/answer-questions.ts';
import { checkDeclaredDependencies } from '../../src/proof/prove/declared-dependencies.ts';
import { lawsOf } from '../../src/proof/prove/lattice-laws.ts';
import { obligationsFor } from '../../src/proof/prove/questions.ts';
import type { Obligation } from '../../src/proof/smt/obligation.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { ruleProofs } from '../proof/certify/support/rule-proofs.ts';
import { decidedScripts, expectAgreement } from '../support/native-solvers.ts';
import { shipped } from '../support/protocols.ts';
import { integration } from '../support/tiers.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

/** Collects the obligations of small sample programs, both valid and invalid ones. */
async function programObligations(): Promise<readonly Obligation[]> {
  const found: Obligation[] = [];
  for (const name of readdirSync(questions).sort()) {
    const text = readFileSync(new URL(name, questions), 'utf8');
    const loaded = loadProgram({ name, text });
    if (loaded.kind === 'err') throw new Error(`${name} loads`);
    const { program } = loaded.value;
    for (const question of questionsOf(analyzeProgram(program))) {
      found.push(...(obligationsFor(program, question) ?? []));
    }
  }
  for (const name of ['kvs', 'quota', '2pc']) {
    const established = await checkDeclaredDependencies(shipped(name), solver);
    found.push(...established.flatMap((each) => each.obligations));
  }
  for (const merge of ['max(a, b)', 'b', 'if a.0 >= b.0 then a else b', 'if a > b then a else b']) {
    const scalar = merge === 'max(a, b)' ? 'int' : 'string';
    const element = merge.includes('.0') ? '(int, int)' : scalar;
    const text = `lattice Top(a: ${element}, b: ${element}) = ${merge}\nrole node { relation r(x: Top) r(x) :+ r(x) }`;
    const loaded = loadProgram({ name: 'top.ir', text });
    if (loaded.kind === 'err') throw new Error('a lattice loads');
    const { program } = loaded.value;
    found.push(...program.lattices.flatMap((each) => lawsOf(program, each)));
  }
  return found;
}

const questions = new URL('../data/programs/questions/', import.meta.url);

test('the obligations of sample programs cover every lemma, and are proved or refuted, never vacuous', async () => {
  const all = await programObligations();
  const verdicts = await solver.checkMany(all);
  const kinds = verdicts.map(({ kind }) => kind);
  expect(new Set(kinds)).toEqual(new Set(['proved', 'refuted']));
  expect(new Set(all.map((each) => each.lemma))).toEqual(
    new Set([
      'forgetting',
      'functional dependency',
      'lattice: commutative',
      'lattice: associative',
      'lattice: idempotent',
    ]),
  );
});

test('other solvers confirm the verdicts on the obligations of programs', integration, async () => {
  const all = await programObligations();
  const distinct = [...new Map(all.map((each) => [each.id, each])).values()];
  const answered = distinct.map(async (obligation) => {
    return { obligation, verdict: await solver.check(obligation) };
  });
  expectAgreement(decidedScripts(await Promise.all(answered)));
});

test(
  'other solvers confirm the queries that certify the examples of rules',
  integration,
  async () => {
    const signal = new AbortController().signal;
    const { answered } = await ruleProofs(rules, rules, { programs: 0, signal });
    expect(answered.length).toBeGreaterThan(20);
    const distinct = new Map(answered.map((each) => [each.obligation.id, each]));
    expectAgreement(decidedScripts([...distinct.values()]));
  },
);

test.each([
  ['voting', 26],
  ['paxos', 20],
])(
  'other solvers agree with the scripts that prove writes for %s',
  integration,
  async (name, machinesMax) => {
    const optimized = await optimize(
      { name: `${name}.ir`, text: shippedText(name) },
      { machinesMax },
    );
    const proofs =
      optimized.kind === 'ok' ? await prove({ plan: optimized.value.document }) : optimized;
    expectAgreement(proofs.kind === 'ok' ? [...proofs.value.scripts.values()] : []);
  },
);
