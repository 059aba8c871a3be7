/**
 * Recognizes the tokens at which declarations, statements and clauses start. The parser uses them
 * to end clauses, which have no terminator, and to resynchronize after an error.
 */

import { itemWords, statementWords } from './keywords.ts';
import type { TokenKind, Tokens } from './lexer.ts';

/** Access to the upcoming tokens. */
export interface Lookahead {
  kind(ahead?: number): TokenKind;
  word(ahead?: number): string;
}

const itemWordSet: ReadonlySet<string> = new Set(itemWords);
const statementWordSet: ReadonlySet<string> = new Set(statementWords);

/** Returns true at a declaration keyword that is followed by what the declaration needs. */
export function isItemStart(tokens: Lookahead): boolean {
  if (tokens.kind() !== 'name' || !itemWordSet.has(tokens.word())) return false;
  if (tokens.word() === 'import') return tokens.kind(1) === 'string';
  if (tokens.word() === 'enum') return tokens.kind(1) === 'name' && tokens.kind(2) === '{';
  if (tokens.word() === 'eventually') return tokens.kind(1) === 'name' && tokens.kind(2) === ':';
  if (tokens.word() === 'ghost') return tokens.kind(1) === 'name' && tokens.kind(2) === '(';
  if (tokens.word() === 'log') return tokens.kind(1) === 'name' && tokens.kind(2) === '<';
  if (tokens.word() === 'replicate') return tokens.word(1) === 'all';
  return tokens.word() === 'workload' ? tokens.kind(1) === '{' : tokens.kind(1) === 'name';
}

export function isStatementStart(tokens: Lookahead): boolean {
  return (
    tokens.kind() === 'name' && statementWordSet.has(tokens.word()) && tokens.kind(1) === 'name'
  );
}

const closerOf: Partial<Record<TokenKind, TokenKind>> = { '(': ')', '[': ']', '{': '}' };

/**
 * Maps the token index of each opening bracket to that of its closing one. Unmatched brackets are
 * omitted.
 */
export function matchingBrackets(tokens: Tokens): ReadonlyMap<number, number> {
  const pairs = new Map<number, number>();
  const open: number[] = [];
  for (const [index, kind] of tokens.kinds.entries()) {
    if (kind in closerOf) open.push(index);
    else if (kind === ')' || kind === ']' || kind === '}') {
      const last = open[open.length - 1];
      if (last !== undefined && closerOf[tokens.kinds[last] ?? 'end'] === kind) {
        pairs.set(last, index);
        open.pop();
      }
    }
  }
  return pairs;
}

/** Returns the indices of the tokens that start a head followed by `:-`, `:+` or `:~`. */
export function clauseStarts(
  tokens: Tokens,
  closers: ReadonlyMap<number, number>,
): ReadonlySet<number> {
  const starts = new Set<number>();
  for (const [opener, closer] of closers) {
    if (!isClauseOperator(tokens.kinds[closer + 1])) continue;
    const before = headStart(tokens, opener);
    if (before !== null) starts.add(before);
  }
  return starts;
}

function headStart(tokens: Tokens, opener: number): number | null {
  const { kinds } = tokens;
  if (kinds[opener - 1] !== 'name') return null;
  const addressed = kinds[opener - 2] === '@' && kinds[opener - 3] === 'name';
  return addressed ? opener - 3 : opener - 1;
}

function isClauseOperator(kind: TokenKind | undefined): boolean {
  return kind === ':-' || kind === ':+' || kind === ':~';
}
