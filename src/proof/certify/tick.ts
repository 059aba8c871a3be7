/**
 * One symbolic tick of a role. The caller supplies the contents of the channels and of some
 * relations. Every other relation is unfolded into the bodies of its clauses.
 */

import { defined } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import { reachable } from '../../base/graph.ts';
import { memoized } from '../../base/memoized.ts';
import { type Clause, type ClauseKind, namesReadBy } from '../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../language/ir/events.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Dependency, Program, Relation, Role } from '../../language/ir/program.ts';
import { baseRole, visibleIn } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { type Column, hasLattice, plainColumns } from '../../language/ir/type.ts';
import { meaningOfClause } from '../../language/syntax/round-trip.ts';
import { and, equalAll, iff, implies, or, variable } from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { namedSort, type Sort } from '../smt/sort.ts';
import {
  type Aggregation,
  aggregationOf,
  columnFunction,
  derivedBy,
  faultOf,
  isAggregating,
  type Source,
} from './clause.ts';
import {
  all,
  arbitrary,
  type Fact,
  type FactSet,
  MEMBERS,
  SEVERAL_MEMBERS,
  sortsOf,
} from './logic.ts';
import { covered, type Premise } from './proof.ts';

/** What one clause contributes to a tick. */
export type Derivation = {
  readonly clause: Clause;
  /** False for a sending clause that sends a message only when it becomes derivable. */
  readonly isEvent: boolean;
} & (
  | { readonly kind: 'plain'; readonly facts: FactSet }
  | { readonly kind: 'aggregate'; readonly aggregation: Aggregation }
);

/** Returns the contents of a source, or null to unfold the relation. */
export type Contents = (source: Source) => FactSet | null;

export class Tick {
  readonly program: Program;
  readonly role: Role;
  readonly #contents: Contents;

  constructor(program: Program, role: Role, contents: Contents) {
    this.program = program;
    this.role = role;
    this.#contents = contents;
  }

  /** The member that runs the tick. */
  get me(): Term {
    return variable('me', namedSort(baseRole(this.program, this.role.name)));
  }

  /** Returns the facts that a relation, channel or timer holds in this tick. */
  facts(relation: string): FactSet {
    return this.read({ kind: 'atom', relation, delayMs: 0 });
  }

  read(source: Source): FactSet {
    const { relation } = source;
    if (visibleIn(this.program, this.role).get(relation)?.kind === 'members') {
      return arbitrary(membersOf(this.program, relation) > 1 ? SEVERAL_MEMBERS : MEMBERS);
    }
    const table = this.role.statics.find(({ name }) => name === relation);
    if (table !== undefined) {
      // A table is named after its rows, so that equal tables of different roles are one set.
      const rows = JSON.stringify([table.facts, table.columns.map(({ type }) => type)]);
      // Rows that mention `me` differ from member to member, so the name includes the owner.
      const owner = rows.includes('"me"') ? baseRole(this.program, this.role.name) : '';
      return arbitrary(`table ${sha256(`${rows}${owner}`).slice(0, 32)}`);
    }
    const given = this.#contents(source);
    if (given !== null) return given;
    covered(
      source.kind === 'atom' && this.isView(relation),
      `\`${relation}\` of \`${this.role.name}\` has no counterpart in the other program`,
    );
    return union(this.derivations('now', relation));
  }

  columns(name: string): readonly Column[] {
    return defined(visibleIn(this.program, this.role).get(name), 'the name is declared').columns;
  }

  sorts(name: string): readonly Sort[] {
    return sortsOf(this.columns(name));
  }

  /** Returns the contributions of the clauses with this kind and head. Repeated ones count once. */
  derivations(kind: ClauseKind, name: string): readonly Derivation[] {
    const clauses = clausesOf(this.role, kind, name);
    const distinct = new Map(clauses.map((clause) => [meaningOfClause(clause), clause]));
    return [...distinct.values()].map((clause) => this.derivation(clause));
  }

  derivation(clause: Clause): Derivation {
    const isEvent = isEventClause(clause, eventsOf(this.program)(this.role));
    const read = (source: Source): FactSet => this.read(source);
    return isAggregating(clause)
      ? { clause, isEvent, kind: 'aggregate', aggregation: aggregationOf(this, clause, read) }
      : { clause, isEvent, kind: 'plain', facts: derivedBy(this, clause, read) };
  }

  /** Returns, for each clause, the condition under which it faults. */
  faults(clauses: readonly Clause[] = this.role.clauses): readonly Formula[] {
    return clauses.map((clause) => faultOf(this, clause, (source) => this.read(source)));
  }

  /** Checks whether the clause's derivation is a set of facts. */
  isPlain(clause: Clause): boolean {
    return !isAggregating(clause);
  }

  /** Checks whether the relation equals the union of its bodies, so that it can be unfolded. */
  isView(name: string): boolean {
    const { role } = this;
    const relation = relationNamed(role, name);
    const defining = (each: string): readonly string[] =>
      clausesOf(role, 'now', each).flatMap(namesReadBy);
    return (
      relation !== undefined &&
      !hasLattice(relation.columns) &&
      !isCarried(role, name) &&
      clausesOf(role, 'now', name).every((clause) => this.isPlain(clause)) &&
      !hasInitialFacts(role, name) &&
      !reachable(defining(name), defining).has(name)
    );
  }

  /**
   * Returns facts about the relations that `names` depend on in this tick: the definitions of views,
   * the dependencies that aggregation creates, and the declared dependencies.
   */
  premises(names: readonly string[]): readonly Premise[] {
    const { program, role } = this;
    const upstream = reachable(names, (name) => clausesOf(role, 'now', name).flatMap(namesReadBy));
    return [...upstream].flatMap((name): readonly Premise[] => {
      const visible = visibleIn(program, role).get(name);
      if (visible === undefined) return [];
      const isGiven = this.#contents({ kind: 'atom', relation: name, delayMs: 0 }) !== null;
      if (!isGiven && visible.kind !== 'static') return [];
      const facts = this.facts(name);
      const sorts = this.sorts(name);
      const indices = (listed: readonly string[]): readonly number[] =>
        listed.map((column) => visible.columns.findIndex((each) => each.name === column));
      const declared = visible.dependencies.map(
        ({ from, to }): Premise => ({
          text: declaredText(name, { from, to }),
          formula: determines(facts, sorts, indices(from), indices(to)),
          standing: 'assumed',
        }),
      );
      return [...this.#definition(name, facts, sorts), ...declared];
    });
  }

  /** Returns what the clauses imply: a view's facts, or the key of a lattice or an aggregate. */
  #definition(name: string, facts: FactSet, sorts: readonly Sort[]): readonly Premise[] {
    const text = `the clauses of \`${name}\``;
    const derivations = this.derivations('now', name);
    if (this.isView(name)) {
      const formula = all(sorts, (fact) => iff(facts(fact), union(derivations)(fact)));
      return [{ text, formula, standing: 'known' }];
    }
    const columns = this.columns(name);
    if (hasLattice(columns)) {
      const plain = plainColumns(columns);
      const formula = determines(facts, sorts, plain, [...sorts.keys()]);
      return relationNamed(this.role, name) ? [{ text, formula, standing: 'known' }] : [];
    }
    const [only, ...others] = derivations;
    const hasOtherFacts = isCarried(this.role, name) || hasInitialFacts(this.role, name);
    if (only?.kind !== 'aggregate' || others.length > 0 || hasOtherFacts) return [];
    const { groupColumns, groups } = only.aggregation;
    if (only.clause.head.args.some((arg) => arg.kind === 'index')) return [];
    const formula = and([
      determines(facts, sorts, groupColumns, [...sorts.keys()]),
      all(sorts, (fact) => implies(facts(fact), groups(pick(fact, groupColumns)))),
    ]);
    return [{ text, formula, standing: 'known' }];
  }
}

/**
 * Returns a tick whose inputs and `shared` relations are arbitrary. `label` tells it from other
 * ticks in the same query.
 */
export function arbitraryTick(
  program: Program,
  role: Role,
  shared: (relation: string) => boolean,
  label = '',
): Tick {
  return new Tick(program, role, ({ kind, relation, delayMs }) => {
    const isInput = relationNamed(role, relation) === undefined;
    if (kind === 'atom' && !isInput && !shared(relation)) return null;
    const prefix = { atom: 'holds', stable: 'stable', expired: `after ${delayMs} since` }[kind];
    return arbitrary(`${label}${prefix} ${relation}`);
  });
}

/** Returns the union of derivations without aggregates. */
export function union(derivations: readonly Derivation[]): FactSet {
  return (fact) =>
    or(
      derivations.map((each) => {
        covered(each.kind === 'plain', `\`${each.clause.head.relation}\` is an aggregate`);
        return each.facts(fact);
      }),
    );
}

/** Describes a declared dependency as an assumption. */
export function declaredText(name: string, { from, to }: Dependency): string {
  return `\`${name}\` satisfies its declared dependency (${from.join(', ')}) -> (${to.join(', ')})`;
}

/** States a functional dependency between columns. */
export function determines(
  facts: FactSet,
  sorts: readonly Sort[],
  from: readonly number[],
  to: readonly number[],
): Formula {
  return all(sorts, (one) =>
    all(sorts, (any) => {
      const other = any.map((term, index) => (from.includes(index) ? (one[index] ?? term) : term));
      return implies(and([facts(one), facts(other)]), equalAll(pick(one, to), pick(other, to)));
    }),
  );
}

export function pick<T>(columns: readonly T[], indices: readonly number[]): readonly T[] {
  return columns.filter((_, index) => indices.includes(index));
}

export function clausesOf(role: Role, kind: ClauseKind, name: string): readonly Clause[] {
  return role.clauses.filter((clause) => clause.kind === kind && clause.head.relation === name);
}

export function relationNamed(role: Role, name: string): Relation | undefined {
  return role.relations.find((relation) => relation.name === name);
}

/** Checks whether some clause keeps facts of the relation for the next tick. */
export function isCarried(role: Role, name: string): boolean {
  return clausesOf(role, 'next', name).length > 0;
}

export function isDurable(role: Role, name: string): boolean {
  return relationNamed(role, name)?.durable === true;
}

export function hasInitialFacts({ initial }: Role, name: string): boolean {
  return initial.some(({ relation }) => relation === name);
}

/** Checks whether a clause waits for a delay since a fact of the relation. */
export function isTimed({ clauses }: Role, name: string): boolean {
  return clauses.some(({ body }) =>
    body.some((literal) => literal.kind === 'expired' && literal.atom.relation === name),
  );
}

export function hasDelays({ clauses }: Role): boolean {
  return clauses.some(({ body }) => body.some(({ kind }) => kind === 'expired'));
}

export function isRead(role: Role, name: string): boolean {
  return namesReadIn(role).has(name);
}

const namesReadIn = memoized(({ clauses }: Role) => new Set(clauses.flatMap(namesReadBy)));

const eventsOf = memoized((program: Program) =>
  memoized((role: Role) => eventRelations(program, role)),
);

/** Checks whether the role declares the relation, and reads, derives or initializes it. */
export function usesRelation(role: Role, name: string): boolean {
  return (
    relationNamed(role, name) !== undefined &&
    (isRead(role, name) ||
      role.clauses.some(({ kind, head }) => kind !== 'send' && head.relation === name) ||
      hasInitialFacts(role, name))
  );
}

/** Returns the channels on which the roles send. */
export function sentBy(roles: readonly Role[]): readonly string[] {
  const sends = roles.flatMap(({ clauses }) => clauses.filter(({ kind }) => kind === 'send'));
  return [...new Set(sends.map(({ head }) => head.relation))];
}

/** Returns the variables of the clause's only atom, or null unless it maps each fact to one. */
export function patternOf(clause: Clause): readonly string[] | null {
  const [only, ...others] = clause.body;
  if (only?.kind !== 'atom' || others.length > 0 || isAggregating(clause)) return null;
  const names = only.atom.args.flatMap((arg) => (arg.kind === 'variable' ? arg.name : []));
  return new Set(names).size === only.atom.args.length ? names : null;
}

/** Checks whether a clause carries every fact of its relation into the next tick, unchanged. */
export function keepsAll(clause: Clause): boolean {
  const { relation, args } = clause.head;
  const copied = args.map((arg) =>
    arg.kind === 'plain' && arg.value.kind === 'variable' ? arg.value.name : '?',
  );
  const readsItself = namesReadBy(clause).includes(relation);
  return clause.kind === 'next' && readsItself && patternOf(clause)?.join() === copied.join();
}

/** Evaluates expressions whose variables `v0`, `v1`, .. have the columns of a fact of `relation`. */
export function evaluateOn(
  tick: Tick,
  relation: string,
  values: readonly Expression[],
  fact: Fact,
): Fact {
  const sorts = tick.sorts(relation);
  const names = sorts.map((_, index) => `v${index}`);
  const filled = sorts.map((sort, index) => fact[index] ?? variable(`unused ${index}`, sort));
  return columnFunction(tick, relation, names, values).of(filled);
}
