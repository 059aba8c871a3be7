/**
 * The steps of an expansion, in order. They are the untrusted witness from which
 * `proof/certify/instance` rebuilds the program.
 */

import type { BucketRange } from '../ir/buckets.ts';
import type { Clause } from '../ir/clause.ts';
import type { Expression } from '../ir/expression.ts';
import type { InitialFact, Program } from '../ir/program.ts';
import type { Type } from '../ir/type.ts';

/**
 * The steps that the checker cannot rebuild. A certificate names those that changed the program.
 */
export type TrustedLayer =
  | 'aggregates'
  | 'audit'
  | 'closing'
  | 'delays'
  | 'fault reports'
  | 'lattices in replies'
  | 'loopback'
  | 'moves without a log'
  | 'one member'
  | 'rejection'
  | 'sends on state'
  | 'stable reads'
  | 'trial'
  | 'undo';

/**
 * An input of a movable role. The role reads `admitted` instead, and `moved` redirects its sender.
 */
export interface GatedInput {
  readonly channel: string;
  readonly admitted: string;
  readonly moved: string | undefined;
}

/** How the messages of a channel become commands, and then facts of `relation`. */
export interface Encoding {
  readonly channel: string;
  readonly relation: string;
  /** The command, over the variables `#0`, `#1`, … for the columns. */
  readonly command: Expression;
  /** The condition that the command `x` belongs to the channel, and its columns in that case. */
  readonly test: Expression;
  readonly columns: readonly Expression[];
}

/** The clauses and initial facts that note changed keys, in place of the replica's comparison. */
export interface Notes {
  /** Each table that has notes, with the table whose `changed` and `saving` it uses. */
  readonly owners: ReadonlyMap<string, string>;
  readonly clauses: readonly Clause[];
  readonly initial: readonly InitialFact[];
}

/** The witness of each kind of step. */
export interface Layers {
  readonly trusted: Readonly<Record<'before' | 'after', Program>> & { readonly name: TrustedLayer };
  readonly instance: {
    /** The name in the program of each declaration of the module, and of each copy. */
    readonly names: ReadonlyMap<string, string>;
    readonly constants: Readonly<Record<string, Expression>>;
    readonly types: Readonly<Record<string, Type>>;
    /** The number and the key columns of each table, by name. */
    readonly tables: ReadonlyMap<
      string,
      { readonly number: number; readonly key: readonly number[] }
    >;
  };
  /** The relations that the role carries become its replicated state. */
  readonly state: { readonly isMovable: boolean };
  readonly gate: BucketRange & {
    readonly inputs: readonly GatedInput[];
    readonly sampling: string;
    readonly sampled: string;
    /** The written name whose key each generated relation or channel has. */
    readonly keyedAs: ReadonlyMap<string, string>;
  };
  readonly commands: { readonly encodings: readonly Encoding[] };
  readonly notes: Notes;
  /** The inputs of the role end at the front of its log. */
  readonly redirect: { readonly role: string };
  /**
   * The role is divided by key. `count` is the parameter for the number of groups or partitions.
   */
  readonly division: { readonly count: string };
}

export type Layer = { [K in keyof Layers]: { readonly kind: K } & Layers[K] }[keyof Layers];
