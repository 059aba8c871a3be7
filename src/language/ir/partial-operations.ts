/**
 * Finds the partial operations of expressions and clauses. A rewrite must not evaluate one under
 * fewer guards than the original does.
 */

import type { Literal } from './clause.ts';
import { type Expression, subexpressions } from './expression.ts';
import { isCallOf } from './notation.ts';
import type { Program } from './program.ts';

/**
 * Describes a case in which the expression is undefined, or returns null if it is total. The test
 * is conservative. `isTotalExtern` decides for the functions that have no body.
 */
export function undefinedCase(
  program: Program,
  of: Expression,
  isTotalExtern: (name: string) => boolean = () => false,
): string | null {
  const [first = null] = undefinedCases(program, of, isTotalExtern);
  return first;
}

/** Like `undefinedCase`, but describes each partial operation, operands first. */
export function* undefinedCases(
  program: Program,
  of: Expression,
  isTotalExtern: (name: string) => boolean = () => false,
): Generator<string> {
  if (isCallOf('defined', of)) return;
  for (const operand of subexpressions(of)) yield* undefinedCases(program, operand, isTotalExtern);
  if (of.kind === 'binary') {
    const { operator, right } = of;
    if (operator === '/' || operator === '%') {
      if (!isNonZero(program, right)) yield `\`${operator}\` divides by zero`;
    } else if (['+', '-', '*'].includes(operator) && !isSmall(of)) {
      yield `\`${operator}\` overflows`;
    }
  }
  // All other built-in functions are total.
  if (isCallOf('single', of)) yield '`single` fails';
  const called = program.functions.find(({ name }) => of.kind === 'call' && name === of.function);
  if (called?.body) yield* undefinedCases(program, called.body, isTotalExtern);
  else if (called && !isTotalExtern(called.name)) yield `\`${called.name}\` fails`;
}

/** Checks whether some expression of the literal may be undefined. */
export function isPartialLiteral(program: Program, literal: Literal): boolean {
  const isPartial = (each: Expression): boolean => undefinedCase(program, each) !== null;
  if (literal.kind === 'condition') return isPartial(literal.expression);
  return literal.kind === 'bind' ? isPartial(literal.value) : literal.atom.args.some(isPartial);
}

function isNonZero({ parameters }: Program, of: Expression): boolean {
  if (of.kind === 'int') return of.value !== 0;
  return of.kind === 'parameter' && parameters.some((p) => p.name === of.name && p.value !== 0);
}

function isSmall(of: Expression): boolean {
  return magnitudeMax(of) <= Number.MAX_SAFE_INTEGER;
}

/** Bounds the magnitude of arithmetic on constants and remainders. Anything else is unbounded. */
function magnitudeMax(of: Expression): number {
  if (of.kind === 'int') return Math.abs(of.value);
  if (of.kind !== 'binary') return Number.POSITIVE_INFINITY;
  const [left, right] = [magnitudeMax(of.left), magnitudeMax(of.right)];
  if (of.operator === '%') return right;
  return of.operator === '*' ? left * right : left + right;
}
