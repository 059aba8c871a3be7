/**
 * The counters and status of a node. Both are plain data, and their
 * field names appear in `run --json`.
 */

import type { Refusal } from '../wire/handshake.ts';
import type { Logger } from './logger.ts';

/** Totals since the process started. */
export interface Counters {
  /** Messages received from other nodes. */
  received: number;
  /** Messages sent to other nodes. */
  sent: number;
  fromClients: number;
  toClients: number;
  /** Messages on lossy channels that were dropped because the peer was disconnected or too slow. */
  dropped: number;
  /** Messages on reliable channels that a peer process had not acknowledged when it died. */
  lostWithPeer: number;
  /** Messages on reliable channels that were retransmitted after a reconnection. */
  resent: number;
  /** Replies dropped because their client was not connected. */
  unknownClient: number;
  /** Client requests dropped because they waited too long for admission. */
  shed: number;
  /** Times that the process paused because a sibling did not respond. */
  pauses: number;
  /** Faults of the program that the node has survived. */
  faults: number;
  /** Describes the latest of them, or null. */
  lastFault: string | null;
  /** Present once the replica has found that its state differs from that of the others. */
  hasDiverged?: true;
  ticks: number;
  /** Groups of queued inputs that were evaluated together. */
  batches: number;
  /** Timer and expiry events. */
  timers: number;
  /** Completed log flushes. */
  flushes: number;
  reconnects: number;
  /** Connections closed because the peer violated the wire protocol. */
  malformed: number;
  /** Connections closed because a handshake or a frame took too long. */
  timedOut: number;
  /** Connections closed because the peer stopped reading. */
  cutOff: number;
  /** Connections refused, by reason. */
  refused: Partial<Record<Refusal, number>>;
}

export function newCounters(): Counters {
  return {
    received: 0,
    sent: 0,
    fromClients: 0,
    toClients: 0,
    dropped: 0,
    lostWithPeer: 0,
    resent: 0,
    unknownClient: 0,
    shed: 0,
    pauses: 0,
    faults: 0,
    lastFault: null,
    ticks: 0,
    batches: 0,
    timers: 0,
    flushes: 0,
    reconnects: 0,
    malformed: 0,
    timedOut: 0,
    cutOff: 0,
    refused: {},
  };
}

/** A snapshot of the counters and queues of a node. */
export interface NodeStatus {
  readonly counters: Counters;
  /** Inputs that wait for admission or for a tick. */
  readonly inbox: number;
  /** Bytes queued for peers and clients. */
  readonly queued: number;
  /** Outgoing messages held back until the log is flushed. */
  readonly held: number;
  /** Open inbound connections. */
  readonly connections: number;
  /** True if all outbound links are open. */
  readonly connected: boolean;
  /** What keeps the node from serving, as a noun phrase. Null if it is ready. */
  readonly waitsFor: string | null;
  readonly incarnation: number;
  /** The number of times that the node has started with its folder. */
  readonly starts: number;
}

/** Receives durations in milliseconds, for histograms. `metrics.ts` says what each one is. */
export type Timings = Readonly<Record<'batch' | 'flush' | 'quota', (ms: number) => void>>;

/** Counts and logs a fault that the node survives. */
export function reportFault(
  { counters, logger }: { readonly counters: Counters; readonly logger: Logger },
  fault: string,
): void {
  counters.faults += 1;
  counters.lastFault = fault;
  logger.warn({ fault }, 'the program has faulted');
}
