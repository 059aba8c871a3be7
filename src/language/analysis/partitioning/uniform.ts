/**
 * Uniform names need no key, because each partition can have its own copy. They are the timers that
 * only cause lossy messages, and the relations that follow from those and from static facts alone.
 *
 * Such a timer may mark facts as old before it resends them. One that changes other state is not uniform.
 * With `s(k) :+ s(k), !t()`, a client could find one key cleared, and then another key that is not.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import { reachable } from '../../../base/graph.ts';
import { memoized } from '../../../base/memoized.ts';
import { derivedFrom } from '../../ir/clause.ts';
import { changeRole } from '../../ir/edit.ts';
import { eventRelations, isEventClause } from '../../ir/events.ts';
import type { Role } from '../../ir/program.ts';
import { channelNamed, relationsIn } from '../../ir/schema.ts';
import { hasLattice } from '../../ir/type.ts';
import {
  type Component,
  derivations,
  interfaceOf,
  isDurable,
  namesOf,
  readsOf,
  referencesOf,
  relationOf,
} from '../component.ts';
import { type Reason, reason } from '../finding.ts';

/** Returns why the partitions of a component cannot each have the timer, or null if they can. */
export function timerObstacle(component: Component, timer: string): Reason | null {
  const local = component.clauses.filter(({ kind }) => kind !== 'send');
  const downstream = (names: readonly string[]) => reachable(names, (n) => derivedFrom(local, n));
  const affected = downstream([timer]);
  for (const clause of component.clauses) {
    const reads = readsOf(component, clause).filter(({ relation }) => affected.has(relation));
    if (reads.length === 0) continue;
    const name = clause.head.relation;
    const because = (text: string): Reason =>
      reason('keyless', clause.id, [timer], `the timer \`${timer}\` ${text}`);
    if (reads.some(({ mode }) => mode === 'expired')) return because('starts a delay');
    if (clause.kind === 'send') {
      if (channelNamed(component.program, name)?.flags.lossy) continue;
      return because(`sends the reliable \`${name}\` for all keys at once`);
    }
    const lasts = clause.kind === 'next' && downstream(derivedFrom(local, name)).has(name);
    if ((lasts && !areMarks(component, affected)) || isDurable(component, name)) {
      return because(`changes \`${name}\` for all keys at once`);
    }
  }
  return null;
}

/** Checks whether more facts of these names only cause more resends. */
function areMarks(component: Component, names: ReadonlySet<string>): boolean {
  const events = eventRelations(component.program, component.role);
  const watched = component.program.invariants.flatMap(relationsIn);
  return component.clauses.every((clause) => {
    const reads = readsOf(component, clause).filter(({ relation }) => names.has(relation));
    if (reads.length === 0) return true;
    const { relation, args } = clause.head;
    const { columns = [], dependencies = [] } = relationOf(component, relation) ?? {};
    const isPlainSet =
      !hasLattice(columns) && dependencies.length === 0 && !watched.includes(relation);
    return (
      reads.every(({ mode }) => mode === 'positive') &&
      args.every(({ kind }) => kind === 'plain') &&
      (clause.kind === 'send' ? isEventClause(clause, events) : isPlainSet)
    );
  });
}

/** Returns the uniform timers and relations of a component. */
const uniformNames: (component: Component) => ReadonlySet<string> = memoized((component) => {
  const { role, clauses } = component;
  const { inputs, references } = interfaceOf(component);
  const reads = clauses.flatMap((clause) => readsOf(component, clause));
  const timed = reads.filter(({ mode }) => mode === 'expired').map(({ relation }) => relation);
  const excluded = [...inputs, ...timed, ...role.initial.map(({ relation }) => relation)];
  const timers = role.timers.filter(({ name }) => timerObstacle(component, name) === null);
  const uniform = new Set(timers.map(({ name }) => name));
  const candidates = references.filter((n) => !excluded.includes(n) && !isDurable(component, n));
  const isUniform = (name: string): boolean =>
    (derivations(component).get(name) ?? [null]).every(
      (clause) =>
        clause?.kind === 'now' && referencesOf(component, clause).every((n) => uniform.has(n)),
    );
  repeatUntilStable(uniform, () => {
    for (const name of candidates.filter(isUniform)) uniform.add(name);
  });
  return uniform;
});

/** Returns the part of a component that needs keys. Its uniform names are static tables there. */
export const keyedPart: (component: Component) => Component = memoized((component) => {
  const uniform = uniformNames(component);
  if (uniform.size === 0) return component;
  const { role: whole, program } = component;
  const isKeyed = ({ name }: { readonly name: string }): boolean => !uniform.has(name);
  const tables = [...uniform].map((name) => {
    const columns = namesOf(component).get(name)?.columns ?? [];
    return { name, columns, dependencies: [], facts: [] };
  });
  const keyedClauses = ({ clauses }: Pick<Role, 'clauses'>) =>
    clauses.filter(({ head }) => !uniform.has(head.relation));
  const role: Role = {
    ...whole,
    statics: [...whole.statics, ...tables],
    relations: whole.relations.filter(isKeyed),
    timers: whole.timers.filter(isKeyed),
    clauses: keyedClauses(whole),
  };
  return {
    program: changeRole(program, role.name, () => role),
    role,
    clauses: keyedClauses(component),
  };
});
