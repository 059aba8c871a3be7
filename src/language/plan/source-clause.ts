/** Relates the clauses of a plan to those of its original, for people who read the plan. */

import { sum } from '../../base/collections.ts';
import type { Clause } from '../ir/clause.ts';
import { printClause } from '../ir/print/clause.ts';
import type { Program, Role } from '../ir/program.ts';
import { roleNamed } from '../ir/schema.ts';

/**
 * Finds the source of a clause of a plan's role: an equal clause of the original role, or else the
 * one with the same head that shares most of its text. Returns null for a generated clause.
 */
export function sourceClause(original: Program, role: Role, clause: Clause): Clause | null {
  const base = roleNamed(original, role.name) ?? roleNamed(original, role.of ?? '');
  const text = printClause(clause);
  const words = new Set(text.match(/\w+/g));
  // Each word that the clause has too counts for a candidate, and each other word against it.
  const likeness = (candidate: Clause): number => {
    const printed = printClause(candidate);
    if (printed === text) return Number.MAX_SAFE_INTEGER;
    const candidateWords: readonly string[] = printed.match(/\w+/g) ?? [];
    return sum(candidateWords.map((word) => (words.has(word) ? 1 : -1)));
  };
  const candidates = (base?.clauses ?? []).filter(
    ({ head, kind }) => head.relation === clause.head.relation && kind === clause.kind,
  );
  const [best] = candidates.sort((a, b) => likeness(b) - likeness(a));
  return best !== undefined && likeness(best) > 0 ? best : null;
}
