/** Parses atoms, literals, heads and clauses. */

import type { Atom, ClauseKind, Head, HeadArgument, Literal } from '../../ir/clause.ts';
import type { Expression } from '../../ir/expression.ts';
import { isNamedCall } from '../../ir/notation.ts';
import type { ClauseStatement } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import type { Cursor } from './cursor.ts';
import {
  close,
  parseArguments,
  parseExpression,
  parseExpressions,
  parseSum,
} from './expression.ts';
import { aggregateWords } from './keywords.ts';

/** Parses `head (":-" | ":+" | ":~") body`. */
export function parseClause(c: Cursor): ClauseStatement | null {
  const start = c.start();
  const head = parseHead(c);
  if (head === null) return null;
  const operator = clauseKindOf(c.kind());
  if (operator === null) {
    return c.report(
      syntaxMessages.report('IR0107', c.currentSpan(), {
        relation: head.relation,
        found: c.found(),
      }),
    );
  }
  c.advance();
  const body = parseBody(c);
  return body === null ? null : { kind: 'clause', operator, head, body, span: c.spanFrom(start) };
}

export function clauseKindOf(token: string): ClauseKind | null {
  switch (token) {
    case ':-':
      return 'now';
    case ':+':
      return 'next';
    case ':~':
      return 'send';
    default:
      return null;
  }
}

/** Parses one or more comma-separated literals. */
export function parseBody(
  c: Cursor,
  of: 'clause' | 'invariant' | 'lemma' = 'clause',
): Literal[] | null {
  const literals: Literal[] = [];
  for (;;) {
    const literal = of === 'lemma' && isNever(c) ? parseNever(c) : parseLiteral(c);
    if (literal === null) return null;
    literals.push(literal);
    const comma = c.currentSpan();
    if (!c.accept(',')) return literals;
    if (c.atClause() || c.kind() === '}' || c.kind() === 'end') {
      c.report(syntaxMessages.report('IR0117', comma, {}));
      return literals;
    }
  }
}

/** Parses `name@x(..)` or `name(..)`. `what` describes the expected name in errors. */
export function parseAtom(c: Cursor, what: string): Atom | null {
  const start = c.start();
  const name = c.name(what);
  if (name === null) return null;
  const at = c.accept('@') ? parseNode(c, 'a variable for the node') : null;
  if (at === undefined) return null;
  const args = parseArguments(c);
  if (args === null) return null;
  return c.withSpan({ relation: name.text, args, at }, start);
}

/** Parses the variable or `me` after an `@`. Returns undefined after an error. */
function parseNode(c: Cursor, what: string): Expression | undefined {
  const start = c.start();
  const name = c.name(what);
  if (name === null) return undefined;
  if (name.text === 'me') return c.withSpan({ kind: 'me' } as const, start);
  return c.withSpan({ kind: 'variable', name: name.text } as const, start);
}

function parseLiteral(c: Cursor): Literal | null {
  const start = c.start();
  if (c.isWord('stable') && c.kind(1) === 'name') {
    c.advance();
    const atom = parseAtom(c, 'a durable relation');
    return atom === null ? null : c.withSpan({ kind: 'stable', atom } as const, start);
  }
  if (c.isWord('ever') && c.kind(1) === 'name') return parseEver(c);
  if (c.isWord('after')) return parseExpired(c);
  if (c.isWord('not') && c.kind(1) === 'name') {
    const relation = c.word(1);
    return c.report(syntaxMessages.report('IR0108', c.currentSpan(), { relation }));
  }
  if (c.kind() === '!' && c.kind(1) === 'name' && c.kind(2) === '@') {
    c.advance();
    const atom = parseAtom(c, 'a relation');
    return atom === null ? null : c.withSpan({ kind: 'negated', atom } as const, start);
  }
  if (c.kind() === 'name' && c.kind(1) === '@') {
    const atom = parseAtom(c, 'a relation');
    return atom === null ? null : c.withSpan({ kind: 'atom', atom } as const, start);
  }
  if (c.kind() === 'name' && c.kind(1) === '=') return parseBind(c);
  return parseAtomOrCondition(c);
}

function isNever(c: Cursor): boolean {
  return c.kind() === '!' && (c.isWord('ever', 1) || c.isWord('stable', 1)) && c.kind(2) === 'name';
}

/** Parses `!ever r(..)`, `!stable r(..)` or `!ever stable r(..)`. */
function parseNever(c: Cursor): Literal | null {
  const start = c.start();
  c.advance();
  const ever = c.acceptWord('ever') ? ({ ever: true } as const) : {};
  const stable = c.acceptWord('stable') ? ({ stable: true } as const) : {};
  const from = c.start();
  const atom = parseAtom(c, 'a relation or channel');
  if (atom === null) return null;
  const never = c.withSpan({ ...atom, ...ever, ...stable }, from);
  return c.withSpan({ kind: 'negated', atom: never } as const, start);
}

/** Parses `ever r(..)` or `ever stable r(..)`. */
function parseEver(c: Cursor): Literal | null {
  const start = c.start();
  c.advance();
  const kind = c.isWord('stable') && c.kind(1) === 'name' ? 'stable' : 'atom';
  if (kind === 'stable') c.advance();
  const from = c.start();
  const atom = parseAtom(c, 'a relation or channel');
  if (atom === null) return null;
  return c.withSpan(
    { kind, atom: c.withSpan({ ...atom, ever: true } as const, from) } as const,
    start,
  );
}

/** Parses `f(x)` and `!f(x)` as atoms. Lowering turns them into conditions if `f` is a function. */
function parseAtomOrCondition(c: Cursor): Literal | null {
  const start = c.start();
  const expression = parseExpression(c);
  if (expression === null) return null;
  if (c.kind() === '=') {
    const found = c.text.slice(start, c.previousEnd());
    return c.report(syntaxMessages.report('IR0111', c.currentSpan(), { found }));
  }
  if (expression.kind === 'call' && isNamedCall(expression)) {
    return c.withSpan({ kind: 'atom', atom: atomOfCall(c, expression) } as const, start);
  }
  if (expression.kind === 'unary' && expression.operator === '!') {
    const { operand } = expression;
    if (operand.kind === 'call' && isNamedCall(operand)) {
      return c.withSpan({ kind: 'negated', atom: atomOfCall(c, operand) } as const, start);
    }
  }
  return c.withSpan({ kind: 'condition', expression } as const, start);
}

function atomOfCall(c: Cursor, call: Extract<Expression, { readonly kind: 'call' }>): Atom {
  const atom: Atom = { relation: call.function, args: call.args, at: null };
  c.spans.set(atom, c.spans.get(call) ?? c.currentSpan());
  return atom;
}

function parseBind(c: Cursor): Literal | null {
  const start = c.start();
  const name = c.name('a variable');
  if (name === null || !c.expect('=')) return null;
  const value = parseExpression(c);
  if (value === null) return null;
  return c.withSpan({ kind: 'bind', variable: name.text, value } as const, start);
}

function parseExpired(c: Cursor): Literal | null {
  const start = c.start();
  c.advance();
  const delayMs = parseExpression(c);
  if (delayMs === null || !c.expectWord('since')) return null;
  const atom = parseAtom(c, 'a relation');
  return atom === null ? null : c.withSpan({ kind: 'expired', delayMs, atom } as const, start);
}

function parseHead(c: Cursor): Head | null {
  const start = c.start();
  const name = c.name('a declaration or the head of a clause');
  if (name === null) return null;
  const destination = c.accept('@') ? parseDestination(c) : null;
  if (destination === undefined) return null;
  const opened = c.currentSpan();
  if (!c.expect('(', destination === null ? '`(` or `@`' : '`(`')) return null;
  const args = c.accept(')') ? [] : parseHeadArguments(c, opened);
  if (args === null) return null;
  return c.withSpan({ relation: name.text, args, destination }, start);
}

/** Parses a variable, `me` or a parenthesized expression. Returns undefined after an error. */
function parseDestination(c: Cursor): Expression | undefined {
  if (c.kind() !== '(') return parseNode(c, 'the id of the receiver');
  const opened = c.currentSpan();
  c.advance();
  const expression = c.descend(() => parseExpression(c));
  if (expression === null || !close(c, ')', 'this parenthesis', opened)) return undefined;
  return expression;
}

function parseHeadArguments(
  c: Cursor,
  opened: { readonly start: number; readonly end: number },
): HeadArgument[] | null {
  const args: HeadArgument[] = [];
  do {
    const argument = parseHeadArgument(c);
    if (argument === null) return null;
    args.push(argument);
  } while (c.accept(','));
  return close(c, ')', 'this list of arguments', opened) ? args : null;
}

function parseHeadArgument(c: Cursor): HeadArgument | null {
  const start = c.start();
  if (c.kind() === 'name' && c.kind(1) === '<') {
    if (aggregateWords.has(c.word())) return parseAggregate(c);
    if (c.word() === 'index') {
      const of = parseAggregated(c);
      return of === null ? null : c.withSpan({ kind: 'index', of } as const, start);
    }
  }
  const value = parseExpression(c);
  return value === null ? null : c.withSpan({ kind: 'plain', value } as const, start);
}

function parseAggregate(c: Cursor): HeadArgument | null {
  const start = c.start();
  const aggregate = aggregateNameOf(c.word());
  const of = parseAggregated(c);
  if (of === null) return null;
  if (!c.acceptWord('default')) {
    return c.withSpan({ kind: 'aggregate', aggregate, of, fallback: null } as const, start);
  }
  const value = parseExpression(c);
  if (value === null || !c.expectWord('over')) return null;
  const over = parseAtom(c, 'the relation that lists the groups');
  if (over === null) return null;
  return c.withSpan(
    { kind: 'aggregate', aggregate, of, fallback: { value, over } } as const,
    start,
  );
}

/** Parses `NAME<e, ..>` and returns the expressions. */
export function parseAggregated(c: Cursor): Expression[] | null {
  c.advance();
  const opened = c.currentSpan();
  c.advance();
  const of = c.descend(() => parseExpressions(c, parseSum));
  return of !== null && close(c, '>', 'this aggregate', opened) ? of : null;
}

function aggregateNameOf(word: string): Extract<HeadArgument, { kind: 'aggregate' }>['aggregate'] {
  switch (word) {
    case 'sum':
    case 'min':
    case 'max':
    case 'collect':
    case 'choose':
      return word;
    default:
      return 'count';
  }
}
