/** The state of a replicated role: the facts that it carries from one tick to the next. */

import { defined } from '../../base/assert.ts';
import { holds, next, now, variables } from '../ir/build.ts';
import { type Atom, type Clause, type Literal, presentAtoms } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import type { Program, Relation, Role } from '../ir/program.ts';
import { loopbackChannels } from '../ir/schema.ts';
import { plainColumns } from '../ir/type.ts';
import type { Expansion } from './expansion.ts';
import { namesOf, type Row } from './rows.ts';

export function isCarried({ clauses }: Role, relation: string): boolean {
  return clauses.some(({ kind, head }) => kind === 'next' && head.relation === relation);
}

/**
 * Moves the carried and initial facts of a relation to a new one, from which the old one is
 * derived. Returns the new name, or null if the relation has no such facts.
 */
export function separateCarried(expansion: Expansion, role: string, name: string): string | null {
  const old = expansion.role(role);
  if (!isCarried(old, name) && !old.initial.some(({ relation }) => relation === name)) return null;
  const { columns } = relationOf(old, name);
  const kept = expansion.addStandIn(role, 'kept', name, columns);
  expansion.carried.set(kept, name);
  const toKept = (clause: Clause): Clause => {
    if (clause.kind !== 'next' || clause.head.relation !== name) return clause;
    return { ...clause, head: { ...clause.head, relation: kept }, written: 'clause' };
  };
  expansion.change(role, ({ clauses, initial }) => ({
    clauses: clauses.map(toKept),
    initial: initial.map((fact) => (fact.relation === name ? { ...fact, relation: kept } : fact)),
  }));
  const args = variables(namesOf(columns));
  expansion.addClauses(role, [now(name, args, [holds(kept, args)])]);
  return kept;
}

/**
 * Replaces each `stable r` by the facts that the previous tick would have written. The log makes
 * the role durable, and a role that never crashes cannot tell the difference.
 */
export function withoutDisk(expansion: Expansion, role: string): void {
  for (const { name, columns } of expansion.role(role).relations.filter(({ durable }) => durable)) {
    const old = expansion.role(role);
    const isStable = (each: Literal) => each.kind === 'stable' && each.atom.relation === name;
    const isRead = old.clauses.some(({ body }) => body.some(isStable));
    const written = isRead ? expansion.addStandIn(role, 'stable', name, columns) : name;
    if (isRead) {
      const args = variables(namesOf(columns));
      const carrying = old.clauses.filter(
        ({ kind, head }) => kind === 'next' && head.relation === name,
      );
      const writing =
        carrying.length > 0 ? carrying : [next(name, args, [holds(name, args)], role)];
      const copies = writing.map(
        (clause): Clause => ({
          ...clause,
          head: { ...clause.head, relation: written },
          written: 'clause',
        }),
      );
      expansion.change(role, ({ clauses }) => ({ clauses: [...clauses, ...copies] }));
    }
    const fromMemory = (each: Literal): Literal =>
      each.kind === 'stable' && isStable(each)
        ? { kind: 'atom', atom: { ...each.atom, relation: written } }
        : each;
    expansion.change(role, ({ clauses }) => ({
      clauses: clauses.map((clause) => ({ ...clause, body: clause.body.map(fromMemory) })),
    }));
    const invariants = expansion.program.invariants.map((each) => ({
      ...each,
      body: each.body.map(fromMemory),
      conclusion: each.conclusion.map(fromMemory),
    }));
    expansion.program = { ...expansion.program, invariants };
  }
}

/**
 * Checks whether the role has always settled after the tick of an input. That is so if it sends and
 * changes its state only at events, and keeps each fact in a tick without events. The test is
 * syntactic, and false where it cannot tell.
 */
export function settlesAtOnce(program: Program, role: Role): boolean {
  // The replica needs ticks of its own to track delays, which also carry messages to itself.
  const hasDelays = role.clauses.some(({ body }) => body.some(({ kind }) => kind === 'expired'));
  const hasLoopback = loopbackChannels(program, role.name).length > 0;
  if (hasDelays || hasLoopback || role.timers.length > 0) return false;
  const events = eventRelations(program, role);
  const frames = role.clauses.filter((clause) => isFrame(clause, events));
  const state = new Set(frames.map(({ head }) => head.relation));
  return role.clauses.every((clause) => {
    const changesState = state.has(clause.head.relation);
    if (clause.kind === 'now' && !changesState) return true;
    if (clause.kind === 'next' && !changesState) return false;
    return frames.includes(clause) || isEventClause(clause, events);
  });
}

/** Checks for `r(x) :+ r(x), !e(..), ..`, which keeps each fact until one of some events occurs. */
export function isFrame(clause: Clause, events: ReadonlySet<string>): boolean {
  const kept = keptBy(clause);
  const guards = clause.body.filter((each) => !('atom' in each) || each.atom !== kept);
  const needsNoEvent = guards.every(
    (each) => each.kind === 'negated' && events.has(each.atom.relation),
  );
  return kept !== null && needsNoEvent;
}

/** Returns the atom `r(x)` of `r(x) :+ r(x), ..`, or null for any other clause. */
export function keptBy(clause: Clause): Atom | null {
  const [kept] = presentAtoms(clause, clause.head.relation);
  if (clause.kind !== 'next' || kept === undefined) return null;
  const names = kept.args.map((arg) => (arg.kind === 'variable' ? arg.name : null));
  const isCopied = clause.head.args.every(
    (arg, at) =>
      arg.kind === 'plain' && arg.value.kind === 'variable' && arg.value.name === names[at],
  );
  return isCopied && new Set(names).size === names.length ? kept : null;
}

/** Describes a relation of the state. Its key is its first declared one, or all plain columns. */
export function rowOf({ name, columns, dependencies }: Relation): Row {
  const declared = dependencies.find(({ to }) => to.length === columns.length);
  const key = declared?.from.map((column) => namesOf(columns).indexOf(column));
  return { name, columns, key: key ?? plainColumns(columns) };
}

export function relationOf({ relations }: Role, name: string): Relation {
  return defined(
    relations.find((each) => each.name === name),
    'a derived relation is declared',
  );
}
