/** Explains why the clauses of a process do not fall into two independent halves. */

import { at } from '../../base/assert.ts';
import { groupByEach } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { sortedBy } from '../../base/order.ts';
import {
  type Component,
  channelsReadBy,
  namesOf,
  readersOf,
  referencesOf,
} from '../../language/analysis/component.ts';
import { atomsOf, type Clause } from '../../language/ir/clause.ts';
import { busyNames, type Cause, isBusy, quoted, type Subject, spanIn } from './cause.ts';
import { ownTimerEdit } from './edits.ts';

/** The most names that are tried as the only link. Each takes a pass over the clauses. */
const linksMax = 48;

/** Returns what ties the clauses together, or nothing if they have independent halves. */
export function splitCauses(subject: Subject): readonly Cause[] {
  const { component } = subject;
  if (component.clauses.length === 0 || halvesWithout(subject, null) !== null) return [];
  const rank = (name: string): number =>
    ['timer', 'channel', 'relation'].indexOf(namesOf(component).get(name)?.kind ?? 'relation');
  for (const name of sortedBy(readersOf(component).keys(), rank).slice(0, linksMax)) {
    const halves = halvesWithout(subject, name);
    if (halves !== null) return [onlyLink(subject, name, halves)];
  }
  return meetingOfInputs(subject);
}

type Halves = readonly [readonly Clause[], readonly Clause[]];

/** Returns two busy groups of clauses with input and output, which share no name but `link`. */
function halvesWithout(subject: Subject, link: string | null): Halves | null {
  const { component } = subject;
  const groups = connectedClauses(component, link);
  const channels = channelsReadBy(component);
  const readsChannel = (clause: Clause): boolean =>
    referencesOf(component, clause).some((name) => channels.has(name));
  const [first, second] = groups.filter((group) => {
    const sends = group.some(({ kind }) => kind === 'send');
    return sends && group.some((clause) => isBusy(subject, clause)) && group.some(readsChannel);
  });
  return first === undefined || second === undefined ? null : [first, second];
}

/** Returns the connected components of the clauses. Every shared name but `link` is an edge. */
function connectedClauses(component: Component, link: string | null): readonly Clause[][] {
  const namesIn = (clause: Clause): readonly string[] =>
    namesUsedBy(component, clause).filter((name) => name !== link);
  const users = groupByEach(component.clauses, namesIn);
  const usersOf = (name: string): readonly Clause[] => users.get(name) ?? [];
  const seen = new Set<Clause>();
  const groups: Clause[][] = [];
  for (const start of component.clauses) {
    if (seen.has(start)) continue;
    const names = reachable(namesIn(start), (name) => usersOf(name).flatMap(namesIn));
    const group = new Set([start, ...[...names].flatMap(usersOf)]);
    for (const clause of group) seen.add(clause);
    groups.push([...group]);
  }
  return groups;
}

function namesUsedBy(component: Component, clause: Clause): readonly string[] {
  const { relation } = clause.head;
  const isRead = clause.kind !== 'send' && readersOf(component).has(relation);
  return [...referencesOf(component, clause), ...(isRead ? [relation] : [])];
}

function onlyLink(subject: Subject, name: string, halves: Halves): Cause {
  const { component } = subject;
  const kind = namesOf(component).get(name)?.kind ?? 'relation';
  const uses = (clause: Clause): boolean => namesUsedBy(component, clause).includes(name);
  const [first, second] = halves.map((half) => {
    const sends = half.filter((clause) => clause.kind === 'send');
    const { head } = sends.find((clause) => isBusy(subject, clause)) ?? at(sends, 0);
    return quoted(subject, head.relation);
  });
  const users = halves[1].filter(uses);
  const clause = users[0] ?? at(component.clauses.filter(uses), 0);
  const atom = atomsOf(clause).find(({ relation }) => relation === name);
  return {
    prevents: 'decouple',
    span: spanIn(subject, clause, atom ?? clause.head),
    reason: `the clauses that send ${first} and those that send ${second} share the ${kind} ${quoted(subject, name)}`,
    ...(kind === 'timer' ? { edit: ownTimerEdit(component.role.name, name, users) } : {}),
  };
}

/** Names the nearest clause that depends on the main input and on another, or else the main input. */
function meetingOfInputs(subject: Subject): readonly Cause[] {
  const { component } = subject;
  const busyFirst = (name: string): number => (busyNames(subject).has(name) ? 0 : 1);
  const [main, ...others] = sortedBy(channelsReadBy(component), busyFirst).slice(0, linksMax);
  if (main === undefined) return [];
  const effectsOfMain = effectsOf(component, main);
  const meetings: { other: string; clause: Clause; distance: number }[] = [];
  for (const other of others) {
    for (const [name, { distance }] of effectsOf(component, other)) {
      const shared = effectsOfMain.get(name);
      if (shared === undefined) continue;
      meetings.push({ other, clause: shared.clause, distance: distance + shared.distance });
    }
  }
  const [nearest] = sortedBy(meetings, ({ distance }) => distance);
  if (nearest !== undefined) {
    const { clause, other } = nearest;
    const reason = `${quoted(subject, clause.head.relation)} depends on both \`${main}\` and \`${other}\`, so one process must receive both`;
    return [{ prevents: 'decouple', span: spanIn(subject, clause, clause.head), reason }];
  }
  const clause = at(readersOf(component).get(main) ?? [], 0);
  const atom = atomsOf(clause).find(({ relation }) => relation === main) ?? clause;
  const reason = `no independent work runs beside the handling of \`${main}\`, so there is no second half`;
  return [{ prevents: 'decouple', span: spanIn(subject, clause, atom), reason }];
}

/**
 * Searches breadth-first for the relations and the sending clauses that depend on a channel. Each
 * comes with the last clause of its shortest path.
 */
function effectsOf(component: Component, channel: string) {
  const effects = new Map<string, { readonly clause: Clause; readonly distance: number }>();
  const queue = [{ name: channel, distance: 1 }];
  for (const { name, distance } of queue) {
    for (const clause of readersOf(component).get(name) ?? []) {
      const effect = clause.kind === 'send' ? clause.id : clause.head.relation;
      if (effects.has(effect)) continue;
      effects.set(effect, { clause, distance });
      queue.push({ name: effect, distance: distance + 1 });
    }
  }
  return effects;
}
