/**
 * The lexer. Tokens are stored in parallel arrays, which keeps programs with 10^5 clauses small in
 * memory. Comments are collected separately for the formatter.
 */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { isWellFormed } from '../../../base/unicode.ts';
import { syntaxMessages } from '../messages.ts';

/** The kind of a token. Each punctuation symbol is its own kind. */
export type TokenKind = 'name' | 'int' | 'string' | 'end' | Punctuation;

const punctuation = [
  ':-',
  ':+',
  ':~',
  '=>',
  '->',
  '==',
  '!=',
  '<=',
  '>=',
  '&&',
  '||',
  '(',
  ')',
  '[',
  ']',
  '{',
  '}',
  '<',
  '>',
  '@',
  ',',
  ':',
  '=',
  '!',
  '+',
  '-',
  '*',
  '/',
  '%',
  '.',
  ';',
] as const;

export type Punctuation = (typeof punctuation)[number];

export interface Comment {
  readonly span: Span;
  /** The text, including `//` but without trailing whitespace. */
  readonly text: string;
}

export interface Tokens {
  readonly kinds: readonly TokenKind[];
  readonly starts: readonly number[];
  readonly ends: readonly number[];
  readonly comments: readonly Comment[];
  readonly diagnostics: readonly Diagnostic[];
}

const twoCharacters: ReadonlySet<string> = new Set(punctuation.filter((p) => p.length === 2));
const oneCharacter: ReadonlySet<string> = new Set(punctuation.filter((p) => p.length === 1));

const namePattern = /[A-Za-z_][A-Za-z0-9_]*/y;
const integerPattern = /[0-9]+/y;
const stringPattern = /"(?:[^"\\\n\r]|\\[^\n\r])*"/y;
const blankPattern = /[ \t\n\r\uFEFF]+/y;
const lineRestPattern = /[^\n\r]*/y;

/** A run of characters that cannot start a token. The whole run is reported as one error. */
const strayPattern = /[^A-Za-z0-9_ \t\n\r"(){}[\]<>@,:=!+\-*/%.;&|]+/y;

/**
 * Splits a text from the offset `from` on into tokens, ending with `end`. Invalid characters are
 * reported and skipped.
 */
export function lex(text: string, from: number): Tokens {
  const kinds: TokenKind[] = [];
  const starts: number[] = [];
  const ends: number[] = [];
  const comments: Comment[] = [];
  const diagnostics: Diagnostic[] = [];
  const push = (kind: TokenKind, start: number, end: number): void => {
    kinds.push(kind);
    starts.push(start);
    ends.push(end);
  };
  let offset = from;
  while (offset < text.length) {
    const blankEnd = matchEnd(blankPattern, text, offset);
    if (blankEnd > offset) {
      offset = blankEnd;
      continue;
    }
    if (text.startsWith('//', offset)) {
      const end = matchEnd(lineRestPattern, text, offset);
      comments.push({ span: { start: offset, end }, text: text.slice(offset, end).trimEnd() });
      offset = end;
      continue;
    }
    if (text.startsWith('/*', offset)) {
      diagnostics.push(foreignComment(offset, '/*'));
      const closed = text.indexOf('*/', offset + 2);
      offset = closed < 0 ? text.length : closed + 2;
      continue;
    }
    const word = tokenAt(text, offset);
    if (word !== null) {
      if (word.problem !== null) diagnostics.push(word.problem);
      push(word.kind, offset, word.end);
      offset = word.end;
      continue;
    }
    offset = skipStray(text, offset, diagnostics);
  }
  push('end', text.length, text.length);
  return { kinds, starts, ends, comments, diagnostics };
}

interface Token {
  readonly kind: TokenKind;
  readonly end: number;
  readonly problem: Diagnostic | null;
}

function tokenAt(text: string, offset: number): Token | null {
  const nameEnd = matchEnd(namePattern, text, offset);
  if (nameEnd > offset) return { kind: 'name', end: nameEnd, problem: null };
  const integerEnd = matchEnd(integerPattern, text, offset);
  if (integerEnd > offset) {
    return { kind: 'int', end: integerEnd, problem: integerProblem(text, offset, integerEnd) };
  }
  if (text.charAt(offset) === '"') return stringAt(text, offset);
  const pair = text.slice(offset, offset + 2);
  if (twoCharacters.has(pair)) {
    return { kind: pair as Punctuation, end: offset + 2, problem: null };
  }
  const single = text.charAt(offset);
  if (oneCharacter.has(single)) {
    return { kind: single as Punctuation, end: offset + 1, problem: null };
  }
  return null;
}

function stringAt(text: string, start: number): Token {
  const end = matchEnd(stringPattern, text, start);
  if (end === start) {
    const lineEnd = matchEnd(lineRestPattern, text, start);
    const problem = syntaxMessages.report('IR0002', { start, end: lineEnd }, {});
    return { kind: 'string', end: lineEnd, problem };
  }
  return { kind: 'string', end, problem: stringProblem(text.slice(start, end), { start, end }) };
}

function stringProblem(text: string, span: Span): Diagnostic | null {
  const value = decodeString(text);
  if (value === null) return syntaxMessages.report('IR0003', span, { text });
  return isWellFormed(value) ? null : syntaxMessages.report('IR0007', span, {});
}

/** Decodes a string token with JSON escapes. Returns null if it is malformed. */
export function decodeString(token: string): string | null {
  if (!/^"(?:[^"\\]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"$/.test(token)) return null;
  // Unlike JSON, the language allows raw control characters, such as tabs, inside strings.
  const escaped = Array.from(token, (c) => (c < ' ' ? JSON.stringify(c).slice(1, -1) : c)).join('');
  const value: unknown = JSON.parse(escaped);
  return typeof value === 'string' ? value : null;
}

function integerProblem(text: string, start: number, end: number): Diagnostic | null {
  const digits = text.slice(start, end);
  const continued = matchEnd(namePattern, text, end);
  if (continued > end) {
    const word = text.slice(start, continued);
    return syntaxMessages.report('IR0005', { start, end: continued }, { word });
  }
  return Number.isSafeInteger(Number(digits))
    ? null
    : syntaxMessages.report('IR0004', { start, end }, { digits });
}

function foreignComment(start: number, sign: string): Diagnostic {
  return syntaxMessages.report('IR0006', { start, end: start + sign.length }, { sign });
}

function skipStray(text: string, start: number, diagnostics: Diagnostic[]): number {
  if (text.charAt(start) === '#') {
    const end = matchEnd(lineRestPattern, text, start);
    diagnostics.push(foreignComment(start, '#'));
    return end;
  }
  const strayEnd = matchEnd(strayPattern, text, start);
  // `strayPattern` excludes `&` and `|` because they can start a token, but alone they are invalid
  // too.
  const end = strayEnd > start ? strayEnd : start + 1;
  const found = text.slice(start, end);
  diagnostics.push(syntaxMessages.report('IR0001', { start, end }, { found }));
  return end;
}

function matchEnd(pattern: RegExp, text: string, offset: number): number {
  pattern.lastIndex = offset;
  return pattern.test(text) ? pattern.lastIndex : offset;
}
