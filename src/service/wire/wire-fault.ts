/** The errors of decoding and encoding. */

export type WireProblem =
  /** A frame or a message exceeds its limit. */
  | 'frame-length'
  | 'unknown-tag'
  /** The frame ends in the middle of a field. */
  | 'truncated'
  | 'trailing-bytes'
  /**
   * No encoder produces this value: a fraction, invalid UTF-8, an unsorted set, an id out of range.
   */
  | 'bad-value'
  | 'too-deep'
  /** The frame is not allowed in this state, for example data before the handshake. */
  | 'out-of-turn';

/**
 * Malformed input from a peer. The owner of the connection catches it and closes only that
 * connection.
 */
export class WireFault extends Error {
  override readonly name: string = 'WireFault';
  readonly problem: WireProblem;

  constructor(problem: WireProblem) {
    super(problem);
    this.problem = problem;
  }
}

/**
 * A value does not match its column type, or a message is too large. The usual cause is a bug in an
 * external function.
 */
export class EncodeFault extends Error {
  override readonly name: string = 'EncodeFault';
}
