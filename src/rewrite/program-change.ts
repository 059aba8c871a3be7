/** Changes of a whole program, as program rules propose them and their conditions see them. */

import type { Expression } from '../ir/expression.ts';
import type { Program, StaticRelation } from '../ir/program.ts';
import type { Substitution } from './quorum-system.ts';

export type ProgramChange =
  /** Only messages for which the expression over the channel's columns holds are sent. */
  | { readonly kind: 'select'; readonly channel: string; readonly keeps: Expression }
  /** Only messages that join such a row are sent. */
  | { readonly kind: 'semi-join'; readonly channel: string; readonly row: JoinedRow }
  /** Of the facts that the clause sends in a tick and that differ in these columns alone, only the best one is sent. */
  | {
      readonly kind: 'aggregate';
      readonly channel: string;
      readonly clause: string;
      readonly best: Best;
    }
  /** The clause sends what its only reader would count or add up of these columns. */
  | {
      readonly kind: 'total';
      readonly channel: string;
      readonly clause: string;
      readonly columns: readonly number[];
    }
  /** Messages for which the expression over the channel's columns holds go over a channel of their own. */
  | {
      readonly kind: 'split';
      readonly channel: string;
      readonly apart: string;
      readonly isApart: Expression;
    }
  /** The column, counted from 0, is no longer sent. */
  | { readonly kind: 'project'; readonly channel: string; readonly column: number }
  /** The clause sends what it hasn't sent before; `sent` is the relation that remembers. */
  | {
      readonly kind: 'dedupe';
      readonly channel: string;
      readonly clause: string;
      readonly sent: string;
    }
  /** The clause derives what it hasn't derived before; `told` is the relation that remembers. */
  | {
      readonly kind: 'news';
      readonly role: string;
      readonly channel: string;
      readonly clause: string;
      readonly news: string;
      readonly told: string;
    }
  /** The clause sends to `enough` of the receiving role's `members`, in turn by an integer column, while nothing has to be told again. */
  | {
      readonly kind: 'quorum';
      readonly channel: string;
      readonly clause: string;
      readonly enough: number;
      readonly members: number;
      readonly turn: number;
      /** The clause by which the program tells again, after a time, what got lost; null when there is none. */
      readonly again: string | null;
      /** Where all are told, and the others take the message late: the relations of what is taken, and of what waits. */
      readonly late?: { readonly taken: string; readonly held: string };
      /** Where other quorums than majorities are waited for: `members` are columns then, and one of them is asked. */
      readonly substitution?: Substitution;
    }
  /** The clause sends to the processes of the role `branch`, and each of them to its share of the receivers. */
  | {
      readonly kind: 'tree';
      readonly channel: string;
      readonly clause: string;
      readonly branch: string;
      readonly branches: number;
    }
  /** What the clause sends to one receiver in a tick is one message. */
  | { readonly kind: 'batch'; readonly channel: string; readonly clause: string }
  /** The clauses of `part` run in `role`, which it was a part of. */
  | { readonly kind: 'fuse'; readonly role: string; readonly part: string }
  /** `name` is derived as `instead` is: who reads it reads `instead`. */
  | {
      readonly kind: 'share';
      readonly role: string;
      readonly name: string;
      readonly instead: string;
    };

/** Which of the messages that differ in some columns alone is enough for their readers. */
export interface Best {
  readonly operator: 'min' | 'max';
  /** Columns of the channel, counted from 0: the first decides. */
  readonly columns: readonly number[];
  /**
   * Relations of the reader that have facts of these columns before anything is folded, the channel among them: where
   * each of them stands there, if it does.
   */
  readonly carriers: ReadonlyMap<string, readonly (number | null)[]>;
}

/**
 * A row of a table that messages are joined with: over the channel's column names, and other names for the rest of
 * the row.
 */
export interface JoinedRow {
  readonly of: StaticRelation;
  readonly args: readonly Expression[];
  readonly conditions: readonly Expression[];
}

export interface ProgramProposal {
  /** The role whose clauses change: for a channel, the one that sends it. */
  readonly at: string;
  readonly change: ProgramChange;
  readonly after: Program;
  readonly summary: string;
}

/** What a run of the program showed; null for what wasn't seen or measured. */
export interface ProgramFacts {
  /** The share of a channel's messages that carry the most frequent value of the column, 0 to 1. */
  readonly heaviest: (channel: string, column: number) => number | null;
  /** Facts that a clause of the role derives per command, on the busiest member. */
  readonly rate: (role: string, clause: string) => number | null;
  /** How often each message of the channel is sent at least, on average. */
  readonly repeated: (channel: string) => number | null;
  /** How answers differ in runs of the program and a changed one; null when they don't, or nothing was run. */
  readonly difference: ((before: Program, after: Program) => string | null) | null;
  /** As `rate`, of a changed program, in a run in which seconds pass; null when nothing was run. */
  readonly rateInTime: (after: Program, role: string, clause: string) => number | null;
  /** Whether there are machines for all processes of a changed program. */
  readonly fits: (after: Program) => boolean;
  /** Commands are to be fast, whatever they cost. */
  readonly isLatencyWanted: boolean;
}

export const NO_FACTS: ProgramFacts = {
  heaviest: () => null,
  rate: () => null,
  repeated: () => null,
  difference: null,
  rateInTime: () => null,
  fits: () => true,
  isLatencyWanted: false,
};
