/**
 * A fully defined tick: every relation is a formula over the facts that the tick starts with and
 * the batch that it receives. Ticks can be chained, because each gives the facts of the next one.
 *
 * Lattice and recursive relations, and the results of `sum`, `collect`, `choose` and `index`, stay
 * arbitrary. That only makes fewer claims provable.
 */

import { at, defined } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { now } from '../../language/ir/build.ts';
import { type Clause, namesReadBy } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { uninterpreted } from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { intSort, type Sort } from '../smt/sort.ts';
import { isAsGood, isBest } from './aggregates.ts';
import { type Aggregation, headSorts, type Source } from './clause.ts';
import { all, arbitrary, type Fact, type FactSet, hasSorts, some } from './logic.ts';
import { demand, type Proof } from './proof.ts';
import { clausesOf, type Derivation, isCarried, relationNamed, Tick } from './tick.ts';

export const nothing: FactSet = () => smt.falsity;

/** Returns the arbitrary facts of a relation that a tick starts with. */
export const kept = (name: string): FactSet => arbitrary(`kept ${name}`);

/** Returns an arbitrary batch of a channel or timer. */
export const received = (name: string): FactSet => arbitrary(`received ${name}`);

/** What a tick starts with. */
export interface Situation {
  /** Tells the symbols of this tick from those of other ticks in the same query. */
  readonly label: string;
  /** The facts that the previous tick kept. For a durable relation they are also on disk. */
  readonly kept: (relation: string) => FactSet;
  /** The batch, by channel or timer. */
  readonly input: (name: string) => FactSet;
  /** Whether the initial facts of a relation hold. By default they do not. */
  readonly initializes?: (relation: string) => Formula;
  /** Replaces the contents of some sources. Delays that it does not mention do not expire. */
  readonly override?: (source: Source) => FactSet | null;
}

/** A finite set for each group, with its number of elements. */
export interface CountedSet {
  readonly sorts: readonly Sort[];
  readonly holds: (group: Fact, value: Fact) => Formula;
  readonly size: (group: Fact) => Term;
}

/** States that a subset is no larger than its superset, and as large only if they are equal. */
export function subsetLemma(
  groups: readonly Sort[],
  inner: CountedSet,
  outer: CountedSet,
): Formula {
  return all(groups, (group) => {
    const within = (one: CountedSet, other: CountedSet): Formula =>
      all(inner.sorts, (value) => smt.implies(one.holds(group, value), other.holds(group, value)));
    const [small, large] = [inner.size(group), outer.size(group)];
    return smt.implies(
      within(inner, outer),
      smt.and([smt.atMost(small, large), smt.iff(smt.equal(small, large), within(outer, inner))]),
    );
  });
}

export class Execution {
  readonly tick: Tick;
  readonly #proof: Proof;
  readonly #situation: Situation;
  readonly #relations = new Map<string, FactSet>();
  readonly #results = new Map<Clause, FactSet>();
  readonly #counts = new Map<Clause, CountedSet>();

  constructor(proof: Proof, program: Program, role: Role, situation: Situation) {
    this.#proof = proof;
    this.#situation = situation;
    this.tick = new Tick(program, role, (source) => this.#contents(source));
  }

  /** Returns the facts of a relation, channel or timer in this tick. */
  facts(name: string): FactSet {
    const [facts, sorts] = [this.tick.facts(name), this.tick.sorts(name)];
    return (fact) => {
      demand(hasSorts(fact, sorts), `\`${name}\` does not have the expected columns`);
      return facts(fact);
    };
  }

  /** Returns the facts that this tick keeps for the next one. */
  next(name: string): FactSet {
    const isMerged = hasLattice(this.tick.columns(name)) && isCarried(this.tick.role, name);
    if (isMerged) return arbitrary(`${this.#situation.label} next ${name}`);
    return this.union(this.tick.derivations('next', name));
  }

  /** Returns the facts that the derivations produce together. */
  union(derivations: readonly Derivation[]): FactSet {
    const sets = derivations.map((each) =>
      each.kind === 'plain' ? each.facts : this.#result(each),
    );
    return (fact) => smt.or(sets.map((set) => set(fact)));
  }

  /** Returns the sets that a relation counts. Its only clause must be a `count`. */
  counted(name: string): CountedSet {
    const only = onlyCount(this.tick, name);
    demand(only !== null, `\`${name}\` is not a count`);
    // Evaluating the count records its sets.
    this.#result(only);
    return defined(this.#counts.get(only.clause), 'a count has its sets');
  }

  #contents(source: Source): FactSet {
    const { label, kept, input, override } = this.#situation;
    const { relation: name } = source;
    const given = override?.(source) ?? null;
    if (given !== null) return given;
    if (source.kind === 'expired') return nothing;
    if (source.kind === 'stable') {
      return isCarried(this.tick.role, name) ? kept(name) : arbitrary(`${label} stable ${name}`);
    }
    if (relationNamed(this.tick.role, name) === undefined) return input(name);
    const known = this.#relations.get(name) ?? this.#relation(name);
    this.#relations.set(name, known);
    return known;
  }

  #relation(name: string): FactSet {
    const { tick } = this;
    const { label, kept, initializes } = this.#situation;
    const defining = (each: string): readonly string[] =>
      clausesOf(tick.role, 'now', each).flatMap((clause) =>
        namesReadBy({ ...clause, body: clause.body.filter(isOfThisTick) }),
      );
    if (hasLattice(tick.columns(name)) || reachable(defining(name), defining).has(name)) {
      return arbitrary(`${label} holds ${name}`);
    }
    const initial = tick.role.initial
      .filter(({ relation }) => relation === name)
      .map(({ args }) => tick.derivation(now(name, args, [])));
    const derived = this.union(tick.derivations('now', name));
    const facts: FactSet = (fact) =>
      smt.or([
        isCarried(this.tick.role, name) ? kept(name)(fact) : smt.falsity,
        smt.and([initializes?.(name) ?? smt.falsity, this.union(initial)(fact)]),
        derived(fact),
      ]);
    // Naming a flag keeps formulas small. Naming a larger relation would hide it from E-matching.
    if (tick.columns(name).length > 0) return facts;
    const flag = facts([]);
    return flag.kind === 'boolean'
      ? () => flag
      : this.#proof.define(`${label} ${name}`, [], () => flag);
  }

  #result({ clause, aggregation }: Extract<Derivation, { kind: 'aggregate' }>): FactSet {
    const known = this.#results.get(clause) ?? this.#aggregate(clause, aggregation);
    this.#results.set(clause, known);
    return known;
  }

  /** Defines the results of `count`, `min` and `max` by axioms. Other results are arbitrary. */
  #aggregate(clause: Clause, { groupColumns, groups, inputs }: Aggregation): FactSet {
    const sorts = headSorts(this.tick, clause);
    const groupSorts = groupColumns.map((column) => at(sorts, column));
    const groupOf = (fact: Fact): Fact => groupColumns.map((column) => at(fact, column));
    const resultOf = (fact: Fact): Fact => fact.filter((_, index) => !groupColumns.includes(index));
    const operator = operatorOf(clause);
    const hint = `${this.#situation.label} ${operator} of ${clause.head.relation}`;
    const [values, fallback] = [at(inputs, 0), inputs[1]];
    if (operator === 'count') {
      const sizeIn = (name: string) => (group: Fact) => uninterpreted(name, group, intSort);
      const isInhabited = (name: string, group: Fact): Formula =>
        smt.less(smt.integer(0), sizeIn(name)(group));
      const name = this.#proof.declare(hint, (symbol) =>
        all(groupSorts, (group) =>
          smt.and([
            smt.atMost(smt.integer(0), sizeIn(symbol)(group)),
            smt.iff(
              isInhabited(symbol, group),
              some(values.sorts, (value) => values.holds(group, value)),
            ),
          ]),
        ),
      );
      this.#counts.set(clause, { ...values, size: sizeIn(name) });
      return (fact) => {
        const [group, result] = [groupOf(fact), resultOf(fact)];
        const isDefault: FactSet = (value) => fallback?.holds(group, value) ?? smt.falsity;
        const isLeast = all([intSort], (other) =>
          smt.implies(isDefault(other), isAsGood('min', result, other)),
        );
        const empty = smt.and([isDefault(result), isLeast]);
        const isSize = smt.equalAll(result, [sizeIn(name)(group)]);
        return smt.and([groups(group), smt.ite(isInhabited(name, group), isSize, empty)]);
      };
    }
    if ((operator === 'min' || operator === 'max') && fallback === undefined) {
      const bestIn = (name: string, group: Fact): Fact =>
        values.sorts.map((sort, index) =>
          uninterpreted(name, [smt.integer(index), ...group], sort),
        );
      const name = this.#proof.declare(hint, (symbol) =>
        isBest(operator, { ...values, groupSorts }, (group) => bestIn(symbol, group)),
      );
      return (fact) => {
        const [group, result] = [groupOf(fact), resultOf(fact)];
        return smt.and([values.holds(group, result), smt.equalAll(result, bestIn(name, group))]);
      };
    }
    const isResult = arbitrary(this.#proof.declare(hint, () => smt.truth));
    return (fact) => smt.and([groups(groupOf(fact)), isResult(fact)]);
  }
}

function isOfThisTick({ kind }: Clause['body'][number]): boolean {
  return kind !== 'stable' && kind !== 'expired';
}

/** Returns the head's aggregate, or `other` if it has an index or several aggregates. */
export function operatorOf({ head }: Clause): string {
  const [only, ...others] = head.args.filter((arg) => arg.kind !== 'plain');
  return only?.kind === 'aggregate' && others.length === 0 ? only.aggregate : 'other';
}

/** Returns the derivation of a relation whose only clause is a `count`, and otherwise null. */
function onlyCount(tick: Tick, name: string): Extract<Derivation, { kind: 'aggregate' }> | null {
  const [only, ...others] = tick.derivations('now', name);
  if (only?.kind !== 'aggregate' || others.length > 0) return null;
  return operatorOf(only.clause) === 'count' ? only : null;
}

/** Relates the counts that a relation has in two ticks, if it is defined by one `count`. */
export function countLemmas(one: Execution, other: Execution, name: string): readonly Formula[] {
  const only = onlyCount(one.tick, name);
  if (only === null) return [];
  const groups = only.aggregation.groupColumns.map((column) => at(one.tick.sorts(name), column));
  const [first, second] = [one.counted(name), other.counted(name)];
  return [subsetLemma(groups, first, second), subsetLemma(groups, second, first)];
}
