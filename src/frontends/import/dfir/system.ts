/** What the translations of all roles share. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Origin } from '../importer.ts';
import type { Flow, Operator } from './flow.ts';
import { Refusal } from './messages.ts';
import type { Crate } from './rust/crate.ts';
import type { Parse } from './rust/syntax.ts';
import type { Table } from './streams.ts';
import type { Clause, Relation, Term } from './terms.ts';
import type { Type } from './types.ts';
import type { Wiring } from './wiring.ts';

export interface Role {
  readonly name: string;
  readonly flow: Flow;
  /** The size that the wiring file gives. */
  readonly members: number | undefined;
}

/** The input, and what has been learned about it. Learning something throws `Restart`. */
export interface System {
  readonly roles: readonly Role[];
  readonly crate: Crate;
  readonly parse: Parse;
  readonly wiring: Wiring;
  /** The item type of each source, and the accumulator type of each fold. They contain holes. */
  readonly inferred: Map<Operator, Type>;
  /** The operators whose output needs identities, and those that need them on their input. */
  readonly givesIdentity: Set<Operator>;
  readonly takesIdentity: Set<Operator>;
  /** The shapes of the messages that need identities. */
  readonly countedMessages: Set<string>;
}

export interface Channel {
  readonly from: string;
  readonly to: string;
  /** True for a channel within one process, which does not fail. */
  readonly isLocal: boolean;
  readonly message: Type;
  readonly at: Origin;
}

/** The messages that one role sends to another. Each is a pair of its content and its sender. */
export interface Link {
  readonly to: string;
  readonly table: Table;
}

/** The state that the rounds of one translation share. */
export interface Tables {
  /** Decides whether clients send the messages of this name. */
  readonly isRequest: (name: string) => boolean;
  readonly local: Map<Operator, Map<string, Table>>;
  readonly links: Map<string, Link>;
  readonly channels: Map<Relation, Channel>;
  changed: boolean;
}

/** The result of translating every role once. */
export class Round {
  readonly clauses: Map<string, Clause[]> = new Map();
  readonly errors: Diagnostic[] = [];
  readonly warnings: Diagnostic[] = [];
  readonly parameters: Map<string, number> = new Map();
  /** The sizes of the roles that need more than one member. */
  readonly sizes: Map<string, number> = new Map();
  /** The names of the messages that the sockets can take, and of those that the roles send. */
  readonly accepted: Set<string> = new Set();
  readonly sent: Set<string> = new Set();
  /** The keys of the wiring file's `values` that were read. */
  readonly valuesUsed: Set<string> = new Set();

  /** Returns the result of `translate`, or records its refusal and returns nothing. */
  attempt<T>(translate: () => readonly T[]): readonly T[] {
    try {
      return translate();
    } catch (thrown) {
      if (!(thrown instanceof Refusal)) throw thrown;
      this.errors.push(thrown.diagnostic);
      return [];
    }
  }
}

/** The parameter that holds the size of a role. */
export function sizeOf(role: string): Term & { readonly kind: 'name' } {
  return { kind: 'name', name: `${role}_members` };
}

export function membersOf(role: string): Relation {
  const columns = [{ name: role, type: { kind: 'address', role } as const }];
  return { kind: 'role', name: role, columns };
}
