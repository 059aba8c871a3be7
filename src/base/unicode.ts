/** Checks that a JavaScript string is Unicode text. */

/** With the `u` flag, a surrogate pair is one code point and does not match. */
const loneSurrogate = /[\uD800-\uDFFF]/u;

/** Whether the string has no half of a surrogate pair, and so has a UTF-8 encoding. */
export function isWellFormed(text: string): boolean {
  return !loneSurrogate.test(text);
}
