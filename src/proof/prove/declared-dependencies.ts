/**
 * Checks the functional dependencies that a program declares.
 *
 * Dependencies on client messages and static tables are assumptions about the environment. Those on
 * internal relations and channels are claims about the clauses. They are inferred syntactically
 * where possible, and otherwise proved together by induction over ticks and evaluation stages. The
 * simulator monitors any that remain.
 *
 * A refuted induction step is not a violating run, because its starting state may be unreachable.
 */

import { at } from '../../base/assert.ts';
import { componentOfRole } from '../../language/analysis/component.ts';
import { determines, inferDependencies } from '../../language/analysis/dependencies/inference.ts';
import { now } from '../../language/ir/build.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { dependencyText } from '../../language/ir/print/program.ts';
import type { Dependency, Program, Relation, Role } from '../../language/ir/program.ts';
import { inboundChannels, isExternal } from '../../language/ir/schema.ts';
import type { Column } from '../../language/ir/type.ts';
import { variable } from '../smt/build.ts';
import type { Obligation } from '../smt/obligation.ts';
import type { Solver } from '../smt/solver.ts';
import { namedSort } from '../smt/sort.ts';
import { describeVerdict, type Verdict } from '../smt/verdict.ts';
import { encodeClause } from './encode/clause.ts';
import { printCounterexample } from './encode/counterexample.ts';
import { dependenciesIn } from './encode/dependencies.ts';
import type * as smt from './encode/relational.ts';
import { functionalDependency } from './lemmas/functional-dependency.ts';

/**
 * How a declared dependency is known.
 *
 * - `given`: assumed of client messages or of a static table.
 * - `inferred`: follows syntactically from the clauses.
 * - `proved`: proved by induction with the solver.
 * - `monitored`: not proved; the simulator reports the first run that violates it.
 */
export type DependencyStatus = 'given' | 'inferred' | 'proved' | 'monitored';

/** A declared dependency and the result of checking it. */
export interface CheckedDependency {
  /** The role that holds the relation, or receives the channel. */
  readonly role: string;
  readonly relation: string;
  readonly dependency: Dependency;
  readonly columns: { readonly from: readonly number[]; readonly to: readonly number[] };
  /** The declaration as source text, such as `key (id)`. */
  readonly text: string;
  readonly standing: DependencyStatus;
  /** Why the dependency is not proved; empty unless it is `monitored`. */
  readonly reason: string;
  /** Two derivations that violate the dependency, from a possibly unreachable state. */
  readonly counterexample: readonly string[];
  readonly obligations: readonly Obligation[];
}

/** A dependency declared on a relation, static table or inbound channel of a role. */
interface Declared {
  readonly role: Role;
  readonly relation: string;
  readonly columns: readonly Column[];
  readonly dependency: Dependency;
  readonly from: 'clauses' | 'outside';
}

const noLemma =
  'no lemma covers a lattice column on the left side, or a channel with two sending roles';

/** Checks every declared dependency, and returns the results in program order. */
export async function checkDeclaredDependencies(
  program: Program,
  solver: Solver,
  signal?: AbortSignal,
): Promise<readonly CheckedDependency[]> {
  const all = declarationsOf(program);
  const standing = new Map<Declared, CheckedDependency>();
  for (const each of all) {
    const known = withoutSolver(program, each);
    if (known !== null) standing.set(each, checkedDependency(each, known));
  }
  const open = all.filter((each) => !standing.has(each));
  let kept = open;
  // As in Houdini, drop the dependencies that fail and prove the rest again without assuming them.
  while (kept.length > 0) {
    const dropped = open.filter((each) => !kept.includes(each));
    const assumed = withoutDeclarations(program, dropped);
    const attempts = kept.map((declared) => ({
      declared,
      obligations: obligationsOf(assumed, declared),
    }));
    const verdicts = await verdictsOf(
      attempts.flatMap(({ obligations }) => obligations ?? []),
      solver,
      signal,
    );
    kept = [];
    for (const { declared, obligations } of attempts) {
      const failed = obligations?.find((each) => verdicts.get(each)?.kind !== 'proved');
      if (obligations === null) {
        standing.set(declared, { ...checkedDependency(declared, 'monitored'), reason: noLemma });
      } else if (failed !== undefined) {
        standing.set(declared, unproved(declared, failed, verdicts.get(failed)));
      } else {
        kept.push(declared);
        standing.set(declared, { ...checkedDependency(declared, 'proved'), obligations });
      }
    }
    if (kept.length === attempts.length) break;
  }
  return all.flatMap((each) => standing.get(each) ?? []);
}

function declarationsOf(program: Program): readonly Declared[] {
  const declaredOn = (
    role: Role,
    { name, columns, dependencies }: Pick<Relation, 'name' | 'columns' | 'dependencies'>,
    from: Declared['from'],
  ): readonly Declared[] =>
    dependencies.map((dependency) => ({ role, relation: name, columns, dependency, from }));
  return program.roles.flatMap((role) => [
    ...role.relations.flatMap((relation) => declaredOn(role, relation, 'clauses')),
    ...role.statics.flatMap((table) => declaredOn(role, table, 'outside')),
    ...inboundChannels(program, role.name).flatMap((channel) =>
      declaredOn(role, channel, isExternal(program, channel.from) ? 'outside' : 'clauses'),
    ),
  ]);
}

/** Returns the status of a dependency that is given or inferred, or null if it needs the solver. */
function withoutSolver(program: Program, declared: Declared): DependencyStatus | null {
  if (declared.from === 'outside') return 'given';
  const { role, relation } = declared;
  const { from, to } = indicesOf(declared);
  // A dependency of a channel must hold across all ticks.
  const scope = role.relations.some((each) => each.name === relation) ? 'tick' : 'ever';
  const place = { role: role.name, relation, scope } as const;
  return determines(inferDependencies(program, 'environment'), place, from, to) ? 'inferred' : null;
}

function indicesOf({ columns, dependency }: Declared): Shape {
  const index = (name: string): number => columns.findIndex((column) => column.name === name);
  return { from: dependency.from.map(index), to: dependency.to.map(index) };
}

type Shape = { readonly from: readonly number[]; readonly to: readonly number[] };

/** Returns the obligations of the induction step, or null if no lemma covers the dependency. */
function obligationsOf(program: Program, declared: Declared): readonly Obligation[] | null {
  const shape = provableShape(declared);
  if (shape === null) return null;
  const { relation } = declared;
  const isChannel = !declared.role.relations.some((each) => each.name === relation);
  const derivers = isChannel
    ? program.roles.filter((role) => sends(role, relation))
    : program.roles.filter((role) => role.name === declared.role.name);
  // Two senders cannot share one obligation, because their static tables may have the same name.
  if (derivers.length > 1) return null;
  return derivers.flatMap((role) => {
    const component = componentOfRole(program, role.name);
    const dependencies = dependenciesIn(component);
    const encode = (clause: Clause): smt.Clause => {
      const encoded = encodeClause(component, clause, dependencies);
      return isChannel ? anySender(encoded, role) : encoded;
    };
    const clauses = role.clauses.filter(({ head }) => head.relation === relation);
    return functionalDependency({
      rule: 'declared dependency',
      clauses: clauses.map(encode),
      initial: isChannel ? [] : initialFacts(role, relation).map(encode),
      dependency: shape,
    });
  });
}

function sends(role: Role, channel: string): boolean {
  return role.clauses.some(({ kind, head }) => kind === 'send' && head.relation === channel);
}

/**
 * Returns the dependency to prove of the clauses, before lattice columns are merged. A lattice
 * column is determined if all plain columns are. Returns null if a lattice column is on the left
 * side, because no single clause determines its value.
 */
function provableShape(declared: Declared): Shape | null {
  const { from, to } = indicesOf(declared);
  const isLattice = (index: number): boolean => declared.columns[index]?.type.kind === 'lattice';
  if (from.some(isLattice)) return null;
  if (!to.some(isLattice)) return { from, to };
  return { from, to: declared.columns.flatMap((_, index) => (isLattice(index) ? [] : [index])) };
}

/** Makes `me` a variable of the clause, because two messages may come from different members. */
function anySender(clause: smt.Clause, role: Role): smt.Clause {
  const me = variable('me', namedSort(role.of ?? role.name));
  return { ...clause, variables: [...clause.variables, me] };
}

function initialFacts(role: Role, relation: string): readonly Clause[] {
  return role.initial
    .filter((fact) => fact.relation === relation)
    .map(({ args }, index) => now(relation, args, [], `init ${relation} ${index + 1}`));
}

/** Removes the given declarations from the program. */
function withoutDeclarations(program: Program, dropped: readonly Declared[]): Program {
  if (dropped.length === 0) return program;
  const gone = new Set(dropped.map((each) => each.dependency));
  const rest = <R extends { readonly dependencies: readonly Dependency[] }>(each: R): R => ({
    ...each,
    dependencies: each.dependencies.filter((one) => !gone.has(one)),
  });
  return {
    ...program,
    channels: program.channels.map(rest),
    roles: program.roles.map((role) => ({ ...role, relations: role.relations.map(rest) })),
  };
}

async function verdictsOf(
  obligations: readonly Obligation[],
  solver: Solver,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<Obligation, Verdict>> {
  const verdicts = await solver.checkMany(obligations, signal === undefined ? {} : { signal });
  return new Map(obligations.map((obligation, index) => [obligation, at(verdicts, index)]));
}

function checkedDependency(declared: Declared, standing: DependencyStatus): CheckedDependency {
  const { role, relation, dependency, columns } = declared;
  const text = dependencyText(dependency, columns);
  return {
    role: role.name,
    relation,
    dependency,
    columns: indicesOf(declared),
    text,
    standing,
    reason: '',
    counterexample: [],
    obligations: [],
  };
}

function unproved(
  declared: Declared,
  failed: Obligation,
  verdict: Verdict | undefined,
): CheckedDependency {
  const base = checkedDependency(declared, 'monitored');
  if (verdict?.kind !== 'refuted') {
    const why = verdict === undefined ? 'not asked' : describeVerdict(verdict);
    return { ...base, reason: `${failed.title}: ${why}`, obligations: [failed] };
  }
  return {
    ...base,
    reason: `not proved: ${failed.title}, from a state that may be unreachable`,
    counterexample: printCounterexample(verdict.values),
    obligations: [failed],
  };
}
