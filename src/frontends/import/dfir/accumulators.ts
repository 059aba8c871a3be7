/**
 * Decides whether the closure of a fold is independent of the order of its items. It is if each
 * column of the accumulator is a sum, or is merged in a lattice, alone or with other columns.
 */

import { permutations } from '../../../base/collections.ts';
import type { Outcome } from './paths.ts';
import { MERGE } from './rust/operations.ts';
import {
  apply,
  argumentsOf,
  binary,
  compares,
  constant,
  constantOf,
  isComparison,
  type Literal,
  packed,
  sameTerm,
  type Term,
  termsOf,
  variablesOf,
} from './terms.ts';

/** The contribution of an item to some columns. Several columns are compared lexicographically. */
export interface Contribution {
  readonly op: 'sum' | 'max' | 'min' | 'merge';
  readonly columns: readonly number[];
  readonly term: Term;
}

/** What the items that satisfy `guard` contribute. Neither mentions the accumulator. */
export interface Update {
  readonly guard: readonly Literal[];
  readonly contributions: readonly Contribution[];
}

type Run = Outcome<readonly Term[]>;

/**
 * `before` has the variables of the accumulator, and each run has their new values. Returns null if
 * the order of the items may matter.
 */
export function updatesOf(before: readonly Term[], runs: readonly Run[]): readonly Update[] | null {
  const groups: { guard: readonly Literal[]; runs: Run[] }[] = [];
  for (const run of runs) {
    const guard = run.literals.filter((literal) => isFreeLiteral(literal, before));
    const group = groups.find((each) => sameTests(each.guard, guard));
    if (group === undefined) groups.push({ guard, runs: [run] });
    else group.runs.push(run);
  }
  const updates: Update[] = [];
  for (const group of groups) {
    const contributions = contributionsOf(before, group.runs, group.guard);
    if (contributions === null) return null;
    updates.push({ guard: group.guard, contributions });
  }
  return updates;
}

function isFreeLiteral(literal: Literal, before: readonly Term[]): boolean {
  return termsOf(literal).every((term) => isFree(term, before));
}

/** True if a term does not mention the accumulator, whose variables are `before`. */
function isFree(term: Term, before: readonly Term[]): boolean {
  return !variablesOf(term).some((each) => before.includes(each));
}

function sameTests(a: readonly Literal[], b: readonly Literal[]): boolean {
  const same = (left: Literal, right: Literal | undefined): boolean =>
    left.kind === 'test' && right?.kind === 'test' && sameTerm(left.term, right.term);
  return a.length === b.length && a.every((literal, index) => same(literal, b[index]));
}

function contributionsOf(
  before: readonly Term[],
  runs: readonly Run[],
  guard: readonly Literal[],
): readonly Contribution[] | null {
  const contributions: Contribution[] = [];
  const selected: Selected[] = [];
  for (const [column, old] of before.entries()) {
    const results = runs.map(({ result }) => result[column] ?? old);
    const [first = old] = results;
    if (results.every((term) => sameTerm(term, first))) {
      if (first === old) continue;
      const combined = combination(first, old, before);
      if (combined === null) return null;
      contributions.push({ ...combined, columns: [column] });
    } else {
      const candidate = results.find((term) => isFree(term, before));
      if (candidate === undefined) return null;
      selected.push({ column, old, candidate });
    }
  }
  const testsAccumulator = runs.some(({ literals }) => literals.length !== guard.length);
  if (!testsAccumulator) return selected.length === 0 ? contributions : null;
  const chosen = selections(selected, runs, before);
  return chosen && [...contributions, ...chosen];
}

const lattices: Readonly<Record<string, Contribution['op']>> = {
  max: 'max',
  min: 'min',
  '||': 'max',
  '&&': 'min',
  union: 'merge',
  [MERGE]: 'merge',
};

/** Reads `term` as `old` combined with a value that is free of the accumulator. */
function combination(
  term: Term,
  old: Term,
  before: readonly Term[],
): Omit<Contribution, 'columns'> | null {
  const flag = constantOf(term);
  if (typeof flag === 'boolean') return { op: flag ? 'max' : 'min', term };
  if (term.kind !== 'apply') return null;
  const [left = term, right = term] = term.args;
  const op = term.op === '+' || term.op === '-' ? 'sum' : lattices[term.op];
  // `inner` is the operand that contains the accumulator.
  const [inner, other] = isFree(right, before) ? [left, right] : [right, left];
  const subtractsAccumulator = term.op === '-' && inner === right;
  if (op === undefined || !isFree(other, before) || subtractsAccumulator) return null;
  if (inner === old) return { op, term: term.op === '-' ? binary('-', constant(0), other) : other };
  const rest = inner.kind === 'apply' ? combination(inner, old, before) : null;
  return rest?.op === op ? { op, term: apply(term.op, rest.term, other) } : null;
}

/** A column that either keeps its `old` value or takes the item's `candidate`. */
interface Selected {
  readonly column: number;
  readonly old: Term;
  readonly candidate: Term;
}

/** The sign of candidate minus old value, for each selected column. */
type Signs = ReadonlyMap<Selected, number>;

const selectedMax = 5;

/**
 * Explains a closure that only compares and assigns, such as `if new > *old { *old = new }`. Its
 * result depends only on the signs of the comparisons, so trying all signs is a proof.
 */
function selections(
  selected: readonly Selected[],
  runs: readonly Run[],
  before: readonly Term[],
): readonly Contribution[] | null {
  if (selected.length === 0 || selected.length > selectedMax) return null;
  const table: { signs: Signs; run: Run }[] = [];
  for (const signs of allSigns(selected)) {
    const holds = (literal: Literal): boolean =>
      isFreeLiteral(literal, before) ||
      (literal.kind === 'test' && decide(literal.term, signs) === true);
    const [run, another] = runs.filter(({ literals }) => literals.every(holds));
    if (run === undefined || another !== undefined) return null;
    table.push({ signs, run });
  }
  /** True if every run keeps the `op` of the old values and the candidates, compared in `order`. */
  const computes = (op: 'max' | 'min', order: readonly Selected[]): boolean =>
    table.every(({ signs, run }) => {
      const firstDifference = order.map((column) => signs.get(column)).find((sign) => sign !== 0);
      const replaces = firstDifference === (op === 'max' ? 1 : -1);
      return order.every((column) => fits(column, run, signs, replaces));
    });
  const explain = (order: readonly Selected[]): Contribution | undefined => {
    const op = (['max', 'min'] as const).find((each) => computes(each, order));
    const term = packed(order.map(({ candidate }) => candidate));
    return op && { op, columns: order.map(({ column }) => column), term };
  };
  const alone = selected.map((column) => explain([column]));
  if (alone.every((each) => each !== undefined)) return alone;
  const together = permutations(selected).map(explain).find(Boolean);
  return together === undefined ? null : [together];
}

/** True if a run leaves the candidate in a column if `replaces`, and else the old value. */
function fits(selected: Selected, run: Run, signs: Signs, replaces: boolean): boolean {
  const { column, old, candidate } = selected;
  const result = run.result[column] ?? old;
  const sign = signs.get(selected) ?? 0;
  const op = ['max', 'min'].find((each) => sameTerm(result, apply(each, old, candidate)));
  if (op === undefined && result !== old && !sameTerm(result, candidate)) return false;
  const extremum = sign > 0 ? 'max' : 'min';
  const takesCandidate = op === undefined ? result !== old : op === extremum;
  return sign === 0 || takesCandidate === replaces;
}

function allSigns([first, ...rest]: readonly Selected[]): readonly Signs[] {
  if (first === undefined) return [new Map()];
  return allSigns(rest).flatMap((signs) =>
    [-1, 0, 1].map((sign) => new Map(signs).set(first, sign)),
  );
}

/** Evaluates a condition. Returns undefined if the signs do not determine it. */
function decide(term: Term, signs: Signs): boolean | undefined {
  if (term.kind !== 'apply') return undefined;
  const [left = term, right = term] = term.args;
  if (isComparison(term.op)) {
    const sign = signOf(left, right, signs);
    return sign === undefined ? undefined : compares(term.op, sign);
  }
  const parts = term.args.map((arg) => decide(arg, signs));
  if (parts.includes(undefined)) return undefined;
  return { '!': !parts[0], '&&': parts.every(Boolean), '||': parts.some(Boolean) }[term.op];
}

function signOf(left: Term, right: Term, signs: Signs): number | undefined {
  for (const [{ old, candidate }, sign] of signs) {
    if (right === old && sameTerm(left, candidate)) return sign;
    if (left === old && sameTerm(right, candidate)) return -sign;
  }
  const [lefts, rights] = [argumentsOf(left, '()'), argumentsOf(right, '()')];
  if (lefts === undefined || rights === undefined) return undefined;
  const parts = lefts.map((item, index) => signOf(item, rights[index] ?? item, signs));
  return parts.includes(undefined) ? undefined : (parts.find((sign) => sign !== 0) ?? 0);
}
