/** The options that determine the representation of a generated table. */
import type { Type } from '../../../../language/ir/type.ts';
import type { VirtualCount } from '../plan/virtual-counts.ts';

/** Which facts of a table are carried into the next tick. */
export type Carry =
  /** None. */
  | 'none'
  /** Those that `:+` clauses derive. */
  | 'next'
  /** Those that `:+` clauses derive, and every fact that holds. */
  | 'persist'
  /** Those that other code marks: static facts, stable views and timers. */
  | 'given';

/** A record field that stores a column or one item of it, and the expression to store there. */
export interface Field {
  readonly name: string;
  readonly type: Type | null;
  readonly value: string;
}

export interface TableOptions {
  readonly title: string;
  readonly types: readonly (Type | null)[];
  /** The columns of the primary hash. They should be a key, but need not be. */
  readonly keyColumns: readonly number[];
  /** The columns by which facts are removed. If the first hash uses one, that needs no index. */
  readonly removedBy: readonly number[];
  /** The table grows when it has fewer buckets than this per record. */
  readonly bucketsPerFact: number;
  /** Whether the table holds only the facts of one tick, and is emptied before the next. */
  readonly isEvent: boolean;
  /** For events: whether the readers tolerate duplicates. */
  readonly mayRepeat: boolean;
  /**
   * For events: whether messages are stored as the incoming arrays, because clauses only scan them.
   */
  readonly isRaw: boolean;
  /** The virtual count that stands in for the table's records, or null. */
  readonly virtualCount: VirtualCount | null;
  /** Whether a recursive stratum derives the facts. */
  readonly isRecursive: boolean;
  /**
   * Whether freed records are reused. Readers of a deletion may access a record until the next tick
   * begins, so it waits in the list `FR_` until then. Timers and recursive relations have other
   * lifetimes and are not pooled.
   */
  readonly isPooled: boolean;
  /** Whether most facts outlive a young collection, as those of a log or a disk do. */
  readonly isLongLived: boolean;
  /** The column of the sequence number if the table is a log with a tail, else null. */
  readonly tailBy: number | null;
  readonly carry: Carry;
}
