/**
 * The proof obligations of rules and programs. Every bounded model is proved and needs each of its
 * conditions, program obligations include both proved and refuted ones, and other solvers agree.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { batching } from '../../rules/decouple/asymmetric/model.ts';
import { drainedRoundSteps } from '../../rules/decouple/asymmetric-partitioned/model-barrier.ts';
import { streams } from '../../rules/decouple/asymmetric-partitioned/model-keyed-streams.ts';
import { sequencing } from '../../rules/decouple/state-machine/model.ts';
import { rules } from '../../rules/index.ts';
import { barrierSteps, sealing } from '../../rules/shared/model/partial.ts';
import { analyzeProgram } from '../../src/analysis/report.ts';
import { questionsOf } from '../../src/prove/answer-questions.ts';
import { checkDeclaredDependencies, provenanceOf } from '../../src/prove/declared-dependencies.ts';
import { lawsOf } from '../../src/prove/lattice-laws.ts';
import { obligationsFor } from '../../src/prove/questions.ts';
import { boundedObligationsOf } from '../../src/rewrite/rule.ts';
import { checkNecessity } from '../../src/smt/necessity.ts';
import { type Obligation, withoutHypothesis } from '../../src/smt/obligation.ts';
import {
  nativeSolvers,
  type ObligationResult,
  readRecheck,
  recheckInput,
} from '../../src/smt/recheck.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { loadProgram } from '../../src/syntax/load.ts';
import { shipped } from '../support/protocols.ts';
import { integration, soak } from '../support/tiers.ts';
import { conditions, unmodelled } from './support/bounded-conditions.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const proven = rules.filter((rule) => rule.kind !== 'equation');
const obligations = proven.flatMap(boundedObligationsOf);

test('every rule has a bounded obligation, whose conditions are conditions of the rule', () => {
  for (const rule of proven) {
    const own = boundedObligationsOf(rule);
    expect(own.length).toBeGreaterThan(0);
    for (const each of own) expect([each.rule, each.kind]).toEqual([rule.name, 'bounded']);
    const named = own.flatMap((each) => each.conditions);
    expect(named).toEqual(conditions[rule.name]);
    const required = new Set(rule.where.map((condition) => condition.name));
    expect([...new Set([...named, ...(unmodelled[rule.name] ?? [])])].sort()).toEqual(
      [...required].sort(),
    );
  }
});

test('every bounded obligation is proved, and its unsat core contains every condition', async () => {
  for (const [index, verdict] of (await solver.checkMany(obligations)).entries()) {
    expect(verdict.kind).toBe('proved');
    const core = verdict.kind === 'proved' ? verdict.core : [];
    for (const condition of obligations[index]?.conditions ?? []) expect(core).toContain(condition);
  }
});

test(
  'without any one condition, the solver finds a history that the original lacks',
  soak,
  async () => {
    for (const obligation of obligations) {
      const found = await checkNecessity(solver, obligation);
      expect(found.map(({ condition, withoutIt }) => [condition, withoutIt.kind])).toEqual(
        obligation.conditions.map((condition) => [condition, 'refuted']),
      );
      for (const { withoutIt } of found) {
        expect(withoutIt.kind === 'refuted' ? withoutIt.values.length : 0).toBeGreaterThan(5);
      }
    }
  },
);

test.each([
  ['decouple/asymmetric', batching],
  ['decouple/state-machine', sequencing],
  ['partition/partial', barrierSteps],
  ['partition/sealing', sealing],
])('every step of the protocol that %s generates is necessary', async (rule, pieces) => {
  const [obligation] = obligations.filter((each) => each.rule === rule);
  expect(pieces.length).toBeGreaterThan(2);
  for (const name of pieces) {
    expect(obligation?.hypotheses.map((each) => each.name)).toContain(name);
    const [verdict] =
      obligation === undefined ? [] : await solver.checkMany([withoutHypothesis(obligation, name)]);
    expect([name, verdict?.kind]).toEqual([name, 'refuted']);
  }
});

test('every step of the protocols that decouple/asymmetric-partitioned generates is necessary', async () => {
  const own = obligations.filter((each) => each.rule === 'decouple/asymmetric-partitioned');
  const pieces = [streams, drainedRoundSteps];
  expect(pieces.map((names) => names.length)).toEqual([2, 4]);
  for (const [at, obligation] of own.entries()) {
    for (const name of pieces[at] ?? []) {
      expect(obligation.hypotheses.map((each) => each.name)).toContain(name);
      const [verdict] = await solver.checkMany([withoutHypothesis(obligation, name)]);
      expect([name, verdict?.kind]).toEqual([name, 'refuted']);
    }
  }
});

/** Collects the obligations of small sample programs, both valid and invalid ones. */
async function programObligations(): Promise<readonly Obligation[]> {
  const found: Obligation[] = [];
  for (const name of readdirSync(questions).sort()) {
    const text = readFileSync(new URL(name, questions), 'utf8');
    const loaded = loadProgram({ name, text });
    if (loaded.kind === 'err') throw new Error(`${name} loads`);
    const { program } = loaded.value;
    const declared = provenanceOf(await checkDeclaredDependencies(program, solver));
    for (const question of questionsOf(analyzeProgram(program))) {
      found.push(...(obligationsFor({ program, declared }, question) ?? []));
    }
  }
  for (const name of ['kvs', 'quota', '2pc']) {
    const established = await checkDeclaredDependencies(shipped(name), solver);
    found.push(...established.flatMap((each) => each.obligations));
  }
  for (const merge of ['max(a, b)', 'b', 'if a.0 >= b.0 then a else b', 'if a > b then a else b']) {
    const element = merge.includes('.0') ? '(int, int)' : merge === 'max(a, b)' ? 'int' : 'string';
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
      'settles',
      'forgetting',
      'functional dependency',
      'lattice: commutative',
      'lattice: associative',
      'lattice: idempotent',
    ]),
  );
});

test(
  'other solvers agree with every verdict on the obligations of rules',
  integration,
  async () => {
    const distinct = new Map<string, Obligation>();
    for (const each of obligations) {
      distinct.set(each.id, each);
      for (const name of each.conditions) {
        const weaker = withoutHypothesis(each, name);
        distinct.set(weaker.id, weaker);
      }
    }
    await expectAgreement([...distinct.values()]);
  },
);

test(
  'other solvers agree with every verdict on the obligations of programs',
  integration,
  async () => {
    const all = await programObligations();
    await expectAgreement([...new Map(all.map((each) => [each.id, each])).values()]);
  },
);

async function expectAgreement(all: readonly Obligation[]): Promise<void> {
  const verdicts = await solver.checkMany(all);
  const answered = all.flatMap((obligation, index): ObligationResult[] => {
    const verdict = verdicts[index];
    return verdict === undefined ? [] : [{ obligation, verdict }];
  });
  for (const { command, arguments: args } of nativeSolvers) {
    const { stdout, error } = spawnSync(command, args, {
      input: recheckInput(answered),
      encoding: 'utf8',
      maxBuffer: 1 << 24,
    });
    expect(error, `${command} must be installed`).toBeUndefined();
    const outcome = readRecheck(answered, stdout);
    expect(outcome).toEqual({ kind: 'checked', count: all.length, disagreements: [] });
  }
}
