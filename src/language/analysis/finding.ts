/**
 * The three-valued result of an analysis. A property holds, fails with reasons, or is open until
 * the solver answers its questions. An open finding never counts as holding.
 */

import { sortedStrings } from '../../base/order.ts';

export type ReasonKind =
  | 'negation'
  | 'aggregate'
  | 'equality-with-aggregate'
  | 'index'
  | 'lattice'
  | 'join'
  | 'recursion'
  | 'state'
  | 'initial-fact'
  | 'timer'
  | 'next-tick'
  | 'no-event'
  | 'input-not-persisted'
  | 'input-read-elsewhere'
  | 'forgets-elsewhere'
  | 'forgets'
  | 'ephemeral'
  | 'not-durable'
  | 'repeats'
  | 'not-idempotent'
  | 'duplicate-visible'
  | 'no-common-key'
  | 'keyless'
  | 'search-limit';

/** Why a property fails. */
export interface Reason {
  readonly kind: ReasonKind;
  /** The id of the offending clause, or null if no single clause is responsible. */
  readonly clause: string | null;
  /** The sorted names of the relations involved. */
  readonly relations: readonly string[];
  /** One sentence without a full stop. */
  readonly text: string;
}

/**
 * A semantic property that the syntactic analyses could not decide: the facts that the clause
 * deletes from `relation` cannot lead to a new output.
 */
export interface Question {
  readonly kind: 'forgetting';
  readonly role: string;
  readonly relation: string;
  /** The ids of the clauses involved. */
  readonly clauses: readonly string[];
  readonly text: string;
}

export type Finding =
  | { readonly kind: 'holds' }
  | { readonly kind: 'open'; readonly questions: readonly Question[] }
  | { readonly kind: 'fails'; readonly reasons: readonly Reason[] };

export const HOLDS: Finding = { kind: 'holds' };

export function fails(...reasons: readonly Reason[]): Finding {
  return { kind: 'fails', reasons };
}

export function reason(
  kind: ReasonKind,
  clause: string | null,
  relations: Iterable<string>,
  text: string,
): Reason {
  return { kind, clause, relations: sortedStrings(relations), text };
}

/**
 * Builds a finding. It fails if there is a reason, is open if there is a question, and otherwise
 * holds.
 */
export function finding(reasons: readonly Reason[], questions: readonly Question[] = []): Finding {
  if (reasons.length > 0) return { kind: 'fails', reasons };
  return questions.length > 0 ? { kind: 'open', questions } : HOLDS;
}

/** Combines findings into one that holds only if all of them hold. */
export function conjunction(findings: Iterable<Finding>): Finding {
  const reasons: Reason[] = [];
  const questions: Question[] = [];
  for (const each of findings) {
    if (each.kind === 'fails') reasons.push(...each.reasons);
    if (each.kind === 'open') questions.push(...each.questions);
  }
  return finding(reasons, questions);
}
