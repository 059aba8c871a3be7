/** The resource limits of a node. Those that clients share are in `wire/limits.ts`. */
import {
  defaultBatchMax,
  defaultExecLimits,
  type ExecLimits,
} from '../../engine/exec/node-code.ts';
import { defaultWireLimits, type WireLimits } from '../wire/limits.ts';

export interface RuntimeLimits extends WireLimits {
  readonly exec: ExecLimits;
  /** Maximum size of a frame before the handshake is complete. */
  readonly handshakeBytesMax: number;
  /** Time allowed for the handshake. */
  readonly handshakeMs: number;
  /**
   * Time allowed from the first byte of a frame to its last, and for a backlogged peer to read
   * anything.
   */
  readonly frameMs: number;
  /** The time that a starting node waits for its links, so that its first messages are not lost. */
  readonly connectMs: number;
  /** Maximum number of inbound connections. */
  readonly connectionsMax: number;
  /** Maximum number of inputs in one batch, unless the node has a backlog (`batch-sizer.ts`). */
  readonly batchMax: number;
  /**
   * Batches of expensive inputs shrink until they take this long. Otherwise all requests could travel
   * as one batch, and only one process of a pipeline would work at a time.
   */
  readonly batchMs: number;
  /**
   * High-water mark for queued inputs plus ticks that wait for the disk. Above it the node stops
   * reading from clients; above four times as much, from all peers.
   */
  readonly inboxHigh: number;
  /** A node is not ready for this long after its inbox was above `inboxHigh`. */
  readonly behindMs: number;
  /** Backlog for one peer above which the node stops reading from clients. */
  readonly queueHighBytes: number;
  /**
   * Backlog for one peer above which lossy messages are dropped. The peer is disconnected if it
   * then reads nothing for `frameMs`.
   */
  readonly queueLossyBytes: number;
  /**
   * Backlog for a disconnected peer above which the node restarts. Protocols tolerate a
   * crash, but not a dropped reliable message.
   */
  readonly queueMaxBytes: number;
  /** High-water mark for bytes that wait for the disk, with the same effect as `inboxHigh`. */
  readonly logHighBytes: number;
  /**
   * The log is replaced by a snapshot once it exceeds both this size and twice the last snapshot.
   */
  readonly logBytesMax: number;
  /**
   * An acknowledgement is sent after this many reliable messages or `ackBytes` bytes, or at the
   * next housekeeping round.
   */
  readonly ackEvery: number;
  readonly ackBytes: number;
  /**
   * Interval between housekeeping rounds, which send acknowledgements and check timeouts. It is
   * long because waking up is most of what an idle process costs.
   */
  readonly housekeepingMs: number;
  /** Interval at which a node checks its backlogs while it applies back-pressure or stops. */
  readonly pollMs: number;
  /** A peer that gets no messages hears of a durable tick at most this much later. */
  readonly announceMs: number;
  /** Interval between pings to the other processes of a member. */
  readonly pingMs: number;
  /** A member pauses if a ping or its answer is this late. */
  readonly pongMs: number;
  /** The time within which the deployment should finish one quota of client requests. */
  readonly admissionMs: number;
  /** The first and smallest quota, in requests of up to 4 KiB. The largest is `inboxHigh`. */
  readonly quotaMin: number;
  /** The node stops reading from clients while this many bytes of requests wait for admission. */
  readonly waitingHighBytes: number;
  /** Maximum time that a stopping process waits for its pending work. */
  readonly drainMs: number;
}

export const defaultRuntimeLimits: RuntimeLimits = {
  ...defaultWireLimits,
  exec: { ...defaultExecLimits, onFault: 'skip' },
  handshakeBytesMax: 4096,
  handshakeMs: 5_000,
  frameMs: 10_000,
  connectMs: 1_000,
  connectionsMax: 512,
  batchMax: defaultBatchMax,
  batchMs: 20,
  inboxHigh: 16_384,
  behindMs: 2_000,
  queueHighBytes: 1 << 20,
  queueLossyBytes: 8 << 20,
  queueMaxBytes: 128 << 20,
  logHighBytes: 16 << 20,
  logBytesMax: 64 << 20,
  ackEvery: 512,
  ackBytes: 64 << 10,
  housekeepingMs: 1_000,
  pollMs: 50,
  announceMs: 100,
  pingMs: 200,
  pongMs: 250,
  admissionMs: 200,
  quotaMin: 1,
  waitingHighBytes: 16 << 20,
  drainMs: 2_000,
};
