/**
 * Gives meaning to `count`, `sum`, `min` and `max`, for arguments that compare aggregates of
 * different inputs. Each result is a function of the group, with axioms that hold for finite sets.
 */

import { at } from '../../base/assert.ts';
import type { AggregateName, Clause } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { coerce, precedes, uninterpreted } from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { intSort, type Sort, sortKey } from '../smt/sort.ts';
import { type AggregateInput, headSorts } from './clause.ts';
import { isInRange } from './expression.ts';
import { all, arbitrary, type Fact, type FactSet, isSubset, some } from './logic.ts';
import type { Proof } from './proof.ts';
import { type Contents, type Derivation, pick, Tick } from './tick.ts';

/** The aggregates whose results the checker can compare. */
type Operator = 'count' | 'sum' | 'min' | 'max';

/** States that the first tuple is at least as good as the second, lexicographically. */
export function isAsGood(operator: 'min' | 'max', one: Fact, other: Fact): Formula {
  return smt.not(operator === 'max' ? precedes(one, other) : precedes(other, one));
}

/** An aggregate over a set of values for each group. */
interface Fold extends AggregateInput {
  readonly operator: Operator;
  readonly groupSorts: readonly Sort[];
}

type Values = Omit<Fold, 'operator'>;
type Results = (group: Fact) => Fact;

interface Evaluated extends Fold {
  readonly results: Results;
}

/** The aggregates of one argument. Each count and sum is related to all earlier ones. */
export class Aggregates {
  readonly #proof: Proof;
  readonly #earlier: Evaluated[] = [];

  constructor(proof: Proof) {
    this.#proof = proof;
  }

  /** Returns the results for each group. They are arbitrary for a group without values. */
  results(fold: Fold): Results {
    const { operator } = fold;
    const isTotal = operator === 'count' || operator === 'sum';
    const resultSorts = isTotal ? [intSort] : fold.sorts;
    const resultsIn =
      (symbol: string): Results =>
      (group) =>
        resultSorts.map((sort, index) =>
          uninterpreted(symbol, [smt.integer(index), ...group], sort),
        );
    const kindOf = (each: Fold): string => [each.operator, ...each.sorts.map(sortKey)].join();
    const peers = this.#earlier.filter((other) => kindOf(other) === kindOf(fold));
    const symbol = this.#proof.declare(`the ${operator}`, (name) => {
      const results = resultsIn(name);
      if (!isTotal) return isBest(operator, fold, results);
      const comparesTo = (peer: Evaluated) => comparesTotals({ ...fold, results }, peer);
      return smt.and([hasTotal(fold, results), ...peers.map(comparesTo)]);
    });
    const results = resultsIn(symbol);
    this.#earlier.push({ ...fold, results });
    return results;
  }
}

/** States that `best` gives the best value of each group that has a value. */
export function isBest(operator: 'min' | 'max', values: Values, best: Results): Formula {
  const { groupSorts, sorts, holds } = values;
  return all(groupSorts, (group) =>
    all(sorts, (value) =>
      smt.implies(
        holds(group, value),
        smt.and([holds(group, best(group)), isAsGood(operator, best(group), value)]),
      ),
    ),
  );
}

/** Constrains nothing, but makes the solver consider the total of each group that has a value. */
function hasTotal({ groupSorts, sorts, holds }: Fold, total: Results): Formula {
  return all(groupSorts, (group) =>
    all(sorts, (value) => smt.implies(holds(group, value), arbitrary('is a total')(total(group)))),
  );
}

/** States that equal sets have equal totals, and that a subset has no larger count. */
function comparesTotals(one: Evaluated, other: Evaluated): Formula {
  return all(one.groupSorts, (first) =>
    all(other.groupSorts, (second) => {
      const [left, right] = [at(one.results(first), 0), at(other.results(second), 0)];
      const inOne: FactSet = (value) => one.holds(first, value);
      const inOther: FactSet = (value) => other.holds(second, value);
      const within = isSubset(one.sorts, inOne, inOther);
      const around = isSubset(one.sorts, inOther, inOne);
      if (one.operator === 'sum') {
        return smt.implies(smt.and([within, around]), smt.equal(left, right));
      }
      return smt.and([
        smt.implies(within, smt.atMost(left, right)),
        smt.implies(around, smt.atMost(right, left)),
      ]);
    }),
  );
}

function isOperator(name: AggregateName): name is Operator {
  return name !== 'collect' && name !== 'choose';
}

/**
 * A tick in which the `chosen` clauses with aggregates derive a set of facts, as plain clauses do.
 * The contents must not mention a variable of an enclosing quantifier.
 */
export class AggregatingTick extends Tick {
  readonly #aggregates: Aggregates;
  readonly #chosen: (clause: Clause) => boolean;
  readonly #derivations = new Map<Clause, Derivation>();
  /** By clause: the condition that the sum of some group is out of range. */
  readonly #overflows = new Map<Clause, Formula>();

  constructor(
    { program, role }: { readonly program: Program; readonly role: Role },
    contents: Contents,
    aggregates: Aggregates,
    chosen: (clause: Clause) => boolean = () => true,
  ) {
    super(program, role, contents);
    this.#aggregates = aggregates;
    this.#chosen = chosen;
  }

  override isPlain(clause: Clause): boolean {
    const isKnown = clause.head.args.every(
      (arg) =>
        arg.kind === 'plain' ||
        (arg.kind === 'aggregate' && isOperator(arg.aggregate) && arg.fallback === null),
    );
    return super.isPlain(clause) || (isKnown && this.#chosen(clause));
  }

  override derivation(clause: Clause): Derivation {
    const known = this.#derivations.get(clause) ?? this.#evaluate(super.derivation(clause));
    this.#derivations.set(clause, known);
    return known;
  }

  /** A clause also faults if one of its sums is out of range. */
  override faults(clauses: readonly Clause[] = this.role.clauses): readonly Formula[] {
    return clauses.map((clause) => {
      // Evaluating the aggregates records their overflows.
      if (this.isPlain(clause)) this.derivation(clause);
      return smt.or([...super.faults([clause]), this.#overflows.get(clause) ?? smt.falsity]);
    });
  }

  #evaluate(derivation: Derivation): Derivation {
    const { clause, isEvent } = derivation;
    if (derivation.kind === 'plain' || !this.isPlain(clause)) return derivation;
    const { groupColumns, groups, inputs } = derivation.aggregation;
    const groupSorts = pick(headSorts(this, clause), groupColumns);
    const operators = clause.head.args.flatMap((arg) =>
      arg.kind === 'aggregate' && isOperator(arg.aggregate) ? arg.aggregate : [],
    );
    const results = operators.map((operator, index) =>
      this.#aggregates.results({ ...at(inputs, index), operator, groupSorts }),
    );
    const sums = results.filter((_, index) => operators[index] === 'sum');
    const fits: FactSet = (group) => smt.and(sums.flatMap((sum) => sum(group).map(isInRange)));
    const overflows = some(groupSorts, (group) => smt.and([groups(group), smt.not(fits(group))]));
    this.#overflows.set(clause, overflows);
    const facts: FactSet = (fact) => {
      const group = pick(fact, groupColumns);
      const values = results.flatMap((each) => each(group));
      const equations = fact
        .filter((_, index) => !groupColumns.includes(index))
        .map((column, index) => smt.equal(column, coerce(at(values, index), column.sort)));
      return smt.and([groups(group), fits(group), ...equations]);
    };
    return { clause, isEvent, kind: 'plain', facts };
  }
}
