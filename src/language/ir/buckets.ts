/** Buckets: the units in which the state of a replicated role moves between groups. */

import { binary, call } from './build.ts';
import { type Expression, int } from './expression.ts';
import type { Channel } from './program.ts';
import type { Column, Type } from './type.ts';

/** Keys hash to the buckets below this number. The bucket with this number is the directory. */
export const bucketCount = 256;

/**
 * Returns the bucket of a key. An integer takes Fibonacci hashing, which spreads consecutive keys and
 * is cheaper than `hash`.
 */
export function bucketOfKey(key: Expression, type: Type | null | undefined): Expression {
  if (type?.kind !== 'int') return binary(call('hash', key), '%', int(bucketCount));
  // The prime breaks up strides, and the factor is the golden section of the buckets.
  const scrambled = binary(binary(key, '%', int(4093)), '*', int(159));
  return binary(scrambled, '%', int(bucketCount));
}

/** Returns the group, from 0, that a plan gives a bucket to. Each group gets one range. */
export function groupOfBucket(bucket: number, groups: number): number {
  return Math.floor((bucket * groups) / bucketCount);
}

/** Spells `groupOfBucket`. `groups` is the name of a parameter. */
export function groupExpression(bucket: Expression, groups: string): Expression {
  return binary(binary(bucket, '*', { kind: 'parameter', name: groups }), '/', int(bucketCount));
}

/** The external roles that administer a deployment, and that read its directory. */
export const OPERATOR = 'compart_operator';
export const READER = 'compart_reader';

/** An operator's messages are rare, may be large, and are hidden from applications. */
export function isOperator(role: string): boolean {
  return role === OPERATOR;
}

/** Checks whether a channel forbids loss, duplicates or overtaking, all of which a plain move can cause. */
export function isStrict({ flags }: Channel): boolean {
  return !flags.lossy || !flags.duplicating || flags.ordered;
}

/** What a member of a group that moves as a whole passes through. `held` is closed too. */
export const gateStates = ['closed', 'held', 'open'] as const;

/** Returns the name of the channel that has the columns of a request without a sender, and then its sender. */
export function signedChannelName(request: string): string {
  return `compart_signed_${request}`;
}

/** A node delays this request until the strict messages behind it are finished. A taken name gets a number. */
export const drainChannelName = 'awaitDrain';

export function isDrainChannel({ name, from }: Channel): boolean {
  return isOperator(from) && name.startsWith(drainChannelName);
}

/** The buckets from `lo` to below `hi`. */
export interface BucketRange {
  readonly lo: number;
  readonly hi: number;
}

/** The `r` and the `d` of `after d since r(..)`. The duration is a text, so a parameter keeps its name. */
export interface TimedRelation {
  readonly relation: string;
  readonly duration: string;
}

/** A relation whose facts move. */
export interface MovedTable {
  /** It stays the same in other plans and versions of the program. */
  readonly name: string;
  /**
   * `declared`: the user has written it. `generated`: it holds timers or lossy messages in flight. An
   * `outbox` holds strict messages, and has the name of their channel.
   */
  readonly kind: 'declared' | 'generated' | 'outbox' | 'sessions';
  /** Present if it lists the facts for which a written delay has expired. Its name may then change. */
  readonly delay?: TimedRelation;
  readonly columns: readonly Column[];
  /** The indices of the columns that no two facts share. */
  readonly key: readonly number[];
  /** The bucket of a fact, over the names of the columns. Null for the tables of the sessions. */
  readonly bucket: Expression | null;
  /** The channels on which its rows enter and leave a group. */
  readonly stage: string;
  readonly row: string;
}

/** The requests of `std/handover.ir`, `std/transfer.ir` and `std/inspection.ir`. */
export type OperatorRequest =
  | 'order'
  | 'capture'
  | 'askLeader'
  | 'inspect'
  | 'askPages'
  | 'readPages';

/** The channels that hand a request back to its client, and that confirm one which has no other reply. */
export interface StrictAnswers {
  readonly returned: string;
  readonly taken?: string;
}

/**
 * A replicated role in the program of one group, or one node of another role. A node without buckets
 * is a gate: it has no state, but closes while its group moves.
 */
export interface MovableRole extends BucketRange {
  readonly name: string;
  /** Absent if the role is replicated. */
  readonly member?: number;
  /** Present if the role has `parts` or `groups`. `routes` has the keys of each channel to it, as a text. */
  readonly partition?: {
    readonly index: number;
    readonly routes: Readonly<Record<string, string>>;
  };
  /** False if all its facts are in the bucket `lo`. Its range then moves as a whole. */
  readonly isKeyed: boolean;
  readonly tables: readonly MovedTable[];
  /** The bucket of each input, over the names of its columns. */
  readonly inputs: Readonly<Record<string, Expression>>;
  /** The channels that tell a client to look for another group. */
  readonly redirects: readonly string[];
  /** By strict request. */
  readonly answers?: Readonly<Record<string, StrictAnswers>>;
  /** A role has `turn` if its group moves as a whole, and `drain` if it sends strict messages within it. */
  readonly channels: Readonly<
    Record<OperatorRequest, string> & Partial<Record<'turn' | 'drain', string>>
  >;
}
