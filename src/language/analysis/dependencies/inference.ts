/**
 * Infers the functional dependencies of every relation and channel. They come from declarations,
 * shared variables, bindings, functions and aggregates, and are inherited from the body of a clause
 * to its head.
 *
 * A dependency is an equation `column = term over other columns`, which names the function that
 * computes the value. Two clauses that each satisfy `k -> v` give their head that dependency only
 * if the function is the same. With `r(k, v) :- a(k, v)` and `r(k, v) :- b(k, v)`, `r` has no key
 * even if `a` and `b` have one.
 *
 * Dependencies have a scope. `n(count<x>) :- in(x)` has one fact per tick, but many over time. The
 * result of an aggregate therefore records its age in ticks, so that
 * `last(n) :+ n(n); last(n) :+ last(n)` gets no key.
 *
 * The algorithm is an optimistic worklist fixpoint, as in sparse conditional constant propagation
 * (Wegman and Zadeck, TOPLAS 1991). A relation starts with the equations of the first clause that
 * reaches it, and loses those that another clause does not confirm.
 */

import { groupBy, groupByEach, repeatUntilStable } from '../../../base/collections.ts';
import { memoized } from '../../../base/memoized.ts';
import { sortedStrings } from '../../../base/order.ts';
import type { Clause } from '../../ir/clause.ts';
import type { Channel, Dependency, Program, Role } from '../../ir/program.ts';
import { isExternal } from '../../ir/schema.ts';
import { type Column, plainColumns } from '../../ir/type.ts';
import { type Component, componentOfRole, namesOf } from '../component.ts';
import { type ClauseTerms, clauseTerms, equationKey } from './clause-terms.ts';
import {
  apply,
  column,
  columnsOf,
  delayed,
  type Equation,
  scopeOf,
  type Term,
  termKey,
  withColumns,
} from './congruence.ts';
import { type ConnectedComponent, connectedComponentOf } from './connected-components.ts';

/**
 * Where a dependency holds: among the facts of one node in one `tick`, or among all facts `ever`
 * held by any node.
 */
export type DependencyScope = 'tick' | 'ever';

/**
 * Which declared dependencies are assumed: all of them (`declared`), or only those on client
 * messages and static tables (`environment`).
 */
export type Trust = 'declared' | 'environment';

export interface Dependencies {
  readonly program: Program;
  /** Returns the equations of a relation, static table or channel that the role can read. */
  readonly at: (role: string, relation: string) => readonly Equation[];
}

/**
 * Returns the map key of a relation or static table. These are local to a role, unlike channels.
 */
function relationKey(role: string, relation: string): string {
  return `${role}/${relation}`;
}

const inferWith: Readonly<Record<Trust, (program: Program) => Dependencies>> = {
  declared: memoized((program) => inferOnDemand(program, 'declared')),
  environment: memoized((program) => inferOnDemand(program, 'environment')),
};

/** Infers lazily, one connected component of the program at a time. */
function inferOnDemand(program: Program, trust: Trust): Dependencies {
  const known = new Map<Role | string, ReadonlyMap<string, readonly Equation[]>>();
  const equationsAround = (start: Role | string): ReadonlyMap<string, readonly Equation[]> => {
    const found = known.get(start);
    if (found !== undefined) return found;
    const connected = connectedComponentOf(program, start);
    const equations = infer(program, connected, trust);
    for (const each of connected.roles) known.set(each, equations);
    for (const each of connected.channels) known.set(each.name, equations);
    known.set(start, equations);
    return equations;
  };
  const roles = new Map(program.roles.map((each) => [each.name, each]));
  return {
    program,
    at: (name, relation) => {
      const role = roles.get(name);
      const own =
        role === undefined ? undefined : equationsAround(role).get(relationKey(name, relation));
      return own ?? equationsAround(relation).get(channelKey(relation)) ?? [];
    },
  };
}

/** Returns the dependencies of a program. They are computed on demand and memoized. */
export function inferDependencies(program: Program, trust: Trust = 'declared'): Dependencies {
  return inferWith[trust](program);
}

/** Returns the equations of a relation, static table or inbound channel that hold in `scope`. */
export function equationsOf(
  dependencies: Dependencies,
  role: string,
  relation: string,
  scope: DependencyScope,
): readonly Equation[] {
  const found = dependencies.at(role, relation);
  return scope === 'tick' ? found : found.filter(({ term }) => scopeOf(term) === 'ever');
}

/** Checks whether facts that agree on the columns `from` also agree on the columns `to`. */
export function determines(
  dependencies: Dependencies,
  at: { readonly role: string; readonly relation: string; readonly scope: DependencyScope },
  from: readonly number[],
  to: readonly number[],
): boolean {
  const reached = closure(equationsOf(dependencies, at.role, at.relation, at.scope), from);
  return to.every((index) => reached.has(index));
}

/** Returns the attribute closure of `from`: the columns that it determines, including itself. */
export function closure(
  equations: readonly Equation[],
  from: readonly number[],
): ReadonlySet<number> {
  const reached = new Set(from);
  repeatUntilStable(reached, () => {
    for (const { column: target, term } of equations) {
      if (columnsOf(term).every((index) => reached.has(index))) reached.add(target);
    }
  });
  return reached;
}

/**
 * Returns the terms of a clause under the equations of the relations that it reads. Partitioning
 * may rely only on the scope `ever`.
 */
export function termsOf(
  dependencies: Dependencies,
  component: Component,
  clause: Clause,
  scope: DependencyScope,
): ClauseTerms {
  return clauseTerms(component, clause, (relation, mode) =>
    applicableEquations(
      component,
      relation,
      mode,
      equationsOf(dependencies, component.role.name, relation, scope),
    ),
  );
}

/**
 * Keeps the equations that apply to a read. The messages of one tick come from many nodes and
 * ticks, so only scope `ever` applies to them. `stable` and timeouts read earlier ticks of the same
 * node.
 */
function applicableEquations(
  component: Component,
  relation: string,
  mode: 'now' | 'earlier',
  equations: readonly Equation[],
): readonly Equation[] {
  const kind = namesOf(component).get(relation)?.kind;
  if (kind === 'relation' && mode === 'now') return equations;
  const scopes = kind === 'relation' ? ['ever', 'node'] : ['ever'];
  return equations.filter(({ term }) => scopes.includes(scopeOf(term)));
}

function channelKey(name: string): string {
  return `/${name}`;
}

/**
 * A clause or initial fact that fills `target`. It is evaluated once all of its `reads` are
 * reached.
 */
interface Source {
  readonly target: string;
  readonly reads: readonly string[];
  /** Null for an initial fact. */
  readonly clause: Clause | null;
  readonly component: Component;
  readonly constants: readonly Term[];
}

interface Inference {
  readonly program: Program;
  /**
   * The current equations by relation. A missing entry is the top element: no fact can reach the
   * relation yet, so every equation holds.
   */
  readonly state: Map<string, readonly Equation[]>;
  readonly assumed: ReadonlyMap<string, readonly Equation[]>;
  readonly latticeColumns: ReadonlyMap<string, ReadonlySet<number>>;
}

function infer(
  program: Program,
  connected: ConnectedComponent,
  trust: Trust,
): ReadonlyMap<string, readonly Equation[]> {
  const assumed = assumedEquations(program, connected, trust);
  const inference: Inference = {
    program,
    state: new Map(),
    assumed,
    latticeColumns: latticeColumns(connected),
  };
  const sources = connected.roles.flatMap((role) => sourcesOf(program, role));
  const targets = new Set(sources.map((source) => source.target));
  for (const [key, equations] of assumed)
    if (!targets.has(key)) inference.state.set(key, equations);
  const byTarget = groupBy(sources, (source) => source.target);
  const readers = groupByEach(sources, (source) => source.reads);
  const work = new Set(sources);
  for (const source of work) {
    work.delete(source);
    if (!applySource(inference, source)) continue;
    for (const reader of readers.get(source.target) ?? []) work.add(reader);
    for (const other of byTarget.get(source.target) ?? []) work.add(other);
  }
  return inference.state;
}

/** Applies one source to the equations of its target, and returns whether they changed. */
function applySource(inference: Inference, source: Source): boolean {
  const { state, assumed } = inference;
  if (source.reads.some((key) => !state.has(key))) return false;
  const terms = sourceTerms(inference, source);
  const given = assumed.get(source.target) ?? [];
  const before = state.get(source.target);
  const fixed = new Set(given.map(equationKey));
  if (before === undefined) {
    const lattice = inference.latticeColumns.get(source.target) ?? new Set();
    const fresh = candidateEquations(source, terms).filter(
      ({ column: target, term }) =>
        !lattice.has(target) && columnsOf(term).every((index) => !lattice.has(index)),
    );
    const added = fresh.filter((equation) => !fixed.has(equationKey(equation)));
    state.set(source.target, [...given, ...added]);
    return true;
  }
  const kept = before.filter(
    (equation) => fixed.has(equationKey(equation)) || confirms(source, terms, equation),
  );
  state.set(source.target, kept);
  return kept.length < before.length;
}

function sourceTerms(inference: Inference, source: Source): ClauseTerms | null {
  const { component, clause } = source;
  if (clause === null) return null;
  return clauseTerms(component, clause, (relation, mode) => {
    const key = stateKey(component, relation);
    return applicableEquations(component, relation, mode, inference.state.get(key) ?? []);
  });
}

/** Returns the equations that the target would have if this were its only source. */
function candidateEquations(source: Source, terms: ClauseTerms | null): readonly Equation[] {
  if (terms === null) return source.constants.map((term, index) => ({ column: index, term }));
  return terms.headEquations().flatMap((equation) => {
    const term = termForReaders(source, equation.term);
    return term === null ? [] : [{ column: equation.column, term }];
  });
}

/**
 * Translates a term for the readers of the head. `:+` delays it by one tick. A send keeps only
 * terms of scope `ever`, and gives null for the others.
 */
function termForReaders(source: Source, term: Term): Term | null {
  if (source.clause?.kind === 'send') return scopeOf(term) === 'ever' ? term : null;
  return source.clause?.kind === 'next' ? delayed(term, 1) : term;
}

function confirms(source: Source, terms: ClauseTerms | null, equation: Equation): boolean {
  if (terms === null) {
    const value = source.constants[equation.column];
    const other = withColumns(equation.term, (index) => source.constants[index] ?? column(index));
    return value !== undefined && termKey(value) === termKey(other);
  }
  const kind = source.clause?.kind;
  if (kind === 'send' && scopeOf(equation.term) !== 'ever') return false;
  const inner = kind === 'next' ? delayed(equation.term, -1) : equation.term;
  const target = terms.head[equation.column];
  if (inner === null || target === undefined) return false;
  const wanted = withColumns(inner, (index) => terms.head[index]?.term ?? column(index));
  return terms.congruence.equal(target.term, wanted);
}

function stateKey(component: Component, relation: string): string {
  const kind = namesOf(component).get(relation)?.kind;
  return kind === 'channel' ? channelKey(relation) : relationKey(component.role.name, relation);
}

function sourcesOf(program: Program, role: Role): readonly Source[] {
  const component = componentOfRole(program, role.name);
  const names = namesOf(component);
  const clauses = role.clauses.map((clause): Source => {
    const atoms = clause.body.flatMap((literal) =>
      literal.kind === 'atom' || literal.kind === 'stable' || literal.kind === 'expired'
        ? [literal.atom.relation]
        : [],
    );
    const read = atoms.filter((name) => {
      const kind = names.get(name)?.kind;
      return kind === 'relation' || kind === 'channel';
    });
    const target =
      clause.kind === 'send'
        ? channelKey(clause.head.relation)
        : relationKey(role.name, clause.head.relation);
    const reads = sortedStrings(read.map((name) => stateKey(component, name)));
    return { target, reads, clause, component, constants: [] };
  });
  const initial = role.initial.map((fact): Source => {
    const constants = fact.args.map((arg, index) =>
      arg.kind === 'int' || arg.kind === 'bool' || arg.kind === 'string'
        ? apply(`${arg.kind}:${JSON.stringify(arg.value)}`, [])
        : apply(`initial:${fact.relation}:${index}`, [], 'node'),
    );
    const target = relationKey(role.name, fact.relation);
    return { target, reads: [], clause: null, component, constants };
  });
  return [...initial, ...clauses];
}

/**
 * Returns the assumed equations: the trusted declarations, and those that lattice columns imply.
 */
function assumedEquations(
  program: Program,
  connected: ConnectedComponent,
  trust: Trust,
): ReadonlyMap<string, readonly Equation[]> {
  const found = new Map<string, readonly Equation[]>();
  for (const channel of connected.channels) {
    const trusted = trust === 'declared' || isExternal(program, channel.from);
    const key = channelKey(channel.name);
    found.set(key, trusted ? keyEquations(channel, 'ever') : []);
  }
  for (const role of connected.roles) {
    for (const table of role.statics) {
      // Tables of two roles may share a name and still hold different facts.
      const name = relationKey(role.name, table.name);
      found.set(name, keyEquations({ ...table, name }, 'ever'));
    }
    for (const relation of role.relations) {
      const declared = trust === 'declared' ? keyEquations(relation, 'tick') : [];
      found.set(relationKey(role.name, relation.name), [
        ...declared,
        ...latticeEquations(relation),
      ]);
    }
  }
  return found;
}

type Declared = Pick<Channel, 'name' | 'columns' | 'dependencies'>;

function keyEquations(declared: Declared, scope: 'ever' | 'tick'): readonly Equation[] {
  const indexOf = (name: string): number =>
    declared.columns.findIndex((each) => each.name === name);
  return declared.dependencies.flatMap(({ from, to }: Dependency) => {
    const inputs = from.map(indexOf);
    return to.map(indexOf).flatMap((target) => {
      if (inputs.includes(target)) return [];
      const name = `key:${declared.name}:${inputs.join(',')}:${target}`;
      return [{ column: target, term: apply(name, inputs.map(column), scope) }];
    });
  });
}

function latticeEquations(relation: Declared): readonly Equation[] {
  const key = plainColumns(relation.columns).map(column);
  return relation.columns.flatMap(({ type }, target) => {
    if (type.kind !== 'lattice') return [];
    return [{ column: target, term: apply(`merged:${relation.name}:${target}`, key, 'tick') }];
  });
}

function latticeColumns({
  roles,
  channels,
}: ConnectedComponent): ReadonlyMap<string, ReadonlySet<number>> {
  const found = new Map<string, ReadonlySet<number>>();
  const add = (key: string, columns: readonly Column[]): void => {
    const merged = columns.flatMap(({ type }, index) => (type.kind === 'lattice' ? [index] : []));
    found.set(key, new Set(merged));
  };
  for (const channel of channels) add(channelKey(channel.name), channel.columns);
  for (const role of roles) {
    for (const each of role.relations) add(relationKey(role.name, each.name), each.columns);
  }
  return found;
}
