/** Negation normal form, in which each universal quantifier has as much of its context as it can. */

import { at } from '../../../base/assert.ts';
import { and, exists, forall, implies, not, or } from '../build.ts';
import {
  type Compound,
  type Formula,
  freeVariables,
  isOperator,
  termKey,
  type Variable,
} from '../formula.ts';

export type Quantifier = Compound & {
  readonly operator: {
    readonly kind: 'forall' | 'exists';
    readonly variables: readonly Variable[];
  };
};

export function isQuantifier(formula: Formula): formula is Quantifier {
  return isOperator(formula, 'forall') || isOperator(formula, 'exists');
}

export function isUniversal(formula: Formula): formula is Quantifier & Universal {
  return isOperator(formula, 'forall');
}

type Universal = { readonly operator: { readonly kind: 'forall' } };

/** Returns the operands of a conjunction or disjunction. Any other formula is its only operand. */
export function operands(kind: 'and' | 'or', formula: Formula): readonly Formula[] {
  return isOperator(formula, kind) ? formula.args : [formula];
}

/** Returns an equivalent formula that is built from literals with `and`, `or` and quantifiers. */
export function normalForm(formula: Formula, isPositive = true): Formula {
  const literal = isPositive ? formula : not(formula);
  if (formula.kind !== 'compound') return literal;
  const { operator, args } = formula;
  const [conjoin, disjoin] = isPositive ? [and, disjunction] : [disjunction, and];
  switch (operator.kind) {
    case 'not':
      return normalForm(at(args, 0), !isPositive);
    case 'and':
      return conjoin(args.map((arg) => normalForm(arg, isPositive)));
    case 'or':
      return disjoin(args.map((arg) => normalForm(arg, isPositive)));
    case 'implies':
      return disjoin([normalForm(at(args, 0), !isPositive), normalForm(at(args, 1), isPositive)]);
    case 'equal': {
      const [left, right] = [at(args, 0), at(args, 1)];
      if (left.sort.kind !== 'bool') return literal;
      return normalForm(and([implies(left, right), implies(right, left)]), isPositive);
    }
    case 'forall':
    case 'exists': {
      const body = normalForm(at(args, 0), isPositive);
      const isForAll = (operator.kind === 'forall') === isPositive;
      return isForAll ? universal(operator.variables, body) : exists(operator.variables, body);
    }
    default:
      return literal;
  }
}

/** Moves a single universal quantifier out of a disjunction, so that one instance serves for both. */
function disjunction(parts: readonly Formula[]): Formula {
  const whole = or(parts);
  const [only, ...more] = operands('or', whole).filter(isUniversal);
  if (only === undefined || more.length > 0) return whole;
  const others = or(operands('or', whole).filter((part) => part !== only));
  const free = new Set(freeVariables(others).map(termKey));
  if (only.operator.variables.some((each) => free.has(termKey(each)))) return whole;
  return forall(only.operator.variables, or([others, at(only.args, 0)]));
}

function universal(variables: readonly Variable[], body: Formula): Formula {
  if (isOperator(body, 'and')) return and(body.args.map((part) => universal(variables, part)));
  const free = new Set(freeVariables(body).map(termKey));
  const used = variables.filter((each) => free.has(termKey(each)));
  if (!isUniversal(body)) return forall(used, body);
  return forall([...used, ...body.operator.variables], at(body.args, 0));
}
