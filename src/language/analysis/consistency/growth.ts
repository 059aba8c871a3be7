/**
 * How values grow while messages arrive. This refines `Direction` by the order in which they grow:
 * `<` is a threshold on a `max<int>`, but not on a set or on a declared lattice.
 */

import { type HeadArgument, widthOf } from '../../ir/clause.ts';
import {
  type Expression,
  mapSubexpressions,
  subexpressions,
  variable,
} from '../../ir/expression.ts';
import type { Program } from '../../ir/program.ts';
import { latticeType, printType, type Type } from '../../ir/type.ts';
import { type Direction, directionOf } from '../monotonicity/direction.ts';
import { ELEMENTS } from './terms.ts';

/** A direction in the order of `<`, or growth in the order of a lattice. */
export type Growth = Direction | 'set' | `map of ${string}` | `lex of ${string}` | `in ${string}`;

export function joinGrowth(a: Growth, b: Growth): Growth {
  if (a === 'fixed' || a === b) return b;
  return b === 'fixed' ? a : 'mixed';
}

/** Returns how merging moves a column of this type. */
export function mergeGrowth(type: Type | undefined): Growth {
  if (type?.kind !== 'lattice') return 'fixed';
  const { lattice } = type;
  if (lattice.kind === 'map' || lattice.kind === 'lex') {
    return `${lattice.kind} of ${mergeGrowth(latticeType(lattice.value))}`;
  }
  if (lattice.kind === 'declared') return `in ${printType(type)}`;
  return ({ max: 'up', or: 'up', min: 'down', set: 'set' } as const)[lattice.kind];
}

/** Returns the direction in the order of `<`. */
export function asDirection(growth: Growth): Direction {
  return growth === 'fixed' || growth === 'up' || growth === 'down' ? growth : 'mixed';
}

/** Returns the growth of an expression, given that of its variables. */
export function growthOf(
  program: Program,
  expression: Expression,
  ofVariable: (name: string) => Growth,
): Growth {
  if (expression.kind === 'variable') return ofVariable(expression.name);
  const parts = subexpressions(expression).map((sub) => growthOf(program, sub, ofVariable));
  if (parts.every((each) => each === 'fixed')) return 'fixed';
  const [first = 'fixed', second = 'fixed'] = parts;
  if (expression.kind === 'set') return 'mixed';
  if (expression.kind === 'map') {
    return parts.length === 2 && first === 'fixed' && second !== 'mixed'
      ? `map of ${second}`
      : 'mixed';
  }
  if (expression.kind === 'component' && first.startsWith('lex')) {
    return expression.index === 0 ? 'up' : 'mixed';
  }
  if (expression.kind === 'call') return callGrowth(program, expression.function, parts);
  // Each moving operand becomes a variable that is named after its direction.
  const shallow = mapSubexpressions(expression, (sub) => {
    const growth = parts[subexpressions(expression).indexOf(sub)] ?? 'mixed';
    return growth === 'fixed' ? sub : variable(`#${asDirection(growth)}`);
  });
  return directionOf(program, shallow, operandDirections);
}

const operandDirections = new Map((['up', 'down', 'mixed'] as const).map((d) => [`#${d}`, d]));

function callGrowth(program: Program, name: string, args: readonly Growth[]): Growth {
  const declared = program.functions.find((each) => each.name === name);
  if (declared?.body) {
    const names = declared.parameters.map((each) => each.name);
    return growthOf(program, declared.body, (each) => args[names.indexOf(each)] ?? 'fixed');
  }
  const [first = 'fixed', second = 'fixed'] = args;
  const both = joinGrowth(first, second);
  if (name === 'min' || name === 'max') return asDirection(both);
  if (name === ELEMENTS) return first === 'set' ? 'fixed' : 'mixed';
  if (name === 'union') return both === 'set' ? both : 'mixed';
  const gainsItems = (first === 'set' || first.startsWith('map')) && second === 'fixed';
  return gainsItems && (name === 'size' || name === 'contains') ? 'up' : 'mixed';
}

/** Returns the growth of the columns that a head argument fills while its group gains facts. */
export function headGrowth(
  arg: HeadArgument,
  of: (expression: Expression) => Growth,
  isNonNegative: (expression: Expression) => boolean,
): readonly Growth[] {
  if (arg.kind === 'plain') return [of(arg.value)];
  const mixed = Array.from({ length: widthOf(arg) }, (): Growth => 'mixed');
  const [first] = arg.of;
  if (arg.kind === 'index' || first === undefined) return mixed;
  const { aggregate, fallback } = arg;
  if (aggregate === 'min' || aggregate === 'max') {
    const direction = aggregate === 'min' ? 'down' : 'up';
    return fallback === null ? mixed.with(0, joinGrowth(direction, of(first))) : mixed;
  }
  const startsLow =
    fallback === null || (fallback.value.kind === 'int' && fallback.value.value <= 0);
  const adds = aggregate === 'count' || (aggregate === 'sum' && isNonNegative(first));
  return adds && startsLow && arg.of.every((each) => of(each) === 'fixed') ? ['up'] : mixed;
}
