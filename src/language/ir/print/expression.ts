/** Prints expressions with the fewest parentheses that parse back to the same tree. */

import { assertNever } from '../../../base/assert.ts';
import type { BinaryOperator, Expression } from '../expression.ts';
import { accessedField, type Call, type Field, IN, LIST, recordParts } from '../notation.ts';
import { enclosed, joinIfFits, type Pieces } from './layout.ts';

/** Precedence levels, from the loosest to the tightest binding. */
const precedence = {
  if: 0,
  or: 1,
  and: 2,
  comparison: 3,
  sum: 4,
  product: 5,
  unary: 6,
  postfix: 7,
} as const;

type Precedence = (typeof precedence)[keyof typeof precedence];

const operatorPrecedence: Readonly<Record<BinaryOperator, Precedence>> = {
  '||': precedence.or,
  '&&': precedence.and,
  '==': precedence.comparison,
  '!=': precedence.comparison,
  '<': precedence.comparison,
  '<=': precedence.comparison,
  '>': precedence.comparison,
  '>=': precedence.comparison,
  '+': precedence.sum,
  '-': precedence.sum,
  '*': precedence.product,
  '/': precedence.product,
  '%': precedence.product,
};

export function printExpression(expression: Expression): string {
  return printAt(expression, precedence.if);
}

/**
 * Prints an argument of an aggregate. Comparisons get parentheses, because `>` would end the list.
 */
export function printAggregated(expression: Expression): string {
  return printAt(expression, precedence.sum);
}

/** Prints the expression after `@`. Anything but a variable or `me` gets parentheses. */
export function printDestination(expression: Expression): string {
  if (expression.kind === 'variable' || expression.kind === 'me')
    return printExpression(expression);
  return `(${printExpression(expression)})`;
}

/** Prints an expression as pieces, between which a line may break. */
export function expressionPieces(expression: Expression): Pieces {
  return joinIfFits(breakable(expression));
}

function breakable(expression: Expression): Pieces {
  switch (expression.kind) {
    case 'if':
      return [
        `if ${printExpression(expression.condition)}`,
        `then ${printExpression(expression.then)}`,
        ...prefixed('else ', expressionPieces(expression.otherwise)),
      ];
    case 'binary': {
      const { operator, left, right } = expression;
      const level = operatorPrecedence[operator];
      if (level !== precedence.or && level !== precedence.and) return [printExpression(expression)];
      const before = precedenceOf(left) === level ? breakable(left) : [printAt(left, level)];
      return [...before, `${operator} ${printAt(right, tighter(level))}`];
    }
    case 'call':
      return callPieces(expression);
    default:
      return [printExpression(expression)];
  }
}

function callPieces(call: Call): Pieces {
  const { function: name, args } = call;
  if (name === LIST) return enclosed('[', args.map(printExpression), ']');
  if (name === IN) return [args.map((arg) => printAt(arg, precedence.sum)).join(IN)];
  if (accessedField(call) !== null) return args.map((of) => printAt(of, precedence.postfix) + name);
  const record = recordParts(call);
  if (record !== null) return enclosed(`${record.type} {`, record.fields.map(printField), '}');
  return enclosed(`${name}(`, args.map(printExpression), ')');
}

function printField({ key, value }: Field): string {
  const name = key.kind === 'string' ? key.value : '';
  const text = printExpression(value);
  return name === text ? name : `${name}: ${text}`;
}

function prefixed(prefix: string, pieces: Pieces): Pieces {
  return pieces.map((piece, index) => (index === 0 ? prefix + piece : piece));
}

/** Prints an expression, in parentheses if its precedence is below `minimum`. */
function printAt(expression: Expression, minimum: number): string {
  const text = printBare(expression);
  return precedenceOf(expression) < minimum ? `(${text})` : text;
}

function precedenceOf(expression: Expression): Precedence {
  switch (expression.kind) {
    case 'if':
      return precedence.if;
    case 'binary':
      return operatorPrecedence[expression.operator];
    case 'unary':
      return precedence.unary;
    case 'call':
      return expression.function === IN ? precedence.comparison : precedence.postfix;
    case 'int':
      return expression.value < 0 ? precedence.unary : precedence.postfix;
    default:
      return precedence.postfix;
  }
}

function printBare(expression: Expression): string {
  switch (expression.kind) {
    case 'variable':
    case 'parameter':
      return expression.name;
    case 'wildcard':
      return '_';
    case 'me':
      return 'me';
    case 'int':
    case 'bool':
      return String(expression.value);
    case 'string':
      return JSON.stringify(expression.value);
    case 'binary': {
      const { operator, left, right } = expression;
      const level = operatorPrecedence[operator];
      // Comparisons are non-associative. All other operators are left-associative.
      const leftmost = level === precedence.comparison ? tighter(level) : level;
      return `${printAt(left, leftmost)} ${operator} ${printAt(right, tighter(level))}`;
    }
    case 'unary':
      return expression.operator + printOperand(expression.operator, expression.operand);
    case 'if': {
      const { condition, then, otherwise } = expression;
      return `if ${printExpression(condition)} then ${printExpression(then)} else ${printExpression(otherwise)}`;
    }
    case 'call':
      return callPieces(expression).join(' ');
    case 'tuple':
      return `(${expression.items.map(printExpression).join(', ')})`;
    case 'component':
      return `${printAt(expression.of, precedence.postfix)}.${expression.index}`;
    case 'set':
      return `{${expression.items.map(printExpression).join(', ')}}`;
    case 'map': {
      const entries = expression.entries.map(
        ({ key, value }) => `${printExpression(key)}: ${printExpression(value)}`,
      );
      return `{${entries.join(', ')}}`;
    }
    default:
      return assertNever(expression);
  }
}

/**
 * Prints the operand of a unary operator. `-(5)` keeps its parentheses, because `-5` is a literal.
 */
function printOperand(operator: '-' | '!', operand: Expression): string {
  if (operator === '-' && operand.kind === 'int') return `(${operand.value})`;
  return printAt(operand, precedence.unary);
}

function tighter(than: number): number {
  return than + 1;
}
