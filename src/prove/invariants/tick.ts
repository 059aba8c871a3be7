/**
 * What one tick of a node does, as formulas: which facts hold in it, what it sends, and what it leaves to the next one. Every relation
 * is a predicate, true of exactly what its clauses derive. What isn't said of a relation may be anything, so leaving out is sound.
 */

import { defined } from '../../base/assert.ts';
import { sha256 } from '../../base/order.ts';
import {
  and,
  atMost,
  equal,
  equalAll,
  exists,
  forall,
  implies,
  integer,
  less,
  not,
  or,
  variable,
} from '../../smt/build.ts';
import {
  type Formula,
  freeVariables,
  type Term,
  termKey,
  type Variable,
} from '../../smt/formula.ts';
import { boolSort, intSort, type Sort } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import type { Aggregate, Atom, Clause, NegatedAtom, Relation } from '../encode/relational.ts';
import { applied, less as lessValue } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { Fitting } from './claim.ts';
import type { RoleClause, RoleClauses } from './role-clauses.ts';

export interface Said {
  readonly name: string;
  readonly formula: Formula;
}

export function predicate(name: string, args: readonly Term[]): Formula {
  return applied(name, args, boolSort);
}

/** A fact of the relation, whatever its values are. */
export function anyFact({ name, columns }: Relation): readonly Variable[] {
  return columns.map(({ sort }, at) => variable(`${name}:${at}`, sort));
}

/** That a body holds; what it lacks, it lacks in the tick. */
export function bodyOf(
  { body, negated, conditions }: Pick<Clause, 'body' | 'negated' | 'conditions'>,
  holds: (atom: Atom, at: number) => Formula,
  tick: Tick | null,
): Formula {
  return and([
    ...body.map(holds),
    ...negated.map((atom) => tick?.absent(atom) ?? or([])),
    ...conditions.map(({ formula }) => formula),
  ]);
}

interface Open {
  readonly variables: readonly Variable[];
}

/** For all values of the clause's variables. */
export function forAllOf(clause: Open, formula: Formula): Formula {
  return forall(openIn(clause, formula), formula);
}

/** For some values of the clause's variables. */
export function someOf(clause: Open, formula: Formula): Formula {
  return exists(openIn(clause, formula), formula);
}

function openIn({ variables }: Open, formula: Formula): readonly Variable[] {
  const own = new Set(variables.map(termKey));
  return freeVariables(formula).filter((each) => own.has(termKey(each)));
}

export class Tick {
  readonly #role: RoleClauses;
  readonly #label: string;

  constructor(role: RoleClauses, label: string) {
    this.#role = role;
    this.#label = label;
  }

  /** That the fact holds, arrives, or leaves in this tick. */
  holds(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} ${name}`, args);
  }

  /** That the tick began with the fact: from the tick before, or from the disk. */
  kept(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} kept ${name}`, args);
  }

  /** That the tick leaves the fact to the next one. */
  leaves(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} leaves ${name}`, args);
  }

  /** The first tick of the node. */
  get isFirst(): Formula {
    return predicate(`${this.#label} is first`, []);
  }

  /** The first tick after a restart. */
  get isRestart(): Formula {
    return predicate(`${this.#label} is a restart`, []);
  }

  atom({ relation, args }: Atom): Formula {
    const { name } = relation;
    const kind = this.#role.kindOf(name);
    // An id is that of a member.
    if (kind === 'members') return and([]);
    if (kind === 'static') return predicate(name, args);
    if (relation.event === true) return predicate(`${this.#label} expired ${name}`, args);
    return relation.earlier === true ? this.kept(name, args) : this.holds(name, args);
  }

  body(clause: RoleClause): Formula {
    const body = bodyOf(clause, (atom) => this.atom(atom), this);
    const { unless } = clause;
    if (unless === undefined) return body;
    const group = new Set(freeVariables(body).map(termKey));
    const others = unless.variables.filter((each) => !group.has(termKey(each)));
    return and([body, not(someOf({ variables: others }, this.body(unless)))]);
  }

  absent({ relation, args }: NegatedAtom): Formula {
    const any = anyFact(relation);
    const all = args.map((arg, at) => arg ?? defined(any[at], 'a variable a column'));
    return forall(
      any.filter((_, at) => args[at] === null),
      not(this.atom({ relation, args: all })),
    );
  }

  /** All that is said of a relation, or of a channel that the role sends, in this tick. */
  definition(relation: Relation): readonly Said[] {
    const { name } = relation;
    const declared = this.#role.scope.role.relations.find((each) => each.name === name);
    // What a lattice merges is none of the values that were derived.
    if (declared === undefined || declared.columns.some(({ type }) => type.kind === 'lattice')) {
      return [];
    }
    const clauses = this.#role.now.get(name) ?? [];
    const args = anyFact(relation);
    const fact = this.holds(name, args);
    const starts = declared.durable ? this.isFirst : or([this.isFirst, this.isRestart]);
    const initial = this.#role.initial.filter((each) => each.relation.name === name);
    const isKept = this.#role.next.has(name);
    const ways = [
      ...(isKept ? [this.kept(name, args)] : []),
      ...initial.map((each) => and([starts, equalAll(args, each.args)])),
      ...clauses.map((clause) =>
        clause.aggregates.length === 0
          ? this.#derivation(clause, clause.head.args, args)
          : this.#result(clause, args),
      ),
    ];
    const held = isKept ? [implies(this.kept(name, args), fact)] : [];
    return [
      { name: `${this.#label} ${name}`, formula: forall(args, implies(fact, or(ways))) },
      ...held.map((each) => ({
        name: `${this.#label} ${name}, kept`,
        formula: forall(args, each),
      })),
      ...initial.map((each, at) => ({
        name: `${this.#label} ${name}, initial ${at}`,
        formula: implies(starts, this.holds(name, each.args)),
      })),
      ...clauses.flatMap((clause) => this.#derives(clause)),
    ];
  }

  /** What the tick leaves of a relation. */
  passage(relation: Relation): readonly Said[] {
    const { name } = relation;
    const clauses = this.#role.next.get(name) ?? [];
    const args = anyFact(relation);
    const ways = clauses.map((clause) => this.#derivation(clause, clause.head.args, args));
    return [
      {
        name: `${this.#label} leaves ${name}`,
        formula: forall(args, implies(this.leaves(name, args), or(ways))),
      },
      ...clauses.map((clause) => ({
        name: `${this.#label} ${clause.name}`,
        formula: forAllOf(clause, implies(this.body(clause), this.leaves(name, clause.head.args))),
      })),
    ];
  }

  /** The body holds, for some values that make these patterns the terms. */
  #derivation(clause: RoleClause, patterns: readonly Term[], terms: readonly Term[]): Formula {
    const fitting = new Fitting(clause.variables);
    fitting.add(patterns, terms);
    const body = and([...fitting.equations, this.body(clause)].map((each) => fitting.of(each)));
    return someOf(clause, body);
  }

  /** What an aggregate of the clause gives; other clauses may have the same head. */
  #result(clause: RoleClause, args: readonly Term[]): Formula {
    return predicate(`${this.#label} result of ${clause.name}`, args);
  }

  #derives(clause: RoleClause): readonly Said[] {
    const { head, aggregates } = clause;
    const name = `${this.#label} ${clause.name}`;
    const body = this.body(clause);
    const [only, ...others] = aggregates;
    // The solver would go round for ever; that there are no other facts is said of the relation.
    if (this.#role.isRecursive(clause)) return [];
    if (only === undefined) {
      const derives = implies(body, this.holds(head.relation.name, head.args));
      // Where every member is addressed, one is named: of all of them the solver thinks only when it meets one.
      const given = new Set(freeVariables(body).map(termKey));
      const addressed = clause.variables.filter((each) => !given.has(termKey(each)));
      const one = substitution(
        addressed.map((each) => [each, variable('somebody', each.sort)] as const),
      );
      const derived = this.holds(head.relation.name, head.args);
      return [
        forAllOf(clause, derives),
        forAllOf(clause, substitute(derives, one)),
        substitute(this.#joined(clause, derived), one),
      ].map((formula) => ({ name, formula }));
    }
    const args = anyFact(head.relation);
    const given = implies(this.#result(clause, args), this.holds(head.relation.name, args));
    const laws = others.length === 0 ? this.#laws(clause, only) : [];
    return [forall(args, given), ...laws].map((formula, at) => ({
      name: `${name}, ${at}`,
      formula,
    }));
  }

  /**
   * That the body derives this, one atom after the other: a solver that instantiates for terms at hand then begins with facts of the
   * body, and not only where it knows the head already.
   */
  #joined(clause: RoleClause, derived: Formula): Formula {
    const { body, unless } = clause;
    if (unless !== undefined) return and([]);
    const rest = bodyOf({ ...clause, body: [] }, () => and([]), this);
    return this.#join(body, new Set(), clause, implies(rest, derived));
  }

  #join(
    [first, ...others]: readonly Atom[],
    known: ReadonlySet<string>,
    clause: RoleClause,
    last: Formula,
  ): Formula {
    if (first === undefined) return last;
    const own = new Set(clause.variables.map(termKey));
    const added = first.args
      .flatMap(freeVariables)
      .filter((each) => own.has(termKey(each)) && !known.has(termKey(each)));
    const distinct = [...new Map(added.map((each) => [termKey(each), each])).values()];
    const next = this.#join(others, new Set([...known, ...distinct.map(termKey)]), clause, last);
    return forall(distinct, implies(this.atom(first), next));
  }

  /** What the aggregate says of its group, whose values the head has beside the results. */
  #laws(clause: RoleClause, aggregate: Aggregate): readonly Formula[] {
    const { head } = clause;
    const { operator, of, results } = aggregate;
    const isResult = new Set(results.map(termKey));
    const withResults = (values: readonly Term[]): readonly Term[] => {
      const found = substitution(results.map((each, at) => [each, values[at] ?? each] as const));
      return head.args.map((arg) => substitute(arg, found));
    };
    const args = anyFact(head.relation);
    const body = this.body(clause);
    // Named after the group: a result without a name for each body would leave the solver with too many.
    const named = results.map(({ sort }, at) =>
      applied(
        `${this.#label} ${at} of ${clause.name}`,
        head.args.filter((arg) => !isResult.has(termKey(arg))),
        sort,
      ),
    );
    const gives = (values: readonly Term[]): Formula =>
      forAllOf(clause, implies(body, this.#result(clause, withResults(values))));
    const isOne = (values: readonly Term[]): Formula =>
      forAllOf(clause, implies(this.#result(clause, head.args), equalAll(results, values)));
    const isOfSome = (patterns: readonly Term[]): Formula =>
      forall(args, implies(this.#result(clause, args), this.#derivation(clause, patterns, args)));
    switch (operator) {
      case 'min':
      case 'max': {
        const [low, high] = operator === 'max' ? [of, results] : [results, of];
        const isExtreme = implies(
          and([body, this.#result(clause, head.args)]),
          not(precedes(high, low)),
        );
        return [gives(named), isOne(named), isOfSome(withResults(of)), forAllOf(clause, isExtreme)];
      }
      case 'count': {
        const { set, laws } = this.#setOf(clause, aggregate, (arg) => !isResult.has(termKey(arg)));
        const size = [sizeOf(set)];
        // A group without anything has no count.
        const isSome = implies(this.#result(clause, head.args), atMost(integer(1), sizeOf(set)));
        return [gives(size), isOne(size), isOfSome(head.args), forAllOf(clause, isSome), ...laws];
      }
      case 'index': {
        // Each of the values has a place of its own, below their number.
        const element = elementOf(of);
        const name = `${this.#label} place by ${clause.name}`;
        const rank = applied(name, [element], intSort);
        const { set, laws } = this.#setOf(clause, aggregate, () => false);
        const isPlace = and([
          equal(applied(`${name} of`, [rank], element.sort), element),
          atMost(integer(0), rank),
          less(rank, sizeOf(set)),
        ]);
        return [
          gives([rank]),
          isOfSome(withResults([rank])),
          forAllOf(clause, implies(body, isPlace)),
          ...laws,
        ];
      }
      default:
        return [gives(named), isOne(named), isOfSome(head.args)];
    }
  }

  /** What is aggregated, as a set for each group. */
  #setOf(
    clause: RoleClause,
    { of }: Aggregate,
    isGroup: (arg: Term) => boolean,
  ): { readonly set: Term; readonly laws: readonly Formula[] } {
    const { args, relation } = clause.head;
    const element = elementOf(of);
    const group = args.filter(isGroup);
    // Named after what is in it: a rank is below a count of the same.
    const content = sha256([this.body(clause), element, ...group].map(termKey).join());
    const setBy = (by: readonly Term[]): Term =>
      applied(`set of ${content.slice(0, 12)}`, by, setSort(element.sort));
    const any = variable('any', element.sort);
    const anyGroup = anyFact(relation).filter((_, at) => isGroup(args[at] ?? any));
    const isAnyIn = isIn(any, setBy(anyGroup));
    const isSome = this.#derivation(clause, [...group, element], [...anyGroup, any]);
    const set = setBy(group);
    return {
      set,
      laws: [
        forAllOf(clause, implies(this.body(clause), isIn(element, set))),
        forall([any, ...anyGroup], implies(isAnyIn, isSome)),
      ],
    };
  }
}

/** In the order of tuples. */
function precedes(left: readonly Term[], right: readonly Term[]): Formula {
  const [first, ...rest] = left;
  const [other, ...others] = right;
  if (first === undefined || other === undefined) return or([]);
  return or([lower(first, other), and([equal(first, other), precedes(rest, others)])]);
}

function lower(left: Term, right: Term): Formula {
  const isInteger = (sort: Sort): boolean => sort.kind === 'int';
  return isInteger(left.sort) ? less(left, right) : lessValue(left, right);
}
