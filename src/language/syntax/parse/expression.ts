/** Parses expressions by recursive descent, with one level per operator precedence. */

import type { BinaryOperator, Expression } from '../../ir/expression.ts';
import { type Field, fieldAccess, IN, LIST, recordLiteral } from '../../ir/notation.ts';
import { syntaxMessages } from '../messages.ts';
import type { Cursor } from './cursor.ts';
import { aggregateWords } from './keywords.ts';
import { decodeString, type TokenKind } from './lexer.ts';

type Reader = (c: Cursor) => Expression | null;

const comparisons: ReadonlySet<string> = new Set(['==', '!=', '<', '<=', '>', '>=']);

export function parseExpression(c: Cursor): Expression | null {
  if (c.isWord('if')) return c.descend(() => parseIf(c));
  return parseChain(c, ['||'], (d) => parseChain(d, ['&&'], parseComparison));
}

/** Parses an arithmetic expression. Aggregates use this level, so that `>` can close them. */
export function parseSum(c: Cursor): Expression | null {
  return parseChain(c, ['+', '-'], (d) => parseChain(d, ['*', '/', '%'], parseUnary));
}

/** Parses one or more comma-separated expressions. */
export function parseExpressions(c: Cursor, read: Reader = parseExpression): Expression[] | null {
  const list: Expression[] = [];
  do {
    const item = read(c);
    if (item === null) return null;
    list.push(item);
  } while (c.accept(','));
  return list;
}

/** Parses a parenthesized, possibly empty list of expressions. */
export function parseArguments(c: Cursor): Expression[] | null {
  const opened = c.currentSpan();
  if (!c.expect('(')) return null;
  if (c.accept(')')) return [];
  const args = c.descend(() => parseExpressions(c));
  if (args === null) return null;
  return close(c, ')', 'this list of arguments', opened) ? args : null;
}

/** Parses an opening bracket, one or more items, an optional trailing comma and `closer`. */
export function parseList<Item>(
  c: Cursor,
  closer: TokenKind,
  what: string,
  read: (c: Cursor) => Item | null,
): Item[] | null {
  const opened = c.currentSpan();
  c.advance();
  const items: Item[] = [];
  do {
    const item = c.descend(() => read(c));
    if (item === null) return null;
    items.push(item);
  } while (c.accept(',') && c.kind() !== closer);
  return close(c, closer, what, opened) ? items : null;
}

/**
 * Consumes a closing bracket, or reports an error and returns false. `what` names the open
 * construct.
 */
export function close(
  c: Cursor,
  closer: TokenKind,
  what: string,
  opened: { readonly start: number; readonly end: number },
): boolean {
  if (c.accept(closer)) return true;
  const canContinue = c.kind() !== 'end' && c.kind() !== '}' && !c.atClause();
  if (canContinue) c.unexpected(`\`,\` or \`${closer}\``);
  else c.report(syntaxMessages.report('IR0102', c.currentSpan(), { what, opened, closer }));
  return false;
}

function parseIf(c: Cursor): Expression | null {
  const start = c.start();
  c.advance();
  const condition = parseExpression(c);
  if (condition === null || !c.expectWord('then')) return null;
  const then = parseExpression(c);
  if (then === null || !c.expectWord('else')) return null;
  const otherwise = parseExpression(c);
  if (otherwise === null) return null;
  return c.nested({ kind: 'if', condition, then, otherwise } as const, start, [
    condition,
    then,
    otherwise,
  ]);
}

function parseChain(
  c: Cursor,
  operators: readonly BinaryOperator[],
  operand: Reader,
): Expression | null {
  const start = c.start();
  let left = operand(c);
  while (left !== null) {
    const operator = operators.find((o) => o === c.kind());
    if (operator === undefined) return left;
    c.advance();
    left = binary(c, start, operator, left, operand(c));
  }
  return null;
}

function parseComparison(c: Cursor): Expression | null {
  const start = c.start();
  const left = parseSum(c);
  if (left === null) return null;
  // `in` is no keyword, so it may also start the next clause.
  if (c.isWord('in') && !c.atClause() && c.kind(1) !== '@') {
    c.advance();
    const right = parseSum(c);
    return (
      right && c.nested({ kind: 'call', function: IN, args: [left, right] }, start, [left, right])
    );
  }
  const operator = c.kind();
  if (!isComparison(operator)) return left;
  c.advance();
  const compared = binary(c, start, operator, left, parseSum(c));
  if (compared === null || !isComparison(c.kind())) return compared;
  const isAggregate = left.kind === 'variable' && aggregateWords.has(left.name) && operator === '<';
  return isAggregate
    ? c.report(syntaxMessages.report('IR0115', c.spanFrom(start), { aggregate: left.name }))
    : c.report(syntaxMessages.report('IR0110', c.currentSpan(), {}));
}

function isComparison(kind: string): kind is BinaryOperator {
  return comparisons.has(kind);
}

function binary(
  c: Cursor,
  start: number,
  operator: BinaryOperator,
  left: Expression,
  right: Expression | null,
): Expression | null {
  if (right === null) return null;
  return c.nested({ kind: 'binary', operator, left, right } as const, start, [left, right]);
}

function parseUnary(c: Cursor): Expression | null {
  const start = c.start();
  const operator = c.kind();
  if (operator !== '-' && operator !== '!') return parsePostfix(c);
  c.advance();
  if (operator === '-' && c.kind() === 'int') {
    const value = Number(c.word());
    c.advance();
    return parseComponents(
      c,
      c.withSpan({ kind: 'int', value: value === 0 ? 0 : -value }, start),
      start,
    );
  }
  const operand = c.descend(() => parseUnary(c));
  if (operand === null) return null;
  return c.nested({ kind: 'unary', operator, operand } as const, start, [operand]);
}

function parsePostfix(c: Cursor): Expression | null {
  const start = c.start();
  const primary = parsePrimary(c);
  return primary === null ? null : parseComponents(c, primary, start);
}

/** Parses any number of tuple components and record fields, such as `.0.term`. */
function parseComponents(c: Cursor, of: Expression, start: number): Expression | null {
  let whole: Expression | null = of;
  while (whole !== null && c.kind() === '.') {
    // A `.` before a space is more likely a stray end of a clause.
    const isField = c.kind(1) === 'name' && c.start(1) === c.start() + 1;
    if (!isField && c.kind(1) !== 'int') break;
    const part: Expression = isField
      ? fieldAccess(whole, c.word(1))
      : { kind: 'component', of: whole, index: Number(c.word(1)) };
    c.advance();
    c.advance();
    whole = c.nested(part, start, [whole]);
  }
  return whole;
}

function parsePrimary(c: Cursor): Expression | null {
  const start = c.start();
  switch (c.kind()) {
    case 'int': {
      const value = Number(c.word());
      c.advance();
      return c.withSpan({ kind: 'int', value } as const, start);
    }
    case 'string': {
      // The lexer has already reported an invalid string, so any value will do.
      const value = decodeString(c.word()) ?? '';
      c.advance();
      return c.withSpan({ kind: 'string', value } as const, start);
    }
    case 'name':
      return parseName(c);
    case '(':
      return parseParenthesized(c);
    case '{':
      return parseBraces(c);
    case '[': {
      const isEmpty = c.kind(1) === ']';
      if (isEmpty) c.index += 2;
      const args = isEmpty ? [] : parseList(c, ']', 'this list', parseExpression);
      return args && c.nested({ kind: 'call', function: LIST, args }, start, args);
    }
    default:
      return c.unexpected('an expression');
  }
}

function parseName(c: Cursor): Expression | null {
  const start = c.start();
  const name = c.word();
  if (name === 'if') return c.descend(() => parseIf(c));
  if (c.kind(1) === '(') {
    c.advance();
    const args = parseArguments(c);
    if (args === null) return null;
    return c.nested({ kind: 'call', function: name, args } as const, start, args);
  }
  // The block after `parts n` also starts with a brace, but never with a field.
  if (c.kind(1) === '{' && c.kind(2) === 'name' && [':', ',', '}'].includes(c.kind(3))) {
    c.advance();
    const fields = parseList(c, '}', 'this record', parseField);
    const record = fields && recordLiteral(name, fields);
    return record && c.nested(record, start, record.args);
  }
  if (name === 'then' || name === 'else' || name === 'stable' || name === 'after') {
    return c.unexpected('an expression');
  }
  c.advance();
  if (name === '_') return c.withSpan({ kind: 'wildcard' } as const, start);
  if (name === 'me') return c.withSpan({ kind: 'me' } as const, start);
  if (name === 'true' || name === 'false') {
    return c.withSpan({ kind: 'bool', value: name === 'true' } as const, start);
  }
  return c.withSpan({ kind: 'variable', name } as const, start);
}

/** Parses `name: value`, or `name`, which is short for `name: name`. */
function parseField(c: Cursor): Field | null {
  const name = c.name('the name of a field');
  if (name === null) return null;
  const { text, span } = name;
  const key = c.withSpan({ kind: 'string', value: text } as const, span.start);
  const value = c.accept(':')
    ? parseExpression(c)
    : c.withSpan({ kind: 'variable', name: text } as const, span.start);
  return value && { key, value };
}

function parseParenthesized(c: Cursor): Expression | null {
  const start = c.start();
  const opened = c.currentSpan();
  c.advance();
  const items = c.descend(() => parseExpressions(c));
  if (items === null || !close(c, ')', 'this parenthesis', opened)) return null;
  const [first] = items;
  if (items.length === 1 && first !== undefined) return first;
  return c.nested({ kind: 'tuple', items } as const, start, items);
}

function parseBraces(c: Cursor): Expression | null {
  const start = c.start();
  const opened = c.currentSpan();
  c.advance();
  if (c.accept('}')) return c.withSpan({ kind: 'set', items: [] } as const, start);
  const braces = c.descend(() => parseBracesInside(c));
  if (braces === null || !close(c, '}', 'this brace', opened)) return null;
  const parts =
    braces.kind === 'set' ? braces.items : braces.entries.flatMap((e) => [e.key, e.value]);
  return c.nested(braces, start, parts);
}

type Braces = Extract<Expression, { readonly kind: 'set' | 'map' }>;

function parseBracesInside(c: Cursor): Braces | null {
  const first = parseExpression(c);
  if (first === null) return null;
  if (c.kind() !== ':') {
    if (!c.accept(',')) return { kind: 'set', items: [first] };
    const rest = parseExpressions(c);
    return rest === null ? null : { kind: 'set', items: [first, ...rest] };
  }
  const entries: { readonly key: Expression; readonly value: Expression }[] = [];
  let key: Expression | null = first;
  while (key !== null) {
    if (!c.expect(':')) return null;
    const value = parseExpression(c);
    if (value === null) return null;
    entries.push({ key, value });
    if (!c.accept(',')) return { kind: 'map', entries };
    key = parseExpression(c);
  }
  return null;
}
