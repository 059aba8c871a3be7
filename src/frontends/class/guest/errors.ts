/** Turns what a class has thrown into the message for its caller. */

import { toJson } from './json.ts';

const messageLengthMax = 1_000;

/** Ends the message of a call that has tried to change a frozen object. */
export const frozenHint = '; objects outside the instance are frozen';

export function messageOf(thrown: unknown): string {
  try {
    const what = thrown instanceof Error ? thrown.message : thrown;
    const message = typeof what === 'string' ? what : toJson(what);
    const isFrozen = thrown instanceof TypeError && /read only|not extensible/.test(message);
    const hint = isFrozen ? frozenHint : '';
    // A string of the language has no lone surrogates.
    return message.slice(0, messageLengthMax).replace(/\p{Surrogate}/gu, '\uFFFD') + hint;
  } catch {
    return 'a value that cannot be printed was thrown';
  }
}
