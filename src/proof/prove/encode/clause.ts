/**
 * Encodes IR clauses as relational clauses over SMT terms. Integers, Booleans and tuples are
 * interpreted, and everything else is uninterpreted. A lemma therefore holds for any strings, ids
 * and external functions.
 */

import { assertNever, defined } from '../../../base/assert.ts';
import { componentRole, now } from '../../../language/ir/build.ts';
import {
  type Atom,
  type Clause,
  defaultAtoms,
  type HeadArgument,
  widthOf,
} from '../../../language/ir/clause.ts';
import {
  type Expression,
  mapSubexpressions,
  substitute as replaceVariables,
  WILDCARD,
} from '../../../language/ir/expression.ts';
import { keyColumn } from '../../../language/ir/partition-key.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import type { Program, Relation, Role } from '../../../language/ir/program.ts';
import {
  channelNamed,
  isStatic,
  type Visible,
  type VisibleNames,
  visibleIn,
} from '../../../language/ir/schema.ts';
import type { Type } from '../../../language/ir/type.ts';
import { typeOf, variableTypes } from '../../../language/ir/typing.ts';
import * as smt from '../../smt/build.ts';
import type { Term, Variable } from '../../smt/formula.ts';
import { boolSort, intSort, namedSort, type Sort, sameSort, tupleSort } from '../../smt/sort.ts';
import { splitDefault } from './aggregate-default.ts';
import * as clauses from './relational.ts';
import { coerce, isBelow, less, operandSort, sortOf, uninterpreted } from './sorts.ts';

/** The program and role in which names are resolved. */
export interface Scope {
  readonly program: Program;
  readonly role: Role;
}

/** Returns a role that only declares relations, as the scope of synthetic clauses. */
export function syntheticRole(name: string, relations: readonly Relation[]): Role {
  return { ...componentRole(name, name, []), of: null, relations };
}

/** Returns the dependencies of a relation that may be assumed within one state, by column index. */
export type DependenciesOf = (relation: string) => readonly clauses.Dependency[];

/**
 * Encodes one clause. Bound variables are replaced by their values, and `me` and parameters become
 * constants. `typed` is the body from which variable types are inferred.
 */
export function encodeClause(
  scope: Scope,
  clause: Clause,
  dependenciesOf: DependenciesOf,
  typed: Clause['body'] = clause.body,
): clauses.Clause {
  return new Encoder(scope, clause, dependenciesOf, typed).clause();
}

/**
 * Like `encodeClause`, but splits an aggregate with a default into two clauses (see
 * `splitDefault`).
 */
export function encodeClauses(
  scope: Scope,
  clause: Clause,
  dependenciesOf: DependenciesOf,
): readonly clauses.Clause[] {
  return new Encoder(scope, clause, dependenciesOf).clauses();
}

/** Encodes a function of a relation's columns, over the variables `#0`, `#1` and so on. */
export function encodeColumnFunction(scope: Scope, relation: string, of: Expression): Term {
  const width = visibleIn(scope.program, scope.role).get(relation)?.columns.length ?? 0;
  const args = Array.from({ length: width }, (_, index) => keyColumn(index));
  const atom: Atom = { relation, args, at: null };
  return encodeExpression(scope, of, [{ kind: 'atom', atom }]);
}

/** Encodes an expression. `body` supplies the types of its variables. */
export function encodeExpression(scope: Scope, of: Expression, body: Clause['body'] = []): Term {
  return new Encoder(scope, now('', [], body), () => []).term(of);
}

class Encoder {
  readonly #scope: Scope;
  readonly #clause: Clause;
  readonly #dependenciesOf: DependenciesOf;
  readonly #visible: VisibleNames;
  readonly #types: ReadonlyMap<string, Type>;
  readonly #binds: ReadonlyMap<string, Expression>;
  readonly #variables = new Map<string, Variable>();
  readonly #aggregates: clauses.Aggregate[] = [];
  #unnamed = 0;

  constructor(
    scope: Scope,
    clause: Clause,
    dependenciesOf: DependenciesOf,
    typed: Clause['body'] = clause.body,
  ) {
    this.#scope = scope;
    this.#clause = clause;
    this.#dependenciesOf = dependenciesOf;
    this.#visible = visibleIn(scope.program, scope.role);
    const overs = defaultAtoms(clause).map((atom) => ({ kind: 'atom', atom }) as const);
    this.#types = variableTypes(scope.program, scope.role, [...typed, ...overs]);
    this.#binds = new Map(
      clause.body.flatMap((each) => (each.kind === 'bind' ? [[each.variable, each.value]] : [])),
    );
  }

  clause(): clauses.Clause {
    const { body, kind } = this.#clause;
    const positive: clauses.Atom[] = [];
    const negated: clauses.NegatedAtom[] = [];
    const conditions: clauses.Condition[] = [];
    for (const literal of body) {
      switch (literal.kind) {
        case 'atom':
          positive.push(this.#atom(literal.atom));
          break;
        case 'stable':
        case 'expired': {
          const { relation, args } = this.#atom(literal.atom);
          const timeout = literal.kind === 'expired' && { delay: printExpression(literal.delayMs) };
          positive.push(clauses.atom({ ...relation, earlier: true, ...timeout }, args));
          break;
        }
        case 'negated':
          negated.push(this.#negated(literal.atom));
          break;
        case 'condition':
          conditions.push({
            formula: coerce(this.term(literal.expression), boolSort),
            text: printExpression(literal.expression),
          });
          break;
        // `term` substitutes the value for the bound variable.
        case 'bind':
          break;
        default:
          assertNever(literal);
      }
    }
    const head = this.#head();
    const variables = [...this.#variables.values()];
    return {
      name: this.#clause.id,
      kind,
      variables,
      head,
      body: positive,
      negated,
      conditions,
      aggregates: this.#aggregates,
    };
  }

  clauses(): readonly clauses.Clause[] {
    const [over] = defaultAtoms(this.#clause);
    if (over === undefined) return [this.clause()];
    const groups = this.#atom(over);
    const values = this.#clause.head.args.flatMap((arg): readonly Term[] => {
      if (arg.kind !== 'aggregate' || arg.fallback === null) return [];
      const value = this.term(arg.fallback.value);
      return widthOf(arg) === 1 ? [value] : arg.of.map((_, index) => smt.field(value, index));
    });
    return splitDefault(this.clause(), groups, values);
  }

  #relation(name: string): clauses.Relation {
    const visible = this.#visible.get(name);
    const columns = visible?.columns ?? this.#sentColumns(name);
    return clauses.relation(
      name,
      columns.map((column) => [column.name, sortOf(column.type)]),
      {
        dependencies: this.#dependenciesOf(name),
        constant: visible !== undefined && isStatic(visible.kind),
      },
    );
  }

  #sentColumns(name: string): Visible['columns'] {
    const channel = channelNamed(this.#scope.program, name);
    const relation = this.#scope.role.relations.find((each) => each.name === name);
    return defined(channel ?? relation, `\`${name}\` is declared`).columns;
  }

  #atom(atom: Atom): clauses.Atom {
    const relation = this.#relation(atom.relation);
    const args = atom.args.map((arg, index) =>
      arg.kind === 'wildcard'
        ? this.#unnamedColumn(relation, index)
        : this.#argument(arg, relation, index),
    );
    return clauses.atom(relation, args);
  }

  #negated(atom: Atom): clauses.NegatedAtom {
    const relation = this.#relation(atom.relation);
    const args = atom.args.map((arg, index) =>
      arg.kind === 'wildcard' ? null : this.#argument(arg, relation, index),
    );
    return { relation, args };
  }

  #argument(arg: Expression, relation: clauses.Relation, index: number): Term {
    return coerce(this.term(arg), defined(relation.columns[index], 'checked arity').sort);
  }

  /**
   * Encodes the head. Each result of an aggregate is a fresh variable, and the plain arguments are
   * its group.
   */
  #head(): clauses.Atom {
    const { head } = this.#clause;
    const relation = this.#relation(head.relation);
    const group = head.args.flatMap((arg) => (arg.kind === 'plain' ? [this.term(arg.value)] : []));
    const args: Term[] = [];
    for (const arg of head.args) {
      if (arg.kind === 'plain') {
        args.push(this.#argument(arg.value, relation, args.length));
        continue;
      }
      const width = arg.kind === 'aggregate' && isOrdered(arg) ? arg.of.length : 1;
      const results = Array.from({ length: width }, (_, offset) => {
        const column = defined(relation.columns[args.length + offset], 'checked arity');
        return this.#fresh(column.sort);
      });
      const operator = arg.kind === 'index' ? 'index' : arg.aggregate;
      const of = arg.of.map((each) => this.term(each));
      this.#aggregates.push({ operator, of, group: arg.kind === 'index' ? [] : group, results });
      args.push(...results);
    }
    return clauses.atom(relation, args);
  }

  /**
   * Returns a variable for a wildcard. It is named after its column, so that reordering atoms does
   * not rename it.
   */
  #unnamedColumn(relation: clauses.Relation, index: number): Variable {
    const column = defined(relation.columns[index], 'checked arity');
    for (let copy = 1; ; copy += 1) {
      const name = `_${relation.name}.${column.name}.${copy}`;
      if (!this.#variables.has(name)) return this.#variable(name, column.sort);
    }
  }

  #fresh(sort: Sort): Variable {
    this.#unnamed += 1;
    return this.#variable(`_.${this.#unnamed}`, sort);
  }

  #variable(name: string, sort: Sort): Variable {
    const known = this.#variables.get(name);
    if (known !== undefined) return known;
    const created = smt.variable(name, sort);
    this.#variables.set(name, created);
    return created;
  }

  term(expression: Expression): Term {
    switch (expression.kind) {
      case 'variable': {
        const bound = this.#binds.get(expression.name);
        if (bound !== undefined) return this.term(this.#unfolded(bound));
        const type = defined(this.#types.get(expression.name), 'checked clauses bind variables');
        return this.#variable(expression.name, sortOf(type));
      }
      case 'int':
        return smt.integer(expression.value);
      case 'bool':
        return smt.boolean(expression.value);
      case 'string':
        return smt.variable(JSON.stringify(expression.value), namedSort('string'));
      case 'parameter':
        return smt.variable(expression.name, intSort);
      case 'me':
        return smt.variable('me', namedSort(this.#scope.role.of ?? this.#scope.role.name));
      case 'unary':
        return expression.operator === '!'
          ? smt.not(coerce(this.term(expression.operand), boolSort))
          : smt.scale(-1, coerce(this.term(expression.operand), intSort));
      case 'binary':
        return this.#binary(expression);
      case 'if': {
        const then = this.term(expression.then);
        const otherwise = coerce(this.term(expression.otherwise), then.sort);
        return smt.ite(coerce(this.term(expression.condition), boolSort), then, otherwise);
      }
      case 'call':
        return expression.function === 'defined'
          ? this.#definedness(expression)
          : this.#call(expression);
      case 'tuple': {
        const items = expression.items.map((item) => this.term(item));
        return smt.tuple(tupleSort(items.map((item) => item.sort)), items);
      }
      case 'component': {
        const whole = this.term(expression.of);
        if (whole.sort.kind !== 'datatype') {
          return this.#opaque(`component/${expression.index}`, [expression.of], expression);
        }
        return smt.field(whole, expression.index);
      }
      case 'set':
        return this.#opaque(`set/${expression.items.length}`, expression.items, expression);
      case 'map':
        return this.#opaque(
          `map/${expression.entries.length}`,
          expression.entries.flatMap((entry) => [entry.key, entry.value]),
          expression,
        );
      case 'wildcard':
        return this.#fresh(namedSort('any'));
    }
  }

  /** Expands the bindings in an expression. Bindings of a checked clause are acyclic. */
  #unfolded(expression: Expression): Expression {
    return replaceVariables(expression, this.#binds);
  }

  #binary(expression: Extract<Expression, { kind: 'binary' }>): Term {
    const { operator } = expression;
    const wanted = operandSort(operator);
    const first = this.term(expression.left);
    const left = coerce(first, wanted ?? first.sort);
    const right = coerce(this.term(expression.right), left.sort);
    const integers = left.sort.kind === 'int' && right.sort.kind === 'int';
    switch (operator) {
      case '==':
        return smt.equal(left, right);
      case '!=':
        return smt.not(smt.equal(left, right));
      case '&&':
        return smt.and([left, right]);
      case '||':
        return smt.or([left, right]);
      case '+':
        return smt.add([left, right]);
      case '-':
        return smt.subtract(left, right);
      case '<':
        return integers ? smt.less(left, right) : less(left, right);
      case '<=':
        return integers ? smt.atMost(left, right) : smt.not(less(right, left));
      case '>':
        return integers ? smt.less(right, left) : less(right, left);
      case '>=':
        return integers ? smt.atMost(right, left) : smt.not(less(left, right));
      case '*':
        if (left.kind === 'integer') return smt.scale(left.value, right);
        if (right.kind === 'integer') return smt.scale(right.value, left);
        return uninterpreted('*', [left, right], intSort);
      case '/':
        return right.kind === 'integer' && right.value > 0
          ? smt.div(left, right.value)
          : uninterpreted('/', [left, right], intSort);
      case '%':
        return right.kind === 'integer' && right.value > 0
          ? smt.mod(left, right.value)
          : uninterpreted('%', [left, right], intSort);
      default:
        return assertNever(operator);
    }
  }

  /**
   * Inlines a function with a body, and interprets `min` and `max`. Other functions are
   * uninterpreted.
   */
  #call(expression: Extract<Expression, { kind: 'call' }>): Term {
    const { function: name, args } = expression;
    const declared = this.#scope.program.functions.find((each) => each.name === name);
    if (declared !== undefined && declared.body !== null) {
      const given = declared.parameters.flatMap((parameter, index) => {
        const arg = args[index];
        return arg === undefined ? [] : [[parameter.name, arg] as const];
      });
      const value = this.term(replaceVariables(declared.body, new Map(given)));
      return coerce(value, sortOf(declared.result));
    }
    // A function without parameters is a constant, which must differ from a variable of its name.
    if (declared?.parameters.length === 0) return this.#opaque(`${name}()`, args, expression);
    if (declared !== undefined || (name !== 'min' && name !== 'max')) {
      return this.#opaque(name, args, expression);
    }
    const [left, right] = args.map((arg) => this.term(arg));
    if (left === undefined || right === undefined || !sameSort(left.sort, right.sort)) {
      return this.#opaque(name, args, expression);
    }
    const isLess = isBelow(left, right);
    return name === 'min' ? smt.ite(isLess, left, right) : smt.ite(isLess, right, left);
  }

  /**
   * Encodes `defined(e)` as an uninterpreted predicate of the variables of `e`, one for each form of
   * `e`. It is no function of the value: `x + 1 - 1` equals `x`, but it can overflow.
   */
  #definedness(test: Expression): Term {
    const leaves: Term[] = [];
    const formOf = (of: Expression): Expression => {
      if (!['variable', 'parameter', 'me'].includes(of.kind)) return mapSubexpressions(of, formOf);
      leaves.push(this.term(of));
      return WILDCARD;
    };
    const form = formOf(this.#unfolded(test));
    return uninterpreted(printExpression(form), leaves, boolSort);
  }

  #opaque(name: string, args: readonly Expression[], whole: Expression): Term {
    const terms = args.map((arg) => this.term(arg));
    return uninterpreted(name, terms, this.#resultSort(whole, terms));
  }

  /** An expression without a type in the language, such as a lattice merge, gets its own sort. */
  #resultSort(whole: Expression, args: readonly Term[]): Sort {
    const { program, role } = this.#scope;
    const type = typeOf(whole, { program, role, types: this.#types });
    if (type !== null) return sortOf(type);
    return namedSort(`${whole.kind}(${args.map((arg) => arg.sort.kind).join(',')})`);
  }
}

function isOrdered(arg: Extract<HeadArgument, { kind: 'aggregate' }>): boolean {
  return arg.aggregate === 'min' || arg.aggregate === 'max';
}
