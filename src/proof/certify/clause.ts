/**
 * The meaning of one clause in first-order logic: the facts that it derives, the values that it
 * aggregates, and the condition under which it faults (docs/reference/language.md). A valuation in
 * which something is undefined derives nothing. The caller decides how each atom is read, so one
 * clause can be evaluated in any tick and on any partition.
 */

import { at, defined } from '../../base/assert.ts';
import {
  type Atom,
  type Clause,
  expressionsIn,
  headColumns,
  type Literal,
} from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import { type Expression, variable, WILDCARD } from '../../language/ir/expression.ts';
import { channelNamed, visibleIn } from '../../language/ir/schema.ts';
import { coerce } from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { boolSort, namedSort, type Sort, sameSort, sortKey } from '../smt/sort.ts';
import { Expressions, type Scope, type Valuation } from './expression.ts';
import { type Fact, type FactSet, some, sortsOf } from './logic.ts';

/** What an atom reads: the facts of this tick, those on disk, or those whose delay expires. */
export interface Source {
  readonly kind: 'atom' | 'stable' | 'expired';
  readonly relation: string;
  /** The delay of an expiry, and 0 for the other kinds. */
  readonly delayMs: number;
}

export type Reader = (source: Source) => FactSet;

/** The inputs of a head with aggregates or an index. Equal inputs give equal facts. */
export interface Aggregation {
  /** The operators and their positions. Only clauses of the same shape can be compared. */
  readonly shape: string;
  /** The columns of the head that identify a group. */
  readonly groupColumns: readonly number[];
  /** The groups that produce a fact. */
  readonly groups: FactSet;
  /** For each aggregate, its values in a group, followed by its default if it has one. */
  readonly inputs: readonly AggregateInput[];
}

export interface AggregateInput {
  readonly sorts: readonly Sort[];
  readonly holds: (group: Fact, value: Fact) => Formula;
}

/** Returns the sorts of the facts that a clause derives. A message starts with its destination. */
export function headSorts({ program, role }: Scope, { kind, head }: Clause): readonly Sort[] {
  if (kind === 'send') return messageSorts({ program }, head.relation);
  return sortsOf(defined(visibleIn(program, role).get(head.relation), 'declared').columns);
}

/** Returns the sorts of a channel's destination and columns. */
export function messageSorts({ program }: Pick<Scope, 'program'>, name: string): readonly Sort[] {
  const { to, columns } = defined(channelNamed(program, name), 'the channel is declared');
  const member = program.roles.find((role) => role.name === to)?.of ?? to;
  return [namedSort(member), ...sortsOf(columns)];
}

export function isAggregating({ head }: Clause): boolean {
  return head.args.some((arg) => arg.kind !== 'plain');
}

/** Returns the facts that a clause without aggregates derives. */
export function derivedBy(scope: Scope, clause: Clause, read: Reader): FactSet {
  const values = addressedColumns(clause).map((each) => defined(each, 'the head has no aggregate'));
  const body = new Body(scope, clause.body, read, values);
  return (fact) => body.yields(values, fact);
}

/** Returns the inputs of a clause with aggregates or an index. */
export function aggregationOf(scope: Scope, clause: Clause, read: Reader): Aggregation {
  const body = new Body(scope, clause.body, read, rowOf(clause));
  const columns = addressedColumns(clause);
  const plain = columns.filter((each) => each !== null);
  // An index ranks all values of the tick, so there is one group.
  const isRanked = clause.head.args.some((arg) => arg.kind === 'index');
  const group = isRanked ? [] : plain;
  const input = (source: Body, values: readonly Expression[]): AggregateInput => ({
    sorts: values.map((value) => source.expressions.sortOf(value)),
    holds: (key, value) => source.yields([...group, ...values], [...key, ...value]),
  });
  const inputs: AggregateInput[] = [];
  const overBodies: Body[] = [];
  for (const arg of clause.head.args) {
    if (arg.kind === 'plain') continue;
    inputs.push(input(body, isRanked ? [...plain, ...arg.of] : arg.of));
    if (arg.kind === 'index' || arg.fallback === null) continue;
    const row = [...plain, arg.fallback.value];
    const over = new Body(scope, [{ kind: 'atom', atom: arg.fallback.over }], read, row);
    overBodies.push(over);
    inputs.push(input(over, [arg.fallback.value]));
  }
  // With a default, the groups are those that every relation after `over` has.
  const groupSources = overBodies.length > 0 ? overBodies : [body];
  const operators = clause.head.args.map((arg) =>
    arg.kind === 'aggregate' ? [arg.aggregate, arg.fallback !== null] : arg.kind,
  );
  return {
    shape: JSON.stringify([operators, inputs.map(({ sorts }) => sorts.map(sortKey))]),
    groupColumns: isRanked ? [] : [...columns.keys()].filter((index) => columns[index] !== null),
    groups: (key) => smt.and(groupSources.map((source) => source.yields(group, key))),
    inputs,
  };
}

/** Returns the shape of an aggregation whose head has other operators, but the same inputs. */
export function withOperators(shape: string, change: (operators: unknown[]) => unknown[]): string {
  const [operators, inputs] = JSON.parse(shape) as [unknown[], unknown];
  return JSON.stringify([change(operators), inputs]);
}

/**
 * States that a clause faults: in some valuation no literal is false, and a literal or an argument
 * of the head is undefined.
 */
export function faultOf(scope: Scope, clause: Clause, read: Reader): Formula {
  const plain = addressedColumns(clause).filter((each) => each !== null);
  const fallbacks = clause.head.args.flatMap((arg) =>
    arg.kind === 'aggregate' && arg.fallback !== null ? [arg.fallback] : [],
  );
  const only = (atom: Atom, row: readonly Expression[] = []): Body =>
    new Body(scope, [{ kind: 'atom', atom }], read, row);
  // A clause with a default has no valuations while the relation after `over` is empty.
  const hasGroups = fallbacks.map(({ over }) =>
    only({ ...over, args: over.args.map(() => WILDCARD) }).yields([], []),
  );
  return smt.or([
    smt.and([new Body(scope, clause.body, read, rowOf(clause)).faults(), ...hasGroups]),
    ...fallbacks.map(({ over, value }) => only(over, [...plain, value]).faults()),
  ]);
}

/** The values of expressions over the columns of a fact. */
export interface ColumnFunction {
  readonly of: (fact: Fact) => Fact;
  readonly isUndefined: FactSet;
}

/** Encodes expressions whose variables, named `names`, are the columns of a relation or channel. */
export function columnFunction(
  scope: Scope,
  relation: string,
  names: readonly string[],
  values: readonly Expression[],
): ColumnFunction {
  const atom = { relation, args: names.map(variable), at: null };
  const expressions = new Expressions(scope, [{ kind: 'atom', atom }]);
  const evaluate = (fact: Fact) => {
    const valuation = new Map(names.map((name, index) => [name, at(fact, index)]));
    return values.map((value) => expressions.evaluate(value, valuation));
  };
  return {
    of: (fact) => evaluate(fact).map(({ value }) => value),
    isUndefined: (fact) => smt.or(evaluate(fact).map(({ isUndefined }) => isUndefined)),
  };
}

/** Returns the expressions of the head that each valuation of the body must define. */
function rowOf({ head }: Clause): readonly Expression[] {
  const args = head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : arg.of));
  return head.destination === null ? args : [head.destination, ...args];
}

/** Returns the destination, if any, and the columns of the head, with null where an aggregate fills one. */
function addressedColumns({ head }: Clause): readonly (Expression | null)[] {
  const columns = headColumns({ head }).map((each) => (each === WILDCARD ? null : each));
  return head.destination === null ? columns : [head.destination, ...columns];
}

type AtomLiteral = Extract<Literal, { readonly atom: Atom }>;

class Body {
  readonly expressions: Expressions;
  readonly #scope: Scope;
  readonly #literals: readonly Literal[];
  readonly #read: Reader;
  /** The operations of the literals and of the head. */
  readonly #operations: readonly Expression[];

  constructor(
    scope: Scope,
    literals: readonly Literal[],
    read: Reader,
    row: readonly Expression[],
  ) {
    this.expressions = new Expressions(scope, literals);
    this.#scope = scope;
    this.#literals = literals;
    this.#read = read;
    const operands = [...literals.flatMap(expressionsIn), ...row];
    this.#operations = operands.filter(({ kind }) => kind !== 'variable' && kind !== 'wildcard');
  }

  /** States that the body has a solution in which `values` equal `fact`. */
  yields(values: readonly Expression[], fact: Fact): Formula {
    // A variable that equals a column needs no quantifier.
    const known = new Map<string, Term>();
    for (const [index, value] of values.entries()) {
      if (value.kind !== 'variable' || known.has(value.name)) continue;
      const sort = this.expressions.variables.get(value.name);
      if (sort !== undefined && sameSort(sort, at(fact, index).sort)) {
        known.set(value.name, at(fact, index));
      }
    }
    return this.#solution(known, (valuation) => {
      const body = this.#literals.map((each) => this.#holds(each, valuation, () => smt.falsity));
      const equations = fact.map((column, index) => {
        const value = this.#term(at(values, index), valuation);
        return smt.equal(column, coerce(value, column.sort));
      });
      return smt.and([...body, ...equations, smt.not(this.#fails(valuation))]);
    });
  }

  /** States that a valuation falsifies no literal and leaves a literal or a value undefined. */
  faults(): Formula {
    return this.#solution(new Map(), (valuation) => {
      const fails = this.#fails(valuation);
      if (fails.kind === 'boolean' && !fails.value) return fails;
      const isUndefined = (of: Expression) => this.expressions.evaluate(of, valuation).isUndefined;
      const literals = this.#literals.map((each) => this.#holds(each, valuation, isUndefined));
      return smt.and([...literals, fails]);
    });
  }

  #fails(valuation: Valuation): Formula {
    const results = this.#operations.map((each) => this.expressions.evaluate(each, valuation));
    return smt.or(results.map(({ isUndefined }) => isUndefined));
  }

  #term(value: Expression, valuation: Valuation): Term {
    return this.expressions.evaluate(value, valuation).value;
  }

  /** States that `body` holds for some values of the variables that are not `known`. */
  #solution(known: Valuation, body: (valuation: Valuation) => Formula): Formula {
    const unknown = [...this.expressions.variables].filter(([name]) => !known.has(name));
    const sorts = unknown.map(([, sort]) => sort);
    return some(sorts, (values) => {
      const chosen = unknown.map(([name], index) => [name, at(values, index)] as const);
      return body(new Map([...known, ...chosen]));
    });
  }

  /** States that the literal is not false, given which of its operands are undefined. */
  #holds(
    literal: Literal,
    valuation: Valuation,
    isUndefined: (of: Expression) => Formula,
  ): Formula {
    if (literal.kind === 'bind') return smt.truth;
    const unknown = expressionsIn(literal).map(isUndefined);
    if (literal.kind === 'condition') {
      return smt.or([...unknown, coerce(this.#term(literal.expression, valuation), boolSort)]);
    }
    if (literal.kind !== 'negated') return this.#matches(literal, valuation, isUndefined);
    return smt.or([...unknown, smt.not(this.#matches(literal, valuation, () => smt.falsity))]);
  }

  /** States that some fact matches the atom. An undefined argument or item matches anything. */
  #matches(literal: AtomLiteral, valuation: Valuation, isUndefined: (of: Expression) => Formula) {
    const { program, role } = this.#scope;
    const { relation, args } = literal.atom;
    const sorts = sortsOf(defined(visibleIn(program, role).get(relation), 'declared').columns);
    const facts = this.#read({
      kind: literal.kind === 'negated' ? 'atom' : literal.kind,
      relation,
      delayMs: literal.kind === 'expired' ? constantIn(program, literal.delayMs) : 0,
    });
    const column = (arg: Expression, any: Term): Term => {
      const { sort } = any;
      if (arg.kind === 'wildcard') return any;
      if (arg.kind !== 'tuple' || sort.kind !== 'datatype') {
        return smt.ite(isUndefined(arg), any, coerce(this.#term(arg, valuation), sort));
      }
      const items = arg.items.map((item, i) => column(item, smt.field(any, i)));
      return smt.tuple(sort, items);
    };
    return some(sorts, (any) => facts(args.map((arg, index) => column(arg, at(any, index)))));
  }
}
