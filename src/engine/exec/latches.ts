/**
 * Specializes a role for the time after its latches are set.
 *
 * A latch is a relation without columns that a plain `persist` keeps, so it holds until the process
 * stops. The partitions of a barrier protocol guard their clauses with one, to derive nothing before
 * their first round. Such a guard is always true afterwards, but it keeps the code generator
 * from inlining views, and with that from generating fast paths.
 */
import { type Clause, isPersist, type Literal } from '../../language/ir/clause.ts';
import type { Role } from '../../language/ir/program.ts';

export interface Specialization {
  /** The relations that must all be carried before `role` may replace the original. */
  readonly latches: readonly string[];
  /** The role without the guards. It has the same relations and clauses, and so the same states. */
  readonly role: Role;
}

/**
 * Returns null unless a latch guards a relation that some clause negates. Other guards cost one
 * lookup, which does not pay for compiling the role again.
 */
export function withoutLatchGuards(role: Role): Specialization | null {
  if (!known.has(role)) known.set(role, specialize(role));
  return known.get(role) ?? null;
}

/** Generated code is cached by the identity of its role. */
const known = new WeakMap<Role, Specialization | null>();

function specialize(role: Role): Specialization | null {
  const negations = role.clauses
    .flatMap(({ body }) => body)
    .filter((each) => each.kind === 'negated');
  const negated = new Set(negations.map(({ atom }) => atom.relation));
  const derivingNegated = role.clauses.filter(
    ({ head }) => head.args.length > 0 && negated.has(head.relation),
  );
  const guardsNegated = (latch: string): boolean =>
    derivingNegated.some((clause) => unguarded(clause, [latch]) !== clause);
  const persists = role.clauses.filter((clause) => isPersist(clause));
  const nullary = persists.filter(({ head }) => head.args.length === 0);
  const latches = nullary.map(({ head }) => head.relation).filter(guardsNegated);
  if (latches.length === 0) return null;
  const clauses = role.clauses.map((clause) => unguarded(clause, latches));
  return { latches, role: { ...role, clauses } };
}

/** Removes the guards. Returns the same object if it has none, or would have no atom left. */
function unguarded(clause: Clause, latches: readonly string[]): Clause {
  const isGuard = (literal: Literal): boolean =>
    literal.kind === 'atom' && latches.includes(literal.atom.relation);
  const body = clause.body.filter((literal) => !isGuard(literal));
  const hasAtom = body.some(({ kind }) => kind === 'atom' || kind === 'stable');
  return hasAtom && body.length < clause.body.length ? { ...clause, body } : clause;
}
