/** Parses the body of a request. */

import { isUtf8 } from 'node:buffer';
import { ClientError } from '../client/errors.ts';
import { quoted } from '../client/shape.ts';

/** In valid JSON, this matches each string, and each number with its three parts. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?/g;

/** Only a text with a fraction, an exponent or a long number can hold a number that is rounded. */
const mayRound = /\d[.eE]|\d{16}/;

/**
 * An empty body is an empty object. Every number must be an integer as it is written, because
 * `JSON.parse` rounds `1.0000000000000001` to 1. Large integers are left to the client's check.
 * With `allowsFractions`, a fraction is refused only if it would be rounded to an integer.
 * Throws `SyntaxError` or `ClientError`.
 */
export function parseBody(
  body: Buffer,
  { allowsFractions = false }: { readonly allowsFractions?: boolean } = {},
): unknown {
  const text = body.toString();
  // Decoding turns every invalid byte into this character.
  if (text.includes('\uFFFD') && !isUtf8(body)) throw new SyntaxError('it is not UTF-8');
  const input: unknown = text === '' ? {} : JSON.parse(text);
  if (!mayRound.test(text)) return input;
  for (const match of text.matchAll(stringOrNumber)) {
    const [token, whole = '', fraction = '', exponent = '0'] = match;
    const point = Math.max(whole.length + Number(exponent), 0);
    if (allowsFractions && isUnsafeInteger(token)) {
      const message = `the integer ${quoted(token)} at position ${match.index} could be rounded; pass a bigint as a string`;
      throw new ClientError('invalid-value', message);
    }
    if (!/[1-9]/.test((whole + fraction).slice(point))) continue;
    if (allowsFractions && !Number.isInteger(Number(token))) continue;
    const message = `the number ${quoted(token)} at position ${match.index} is not an integer`;
    throw new ClientError('invalid-value', message);
  }
  return input;
}

function isUnsafeInteger(token: string): boolean {
  return /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
}
