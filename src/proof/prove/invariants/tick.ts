/**
 * Encodes one tick of a node in first-order logic: the facts that hold, the messages that it sends,
 * and the facts that it leaves for the next tick. Each relation is a predicate defined by the
 * completion of its clauses (Clark, "Negation as Failure", 1978). Omitting an axiom only leaves a
 * predicate less constrained, which is sound.
 */

import { defined } from '../../../base/assert.ts';
import { sha256 } from '../../../base/digest.ts';
import {
  and,
  atMost,
  equal,
  equalAll,
  exists,
  falsity,
  forall,
  implies,
  integer,
  less,
  not,
  or,
  truth,
  variable,
} from '../../smt/build.ts';
import {
  type Formula,
  freeVariables,
  type Term,
  termKey,
  type Variable,
} from '../../smt/formula.ts';
import { boolSort, intSort } from '../../smt/sort.ts';
import { substitute, substitution } from '../../smt/substitute.ts';
import {
  type Aggregate,
  type Atom,
  type Clause,
  type NamedFormula,
  type NegatedAtom,
  numbered,
  type Relation,
} from '../encode/relational.ts';
import { precedes, uninterpreted } from '../encode/sorts.ts';
import { elementOf, isIn, setSort, sizeOf } from './cardinality.ts';
import { Matcher } from './claim.ts';
import type { RoleClause, RoleClauses } from './role-clauses.ts';

export function predicate(name: string, args: readonly Term[]): Formula {
  return uninterpreted(name, args, boolSort);
}

/** Returns one variable for each column of a relation. */
export function columnVariables({ name, columns }: Relation): readonly Variable[] {
  return columns.map(({ sort }, at) => variable(`${name}:${at}`, sort));
}

/**
 * Translates a body. `holds` translates the positive atoms, and negated atoms are read in `tick`.
 */
export function bodyFormula(
  { body, negated, conditions }: Pick<Clause, 'body' | 'negated' | 'conditions'>,
  holds: (atom: Atom, at: number) => Formula,
  tick: Tick | null,
): Formula {
  return and([
    ...body.map(holds),
    ...negated.map((atom) => tick?.absent(atom) ?? falsity),
    ...conditions.map(({ formula }) => formula),
  ]);
}

interface HasVariables {
  readonly variables: readonly Variable[];
}

/** Universally quantifies the clause's variables that occur in the formula. */
export function forAllOf(clause: HasVariables, formula: Formula): Formula {
  return forall(ownFreeVariables(clause, formula), formula);
}

/** Existentially quantifies the clause's variables that occur in the formula. */
export function existsOf(clause: HasVariables, formula: Formula): Formula {
  return exists(ownFreeVariables(clause, formula), formula);
}

/** States that `body` holds for some values of the clause under which `patterns` equal `terms`. */
export function derivationFormula(
  clause: HasVariables,
  body: Formula,
  patterns: readonly Term[],
  terms: readonly Term[],
): Formula {
  const matcher = new Matcher(clause.variables);
  matcher.add(patterns, terms);
  const matched = [...matcher.equations, body].map((each) => matcher.of(each));
  return existsOf(clause, and(matched));
}

function ownFreeVariables({ variables }: HasVariables, formula: Formula): readonly Variable[] {
  const own = new Set(variables.map(termKey));
  return freeVariables(formula).filter((each) => own.has(termKey(each)));
}

/** The predicates and axioms of one tick. `label` prefixes its symbols. */
export class Tick {
  readonly #role: RoleClauses;
  readonly #label: string;

  constructor(role: RoleClauses, label: string) {
    this.#role = role;
    this.#label = label;
  }

  /** States that the fact holds in this tick. For a channel, the message arrives or is sent. */
  holds(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} ${name}`, args);
  }

  /** States that the tick starts with the fact, from the previous tick or from disk. */
  kept(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} kept ${name}`, args);
  }

  /** States that the tick derives the fact for the next tick. */
  leaves(name: string, args: readonly Term[]): Formula {
    return predicate(`${this.#label} leaves ${name}`, args);
  }

  /** States that this is the node's first tick. */
  get isFirst(): Formula {
    return predicate(`${this.#label} is first`, []);
  }

  /** States that this is the first tick after a restart. */
  get isRestart(): Formula {
    return predicate(`${this.#label} is a restart`, []);
  }

  atom({ relation, args }: Atom): Formula {
    const { name } = relation;
    const kind = this.#role.kindOf(name);
    // Every value of a role's sort is a member.
    if (kind === 'members') return truth;
    if (kind === 'static') return predicate(name, args);
    if (relation.delay !== undefined) {
      return predicate(`${this.#label} after ${relation.delay} since ${name}`, args);
    }
    return relation.earlier === true ? this.kept(name, args) : this.holds(name, args);
  }

  body(clause: RoleClause): Formula {
    const body = bodyFormula(clause, (atom) => this.atom(atom), this);
    const { unless } = clause;
    if (unless === undefined) return body;
    const group = new Set(freeVariables(body).map(termKey));
    const others = unless.variables.filter((each) => !group.has(termKey(each)));
    return and([body, not(existsOf({ variables: others }, this.body(unless)))]);
  }

  absent({ relation, args }: NegatedAtom): Formula {
    const any = columnVariables(relation);
    const all = args.map((arg, at) => arg ?? defined(any[at], 'there is one variable per column'));
    return forall(
      any.filter((_, at) => args[at] === null),
      not(this.atom({ relation, args: all })),
    );
  }

  /** Returns the axioms that define a relation or an outbound channel in this tick. */
  definition(relation: Relation): readonly NamedFormula[] {
    const { name } = relation;
    const declared = this.#role.scope.role.relations.find((each) => each.name === name);
    // A merged lattice value need not be any derived value, so the relation stays unconstrained.
    if (declared === undefined || declared.columns.some(({ type }) => type.kind === 'lattice')) {
      return [];
    }
    const clauses = this.#role.now.get(name) ?? [];
    const args = columnVariables(relation);
    const fact = this.holds(name, args);
    const starts = declared.durable ? this.isFirst : or([this.isFirst, this.isRestart]);
    const initial = this.#role.initial.filter((each) => each.relation.name === name);
    const isKept = this.#role.next.has(name);
    const alternatives = [
      ...(isKept ? [this.kept(name, args)] : []),
      ...initial.map((each) => and([starts, equalAll(args, each.args)])),
      ...clauses.map((clause) =>
        clause.aggregates.length === 0
          ? this.#derivation(clause, clause.head.args, args)
          : this.#result(clause, args),
      ),
    ];
    const label = `${this.#label} ${name}`;
    const axioms = [{ name: label, formula: forall(args, implies(fact, or(alternatives))) }];
    if (isKept) {
      const formula = forall(args, implies(this.kept(name, args), fact));
      axioms.push({ name: `${label}, kept`, formula });
    }
    for (const [index, initialFact] of initial.entries()) {
      const formula = implies(starts, this.holds(name, initialFact.args));
      axioms.push({ name: `${label}, initial ${index}`, formula });
    }
    return [...axioms, ...clauses.flatMap((clause) => this.#derives(clause))];
  }

  /** Returns the axioms that define the facts which this tick leaves for the next one. */
  nextTickDefinition(relation: Relation): readonly NamedFormula[] {
    const { name } = relation;
    const clauses = this.#role.next.get(name) ?? [];
    const args = columnVariables(relation);
    const alternatives = clauses.map((clause) => this.#derivation(clause, clause.head.args, args));
    return [
      {
        name: `${this.#label} leaves ${name}`,
        formula: forall(args, implies(this.leaves(name, args), or(alternatives))),
      },
      // The result of an aggregate is a free variable here, so its clause would derive every value.
      ...clauses
        .filter(({ aggregates }) => aggregates.length === 0)
        .map((clause) => ({
          name: `${this.#label} ${clause.name}`,
          formula: forAllOf(
            clause,
            implies(this.body(clause), this.leaves(name, clause.head.args)),
          ),
        })),
    ];
  }

  #derivation(clause: RoleClause, patterns: readonly Term[], terms: readonly Term[]): Formula {
    return derivationFormula(clause, this.body(clause), patterns, terms);
  }

  /**
   * States that `args` is a result of this clause's aggregate. Other clauses may have the same
   * head.
   */
  #result(clause: RoleClause, args: readonly Term[]): Formula {
    return predicate(`${this.#label} result of ${clause.name}`, args);
  }

  /** Returns the axioms by which the clause's body implies its head. */
  #derives(clause: RoleClause): readonly NamedFormula[] {
    const { head, aggregates } = clause;
    const name = `${this.#label} ${clause.name}`;
    const body = this.body(clause);
    const [only, ...others] = aggregates;
    // A recursive clause would cause a matching loop. `definition` still states the converse
    // direction.
    if (this.#role.isRecursive(clause)) return [];
    if (only === undefined) {
      const derived = this.holds(head.relation.name, head.args);
      const derives = implies(body, derived);
      // For a broadcast, add an instance with one named destination. E-matching would otherwise
      // need an existing term for a member.
      const given = new Set(freeVariables(body).map(termKey));
      const addressed = clause.variables.filter((each) => !given.has(termKey(each)));
      const toSomebody = substitution(
        addressed.map((each) => [each, variable('some member', each.sort)] as const),
      );
      return [
        forAllOf(clause, derives),
        forAllOf(clause, substitute(derives, toSomebody)),
        substitute(this.#joined(clause, derived), toSomebody),
      ].map((formula) => ({ name, formula }));
    }
    const args = columnVariables(head.relation);
    const given = implies(this.#result(clause, args), this.holds(head.relation.name, args));
    const laws = others.length === 0 ? this.#aggregateAxioms(clause, only) : [];
    return numbered(name, [forall(args, given), ...laws]);
  }

  /**
   * States that the body implies `derived`, with one nested quantifier per atom. E-matching can
   * then start from the body's facts, and not only from a known head.
   */
  #joined(clause: RoleClause, derived: Formula): Formula {
    const { body, unless } = clause;
    if (unless !== undefined) return truth;
    const rest = bodyFormula({ ...clause, body: [] }, () => truth, this);
    return this.#join(body, new Set(), clause, implies(rest, derived));
  }

  /** Quantifies each variable at the first atom that has it. `known` holds those already bound. */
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

  /** Returns the axioms of an aggregate. Its group is the other arguments of the head. */
  #aggregateAxioms(clause: RoleClause, aggregate: Aggregate): readonly Formula[] {
    const { head } = clause;
    const { operator, of, results } = aggregate;
    const isResult = new Set(results.map(termKey));
    const withResults = (values: readonly Term[]): readonly Term[] => {
      const found = substitution(results.map((each, at) => [each, values[at] ?? each] as const));
      return head.args.map((arg) => substitute(arg, found));
    };
    const args = columnVariables(head.relation);
    const body = this.body(clause);
    // Skolemize the result by group. An existential for each body would create too many terms.
    const named = results.map(({ sort }, at) =>
      uninterpreted(
        `${this.#label} ${at} of ${clause.name}`,
        head.args.filter((arg) => !isResult.has(termKey(arg))),
        sort,
      ),
    );
    const hasResult = (values: readonly Term[]): Formula =>
      forAllOf(clause, implies(body, this.#result(clause, withResults(values))));
    const isOnlyResult = (values: readonly Term[]): Formula =>
      forAllOf(clause, implies(this.#result(clause, head.args), equalAll(results, values)));
    const hasDerivation = (patterns: readonly Term[]): Formula =>
      forall(args, implies(this.#result(clause, args), this.#derivation(clause, patterns, args)));
    switch (operator) {
      case 'min':
      case 'max': {
        const [low, high] = operator === 'max' ? [of, results] : [results, of];
        const isExtreme = implies(
          and([body, this.#result(clause, head.args)]),
          not(precedes(high, low)),
        );
        return [
          hasResult(named),
          isOnlyResult(named),
          hasDerivation(withResults(of)),
          forAllOf(clause, isExtreme),
        ];
      }
      case 'count': {
        const { set, laws } = this.#setOf(clause, aggregate, (arg) => !isResult.has(termKey(arg)));
        const size = [sizeOf(set)];
        // An empty group has no count.
        const isSome = implies(this.#result(clause, head.args), atMost(integer(1), sizeOf(set)));
        return [
          hasResult(size),
          isOnlyResult(size),
          hasDerivation(head.args),
          forAllOf(clause, isSome),
          ...laws,
        ];
      }
      case 'index': {
        // Each value has a distinct rank below the number of values.
        const element = elementOf(of);
        const name = `${this.#label} place by ${clause.name}`;
        const rank = uninterpreted(name, [element], intSort);
        const { set, laws } = this.#setOf(clause, aggregate, () => false);
        const isRank = and([
          equal(uninterpreted(`${name} of`, [rank], element.sort), element),
          atMost(integer(0), rank),
          less(rank, sizeOf(set)),
        ]);
        return [
          hasResult([rank]),
          hasDerivation(withResults([rank])),
          forAllOf(clause, implies(body, isRank)),
          ...laws,
        ];
      }
      // A group whose sum is out of range has no result.
      case 'sum':
        return [isOnlyResult(named), hasDerivation(head.args)];
      default:
        return [hasResult(named), isOnlyResult(named), hasDerivation(head.args)];
    }
  }

  /** Returns the set of aggregated values of a group, and the axioms for its members. */
  #setOf(
    clause: RoleClause,
    { of }: Aggregate,
    isGroup: (arg: Term) => boolean,
  ): { readonly set: Term; readonly laws: readonly Formula[] } {
    const { args, relation } = clause.head;
    const element = elementOf(of);
    const group = args.filter(isGroup);
    // Name the set by its definition, so that an `index` and a `count` of the same values share it.
    const content = sha256([this.body(clause), element, ...group].map(termKey).join());
    const setBy = (by: readonly Term[]): Term =>
      uninterpreted(`set of ${content.slice(0, 12)}`, by, setSort(element.sort));
    const any = variable('any value', element.sort);
    const anyGroup = columnVariables(relation).filter((_, at) => isGroup(args[at] ?? any));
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
