/**
 * Parses the values of a counterexample. The solver's names for elements of uninterpreted sorts are
 * replaced by short ones (`key0`, `key1`), so that callers can print facts of the program.
 */

import type { Obligation } from './obligation.ts';
import { parseSExpressions, type SExpression } from './smtlib/s-expression.ts';

export type Value =
  | { readonly kind: 'boolean'; readonly value: boolean }
  | { readonly kind: 'integer'; readonly value: number }
  /** An element of an uninterpreted sort, such as `slot0`. */
  | { readonly kind: 'element'; readonly name: string }
  | { readonly kind: 'construct'; readonly fields: readonly Value[] };

export interface ShownValue {
  readonly label: string;
  readonly value: Value;
}

/** Parses the response to `valuesQuery`. Returns null if it is malformed. */
export function parseValues(obligation: Obligation, text: string): readonly ShownValue[] | null {
  if (obligation.show.length === 0) return [];
  const pairs = parseSExpressions(text)?.[0];
  if (!isList(pairs) || pairs.length !== obligation.show.length) return null;
  const elements = new Map<string, string>();
  const shown: ShownValue[] = [];
  for (const [index, { label }] of obligation.show.entries()) {
    const pair = pairs[index];
    const value = isList(pair) ? readValue(pair[1], elements) : null;
    if (value === null) return null;
    shown.push({ label, value });
  }
  return shown;
}

/** Prints a value in the syntax of the protocol language, where there is one. */
export function printValue(value: Value): string {
  switch (value.kind) {
    case 'boolean':
    case 'integer':
      return `${value.value}`;
    case 'element':
      return value.name;
    case 'construct':
      return `(${value.fields.map(printValue).join(', ')})`;
  }
}

function readValue(read: SExpression | undefined, elements: Map<string, string>): Value | null {
  if (read === undefined) return null;
  if (typeof read === 'string') return readAtom(read, elements);
  const [head, ...rest] = read;
  if (head === '-' && rest.length === 1) return negate(readValue(rest[0], elements));
  // `(as x S)`: a value qualified by its sort.
  if (head === 'as') return readValue(rest[0], elements);
  if (typeof head !== 'string' || !head.startsWith('c.')) return null;
  const fields = rest.map((part) => readValue(part, elements));
  const known = fields.filter((field) => field !== null);
  return known.length === fields.length ? { kind: 'construct', fields: known } : null;
}

function readAtom(text: string, elements: Map<string, string>): Value | null {
  if (text === 'true' || text === 'false') return { kind: 'boolean', value: text === 'true' };
  if (/^\d+$/.test(text)) return { kind: 'integer', value: Number(text) };
  if (text.startsWith('c.')) return { kind: 'construct', fields: [] };
  const element = /^s\.(.+)!val!\d+$/.exec(text);
  return element?.[1] === undefined
    ? null
    : { kind: 'element', name: shorten(text, element[1], elements) };
}

/** Numbers the elements of each sort in order of first appearance. */
function shorten(text: string, sort: string, elements: Map<string, string>): string {
  const known = elements.get(text);
  if (known !== undefined) return known;
  const base = sort.charAt(0).toLowerCase() + sort.slice(1);
  const count = [...elements.keys()].filter((key) => key.startsWith(`s.${sort}!val!`)).length;
  const name = `${base}${count}`;
  elements.set(text, name);
  return name;
}

function negate(value: Value | null): Value | null {
  return value?.kind === 'integer' ? { kind: 'integer', value: -value.value } : null;
}

function isList(read: SExpression | undefined): read is readonly SExpression[] {
  return read !== undefined && typeof read !== 'string';
}
