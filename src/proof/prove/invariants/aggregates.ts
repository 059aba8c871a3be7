/** The axioms of aggregates and of lattice columns, within one tick. */

import { at } from '../../../base/assert.ts';
import { sha256 } from '../../../base/digest.ts';
import type { Relation } from '../../../language/ir/program.ts';
import {
  add,
  and,
  atMost,
  equal,
  exists,
  forall,
  implies,
  integer,
  less,
  not,
  variable,
} from '../../smt/build.ts';
import { type Formula, type Term, termKey } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import type { Aggregate, Clause } from '../encode/relational.ts';
import { precedes, uninterpreted } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { columnVariables, derivationFormula, type Facts, forAllOf } from './formulas.ts';
import { encodedRelation } from './role-clauses.ts';

/** A clause with aggregates. `result` stands for the facts that it derives. */
export interface Aggregation {
  readonly clause: Clause;
  readonly body: Formula;
  readonly result: Facts;
  /** Tells apart the symbols of different ticks. */
  readonly label: string;
  readonly mayOverflow: boolean;
}

/** The group of an aggregate is the plain arguments of the head. */
export function aggregateAxioms(aggregation: Aggregation): readonly Formula[] {
  const { clause, body, result, label, mayOverflow } = aggregation;
  const { head, aggregates } = clause;
  const has = (operator: string): boolean => aggregates.some((each) => each.operator === operator);
  if (has('index') && aggregates.length === 1) return indexAxioms(aggregation, at(aggregates, 0));
  if (has('index')) return [hasDerivation(aggregation, head.args)];
  const results = aggregates.flatMap((each) => each.results);
  const columns = columnVariables(head.relation);
  const isResult = (index: number): boolean => results.some((each) => each === head.args[index]);
  const isUnique = implies(
    result(columns),
    isDetermined(`${label} ${clause.name}`, columns, isResult),
  );
  const hasResult = forAllOf(clause, implies(body, exists(results, result(head.args))));
  return [
    // A group whose sum is out of range has no result.
    ...(has('sum') && mayOverflow ? [] : [hasResult]),
    forall(columns, isUnique),
    ...aggregates.flatMap((each) => valueAxioms(aggregation, each, results)),
  ];
}

/** States that some columns are functions of the others. */
function isDetermined(
  name: string,
  columns: readonly Term[],
  isResult: (index: number) => boolean,
): Formula {
  const key = columns.filter((_, index) => !isResult(index));
  return and(
    columns.flatMap((each, index) =>
      isResult(index) ? [equal(each, uninterpreted(`${index} of ${name}`, key, each.sort))] : [],
    ),
  );
}

function valueAxioms(
  aggregation: Aggregation,
  aggregate: Aggregate,
  allResults: readonly Term[],
): readonly Formula[] {
  const { clause, body, result } = aggregation;
  const { args } = clause.head;
  const { operator, of, results } = aggregate;
  if (operator === 'min' || operator === 'max') {
    const [low, high] = operator === 'max' ? [of, results] : [results, of];
    return [
      hasDerivation(aggregation, headWith(clause, aggregate, of)),
      forAllOf(clause, implies(and([body, result(args)]), not(precedes(high, low)))),
    ];
  }
  if (operator !== 'count') return [hasDerivation(aggregation, args)];
  const groupColumns = [...args.keys()].filter((index) => !allResults.includes(at(args, index)));
  const { setOf, laws } = valueSet(aggregation, aggregate, groupColumns);
  const columns = columnVariables(clause.head.relation);
  const count = at(columns, args.indexOf(at(results, 0)));
  const isSize = and([equal(count, sizeOf(setOf(columns))), less(integer(0), count)]);
  return [
    hasDerivation(aggregation, args),
    forall(columns, implies(result(columns), isSize)),
    ...laws,
  ];
}

/** Each value has a distinct rank below the number of values, and the ranks have no gaps. */
function indexAxioms(aggregation: Aggregation, aggregate: Aggregate): readonly Formula[] {
  const { clause, body, result, label } = aggregation;
  const element = elementOf(aggregate.of);
  const name = `${label} place by ${clause.name}`;
  const rank = uninterpreted(name, [element], intSort);
  const { setOf, laws } = valueSet(aggregation, aggregate, []);
  const ranked = headWith(clause, aggregate, [rank]);
  const isRank = and([
    result(ranked),
    equal(uninterpreted(`${name} of`, [rank], element.sort), element),
    atMost(integer(0), rank),
    less(rank, sizeOf(setOf([]))),
  ]);
  const columns = columnVariables(clause.head.relation);
  const column = clause.head.args.indexOf(at(aggregate.results, 0));
  const own = at(columns, column);
  const others = columns.map((each) => variable(`other ${each.name}`, each.sort));
  const hasPrevious = implies(
    and([result(columns), less(integer(0), own)]),
    exists(
      others.toSpliced(column, 1),
      result(others.map((each, index) => (index === column ? add([own, integer(-1)]) : each))),
    ),
  );
  return [
    hasDerivation(aggregation, ranked),
    forAllOf(clause, implies(body, isRank)),
    forall(columns, hasPrevious),
    ...laws,
  ];
}

function headWith({ head }: Clause, { results }: Aggregate, values: readonly Term[]) {
  const found = substitution(results.map((each, index) => [each, values[index] ?? each] as const));
  return head.args.map((arg) => substitute(arg, found));
}

/** States that each result equals `patterns` for some solution of the body. */
function hasDerivation({ clause, body, result }: Aggregation, patterns: readonly Term[]): Formula {
  const args = columnVariables(clause.head.relation);
  return forall(args, implies(result(args), derivationFormula(clause, body, patterns, args)));
}

/** Returns the set of the aggregated values for a fact of the head, and the axioms for its members. */
function valueSet(
  { clause, body }: Aggregation,
  { of }: Aggregate,
  groupColumns: readonly number[],
) {
  const element = elementOf(of);
  const groupOf = (fact: readonly Term[]) => groupColumns.map((index) => at(fact, index));
  const group = groupOf(clause.head.args);
  // Name the set by its definition, so that an `index` and a `count` of the same values share it.
  const content = sha256([body, element, ...group].map(termKey).join());
  const setOf = (fact: readonly Term[]): Term =>
    uninterpreted(`set of ${content.slice(0, 12)}`, groupOf(fact), setSort(element.sort));
  const any = variable('any value', element.sort);
  const columns = columnVariables(clause.head.relation);
  const isDerived = derivationFormula(
    clause,
    body,
    [...group, element],
    [...groupOf(columns), any],
  );
  const laws = [
    forAllOf(clause, implies(body, isIn(element, setOf(clause.head.args)))),
    forall([any, ...columns], implies(isIn(any, setOf(columns)), isDerived)),
  ];
  return { setOf, laws };
}

/** States that `merged` has one fact for each key of `derived`, with the best value of each lattice. */
export function mergeAxioms(
  declared: Relation,
  symbol: string,
  derived: Facts,
  merged: Facts,
): readonly Formula[] {
  const best = columnVariables(encodedRelation(declared));
  const kinds = declared.columns.map(({ type }) =>
    type.kind === 'lattice' ? type.lattice.kind : null,
  );
  const any = best.map((each, index) =>
    kinds[index] ? variable(`any ${each.name}`, each.sort) : each,
  );
  const ofLattices = <T>(columns: readonly T[]): T[] => columns.filter((_, index) => kinds[index]);
  const byColumn = ofLattices([...best.keys()]).flatMap((index) => {
    const [value, extreme] = [at(any, index), at(best, index)];
    const isBetter =
      kinds[index] === 'max' ? precedes([extreme], [value]) : precedes([value], [extreme]);
    const others = ofLattices(any).filter((each) => each !== value);
    return [
      forall(
        [...best, ...ofLattices(any)],
        implies(and([merged(best), derived(any)]), not(isBetter)),
      ),
      forall(best, implies(merged(best), exists(others, derived(any.with(index, extreme))))),
    ];
  });
  return [
    forall(any, implies(derived(any), exists(ofLattices(best), merged(best)))),
    forall(
      best,
      implies(
        merged(best),
        isDetermined(symbol, best, (index) => kinds[index] !== null),
      ),
    ),
    ...byColumn,
  ];
}
