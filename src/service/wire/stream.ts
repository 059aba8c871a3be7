/**
 * Interfaces to the network and the clock. The runtime implements them with sockets, and tests
 * implement them in memory.
 */

/** A reliable, ordered byte stream to a peer. */
export interface Stream {
  /**
   * Returns true if the bytes have already left this process, so that the caller may reuse the
   * buffer.
   */
  readonly write: (bytes: Buffer) => boolean;
  /** Returns the number of written bytes that have not left yet. */
  readonly queued: () => number;
  readonly pause: () => void;
  readonly resume: () => void;
  /** Sends the remaining bytes, then closes. */
  readonly end: () => void;
  /** Closes immediately. `onClosed` follows. */
  readonly close: () => void;
}

export interface StreamEvents {
  readonly onBytes: (chunk: Buffer) => void;
  /** Called exactly once, however the stream ended. `problem` is the first error, if any. */
  readonly onClosed: (problem?: string) => void;
}

export type Address =
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'unix'; readonly path: string };

/** Starts to connect to the node named `node`. Either `onOpen` or `onClosed` follows. */
export type Dial = (
  address: Address,
  events: StreamEvents & { readonly onOpen: () => void },
  node: string,
) => Stream;

/**
 * Handles an inbound connection. `identities` are those that the peer has proved (`identity.ts`), or
 * null if the deployment runs without authentication.
 */
export type Accept = (stream: Stream, identities: readonly string[] | null) => StreamEvents;

export interface Clock {
  /** Returns monotonic time in milliseconds. */
  readonly now: () => number;
  /**
   * Schedules one call, and returns a function that cancels it. The call may come up to `slackMs`
   * earlier or later, so that it can share a wake-up with others.
   */
  readonly after: (delayMs: number, call: () => void, slackMs?: number) => () => void;
}

export function printAddress(address: Address): string {
  if (address.kind === 'unix') return address.path;
  return `${address.host.includes(':') ? `[${address.host}]` : address.host}:${address.port}`;
}
