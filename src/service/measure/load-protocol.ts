/**
 * The IPC messages between the benchmark harness and its load generator process, and the readings
 * that they carry.
 */

import type { Program } from '../../language/ir/program.ts';
import type { Rejection } from '../../language/ir/sessions.ts';
import type { Contact } from '../client/catalog.ts';
import type { Credentials } from '../wire/identity.ts';
import type { Address } from '../wire/stream.ts';

export type Load =
  /**
   * Closed loop: each client sends its next command when the previous one is answered. The load
   * ends after `commands` commands in total, or never if that is null. With a larger `population`,
   * that many clients take turns, and only `clients` of them have a command outstanding.
   */
  | {
      readonly kind: 'closed';
      readonly clients: number;
      readonly population?: number;
      readonly commands: number | null;
    }
  /** Reads every key of the store once. */
  | { readonly kind: 'audit' };

export interface StartLoad {
  readonly kind: 'start';
  readonly program: Program;
  readonly functionsFile: string | null;
  readonly plan: string;
  /** Null if the deployment is insecure. */
  readonly credentials: Credentials | null;
  /** The number of clients that this generator runs. */
  readonly clients: number;
  readonly addresses: readonly (Address | null)[];
  /** The groups of the directory, if the deployment is managed. `plan` and `addresses` are then unused. */
  readonly directory?: readonly Contact[];
  readonly seed: number;
  /** Identifies the generator to the nodes, which reject another generator for the same clients. */
  readonly token: string;
  /** Disables batching: each request gets its own socket write. */
  readonly single: boolean;
  readonly retryPolicy: RetryPolicy;
  /** True if the generator keeps its history for a later `check`. */
  readonly records: boolean;
  /** True if the deployment may have been used before, so that `once` requests need a session. */
  readonly opensSessions: boolean;
  /**
   * Set for a deployment that the benchmark did not start. It may hold data and request ids of
   * earlier runs, and some of its nodes may be down. Otherwise the clients start at 0.
   */
  readonly deployed?: { readonly firstClient: number };
}

export interface RetryPolicy {
  /**
   * The time after which an unanswered request is resent to the next member. Null disables retries.
   */
  readonly retryMs: number | null;
  /** The time after which a request is abandoned, with an unknown outcome. */
  readonly timeoutMs: number;
}

export type ToLoad = StartLoad | LoadControl | { readonly kind: 'stop' };

/** A control message for a generator that has already started. */
export type LoadControl =
  | { readonly kind: 'addresses'; readonly addresses: readonly (Address | null)[] }
  | { readonly kind: 'retryPolicy'; readonly retryPolicy: RetryPolicy }
  /** Selects the member of the target role that requests go to first. */
  | { readonly kind: 'target'; readonly member: number }
  | { readonly kind: 'load'; readonly load: Load }
  /** Requests a reading and starts the next interval. */
  | { readonly kind: 'read' }
  /** Stops an endless load. The generator replies `drained` once no command is outstanding. */
  | { readonly kind: 'drain' }
  /** Checks the history. One that is not linearizable is written to `file` as JSON lines. */
  | { readonly kind: 'check'; readonly file: string };

export type FromLoad =
  /**
   * The generator is connected to every node that exchanges messages with clients. With `deployed`,
   * it waits for that only for a few seconds.
   */
  | { readonly kind: 'ready' }
  | { readonly kind: 'reading'; readonly reading: LoadReading }
  /** Sent a few times per second, for progress displays. */
  | { readonly kind: 'progress'; readonly answered: number; readonly retried: number }
  /** No command is outstanding. */
  | { readonly kind: 'drained' }
  | { readonly kind: 'checked'; readonly verdict: HistoryVerdict }
  | { readonly kind: 'failed'; readonly message: string };

/** Latencies in milliseconds, measured from the first attempt of each command. */
export interface LatencyStats {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
  readonly mean: number;
}

/** A snapshot of a load generator's statistics. */
export interface LoadReading {
  /** The time of the reading in milliseconds, on a clock shared by all processes of the machine. */
  readonly atMs: number;
  /** Latencies since the previous reading, or null if no command was answered. */
  readonly latency: LatencyStats | null;
  readonly totals: LoadTotals;
  /** The number of outstanding commands. */
  readonly open: number;
  /** The generator's user and system CPU time so far, in microseconds. */
  readonly cpuUs: number;
  /** By name of a node that faces clients: why the generator is not connected to it. */
  readonly disconnected: Readonly<Record<string, string>>;
}

export interface HistoryVerdict {
  /** The number of answered commands that were checked. */
  readonly commands: number;
  /**
   * For a key-value program, the acknowledged writes that a later read missed. Otherwise, the
   * requests that were never answered (a benchmark injects no message loss).
   */
  readonly lost: number;
  /** Replies beyond one per member and attempt, plus replies that contradict an earlier one. */
  readonly duplicated: number;
  readonly verdict: 'linearizable' | 'violated' | 'unknown';
  /** What linearizability refers to: a store, a sequential role, or each request on its own. */
  readonly object: 'key-value' | 'role' | 'request';
  /** A description of what is wrong, or null. */
  readonly problem: string | null;
}

/**
 * Counters since the load generator started. `expired` and `fault` count the commands that got
 * `session_error`, which are not among the answered ones.
 */
export interface LoadTotals extends Readonly<Record<Rejection, number>> {
  readonly issued: number;
  readonly answered: number;
  readonly retried: number;
  readonly timedOut: number;
  /** Replies from one member to one request, beyond one per attempt. */
  readonly duplicated: number;
  /** Replies that differ from the first reply to the same request. */
  readonly contradictory: number;
  /** Replies that match no outstanding or recent request. */
  readonly stray: number;
}

/** Returns true if the check of a history has found a lost, repeated or misanswered command. */
export function isWrong(history: HistoryVerdict | null | undefined): boolean {
  if (history == null) return false;
  return history.lost > 0 || history.duplicated > 0 || history.verdict === 'violated';
}
