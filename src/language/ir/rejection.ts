/**
 * Finds the relations through which a deployed replica rejects a command that exceeds a limit or
 * fails a merge. They are known by their names, so that the text of a plan needs no further
 * declaration.
 */

import { reachable } from '../../base/graph.ts';
import { memoized } from '../../base/memoized.ts';
import { type Clause, derivedFrom, namesReadBy, presentAtoms } from './clause.ts';
import type { Channel, Program, Role } from './program.ts';

/** The names of these relations of `std/replica.ir`. A name that is taken gets a number. */
export const rejectionNames = {
  rejected: 'replica_rejected',
  next: 'replica_next',
  executed: 'replica_executed',
  serving: 'replica_serving',
  restore: 'replica_restore',
} as const;

/**
 * `(cause)`: a replica tells itself that its clauses have rejected a command. The host only reports
 * the message, with the place of the clause that sent it.
 */
export const faultChannelName = 'replica_fault';

/** The cause with which a replica reports that it is fenced (`std/audit.ir`). */
export const divergenceCause = 'diverged';

export function isFaultChannel({ name, from, to }: Channel): boolean {
  return from === to && isNamed(name, faultChannelName);
}

function isNamed(name: string, hint: string): boolean {
  return name.startsWith(hint) && /^\d*$/.test(name.slice(hint.length));
}

/** `()`: the specification of a replicated role rejects the input of this tick. */
export const specificationGateName = 'specification_rejects';

/** A role rejects its input if `rejected` gets the fact of `next`, or `()` if there is no `next`. */
export interface HostGate<Relation> {
  readonly rejected: Relation;
  readonly next: Relation | null;
}

/** Returns the gate of a replica or of its specification, or null if the role has none. */
export function gateOf(program: Program, role: Role): HostGate<string> | null {
  if (!program.groups?.includes(role.name)) return rejectionPortsOf(role);
  const gate = role.relations.findLast(({ name }) => isNamed(name, specificationGateName));
  return gate === undefined ? null : { rejected: gate.name, next: null };
}

export interface RejectionPorts {
  /** `(slot)`: the commands to reject. The host adds its facts. */
  readonly rejected: string;
  /** `(slot)`: the command to execute next, and the one that was started last. */
  readonly next: string;
  readonly executed: string;
  /** `()`: holds once the replica has restored its state. */
  readonly serving: string;
  /** The relations that are replicated. */
  readonly state: ReadonlySet<string>;
  /** The clauses that execute a command, as opposed to those that order or save it. */
  readonly clauses: readonly Clause[];
}

/** Returns null unless the role is a replica whose commands can fault in that way. */
export const rejectionPortsOf: (role: Role) => RejectionPorts | null = memoized(findPorts);

function findPorts({ relations, clauses }: Role): RejectionPorts | null {
  // The template's relations follow those of the program, which may have the same names.
  const [rejected, next, executed, serving, restore] = Object.values(rejectionNames).map(
    (hint) => relations.findLast(({ name }) => isNamed(name, hint))?.name,
  );
  if (!rejected || !next || !executed || !serving || !restore) return null;
  const durable = new Set(relations.filter((each) => each.durable).map(({ name }) => name));
  const inMemory = clauses.filter(({ head }) => !durable.has(head.relation));
  const affected = reachable([rejected], (name) =>
    derivedFrom(inMemory, name).filter((head) => relations.some((each) => each.name === head)),
  );
  const restoring = clauses.filter((each) => presentAtoms(each, restore).length > 0);
  const restored = restoring.map(({ head }) => head.relation);
  return {
    rejected,
    next,
    executed,
    serving,
    state: new Set(restored.filter((name) => name !== serving)),
    clauses: inMemory.filter((each) => namesReadBy(each).some((name) => affected.has(name))),
  };
}
