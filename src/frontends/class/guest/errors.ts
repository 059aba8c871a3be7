/** Turns what a class has thrown into the message for its caller. */

import { toJson } from './json.ts';
import { asOwnError } from './web.ts';

const messageLengthMax = 1_000;

/** Ends the message of a call that has tried to change a frozen object. */
export const frozenHint = '; objects outside the instance are frozen';

/** Ends the message of a call that has used a global of Node.js or of a browser. */
export const missingHint = '; a class lacks this global';

export function isMissingGlobal(thrown: unknown): boolean {
  return thrown instanceof ReferenceError && /^[\w$]+ is not defined$/.test(thrown.message);
}

export function messageOf(value: unknown): string {
  try {
    const thrown = asOwnError(value);
    const what = thrown instanceof Error ? thrown.message : thrown;
    const message = typeof what === 'string' ? what : toJson(what);
    if (isMissingGlobal(thrown)) return message + missingHint;
    const isFrozen = thrown instanceof TypeError && /read only|not extensible/.test(message);
    const hint = isFrozen ? frozenHint : '';
    // A string of the language has no lone surrogates.
    return message.slice(0, messageLengthMax).replace(/\p{Surrogate}/gu, '\uFFFD') + hint;
  } catch {
    return 'a value that cannot be printed was thrown';
  }
}
