/** Linear inequalities over integer terms, as far as seals and thresholds need them. */

import { binary } from '../../ir/build.ts';
import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import { type Expression, int } from '../../ir/expression.ts';
import type { Program } from '../../ir/program.ts';
import { signed, termKey } from './terms.ts';

/** The claim `low <= high`. */
export type Inequality = readonly [low: Expression, high: Expression];

/** Returns the inequalities that a condition states, if its operands are integers. */
export function inequalitiesOf(condition: Expression): readonly Inequality[] {
  const { test, holds } = signed(condition);
  if (test.kind !== 'binary') return [];
  const { operator, left, right } = test;
  const atMost: Inequality = [left, right];
  const atLeast: Inequality = [right, left];
  const below: Inequality = [binary(left, '+', int(1)), right];
  if (operator === '<') return holds ? [below] : [atLeast];
  return operator === '==' && holds ? [atMost, atLeast] : [];
}

/** A constant plus multiples of non-linear subterms, which are given by their keys. */
interface LinearForm {
  readonly constant: number;
  readonly factors: ReadonlyMap<string, number>;
}

/** Returns `high - low`. */
export function slackOf(program: Program, [low, high]: Inequality): LinearForm {
  const factors = new Map<string, number>();
  let constant = 0;
  const add = (term: Expression, sign: number): void => {
    if (term.kind === 'binary' && (term.operator === '+' || term.operator === '-')) {
      add(term.left, sign);
      add(term.right, term.operator === '+' ? sign : -sign);
      return;
    }
    const value = evaluateInteger(term, parameterValues(program));
    if (value.kind === 'ok') constant += sign * value.value;
    else factors.set(termKey(term), (factors.get(termKey(term)) ?? 0) + sign);
  };
  add(high, 1);
  add(low, -1);
  return { constant, factors };
}

/** Checks that an inequality is valid, or follows from a single one of the conditions. */
export function entails(
  program: Program,
  conditions: readonly Expression[],
  [low, high]: Inequality,
): boolean {
  const known: readonly Inequality[] = [[int(0), int(0)], ...conditions.flatMap(inequalitiesOf)];
  return known.some(([below, above]) => {
    // The claim follows if its slack exceeds that of the known inequality by a constant.
    const excess = slackOf(program, [binary(low, '+', above), binary(high, '+', below)]);
    return excess.constant >= 0 && [...excess.factors.values()].every((factor) => factor === 0);
  });
}
