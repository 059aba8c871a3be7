/**
 * Components and their interfaces. A component is a set of clauses of one role that run on one
 * process. A whole role is a component, and so is each side of a candidate cut.
 */

import { defined } from '../../base/assert.ts';
import { groupBy, groupByEach } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedStrings } from '../../base/order.ts';
import type { Atom, Clause } from '../ir/clause.ts';
import type { Program, Relation, Role } from '../ir/program.ts';
import { isStatic, roleNamed, type VisibleNames, visibleIn } from '../ir/schema.ts';

export interface Component {
  readonly program: Program;
  readonly role: Role;
  readonly clauses: readonly Clause[];
}

/**
 * How a clause reads a relation. `over` is the atom that supplies the groups of an aggregate with a
 * default. `expired` is a timeout: it reads the relation as state, and is itself an event.
 */
export type ReadMode = 'positive' | 'negated' | 'stable' | 'expired' | 'over';

/** One atom of a clause that refers to a relation, channel or timer. */
export interface Read {
  readonly relation: string;
  readonly source: 'relation' | 'channel' | 'timer';
  readonly mode: ReadMode;
  readonly atom: Atom;
}

/** The names that a component shares with the rest of the program. All lists are sorted. */
export interface ComponentInterface {
  /** Relations, channels and timers that are read. Static tables and role members are excluded. */
  readonly references: readonly string[];
  /** Relations derived and channels sent. */
  readonly heads: readonly string[];
  /**
   * References that are filled from outside: channels, timers, and relations that other clauses of
   * the role derive.
   */
  readonly inputs: readonly string[];
  /** Heads that are sent, read by other clauses of the role, or durable. */
  readonly outputs: readonly string[];
  /** Heads that are not outputs. */
  readonly hidden: readonly string[];
}

/** Returns the component with all clauses of a role. Throws if the role does not exist. */
export function componentOfRole(program: Program, role: string): Component {
  const found = roleNamed(program, role);
  const owner = defined(found, 'roles are looked up by names taken from the program');
  return wholeRole(program, owner);
}

const wholeRole: (program: Program, role: Role) => Component = memoizedByRole((program, role) => ({
  program,
  role,
  clauses: role.clauses,
}));

/** Returns the component of the role's remaining clauses. */
export function complement(component: Component): Component {
  const inside = new Set(component.clauses.map((clause) => clause.id));
  const clauses = component.role.clauses.filter((clause) => !inside.has(clause.id));
  return { ...component, clauses };
}

const namesByRole: (program: Program, role: Role) => VisibleNames = memoizedByRole(visibleIn);

/** Returns every name that a clause body of the component's role may use. */
export function namesOf(component: Component): VisibleNames {
  return namesByRole(component.program, component.role);
}

/** Returns the reads of a clause in source order, without static tables and role members. */
export function readsOf(component: Component, clause: Clause): readonly Read[] {
  const names = namesOf(component);
  const reads: Read[] = [];
  const add = (atom: Atom, mode: ReadMode): void => {
    const kind = names.get(atom.relation)?.kind ?? 'relation';
    if (isStatic(kind)) return;
    const source = kind === 'channel' || kind === 'timer' ? kind : 'relation';
    reads.push({ relation: atom.relation, source, mode, atom });
  };
  for (const literal of clause.body) {
    if (literal.kind === 'atom') add(literal.atom, 'positive');
    else if (literal.kind === 'negated') add(literal.atom, 'negated');
    else if (literal.kind === 'stable') add(literal.atom, 'stable');
    else if (literal.kind === 'expired') add(literal.atom, 'expired');
  }
  for (const arg of clause.head.args) {
    if (arg.kind === 'aggregate' && arg.fallback !== null) add(arg.fallback.over, 'over');
  }
  return reads;
}

/** Returns the distinct names of the relations, channels and timers that a clause reads. */
export function referencesOf(component: Component, clause: Clause): readonly string[] {
  return ownReferences(component).get(clause) ?? namesReadBy(component, clause);
}

/** Caches the references of the component's own clauses, which are looked up very often. */
const ownReferences: (component: Component) => ReadonlyMap<Clause, readonly string[]> = memoized(
  (component) =>
    new Map(component.clauses.map((clause) => [clause, namesReadBy(component, clause)])),
);

function namesReadBy(component: Component, clause: Clause): readonly string[] {
  return [...new Set(readsOf(component, clause).map((read) => read.relation))];
}

export const interfaceOf: (component: Component) => ComponentInterface = memoized(computeInterface);

function computeInterface(component: Component): ComponentInterface {
  const names = namesOf(component);
  const rest = complement(component);
  const references = new Set(component.clauses.flatMap((each) => referencesOf(component, each)));
  const heads = new Set(component.clauses.map((clause) => clause.head.relation));
  const sent = new Set(sentBy(component));
  const elsewhere = new Set(rest.clauses.map((clause) => clause.head.relation));
  const readElsewhere = new Set(rest.clauses.flatMap((each) => referencesOf(rest, each)));
  const isInput = (name: string): boolean =>
    names.get(name)?.kind !== 'relation' || elsewhere.has(name);
  const isOutput = (name: string): boolean =>
    sent.has(name) || readElsewhere.has(name) || relationOf(component, name)?.durable === true;
  return {
    references: sortedStrings(references),
    heads: sortedStrings(heads),
    inputs: sortedStrings([...references].filter(isInput)),
    outputs: sortedStrings([...heads].filter(isOutput)),
    hidden: sortedStrings([...heads].filter((name) => !isOutput(name))),
  };
}

/** Returns the sorted names of the channels on which the component sends. */
export function sentBy(component: Component): readonly string[] {
  const sends = component.clauses.filter((clause) => clause.kind === 'send');
  return sortedStrings(sends.map((clause) => clause.head.relation));
}

/** Returns the role's relation with this name, or null if the name is not a relation. */
export function relationOf(component: Component, name: string): Relation | null {
  return relationsOf(component.role).get(name) ?? null;
}

const relationsOf: (role: Role) => ReadonlyMap<string, Relation> = memoized(
  (role) => new Map(role.relations.map((relation) => [relation.name, relation])),
);

/** Maps each referenced name to the clauses of the component that read it. */
export const readersOf: (component: Component) => ReadonlyMap<string, readonly Clause[]> = memoized(
  (component) => groupByEach(component.clauses, (clause) => referencesOf(component, clause)),
);

/** Returns the names of the channels that the component reads, in order of first use. */
export const channelsReadBy: (component: Component) => ReadonlySet<string> = memoized(
  (component) => {
    const names = namesOf(component);
    const read = [...readersOf(component).keys()];
    return new Set(read.filter((name) => names.get(name)?.kind === 'channel'));
  },
);

/** Maps each derived relation to its clauses, in order of first appearance. Sends are excluded. */
export const derivations: (component: Component) => ReadonlyMap<string, readonly Clause[]> =
  memoized((component) =>
    groupBy(
      component.clauses.filter((clause) => clause.kind !== 'send'),
      (clause) => clause.head.relation,
    ),
  );

/** Checks whether a relation is declared `durable`, so that it survives a restart. */
export function isDurable(component: Component, name: string): boolean {
  return relationOf(component, name)?.durable === true;
}

/**
 * Memoizes a function by program and role, because one role object can occur in several programs.
 */
function memoizedByRole<V>(
  compute: (program: Program, role: Role) => V,
): (program: Program, role: Role) => V {
  const inProgram = memoized((program: Program) =>
    memoized((role: Role) => compute(program, role)),
  );
  return (program, role) => inProgram(program)(role);
}
