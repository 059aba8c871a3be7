/**
 * Decides the side conditions of matches. They filter the search and explain rejections, but prove
 * nothing about a plan. The solver runs between iterations, never during e-matching (ADR 4).
 */

import { defined } from '../base/assert.ts';
import type { RejectedRewrite } from '../base/search-record.ts';
import { yieldToEventLoop } from '../base/time-slice.ts';
import type { ConditionResult } from '../prove/condition-result.ts';
import { printCounterexample } from '../prove/encode/counterexample.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { describeVerdict, type Verdict, verdictWord } from '../smt/verdict.ts';
import type { ConditionalRule } from './rule.ts';

export interface Decided<R, M> {
  readonly rule: R;
  readonly match: M;
  readonly outcome: Outcome;
}

/** Whether a match is accepted, or the condition that rejected it. */
export type Outcome =
  | {
      readonly kind: 'accepted';
      /** What the conditions assume of external functions. */
      readonly assumed: readonly string[];
    }
  | ({ readonly kind: 'declined' } & Omit<RejectedRewrite, 'rule' | 'at'>);

type Evaluated = { readonly condition: string; readonly holds: ConditionResult };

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
  signal?: AbortSignal,
): Promise<readonly Decided<R, M>[]> {
  const options = signal === undefined ? {} : { signal };
  const evaluated: (Candidate<R, M> & { readonly conditions: readonly Evaluated[] | null })[] = [];
  const pending = new Map<Obligation, Promise<Verdict>>();
  for await (const { rule, match } of candidates) {
    await yieldToEventLoop();
    const conditions =
      signal?.aborted === true ? null : await evaluateConditions(rule, match, solver, signal);
    evaluated.push({ rule, match, conditions });
    // A match that a condition has already rejected needs no solver.
    if (conditions === null || conditions.some(({ holds }) => holds.kind === 'no')) continue;
    for (const { holds } of conditions) {
      for (const obligation of holds.kind === 'ask' ? holds.obligations : []) {
        if (!pending.has(obligation)) pending.set(obligation, solver.check(obligation, options));
      }
    }
  }
  const verdicts = new Map(
    await Promise.all([...pending].map(async ([each, verdict]) => [each, await verdict] as const)),
  );
  return evaluated.map(({ rule, match, conditions }) => ({
    rule,
    match,
    outcome: conditions === null ? interrupted(rule.name) : outcomeOf(conditions, verdicts),
  }));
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
  evaluated: readonly Evaluated[],
  verdicts: ReadonlyMap<Obligation, Verdict>,
): Outcome {
  for (const { condition, holds } of evaluated) {
    if (holds.kind !== 'no') continue;
    const { kind: _, reason, ...evidence } = holds;
    return { kind: 'declined', condition, reason, verdict: 'not-applicable', ...evidence };
  }
  for (const { condition, holds } of evaluated) {
    for (const obligation of holds.kind === 'ask' ? holds.obligations : []) {
      const verdict = defined(verdicts.get(obligation), 'every obligation went to the solver');
      if (verdict.kind !== 'proved') return rejection(condition, obligation, verdict);
    }
  }
  const assumed = evaluated.flatMap(({ holds }) =>
    holds.kind === 'no' ? [] : (holds.assumed ?? []),
  );
  return { kind: 'accepted', assumed };
}

function rejection(
  condition: string,
  obligation: Obligation,
  verdict: Verdict,
): Extract<Outcome, { kind: 'declined' }> {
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
