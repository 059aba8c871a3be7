/** Relates the clauses of a plan to those of its original, for people who read the plan. */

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
  const likeness = (other: Clause): number => {
    const printed = printClause(other);
    const shared = printed.match(/\w+/g)?.map((word) => (words.has(word) ? 1 : -1)) ?? [];
    return printed === text ? Number.MAX_SAFE_INTEGER : shared.reduce((a, b) => a + b, 0);
  };
  const [best] = (base?.clauses ?? [])
    .filter(({ head, kind }) => head.relation === clause.head.relation && kind === clause.kind)
    .sort((a, b) => likeness(b) - likeness(a));
  return best !== undefined && likeness(best) > 0 ? best : null;
}
