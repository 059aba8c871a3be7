/** The ways in which a call can fail. */

/** After every error but `timeout`, `interrupted` and `expired`, the request has had no effect. */
export type ClientErrorCode =
  /** The program has no such request channel. */
  | 'unknown-channel'
  /** The input does not match the channel's columns. */
  | 'invalid-value'
  | 'too-large'
  /** The reply does not repeat the request id, so it could be mistaken for that of another call. */
  | 'ambiguous'
  /** The credentials do not allow this request. */
  | 'forbidden'
  /** The deployment runs another plan or protocol version, or the peers or their authority differ. */
  | 'mismatch'
  /** Too many calls wait for a client id. */
  | 'overloaded'
  /** No node could be reached in time. */
  | 'unavailable'
  | 'closed'
  /** The request was sent, and no reply came in time. It may or may not take effect. */
  | 'timeout'
  /** The request was sent, and the call was ended early. It may or may not take effect. */
  | 'interrupted'
  /** The service has forgotten the session. The request may have taken effect, but not from now on. */
  | 'expired'
  /** The command faulted in the service, as by a division by zero, and changed nothing. */
  | 'fault'
  /** The caller has used the idempotency key for a different request. */
  | 'key-reused'
  /** The options of the client are wrong. */
  | 'configuration';

export class ClientError extends Error {
  override readonly name: string = 'ClientError';
  readonly code: ClientErrorCode;

  constructor(code: ClientErrorCode, message: string) {
    super(message);
    this.code = code;
  }

  /** True if the request may have taken effect, or may still do so. */
  get isOutcomeUnknown(): boolean {
    return this.code === 'timeout' || this.code === 'interrupted' || this.code === 'expired';
  }
}
