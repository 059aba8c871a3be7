/**
 * Smart constructors for terms. They check sorts and throw on a mismatch. They also simplify
 * trivial cases, so that code which builds a lemma needs no special cases.
 */

import { defined, invariant } from '../../base/assert.ts';
import {
  type Compound,
  compoundHash,
  distinctTerms,
  type Formula,
  isOperator,
  type Operator,
  sameTerm,
  type Term,
  type Variable,
} from './formula.ts';
import { hashCons } from './hash-cons.ts';
import {
  boolSort,
  type DatatypeSort,
  type FunctionSymbol,
  intSort,
  type Sort,
  sameSort,
} from './sort.ts';

export const truth: Formula = { kind: 'boolean', value: true, sort: boolSort };
export const falsity: Formula = { kind: 'boolean', value: false, sort: boolSort };

export function variable(name: string, sort: Sort): Variable {
  return { kind: 'variable', name, sort };
}

export function integer(value: number): Term {
  invariant(Number.isSafeInteger(value), 'integers of obligations are safe integers');
  // Normalize negative zero, so that equal integers are the same term.
  return { kind: 'integer', value: value === 0 ? 0 : value, sort: intSort };
}

export function boolean(value: boolean): Formula {
  return value ? truth : falsity;
}

export function apply(symbol: FunctionSymbol, args: readonly Term[]): Term {
  expectSorts(args, symbol.parameters, symbol.name);
  return compound({ kind: 'apply', function: symbol }, args, symbol.result);
}

export function tuple(sort: DatatypeSort, args: readonly Term[]): Term {
  expectSorts(args, sort.items, sort.name);
  return compound({ kind: 'construct', tag: sort.name }, args, sort);
}

/** Selects the item of a tuple at `index`. */
export function field(term: Term, index: number): Term {
  const { sort } = term;
  invariant(sort.kind === 'datatype', 'only tuples have fields');
  const itemSort = defined(sort.items[index], `${sort.name} has a field ${index}`);
  if (isOperator(term, 'construct')) return defined(term.args[index], 'a tuple has all its items');
  return compound({ kind: 'field', tag: sort.name, index }, [term], itemSort);
}

export function equal(left: Term, right: Term): Formula {
  invariant(sameSort(left.sort, right.sort), 'equal compares terms of one sort');
  if (sameTerm(left, right)) return truth;
  if (isLiteral(left) && isLiteral(right)) return falsity;
  if (left.kind === 'boolean') return left.value ? right : not(right);
  if (right.kind === 'boolean') return right.value ? left : not(left);
  if (isOperator(left, 'construct') && isOperator(right, 'construct')) {
    return equalAll(left.args, right.args);
  }
  return compound({ kind: 'equal' }, [left, right], boolSort);
}

/** Compares two lists element by element. Lists of different lengths are unequal. */
export function equalAll(left: readonly Term[], right: readonly Term[]): Formula {
  if (left.length !== right.length) return falsity;
  return and(
    left.map((term, index) => equal(term, defined(right[index], 'the lists have the same length'))),
  );
}

export function distinct(terms: readonly Term[]): Formula {
  if (terms.length < 2) return truth;
  if (distinctTerms(terms).length < terms.length) return falsity;
  if (terms.every(isLiteral)) return truth;
  return compound({ kind: 'distinct' }, terms, boolSort);
}

export function not(formula: Formula): Formula {
  if (formula.kind === 'boolean') return boolean(!formula.value);
  if (formula.kind === 'compound' && formula.operator.kind === 'not') {
    return defined(formula.args[0], 'a negation has an operand');
  }
  return compound({ kind: 'not' }, [formula], boolSort);
}

export function and(formulas: readonly Formula[]): Formula {
  return connect('and', formulas);
}

export function or(formulas: readonly Formula[]): Formula {
  return connect('or', formulas);
}

export function implies(premise: Formula, conclusion: Formula): Formula {
  if (premise.kind === 'boolean') return premise.value ? conclusion : truth;
  if (conclusion.kind === 'boolean') return conclusion.value ? truth : not(premise);
  if (sameTerm(premise, conclusion)) return truth;
  return compound({ kind: 'implies' }, [premise, conclusion], boolSort);
}

export function iff(left: Formula, right: Formula): Formula {
  return equal(left, right);
}

export function ite(condition: Formula, then: Term, otherwise: Term): Term {
  invariant(sameSort(then.sort, otherwise.sort), 'both branches have one sort');
  if (condition.kind === 'boolean') return condition.value ? then : otherwise;
  if (sameTerm(then, otherwise)) return then;
  return compound({ kind: 'ite' }, [condition, then, otherwise], then.sort);
}

export function add(terms: readonly Term[]): Term {
  const flat = terms.flatMap((term) => (isOperator(term, 'add') ? term.args : [term]));
  const rest: Term[] = [];
  let constant = 0;
  for (const term of flat) {
    // The solver adds what a `number` would round.
    if (term.kind === 'integer' && Number.isSafeInteger(constant + term.value)) {
      constant += term.value;
    } else rest.push(term);
  }
  const all = constant === 0 && rest.length > 0 ? rest : [...rest, integer(constant)];
  const [first, ...more] = all;
  return more.length === 0 && first !== undefined ? first : compound({ kind: 'add' }, all, intSort);
}

export function subtract(left: Term, right: Term): Term {
  return add([left, scale(-1, right)]);
}

export function scale(factor: number, term: Term): Term {
  if (term.kind === 'integer' && Number.isSafeInteger(factor * term.value)) {
    return integer(factor * term.value);
  }
  if (factor === 0) return integer(0);
  return factor === 1 ? term : compound({ kind: 'scale', factor }, [term], intSort);
}

export function div(term: Term, divisor: number): Term {
  invariant(Number.isSafeInteger(divisor) && divisor > 0, 'the divisor is a positive constant');
  if (term.kind === 'integer') return integer(Math.floor(term.value / divisor));
  return divisor === 1 ? term : compound({ kind: 'div', divisor }, [term], intSort);
}

export function mod(term: Term, divisor: number): Term {
  invariant(Number.isSafeInteger(divisor) && divisor > 0, 'the divisor is a positive constant');
  if (term.kind === 'integer') {
    const rest = term.value % divisor;
    return integer(rest < 0 ? rest + divisor : rest + 0);
  }
  return divisor === 1 ? integer(0) : compound({ kind: 'mod', divisor }, [term], intSort);
}

export function atMost(left: Term, right: Term): Formula {
  return compare('at-most', left, right, (a, b) => a <= b);
}

export function less(left: Term, right: Term): Formula {
  return compare('less', left, right, (a, b) => a < b);
}

export function atLeast(left: Term, right: Term): Formula {
  return atMost(right, left);
}

export function forall(variables: readonly Variable[], body: Formula): Formula {
  return quantify('forall', variables, body);
}

export function exists(variables: readonly Variable[], body: Formula): Formula {
  return quantify('exists', variables, body);
}

function compound(operator: Operator, args: readonly Term[], sort: Sort): Compound {
  const isQuantified =
    operator.kind === 'forall' ||
    operator.kind === 'exists' ||
    args.some((arg) => arg.kind === 'compound' && arg.isQuantified);
  const hash = compoundHash(operator, args);
  return hashCons({ kind: 'compound', operator, args, sort, hash, isQuantified });
}

/** Builds a flat conjunction or disjunction without duplicates. */
function connect(kind: 'and' | 'or', formulas: readonly Formula[]): Formula {
  // True decides a disjunction, and false decides a conjunction.
  const absorbing = kind === 'or';
  const parts: Formula[] = [];
  for (const formula of formulas) {
    for (const part of isOperator(formula, kind) ? formula.args : [formula]) {
      invariant(part.sort.kind === 'bool', 'connectives take formulas');
      if (part.kind !== 'boolean') parts.push(part);
      else if (part.value === absorbing) return part;
    }
  }
  const [first, ...more] = distinctTerms(parts);
  if (first === undefined) return boolean(!absorbing);
  return more.length === 0 ? first : compound({ kind }, [first, ...more], boolSort);
}

function compare(
  kind: 'at-most' | 'less',
  left: Term,
  right: Term,
  decide: (left: number, right: number) => boolean,
): Formula {
  invariant(left.sort.kind === 'int' && right.sort.kind === 'int', 'integers are compared');
  if (left.kind === 'integer' && right.kind === 'integer') {
    return boolean(decide(left.value, right.value));
  }
  if (sameTerm(left, right)) return boolean(decide(0, 0));
  return compound({ kind }, [left, right], boolSort);
}

function quantify(
  kind: 'forall' | 'exists',
  variables: readonly Variable[],
  body: Formula,
): Formula {
  invariant(body.sort.kind === 'bool', 'a quantifier ranges over a formula');
  if (variables.length === 0 || body.kind === 'boolean') return body;
  return compound({ kind, variables }, [body], boolSort);
}

function isLiteral(term: Term): boolean {
  return term.kind === 'integer' || term.kind === 'boolean';
}

function expectSorts(args: readonly Term[], sorts: readonly Sort[], name: string): void {
  invariant(
    args.length === sorts.length &&
      args.every((arg, index) =>
        sameSort(arg.sort, defined(sorts[index], 'the lists have the same length')),
      ),
    `${name} is applied to arguments of its own sorts`,
  );
}
