/**
 * The values of a recorded history. Two values are equal exactly if they print the same, so
 * equality is structural and never rounds a number.
 */
import { compareStrings } from '../../../base/order.ts';

/** A JSON or EDN value. A parsed `number` is a safe integer, and other numbers are literals. */
export type ClientValue =
  | string
  | number
  | boolean
  | null
  | readonly ClientValue[]
  | ClientMap
  | Literal;

/** A JSON object, an EDN map, or a Clojure record, which is a map with a tag. */
export interface ClientMap {
  readonly tag?: string;
  readonly entries: readonly (readonly [ClientValue, ClientValue])[];
}

/** A value that is only compared, such as a keyword, a set or a large number, in canonical form. */
interface Literal {
  readonly text: string;
}

/** Tests for a JSON array, or an EDN list or vector. */
export function isList(value: ClientValue): value is readonly ClientValue[] {
  return Array.isArray(value);
}

/** Tests for a JSON object or an EDN map. */
export function isMap(value: ClientValue): value is ClientMap {
  return typeof value === 'object' && value !== null && !isList(value) && 'entries' in value;
}

/** Prints the canonical text of a value. The notation is EDN, with `null` for nil. */
export function printClientValue(value: ClientValue): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (isList(value)) return `[${value.map(printClientValue).join(' ')}]`;
  if (!isMap(value)) return value.text;
  const fields = new Map(value.entries.map(([key, field]) => [printClientValue(key), field]));
  const entries = [...fields].map(([key, field]) => `${key} ${printClientValue(field)}`);
  return `${value.tag ?? ''}{${entries.sort(compareStrings).join(', ')}}`;
}

/** Builds a set, whose text does not depend on the order of its members. */
export function setOf(members: readonly ClientValue[]): ClientValue {
  const texts = [...new Set(members.map(printClientValue))];
  return { text: `#{${texts.sort(compareStrings).join(' ')}}` };
}

/** Returns a string, or the name of a keyword. Returns null for any other value. */
export function nameOf(value: ClientValue): string | null {
  if (typeof value === 'string') return value;
  const text = typeof value === 'object' && value !== null && 'text' in value ? value.text : '';
  return text.startsWith(':') ? text.slice(1) : null;
}

/**
 * Parses a decimal number exactly, or returns null if `token` is none. JSON has one type of number,
 * so `1.0` equals `1`. In EDN, integers, floats and decimals (`1M`) are different types.
 */
export function parseNumber(token: string, notation: 'json' | 'edn'): ClientValue {
  if (/^(0|-?[1-9]\d{0,14})$/.test(token)) return Number(token);
  const match = /^([+-]?)(\d+)(\.\d*)?(?:[eE]([+-]?\d+))?([NM]?)$/.exec(token);
  if (match === null || (notation === 'json' && match[5] !== '')) return null;
  const [, sign, whole, point, power, suffix] = match;
  const fraction = point?.slice(1) ?? '';
  const magnitude = decimalText(whole + fraction, BigInt(power ?? 0) - BigInt(fraction.length));
  const text = sign === '-' && magnitude !== '0' ? `-${magnitude}` : magnitude;
  const isInteger = /^-?\d+$/.test(text);
  if (suffix === 'M') return { text: `${text}M` };
  if (notation === 'edn' && (point !== undefined || power !== undefined)) {
    return { text: /^-?\d+(e\d+)?$/.test(text) ? text.replace(/\d+/, '$&.0') : text };
  }
  return isInteger && Number.isSafeInteger(Number(text)) ? Number(text) : { text };
}

/** A number that needs more padding zeros than this is printed with an exponent. */
const zerosMax = 30;

/** Prints `digits * 10 ** exponent`, with the same text for equal numbers. */
function decimalText(digits: string, exponent: bigint): string {
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  const significant = digits.slice(0, end).replace(/^0+/, '');
  if (significant === '') return '0';
  const power = exponent + BigInt(digits.length - end);
  if (power > zerosMax || power < -zerosMax - significant.length) return `${significant}e${power}`;
  const shift = Number(power);
  if (shift >= 0) return significant + '0'.repeat(shift);
  const padded = significant.padStart(1 - shift, '0');
  return `${padded.slice(0, shift)}.${padded.slice(shift)}`;
}
