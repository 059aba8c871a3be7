/**
 * Finds the relations through which a deployed replica rejects a command that exceeds a limit or
 * fails a merge (ADR 32). They are known by their names, so that the text of a plan needs no further
 * declaration.
 */

import { reachable } from '../../base/graph.ts';
import { type Clause, derivedFrom, namesReadBy, presentAtoms } from './clause.ts';
import type { Role } from './program.ts';

/** The names of these relations of `std/replica.ir`. Further groups of replicas add suffixes. */
export const rejectionNames = {
  rejected: 'replica_rejected',
  next: 'replica_next',
  executed: 'replica_executed',
  serving: 'replica_serving',
  restore: 'replica_restore',
} as const;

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
export function rejectionPortsOf({ relations, clauses }: Role): RejectionPorts | null {
  const [rejected, next, executed, serving, restore] = Object.values(rejectionNames).map(
    (prefix) => relations.find(({ name }) => name.startsWith(prefix))?.name,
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
