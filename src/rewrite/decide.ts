/**
 * Decides the side conditions of matches and turns the results into proof records. The solver runs
 * between iterations of the search, never during e-matching (ADR 4).
 */

import { defined } from '../base/assert.ts';
import { sha256 } from '../base/digest.ts';
import type { ProofRecord } from '../base/search-record.ts';
import { yieldToEventLoop } from '../base/time-slice.ts';
import type { ConditionResult } from '../prove/condition-result.ts';
import { printCounterexample } from '../prove/encode/counterexample.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { describeVerdict, type Verdict, verdictWord } from '../smt/verdict.ts';
import { boundedObligationsOf, type ConditionalRule } from './rule.ts';

export interface Decided<R, M> {
  readonly rule: R;
  readonly match: M;
  readonly outcome: Outcome;
}

/** The proofs for a match, or the condition that rejected it. */
export type Outcome =
  | {
      readonly kind: 'proved';
      readonly proofs: readonly ProofRecord[];
      readonly obligations: readonly Obligation[];
    }
  | {
      readonly kind: 'declined';
      readonly condition: string;
      readonly reason: string;
      readonly verdict: 'refuted' | 'unknown' | 'not-applicable';
      readonly counterexample: readonly string[];
    };

type Evaluated = { readonly condition: string; readonly holds: ConditionResult };

/** A cache of verdicts on bounded obligations, which depend on the rule and not on the match. */
export type RuleVerdicts = Map<Obligation, Verdict>;

export interface Candidate<R, M> {
  readonly rule: R;
  readonly match: M;
}

/**
 * Decides a batch of matches and returns the outcomes in the same order. The solver works on the
 * obligations of one match while later matches are generated and evaluated.
 */
export async function decide<M, R extends ConditionalRule<M>>(
  candidates: Iterable<Candidate<R, M>> | AsyncIterable<Candidate<R, M>>,
  solver: Solver,
  context: { readonly signal: AbortSignal | undefined; readonly ruleVerdicts: RuleVerdicts },
): Promise<readonly Decided<R, M>[]> {
  const { signal, ruleVerdicts } = context;
  const options = signal === undefined ? {} : { signal };
  const evaluated: (Candidate<R, M> & { readonly conditions: readonly Evaluated[] | null })[] = [];
  const obligations = new Map<Obligation, Promise<Verdict>>();
  for await (const { rule, match } of candidates) {
    await yieldToEventLoop();
    const conditions =
      signal?.aborted === true ? null : await evaluateConditions(rule, match, solver, signal);
    evaluated.push({ rule, match, conditions });
    for (const obligation of conditions === null ? [] : obligationsOf(rule, conditions)) {
      if (ruleVerdicts.has(obligation) || obligations.has(obligation)) continue;
      obligations.set(obligation, solver.check(obligation, options));
    }
  }
  const verdictsByObligation = new Map<Obligation, Verdict>(ruleVerdicts);
  const verdicts = await Promise.all(obligations.values());
  for (const [index, obligation] of [...obligations.keys()].entries()) {
    const verdict = defined(verdicts[index], 'there is one verdict per obligation');
    verdictsByObligation.set(obligation, verdict);
    if (obligation.kind === 'bounded') ruleVerdicts.set(obligation, verdict);
  }
  return evaluated.map(({ rule, match, conditions }) => ({
    rule,
    match,
    outcome: outcomeOf(rule, conditions, verdictsByObligation, solver.engine),
  }));
}

/** Returns the obligations for the solver. There are none if a condition has already failed. */
function obligationsOf(
  rule: Pick<ConditionalRule<never>, 'bounded'>,
  conditions: readonly Evaluated[],
): readonly Obligation[] {
  if (conditions.some(({ holds }) => holds.kind === 'no')) return [];
  const own = conditions.flatMap(({ holds }) => (holds.kind === 'ask' ? holds.obligations : []));
  return [...boundedObligationsOf(rule), ...own];
}

/** Evaluates the conditions in order, and stops at the first that fails. */
async function evaluateConditions<M>(
  rule: ConditionalRule<M>,
  match: M,
  solver: Solver,
  signal: AbortSignal | undefined,
): Promise<readonly Evaluated[]> {
  const evaluated: Evaluated[] = [];
  for (const condition of rule.where) {
    const result = condition.holds(match);
    const found = result.kind === 'inquiry' ? await result.run(solver, signal) : [result];
    evaluated.push(...found.map((holds) => ({ condition: condition.name, holds })));
    if (found.some(({ kind }) => kind === 'no')) break;
  }
  return evaluated;
}

function outcomeOf(
  rule: Omit<ConditionalRule<never>, 'where'>,
  evaluated: readonly Evaluated[] | null,
  verdictsByObligation: ReadonlyMap<Obligation, Verdict | undefined>,
  engine: string,
): Outcome {
  if (evaluated === null) return interrupted(rule.name);
  const proofs: ProofRecord[] = [];
  // If a condition failed, the obligations of earlier conditions never went to the solver.
  for (const { condition, holds } of evaluated) {
    if (holds.kind !== 'no') continue;
    const { reason, counterexample } = holds;
    return { kind: 'declined', condition, reason, verdict: 'not-applicable', counterexample };
  }
  for (const { condition, holds } of evaluated) {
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
      const verdict = verdictsByObligation.get(obligation);
      if (verdict?.kind !== 'proved') return rejection(condition, obligation, verdict);
      proofs.push(proofOf(condition, obligation, verdict, engine));
    }
  }
  for (const obligation of boundedObligationsOf(rule)) {
    const verdict = verdictsByObligation.get(obligation);
    if (verdict?.kind !== 'proved') return rejection(obligation.lemma, obligation, verdict);
    proofs.push(proofOf(obligation.lemma, obligation, verdict, engine));
  }
  proofs.push(record(rule.name, rule.theorem, [], 'argued'));
  return { kind: 'proved', proofs, obligations: obligationsOf(rule, evaluated) };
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

function rejection(
  condition: string,
  obligation: Obligation,
  verdict: Verdict | undefined,
): Extract<Outcome, { kind: 'declined' }> {
  if (verdict === undefined) return interrupted(condition);
  const word = verdictWord(verdict);
  return {
    kind: 'declined',
    condition,
    reason: `${obligation.title}: ${describeVerdict(verdict)}`,
    verdict: word === 'refuted' ? 'refuted' : 'unknown',
    counterexample: verdict.kind === 'refuted' ? printCounterexample(verdict.values) : [],
  };
}

function interrupted(condition: string): Extract<Outcome, { kind: 'declined' }> {
  const reason = 'not checked: interrupted';
  return { kind: 'declined', condition, reason, verdict: 'unknown', counterexample: [] };
}
