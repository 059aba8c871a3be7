/**
 * Decides the side conditions of matches. They filter the search and explain rejections, but prove
 * nothing about a plan. The solver runs between iterations, never during e-matching.
 */

import { defined } from '../../base/assert.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import { yieldToEventLoop } from '../../base/time-slice.ts';
import type { ConditionResult } from '../../proof/prove/condition-result.ts';
import { printCounterexample } from '../../proof/prove/encode/counterexample.ts';
import type { Obligation } from '../../proof/smt/obligation.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { describeVerdict, type Verdict, verdictWord } from '../../proof/smt/verdict.ts';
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
      /** The conservative condition that a leniently accepted match fails, if any. */
      readonly doubt: Rejection | null;
    }
  | Rejection;

export type Rejection = { readonly kind: 'declined' } & Omit<RejectedRewrite, 'rule' | 'at'>;

interface Evaluated {
  readonly condition: string;
  readonly holds: ConditionResult;
  /** True if a failure does not reject the match. */
  readonly isWaived: boolean;
}

export interface Candidate<R, M> {
  readonly rule: R;
  readonly match: M;
}

/**
 * Decides a batch of matches and returns the outcomes in the same order. The solver works on the
 * obligations of one match while later matches are generated and evaluated. With `isLenient`, a
 * match that fails only conservative conditions is accepted with a doubt.
 */
export async function decide<M, R extends ConditionalRule<M>>(
  candidates: Iterable<Candidate<R, M>> | AsyncIterable<Candidate<R, M>>,
  solver: Solver,
  signal?: AbortSignal,
  isLenient = false,
): Promise<readonly Decided<R, M>[]> {
  const options = signal === undefined ? {} : { signal };
  const evaluated: (Candidate<R, M> & { readonly conditions: readonly Evaluated[] | null })[] = [];
  const pending = new Map<Obligation, Promise<Verdict>>();
  for await (const { rule, match } of candidates) {
    await yieldToEventLoop();
    const conditions = signal?.aborted === true ? null : evaluateConditions(rule, match, isLenient);
    evaluated.push({ rule, match, conditions });
    // A match that a condition has already rejected needs no solver.
    if (conditions === null || conditions.some(rejects)) continue;
    for (const { holds } of conditions) {
      for (const obligation of holds.kind === 'ask' ? holds.obligations : []) {
        if (!pending.has(obligation)) pending.set(obligation, solver.check(obligation, options));
      }
    }
  }
  const settled = [...pending].map(async ([query, verdict]) => [query, await verdict] as const);
  const verdicts = new Map(await Promise.all(settled));
  return evaluated.map(({ rule, match, conditions }) => ({
    rule,
    match,
    outcome: conditions === null ? interrupted(rule.name) : outcomeOf(conditions, verdicts),
  }));
}

/** Evaluates the conditions in order, and stops at the first that fails. */
function evaluateConditions<M>(
  rule: ConditionalRule<M>,
  match: M,
  isLenient: boolean,
): readonly Evaluated[] {
  const evaluated: Evaluated[] = [];
  for (const condition of rule.where) {
    const holds = condition.holds(match);
    const isWaived = isLenient && condition.isConservative === true;
    evaluated.push({ condition: condition.name, holds, isWaived });
    if (evaluated.some(rejects)) break;
  }
  return evaluated;
}

function rejects({ holds, isWaived }: Evaluated): boolean {
  return holds.kind === 'no' && !isWaived;
}

function outcomeOf(
  evaluated: readonly Evaluated[],
  verdicts: ReadonlyMap<Obligation, Verdict>,
): Outcome {
  const failure = firstFailure(evaluated, verdicts);
  const binding = evaluated.filter(({ isWaived }) => !isWaived);
  if (failure !== null && firstFailure(binding, verdicts) !== null) return failure;
  const assumed = evaluated.flatMap(({ holds }) =>
    holds.kind === 'no' ? [] : (holds.assumed ?? []),
  );
  return { kind: 'accepted', assumed, doubt: failure };
}

function firstFailure(
  evaluated: readonly Evaluated[],
  verdicts: ReadonlyMap<Obligation, Verdict>,
): Rejection | null {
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
  return null;
}

function rejection(condition: string, obligation: Obligation, verdict: Verdict): Rejection {
  const word = verdictWord(verdict);
  return {
    kind: 'declined',
    condition,
    reason: `${obligation.title}: ${describeVerdict(verdict)}`,
    verdict: word === 'refuted' ? 'refuted' : 'unknown',
    counterexample: verdict.kind === 'refuted' ? printCounterexample(verdict.values) : [],
  };
}

/** Rejects a rewrite of a sequential role by a rule that lacks `keepsBatches`. */
export function regroupsInputs(role: string): Rejection {
  return {
    kind: 'declined',
    condition: 'one-input-per-tick',
    reason: `\`${role}\` is sequential, and the rewrite could put several of its inputs in one tick`,
    verdict: 'not-applicable',
    counterexample: [],
  };
}

function interrupted(condition: string): Rejection {
  const reason = 'not checked: interrupted';
  return { kind: 'declined', condition, reason, verdict: 'unknown', counterexample: [] };
}
