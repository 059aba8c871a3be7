/**
 * Parses and prints patterns, terms and rules as s-expressions:
 *
 *     ?x                 an e-class variable
 *     x                  an operator without children
 *     (+ ?a (* ?b 2))    an operator with children
 *     num[3]             a literal payload
 *     num[?n]            a payload variable
 *     num[_]             a wildcard: any payload, or none
 */
import { err, ok, type Result } from '../../base/result.ts';
import type { Span } from '../../base/source.ts';
import { type Rule, type RuleOptions, rewrite } from '../rule.ts';
import type { PayloadKey, Term } from '../term.ts';
import type { NodePattern, Pattern, PayloadPattern } from './pattern.ts';

/** A syntax error and its location. */
export type TextProblem = { readonly message: string; readonly span: Span };

/** Parses the text between brackets. Returns `undefined` if it is not a valid payload. */
export type PayloadParser<P> = (text: string) => P | undefined;

export type Parsed<T> = Result<T, TextProblem>;

/** The maximum nesting depth. Deeper input is a syntax error instead of a stack overflow. */
const depthMax = 500;

const wordCharacter = /[^\s()[\],]/;

/** Parses a pattern. Literal payloads are errors unless a `payload` parser is given. */
export function parsePattern<P = never>(
  text: string,
  payload: PayloadParser<P> = () => undefined,
): Parsed<Pattern<P>> {
  const parser = new Parser(text, payload);
  const parsed = parser.pattern(0);
  if (parsed.kind === 'err') return parsed;
  const end = parser.end();
  return end.kind === 'err' ? end : ok(parsed.value);
}

/** Parses a term, which is a pattern without variables. */
export function parseTerm<P = never>(
  text: string,
  payload: PayloadParser<P> = () => undefined,
): Parsed<Term<P>> {
  const parsed = parsePattern(text, payload);
  if (parsed.kind === 'err') return parsed;
  const found = termOf(parsed.value);
  if (found !== undefined) return ok(found);
  return err({ message: 'a term has no variables', span: { start: 0, end: text.length } });
}

/** Parses the rule `left => right`. */
export function parseRule<P = never>(
  name: string,
  text: string,
  payload: PayloadParser<P> = () => undefined,
  options: RuleOptions<P> = {},
): Parsed<Rule<P>> {
  const parser = new Parser(text, payload);
  const left = parser.pattern(0);
  if (left.kind === 'err') return left;
  const arrow = parser.expect('=>');
  if (arrow.kind === 'err') return arrow;
  const right = parser.pattern(0);
  if (right.kind === 'err') return right;
  const end = parser.end();
  if (end.kind === 'err') return end;
  return ok(rewrite(name, left.value, right.value, options));
}

/** Prints a pattern. `parsePattern` reads it back if its payload parser inverts `payloadKey`. */
export function printPattern<P>(pattern: Pattern<P>, payloadKey: PayloadKey<P>): string {
  switch (pattern.kind) {
    case 'variable':
      return `?${pattern.name}`;
    case 'node': {
      const head = `${pattern.op}${printPayload(pattern.payload, payloadKey)}`;
      const children = pattern.children.map((child) => printPattern(child, payloadKey));
      return children.length === 0 ? head : `(${[head, ...children].join(' ')})`;
    }
  }
}

function printPayload<P>(payload: PayloadPattern<P>, payloadKey: PayloadKey<P>): string {
  switch (payload.kind) {
    case 'none':
      return '';
    case 'any':
      return '[_]';
    case 'variable':
      return `[?${payload.name}]`;
    case 'literal':
      return `[${payloadKey(payload.value)}]`;
  }
}

function termOf<P>(pattern: Pattern<P>): Term<P> | undefined {
  if (pattern.kind !== 'node') return undefined;
  const { op, payload } = pattern;
  if (payload.kind === 'any' || payload.kind === 'variable') return undefined;
  const children: Term<P>[] = [];
  for (const child of pattern.children) {
    const found = termOf(child);
    if (found === undefined) return undefined;
    children.push(found);
  }
  return { op, payload: payload.kind === 'literal' ? payload.value : undefined, children };
}

class Parser<P> {
  readonly #text: string;
  readonly #payload: PayloadParser<P>;
  #position = 0;

  constructor(text: string, payload: PayloadParser<P>) {
    this.#text = text;
    this.#payload = payload;
  }

  problem(message: string, start: number): Parsed<never> {
    return err({ message, span: { start, end: Math.max(start, this.#position) } });
  }

  end(): Parsed<undefined> {
    this.#skipWhitespace();
    if (this.#position === this.#text.length) return ok(undefined);
    const start = this.#position;
    this.#position = this.#text.length;
    return this.problem('expected the end of the text', start);
  }

  expect(token: string): Parsed<undefined> {
    this.#skipWhitespace();
    if (!this.#text.startsWith(token, this.#position)) {
      return this.problem(`expected \`${token}\``, this.#position);
    }
    this.#position += token.length;
    return ok(undefined);
  }

  pattern(depth: number): Parsed<Pattern<P>> {
    this.#skipWhitespace();
    const start = this.#position;
    if (depth > depthMax) return this.problem(`nested deeper than ${depthMax}`, start);
    if (this.#text[start] === '(') return this.#list(depth);
    if (this.#text[start] === '?') return this.#variable();
    const head = this.#head();
    return head.kind === 'err' ? head : ok({ kind: 'node', ...head.value, children: [] });
  }

  #list(depth: number): Parsed<Pattern<P>> {
    const start = this.#position++;
    const head = this.#head();
    if (head.kind === 'err') return head;
    const children: Pattern<P>[] = [];
    for (;;) {
      this.#skipWhitespace();
      const next = this.#text[this.#position];
      if (next === undefined) return this.problem('expected `)`', start);
      if (next === ')') break;
      const child = this.pattern(depth + 1);
      if (child.kind === 'err') return child;
      children.push(child.value);
    }
    this.#position++;
    return ok({ kind: 'node', ...head.value, children });
  }

  #variable(): Parsed<Pattern<P>> {
    const start = this.#position++;
    const name = this.#word();
    if (name === '') return this.problem('expected a name after `?`', start);
    return ok({ kind: 'variable', name });
  }

  #head(): Parsed<Pick<NodePattern<P>, 'op' | 'payload'>> {
    this.#skipWhitespace();
    const start = this.#position;
    const op = this.#word();
    if (op === '') return this.problem('expected an operator', start);
    if (this.#text[this.#position] !== '[') return ok({ op, payload: { kind: 'none' } });
    const payload = this.#payloadPattern();
    return payload.kind === 'err' ? payload : ok({ op, payload: payload.value });
  }

  #payloadPattern(): Parsed<PayloadPattern<P>> {
    const start = this.#position;
    const end = closingBracket(this.#text, start);
    if (end < 0) return this.problem('expected `]`', start);
    this.#position = end + 1;
    const text = this.#text.slice(start + 1, end);
    if (text === '_') return ok({ kind: 'any' });
    if (text.startsWith('?')) return ok({ kind: 'variable', name: text.slice(1) });
    const value = this.#payload(text);
    if (value === undefined) return this.problem(`\`${text}\` is not a valid payload`, start);
    return ok({ kind: 'literal', value });
  }

  #word(): string {
    const start = this.#position;
    while (wordCharacter.test(this.#text.charAt(this.#position))) this.#position++;
    return this.#text.slice(start, this.#position);
  }

  #skipWhitespace(): void {
    while (/\s/.test(this.#text.charAt(this.#position))) this.#position++;
  }
}

/** The index of the bracket that closes the one at `start`, or -1. JSON strings are skipped. */
function closingBracket(text: string, start: number): number {
  let depth = 0;
  let quoted = false;
  for (let index = start; index < text.length; index++) {
    const character = text[index];
    if (quoted && character === '\\') index++;
    else if (character === '"') quoted = !quoted;
    else if (!quoted && character === '[') depth++;
    else if (!quoted && character === ']') depth--;
    if (depth === 0) return index;
  }
  return -1;
}
