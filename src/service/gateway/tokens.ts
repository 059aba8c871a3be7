/**
 * The bearer tokens of callers. Each is a name with its HMAC under the deployment's token, so
 * all gateways recognize it without any shared state.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';

/** The caller who presents the deployment's own token. */
const administrator = 'admin';

export const callerNamePattern: RegExp = /^[\w.@+-]{1,128}$/;

export function tokenOf(caller: string, secret: string): string {
  return `${caller}.${createHmac('sha256', secret).update(`caller ${caller}`).digest('hex')}`;
}

/** The most tokens that are remembered. Computing one takes longer than the rest of a request. */
const knownMax = 10_000;

/** Returns a function that gives the name that an `Authorization` header proves, or else null. */
export function authenticator(secret: string): (header: string | undefined) => string | null {
  const ownToken = Buffer.from(secret);
  const known = new Map<string, Buffer>();
  return (header) => {
    if (header?.slice(0, 7).toLowerCase() !== 'bearer ') return null;
    const given = header.slice(7);
    if (isSameToken(given, ownToken)) return administrator;
    const caller = given.slice(0, given.lastIndexOf('.'));
    if (!callerNamePattern.test(caller)) return null;
    const expected = known.get(caller) ?? Buffer.from(tokenOf(caller, secret));
    if (!isSameToken(given, expected)) return null;
    if (known.size < knownMax) known.set(caller, expected);
    return caller;
  };
}

/** The comparison needs equal lengths. It runs in any case, so that its time reveals nothing. */
function isSameToken(givenText: string, expected: Buffer): boolean {
  const given = Buffer.from(givenText);
  const isSameLength = given.length === expected.length;
  return timingSafeEqual(isSameLength ? given : expected, expected) && isSameLength;
}
