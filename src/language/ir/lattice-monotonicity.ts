/**
 * Checks that a clause is monotone in the lattice columns that it reads: when an element grows, the
 * derived facts only grow.
 *
 * A monotone clause may be part of a recursive cycle within a tick, because the least fixpoint does
 * not depend on the order of evaluation. Threshold tests, such as `n >= quorum` on a `max<int>`,
 * are monotone. The check is an abstract interpretation of expressions over `Direction`.
 */

import { assertNever } from '../../base/assert.ts';
import { builtins, isBuiltin } from './builtins.ts';
import type { Atom, Clause, HeadArgument } from './clause.ts';
import type { Expression } from './expression.ts';
import type { Column, Lattice } from './type.ts';

/** How a value can change while the facts that it is computed from grow. */
type Direction = 'still' | 'up' | 'down' | 'any';

/**
 * The direction of each variable that may change, and the lattice of each one bound to a column.
 */
interface Environment {
  readonly directions: Map<string, Direction>;
  readonly lattices: ReadonlyMap<string, Lattice>;
}

/** A non-monotone use of a lattice. `column` is empty if a condition is at fault. */
export interface LatticeMisuse {
  readonly column: string;
  readonly reason: string;
}

/**
 * Returns the reason why `clause` is not monotone in the lattice columns of `atom`, or null if it
 * is. `columns` belong to the atom's relation and `headColumns` to the head's.
 */
export function latticeMisuse(
  clause: Clause,
  atom: Atom,
  columns: readonly Column[],
  headColumns: readonly Column[],
): LatticeMisuse | null {
  const directions = new Map<string, Direction>();
  const lattices = new Map<string, Lattice>();
  for (const [index, column] of columns.entries()) {
    const arg = atom.args[index];
    if (column.type.kind !== 'lattice' || arg === undefined || arg.kind === 'wildcard') continue;
    const misuse = (reason: string): LatticeMisuse => ({ column: column.name, reason });
    if (arg.kind !== 'variable')
      return misuse('it is matched against a fixed value, which it may grow past');
    if (occurrences(clause, arg.name) > 1)
      return misuse(`\`${arg.name}\` joins it with other facts`);
    directions.set(arg.name, growthDirection(column.type.lattice));
    lattices.set(arg.name, column.type.lattice);
  }
  if (directions.size === 0) return null;
  return (
    misuseInBody(clause, { directions, lattices }) ??
    misuseInHead(clause, headColumns, { directions, lattices })
  );
}

/** Counts the occurrences of a variable in the atoms of the body. */
function occurrences(clause: Clause, name: string): number {
  let count = 0;
  const visit = (expression: Expression): void => {
    if (expression.kind === 'variable' && expression.name === name) count += 1;
    if (expression.kind === 'tuple') expression.items.forEach(visit);
  };
  for (const literal of clause.body) {
    if (literal.kind !== 'condition' && literal.kind !== 'bind') literal.atom.args.forEach(visit);
  }
  return count;
}

function growthDirection(lattice: Lattice): Direction {
  switch (lattice.kind) {
    case 'max':
    case 'or':
    case 'set':
    case 'map':
      return 'up';
    case 'min':
      return 'down';
    case 'lex':
    case 'declared':
      return 'any';
    default:
      return assertNever(lattice);
  }
}

function misuseInBody(clause: Clause, environment: Environment): LatticeMisuse | null {
  const binds = clause.body.filter((literal) => literal.kind === 'bind');
  // Bindings may refer to each other in any order. Each round resolves at least one more.
  for (const _ of binds) {
    for (const { variable, value } of binds)
      environment.directions.set(variable, directionOf(value, environment));
  }
  for (const literal of clause.body) {
    if (literal.kind !== 'condition') continue;
    const direction = directionOf(literal.expression, environment);
    if (direction !== 'still' && direction !== 'up') {
      return { column: '', reason: 'a condition on it can become false again' };
    }
  }
  return null;
}

function misuseInHead(
  clause: Clause,
  columns: readonly Column[],
  environment: Environment,
): LatticeMisuse | null {
  for (const [index, argument] of clause.head.args.entries()) {
    const column = columns[index];
    if (column === undefined || !isMisused(argument, column, environment)) continue;
    return {
      column: column.name,
      reason:
        column.type.kind === 'lattice'
          ? `column \`${column.name}\` of the head does not grow with it`
          : `column \`${column.name}\` of the head is not a lattice`,
    };
  }
  return null;
}

function isMisused(argument: HeadArgument, column: Column, environment: Environment): boolean {
  if (argument.kind !== 'plain') return true;
  const { value } = argument;
  const direction = directionOf(value, environment);
  if (direction === 'still') return false;
  if (column.type.kind !== 'lattice') return true;
  const { lattice } = column.type;
  const source = value.kind === 'variable' ? environment.lattices.get(value.name) : undefined;
  if (source !== undefined && JSON.stringify(source) === JSON.stringify(lattice)) return false;
  return direction !== growthDirection(lattice) || direction === 'any';
}

function directionOf(expression: Expression, environment: Environment): Direction {
  const of = (sub: Expression): Direction => directionOf(sub, environment);
  switch (expression.kind) {
    case 'variable':
      return environment.directions.get(expression.name) ?? 'still';
    case 'wildcard':
    case 'int':
    case 'bool':
    case 'string':
    case 'parameter':
    case 'me':
      return 'still';
    case 'binary':
      return binaryDirection(expression, of);
    case 'unary':
      return opposite(of(expression.operand));
    case 'if': {
      const branches = combine(of(expression.then), of(expression.otherwise));
      return of(expression.condition) === 'still' || branches === 'still' ? branches : 'any';
    }
    case 'call':
      return callDirection(expression, environment);
    case 'component': {
      const { of: whole, index } = expression;
      const lattice = whole.kind === 'variable' ? environment.lattices.get(whole.name) : undefined;
      // The version of a `lex` pair only increases, but its value can change arbitrarily.
      if (lattice?.kind === 'lex' && index === 0) return 'up';
      return of(whole) === 'still' ? 'still' : 'any';
    }
    case 'tuple':
    case 'set':
      return expression.items.every((item) => of(item) === 'still') ? 'still' : 'any';
    case 'map': {
      if (expression.entries.some((entry) => of(entry.key) !== 'still')) return 'any';
      return expression.entries.map((entry) => of(entry.value)).reduce(combine, 'still');
    }
    default:
      return assertNever(expression);
  }
}

function binaryDirection(
  expression: Extract<Expression, { readonly kind: 'binary' }>,
  of: (sub: Expression) => Direction,
): Direction {
  const { operator } = expression;
  const left = of(expression.left);
  const right = of(expression.right);
  if (left === 'still' && right === 'still') return 'still';
  switch (operator) {
    case '+':
    case '&&':
    case '||':
      return combine(left, right);
    case '-':
    case '>':
    case '>=':
      return combine(left, opposite(right));
    case '<':
    case '<=':
      return combine(opposite(left), right);
    case '*':
      return expression.left.kind === 'int'
        ? scaled(right, expression.left)
        : scaled(left, expression.right);
    case '/': {
      const by = expression.right;
      return by.kind === 'int' && by.value > 0 ? left : 'any';
    }
    case '%':
    case '==':
    case '!=':
      return 'any';
    default:
      return assertNever(operator);
  }
}

function scaled(direction: Direction, factor: Expression): Direction {
  if (factor.kind !== 'int') return 'any';
  return factor.value < 0 ? opposite(direction) : direction;
}

function callDirection(
  call: Extract<Expression, { readonly kind: 'call' }>,
  environment: Environment,
): Direction {
  const directions = call.args.map((arg) => directionOf(arg, environment));
  if (directions.every((each) => each === 'still')) return 'still';
  if (!isBuiltin(call.function)) return 'any';
  // On collections, `min` and `max` use the canonical order of values, not inclusion.
  const isOrdered = call.function === 'min' || call.function === 'max';
  if (isOrdered && call.args.some((arg) => isCollection(arg, environment))) return 'any';
  const [signature] = builtins[call.function].signatures;
  const isMonotoneIn = (index: number): boolean => {
    const parameter = signature?.parameters[index];
    return parameter !== undefined && signature?.growsIn.includes(parameter.name) === true;
  };
  const isMonotone = directions.every((each, index) => each === 'still' || isMonotoneIn(index));
  return isMonotone ? directions.reduce(combine, 'still') : 'any';
}

function isCollection(expression: Expression, environment: Environment): boolean {
  if (expression.kind === 'set' || expression.kind === 'map') return true;
  const lattice =
    expression.kind === 'variable' ? environment.lattices.get(expression.name) : undefined;
  return lattice?.kind === 'set' || lattice?.kind === 'map';
}

function opposite(direction: Direction): Direction {
  if (direction === 'up') return 'down';
  return direction === 'down' ? 'up' : direction;
}

function combine(a: Direction, b: Direction): Direction {
  if (a === 'still') return b;
  if (b === 'still' || a === b) return a;
  return 'any';
}
