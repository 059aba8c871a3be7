/**
 * The limits that both ends of a connection need, and the reconnection backoff that they define.
 */
import type { Prng } from '../../base/prng.ts';

export interface WireLimits {
  /** Maximum size of a frame, including its tag. A longer message is split into fragments. */
  readonly frameBytesMax: number;
  /**
   * Maximum backlog of a client connection in either direction. Above it, a client drops
   * new requests, and a node closes the connection unless the client keeps reading.
   */
  readonly clientQueueBytes: number;
  /** Backoff before the first attempt to reconnect. It doubles after each failure. */
  readonly redialMs: number;
  /** Upper bound of the backoff. */
  readonly redialMaxMs: number;
}

export const defaultWireLimits: WireLimits = {
  frameBytesMax: 4 << 20,
  clientQueueBytes: 8 << 20,
  redialMs: 20,
  redialMaxMs: 1_000,
};

/**
 * Returns the delay before reconnecting after `attempts` consecutive failures: exponential backoff
 * with jitter, so that the peers of a restarted node do not all reconnect at once.
 */
export function redialDelayMs(limits: WireLimits, attempts: number, prng: Prng): number {
  const longest = Math.min(limits.redialMaxMs, limits.redialMs * 2 ** Math.min(attempts, 20));
  return longest / 2 + prng.below(Math.max(1, Math.ceil(longest / 2)));
}

/** A move waits for this long until the messages within a group are finished, and is then cancelled. */
export const drainMs = 10_000;

const bytesPerRetry = 256 << 10;

/**
 * Returns the number of retry intervals that a call waits after it has sent `bytes`. A large request
 * is slow in itself, and its copies would make it slower.
 */
export function retryIntervals(bytes: number): number {
  return 1 + Math.floor(bytes / bytesPerRetry);
}
