/**
 * Finds the channels that the expansion of `once` adds for clients
 * (docs/reference/language.md#once). They are known by their names, so that the text of a plan
 * needs no further declaration.
 */

import type { Channel, Program } from './program.ts';
import { baseRole, channelNamed } from './schema.ts';

/** Generated programs keep their own names clear of this prefix. */
export const sessionPrefix = 'session_';

/** The names of the channels. If several roles have sessions, each adds its own suffix. */
export const sessionChannelNames: Readonly<Record<keyof SessionChannels, string>> = {
  open: `${sessionPrefix}open`,
  opened: `${sessionPrefix}opened`,
  error: `${sessionPrefix}error`,
  ack: `${sessionPrefix}ack`,
};

/** The time after which a `once` request is sent again if the workload has no `retry`. */
export const sessionRetryMs = 500;

/** Why a request got `session_error`. It may have taken effect only if it expired. */
export type Rejection = 'expired' | 'fault';

export interface SessionChannels {
  /** `(c, id)`: asks for a block of request ids. `id` is a nonce. */
  readonly open: Channel;
  /** `(id, first, count)`: hands out the request ids `first` to `first + count - 1`. */
  readonly opened: Channel;
  /** `(id, reason)`: rejects the request `id` as `"expired"`, `"fault"` or `"key-reused"`. */
  readonly error: Channel;
  /** `(c, id)`: `c` has its replies up to the request `id`. A program written by hand may lack it. */
  readonly ack: Channel | undefined;
}

/** Returns the session channels of the role that receives a request, or null if it has none. */
export function sessionOf(program: Program, request: Channel): SessionChannels | null {
  const receiver = baseRole(program, request.to);
  for (const open of program.channels) {
    if (open.from !== request.from || baseRole(program, open.to) !== receiver) continue;
    if (!open.name.startsWith(sessionChannelNames.open)) continue;
    const suffix = open.name.slice(sessionChannelNames.open.length);
    const opened = channelNamed(program, sessionChannelNames.opened + suffix);
    const error = channelNamed(program, sessionChannelNames.error + suffix);
    const ack = channelNamed(program, sessionChannelNames.ack + suffix);
    if (opened !== undefined && error !== undefined) return { open, opened, error, ack };
  }
  return null;
}

/** A request id from here on is the hash of an idempotency key, as in `std/sessions.ir`. */
export const idempotentIdMin: number = 2 ** 52;

/** The first request id that `session_open` hands out, as in `std/sessions.ir`. */
export const issuedIdMin: number = 2 ** 32;
