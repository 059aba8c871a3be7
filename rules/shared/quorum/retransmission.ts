/** Finds the clause with which a role repeats a broadcast that got too few replies. */

import { repeatUntilStable } from '../../../src/base/collections.ts';
import { memoized } from '../../../src/base/memoized.ts';
import { atomOf, type Clause } from '../../../src/language/ir/clause.ts';
import type { Program, Role } from '../../../src/language/ir/program.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';

/**
 * Finds a timer-driven clause that retransmits what `clause` has sent, from the role's own state.
 * It either sends on the same channel or derives a relation that `clause` reads. In the second case
 * the timer may be that of another role, which asks for what it lacks.
 *
 * Retransmission by `after .. since` does not count. A role with a timer cannot be partitioned
 * anyway, but one with per-fact delays can, and the fallback timer would prevent that.
 */
export function findRetransmission(program: Program, role: Role, clause: Clause): Clause | null {
  const sources = new Set(positive(clause));
  const isSource = ({ kind, head }: Clause) => kind === 'now' && sources.has(head.relation);
  const origins = new Set([...sources, ...role.clauses.filter(isSource).flatMap(positive)]);
  const copiesOrigin = ({ kind, body: [only, ...others] }: Clause): boolean =>
    kind !== 'send' &&
    others.length === 0 &&
    only?.kind === 'atom' &&
    origins.has(only.atom.relation);
  const copies = new Set(role.clauses.filter(copiesOrigin).map(({ head }) => head.relation));
  const isKept = (name: string): boolean =>
    role.relations.some((each) => each.name === name) && (sources.has(name) || copies.has(name));
  const isTimer = (name: string): boolean => role.timers.some((timer) => timer.name === name);
  const followsTimer = (name: string) => timerDriven(program).has(keyOf(program, role, name));
  const found = role.clauses.find((each) => {
    const reads = positive(each);
    if (each === clause || !reads.some(isKept)) return false;
    const isSame = each.kind === 'send' && each.head.relation === clause.head.relation;
    return isSame ? reads.some(isTimer) : isSource(each) && reads.some(followsTimer);
  });
  return found ?? null;
}

/** Returns the keys of the timers, and of the relations and channels that only a timer causes. */
const timerDriven = memoized((program: Program): ReadonlySet<string> => {
  const clauses = program.roles.flatMap((role) =>
    role.clauses.map((clause) => ({
      head: keyOf(program, role, clause.head.relation),
      // A carried fact outlasts its cause.
      causes: clause.kind === 'next' ? [] : positive(clause).map((n) => keyOf(program, role, n)),
    })),
  );
  const timers = program.roles.flatMap((role) =>
    role.timers.map(({ name }) => keyOf(program, role, name)),
  );
  const driven = new Set([...timers, ...clauses.map(({ head }) => head)]);
  // A greatest fixpoint, so that a recursion which a timer starts is included.
  repeatUntilStable(driven, () => {
    for (const { head, causes } of clauses) {
      if (!causes.some((cause) => driven.has(cause))) driven.delete(head);
    }
  });
  return driven;
});

/** Two roles may each have a relation of one name. */
function keyOf(program: Program, role: Role, name: string): string {
  return channelNamed(program, name) === undefined ? `${role.name}.${name}` : name;
}

function positive({ body }: Clause): readonly string[] {
  return body.flatMap((each) => (each.kind === 'negated' ? [] : (atomOf(each)?.relation ?? [])));
}
