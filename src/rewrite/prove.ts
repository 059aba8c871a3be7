/**
 * Conditions of a match to verdicts. The solver is asked between iterations, never from inside a
 * search; what it proved is recorded as the plan document shows it.
 */

import { defined } from '../base/assert.ts';
import { sha256 } from '../base/order.ts';
import type { ProofRecord } from '../base/search-record.ts';
import { nextTurn } from '../base/turns.ts';
import { type Holds } from '../prove/condition-result.ts';
import { printCounterexample } from '../prove/encode/counterexample.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { describeVerdict, type Verdict, verdictWord } from '../smt/verdict.ts';
import { boundedOf, type ProvenRule } from './rule.ts';

export interface Decided<R, M> {
  readonly rule: R;
  readonly match: M;
  readonly outcome: Outcome;
}

export type Outcome =
  | {
      readonly kind: 'proved';
      readonly proofs: readonly ProofRecord[];
      readonly asked: readonly Obligation[];
    }
  | {
      readonly kind: 'declined';
      readonly condition: string;
      readonly reason: string;
      readonly verdict: 'refuted' | 'unknown' | 'not-applicable';
      readonly counterexample: readonly string[];
    };

type Judged = { readonly condition: string; readonly holds: Holds };

/** Verdicts on bounded obligations, which are about rules and not about matches: asked once a search. */
export type RuleVerdicts = Map<Obligation, Verdict>;

export interface Candidate<R, M> {
  readonly rule: R;
  readonly match: M;
}

/**
 * Decides all matches of an iteration. The solver works on what one match asks while the next ones are looked for and
 * judged.
 */
export async function decide<M, R extends ProvenRule<M>>(
  candidates: Iterable<Candidate<R, M>> | AsyncIterable<Candidate<R, M>>,
  solver: Solver,
  context: { readonly signal: AbortSignal | undefined; readonly aboutRules: RuleVerdicts },
): Promise<readonly Decided<R, M>[]> {
  const { signal, aboutRules } = context;
  const options = signal === undefined ? {} : { signal };
  const judged: (Candidate<R, M> & { readonly conditions: readonly Judged[] | null })[] = [];
  const asked = new Map<Obligation, Promise<Verdict>>();
  for await (const { rule, match } of candidates) {
    await nextTurn();
    const conditions = signal?.aborted === true ? null : await judge(rule, match, solver, signal);
    judged.push({ rule, match, conditions });
    for (const obligation of conditions === null ? [] : questionsOf(rule, conditions)) {
      if (aboutRules.has(obligation) || asked.has(obligation)) continue;
      asked.set(obligation, solver.check(obligation, options));
    }
  }
  const answers = new Map<Obligation, Verdict>(aboutRules);
  const verdicts = await Promise.all(asked.values());
  for (const [index, obligation] of [...asked.keys()].entries()) {
    const verdict = defined(verdicts[index], 'one for each question');
    answers.set(obligation, verdict);
    if (obligation.kind === 'bounded') aboutRules.set(obligation, verdict);
  }
  return judged.map(({ rule, match, conditions }) => ({
    rule,
    match,
    outcome: outcomeOf(rule, conditions, answers, solver.engine),
  }));
}

/** Nothing, where names alone decide that a condition fails. */
function questionsOf(
  rule: Pick<ProvenRule<never>, 'bounded'>,
  conditions: readonly Judged[],
): readonly Obligation[] {
  if (conditions.some(({ holds }) => holds.kind === 'no')) return [];
  const own = conditions.flatMap(({ holds }) => (holds.kind === 'ask' ? holds.obligations : []));
  return [...boundedOf(rule), ...own];
}

/** Conditions in order, up to the first that fails without a question. */
async function judge<M>(
  rule: ProvenRule<M>,
  match: M,
  solver: Solver,
  signal: AbortSignal | undefined,
): Promise<readonly Judged[]> {
  const judged: Judged[] = [];
  for (const condition of rule.where) {
    const said = condition.holds(match);
    const found = said.kind === 'inquiry' ? await said.run(solver, signal) : [said];
    judged.push(...found.map((holds) => ({ condition: condition.name, holds })));
    if (found.some(({ kind }) => kind === 'no')) break;
  }
  return judged;
}

function outcomeOf(
  rule: Omit<ProvenRule<never>, 'where'>,
  judged: readonly Judged[] | null,
  answers: ReadonlyMap<Obligation, Verdict | undefined>,
  engine: string,
): Outcome {
  if (judged === null) return notAsked(rule.name);
  const proofs: ProofRecord[] = [];
  // Then nothing was asked of those before it.
  for (const { condition, holds } of judged) {
    if (holds.kind !== 'no') continue;
    const { reason, counterexample } = holds;
    return { kind: 'declined', condition, reason, verdict: 'not-applicable', counterexample };
  }
  for (const { condition, holds } of judged) {
    if (holds.kind === 'no') continue;
    if (holds.kind === 'yes') {
      proofs.push(record(condition, holds.claim, holds.hypotheses, 'syntactic'));
      continue;
    }
    if (holds.kind === 'seen') {
      proofs.push(record(condition, holds.claim, [], 'run'));
      continue;
    }
    const { assumed = [] } = holds;
    if (assumed.length > 0) proofs.push(record(condition, holds.claim, assumed, 'syntactic'));
    for (const obligation of holds.obligations) {
      const verdict = answers.get(obligation);
      if (verdict?.kind !== 'proved') return refusal(condition, obligation, verdict);
      proofs.push(proofOf(condition, obligation, verdict, engine));
    }
  }
  for (const obligation of boundedOf(rule)) {
    const verdict = answers.get(obligation);
    if (verdict?.kind !== 'proved') return refusal(obligation.lemma, obligation, verdict);
    proofs.push(proofOf(obligation.lemma, obligation, verdict, engine));
  }
  proofs.push(record(rule.name, rule.theorem, [], 'argued'));
  return { kind: 'proved', proofs, asked: questionsOf(rule, judged) };
}

function record(
  lemma: string,
  claim: string,
  hypotheses: readonly string[],
  kind: 'syntactic' | 'argued' | 'run',
): ProofRecord {
  const verdict = kind === 'run' ? 'unknown' : 'proved';
  return { id: `sha256:${sha256(claim)}`, kind, lemma, verdict, claim, hypotheses };
}

function proofOf(
  condition: string,
  obligation: Obligation,
  verdict: Extract<Verdict, { kind: 'proved' }>,
  solver: string,
): ProofRecord {
  const texts = new Map(obligation.hypotheses.map((each) => [each.name, each.text]));
  return {
    id: obligation.id,
    kind: obligation.kind,
    lemma: condition,
    verdict: 'proved',
    claim: obligation.title,
    hypotheses: verdict.core.map((name) => texts.get(name) ?? name),
    solver,
  };
}

function refusal(
  condition: string,
  obligation: Obligation,
  verdict: Verdict | undefined,
): Extract<Outcome, { kind: 'declined' }> {
  if (verdict === undefined) return notAsked(condition);
  const word = verdictWord(verdict);
  return {
    kind: 'declined',
    condition,
    reason: `${obligation.title}: ${describeVerdict(verdict)}`,
    verdict: word === 'refuted' ? 'refuted' : 'unknown',
    counterexample: verdict.kind === 'refuted' ? printCounterexample(verdict.values) : [],
  };
}

/** What a cut moves is one process, where facts would meet that the processes of a spread role keep apart. */
export function spreadAlready(role: string): Outcome {
  const reason = `\`${role}\` is partitioned already`;
  return {
    kind: 'declined',
    condition: 'one-process',
    reason,
    verdict: 'not-applicable',
    counterexample: [],
  };
}

function notAsked(condition: string): Extract<Outcome, { kind: 'declined' }> {
  const reason = 'not asked: interrupted';
  return { kind: 'declined', condition, reason, verdict: 'unknown', counterexample: [] };
}
