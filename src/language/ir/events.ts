/**
 * Finds the event relations of a role, which can hold only in a tick with input
 * (docs/reference/language.md, "Semantics").
 *
 * Channels, timers and expiries are events. So is a relation that is not carried, has no initial
 * facts, and whose `:-` clauses each require an event. A send clause that reads an event sends in
 * every tick in which it holds. Any other send clause sends only when it becomes true.
 */
import { reachable } from '../../base/graph.ts';
import { type Clause, defaultAtoms, derivedFrom, type Literal } from './clause.ts';
import type { Program, Role } from './program.ts';
import { inboundChannels } from './schema.ts';

/** Returns the names of the role's event relations, as a greatest fixpoint. */
export function eventRelations(program: Program, role: Role): ReadonlySet<string> {
  const events = new Set(role.relations.map((relation) => relation.name));
  for (const { name } of [...inboundChannels(program, role.name), ...role.timers]) events.add(name);
  // The clauses that read each candidate. A clause that loses its last candidate disqualifies its
  // head.
  const readers = new Map<string, Derivation[]>();
  const disqualified: string[] = [];
  for (const clause of role.clauses) {
    if (clause.kind === 'next') disqualified.push(clause.head.relation);
    if (clause.kind !== 'now') continue;
    const reasons = eventLiterals(clause);
    const names = reasons.flatMap((literal) =>
      literal.kind === 'atom' && events.has(literal.atom.relation) ? [literal.atom.relation] : [],
    );
    const expiries = reasons.filter((literal) => literal.kind === 'expired').length;
    const derivation = { head: clause.head.relation, reasons: names.length + expiries };
    if (derivation.reasons === 0) disqualified.push(derivation.head);
    for (const name of names) addToGroup(readers, name, derivation);
  }
  for (const fact of role.initial) disqualified.push(fact.relation);
  for (let name = disqualified.pop(); name !== undefined; name = disqualified.pop()) {
    if (!events.delete(name)) continue;
    for (const derivation of readers.get(name) ?? []) {
      derivation.reasons -= 1;
      if (derivation.reasons === 0) disqualified.push(derivation.head);
    }
  }
  return events;
}

interface Derivation {
  readonly head: string;
  /** The number of body literals that may still be events. */
  reasons: number;
}

/** Whether the clause requires an event. */
export function isEventClause(clause: Clause, events: ReadonlySet<string>): boolean {
  return eventLiterals(clause).some(
    (literal) =>
      literal.kind === 'expired' || (literal.kind === 'atom' && events.has(literal.atom.relation)),
  );
}

/**
 * Returns the literals that every head fact requires. A default needs only its `over`, not the
 * body.
 */
function eventLiterals(clause: Clause): readonly Literal[] {
  const overs = defaultAtoms(clause).map((atom): Literal => ({ kind: 'atom', atom }));
  return overs.length > 0 ? overs : clause.body;
}

function addToGroup<T>(groups: Map<string, T[]>, name: string, item: T): void {
  const group = groups.get(name);
  if (group === undefined) groups.set(name, [item]);
  else group.push(item);
}

/** Checks whether an input can reach a fact that outlasts its tick. */
export function changesState(role: Role, input: string): boolean {
  const affected = affectedBy(role, input);
  return (
    role.clauses.some(({ kind, head }) => kind === 'next' && affected.has(head.relation)) ||
    role.relations.some(({ name, durable }) => durable && affected.has(name))
  );
}

/** Returns the input, and all relations and channels that are derived from it. */
export function affectedBy({ clauses }: Role, input: string): ReadonlySet<string> {
  return reachable([input], (name) => derivedFrom(clauses, name));
}
