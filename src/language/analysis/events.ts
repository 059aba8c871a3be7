/**
 * Analyzes ticks without input. A relation has an existence dependency, and is called an event, if
 * it is empty in every such tick. It has a no-change dependency if it keeps its contents.
 *
 * Events also determine when a clause sends. A clause with an event in its body sends in every tick
 * in which the body holds. Any other clause sends only when its body becomes true. A persistent
 * relation is not an event: with `acks(x) :+ acks(x)`, the clause `cert@c(x) :~ acks(x)` sends
 * once.
 *
 * A guard that is itself state can change a relation without input. With `g(x) :- r(x), full()`,
 * the clause `r(x) :+ r(x), !g(x)` deletes a fact one tick after `g` starts to hold.
 */

import { groupBy, groupByEach } from '../../base/collections.ts';
import { memoized } from '../../base/memoized.ts';
import type { Clause } from '../ir/clause.ts';
import { isPositive, persistenceOf, requiredReads } from './clause-shape.ts';
import {
  type Component,
  componentOfRole,
  derivations,
  interfaceOf,
  type Read,
  readsOf,
  sentBy,
} from './component.ts';
import { conjunction, type Finding, fails, HOLDS, type Reason, reason } from './finding.ts';

/**
 * For each reference and head, checks that it is empty in every tick in which all inputs are empty.
 */
export const existence: (component: Component) => ReadonlyMap<string, Finding> =
  memoized(computeExistence);

function computeExistence(component: Component): ReadonlyMap<string, Finding> {
  const { references, heads, inputs } = interfaceOf(component);
  const found = new Map<string, Finding>();
  const derived = derivations(component);
  for (const name of inputs) if (!derived.has(name)) found.set(name, HOLDS);
  const candidates = new Set([...references, ...derived.keys()].filter((name) => !found.has(name)));
  for (const name of candidates) {
    const failure = carriesOver(component, name, derived.get(name) ?? []);
    if (failure !== null) found.set(name, failure);
  }
  refuteWithoutEvent(component, candidates, found);
  for (const name of candidates) if (!found.has(name)) found.set(name, HOLDS);
  const sends = groupBy(
    component.clauses.filter(({ kind }) => kind === 'send'),
    ({ head }) => head.relation,
  );
  for (const name of heads) {
    if (!found.has(name)) found.set(name, sendsOnEvents(component, sends.get(name) ?? [], found));
  }
  return found;
}

/** Returns the names that can hold facts only in a tick with an input. */
export function eventRelations(component: Component): ReadonlySet<string> {
  const holding = [...existence(component)].filter(([, found]) => found.kind === 'holds');
  return new Set(holding.map(([name]) => name));
}

/** Returns the event relations of the whole role, whose inputs are channels and timers. */
export function roleEvents(component: Component): ReadonlySet<string> {
  return eventsOfRole(componentOfRole(component.program, component.role.name));
}

const eventsOfRole: (whole: Component) => ReadonlySet<string> = memoized(eventRelations);

/**
 * Checks whether the body contains an event. Such a clause sends in every tick in which it holds.
 */
export function eventClause(component: Component, clause: Clause): boolean {
  const events = roleEvents(component);
  return requiredReads(component, clause).some((read) => isEvent(read, events));
}

function isEvent(read: Read, events: ReadonlySet<string>): boolean {
  return read.mode === 'expired' || events.has(read.relation);
}

/** Checks that a read finds nothing in a tick without input, given the results of `existence`. */
function isEmptyWithoutInput(read: Read, exists: ReadonlyMap<string, Finding>): boolean {
  return read.mode === 'expired' || exists.get(read.relation)?.kind === 'holds';
}

/** Checks that a clause derives nothing in a tick without input. */
export function needsInput(
  component: Component,
  clause: Clause,
  exists: ReadonlyMap<string, Finding>,
): boolean {
  return requiredReads(component, clause).some((read) => isEmptyWithoutInput(read, exists));
}

/**
 * Returns a failure if the relation has a next-tick clause or an initial fact, and null otherwise.
 */
function carriesOver(
  component: Component,
  name: string,
  clauses: readonly Clause[],
): Finding | null {
  const next = clauses.find((clause) => clause.kind === 'next');
  if (next !== undefined) {
    return fails(
      reason('next-tick', next.id, [name], `\`${name}\` is carried over from the previous tick`),
    );
  }
  if (component.role.initial.some((fact) => fact.relation === name)) {
    return fails(reason('initial-fact', null, [name], `\`${name}\` has initial facts`));
  }
  return null;
}

/**
 * Computes a greatest fixpoint. A clause with no event left in its body removes its head from the
 * candidates, and the readers of that head are checked again.
 */
function refuteWithoutEvent(
  component: Component,
  candidates: ReadonlySet<string>,
  found: Map<string, Finding>,
): void {
  const now = component.clauses.filter((clause) => clause.kind === 'now');
  const readers = groupByEach(now, (clause) =>
    requiredReads(component, clause).map((read) => read.relation),
  );
  const isRefuted = (name: string): boolean => {
    const finding = found.get(name);
    return finding !== undefined && finding.kind !== 'holds';
  };
  const work = [...now];
  for (let clause = work.pop(); clause !== undefined; clause = work.pop()) {
    const name = clause.head.relation;
    if (!candidates.has(name) || isRefuted(name)) continue;
    const events = requiredReads(component, clause).filter(
      (read) => read.mode === 'expired' || !isRefuted(read.relation),
    );
    if (events.length > 0) continue;
    found.set(name, fails(noEventReason(component, clause)));
    work.push(...(readers.get(name) ?? []));
  }
}

function noEventReason(component: Component, clause: Clause): Reason {
  const relations = readsOf(component, clause).map((read) => read.relation);
  const text = `\`${clause.head.relation}\` can be derived without an input in the same tick`;
  return reason('no-event', clause.id, [clause.head.relation, ...relations], text);
}

/** Checks that each of `sends`, the clauses that send on one channel, has an event in its body. */
function sendsOnEvents(
  component: Component,
  sends: readonly Clause[],
  found: ReadonlyMap<string, Finding>,
): Finding {
  const without = sends.filter((clause) => !needsInput(component, clause, found));
  return conjunction(without.map((clause) => fails(noEventReason(component, clause))));
}

/**
 * For each relation, checks that a tick without input leaves it unchanged. Relations with an
 * existence dependency are omitted, because they are empty in such a tick.
 */
export function noChange(component: Component): ReadonlyMap<string, Finding> {
  const exists = existence(component);
  const derived = derivations(component);
  const found = new Map<string, Finding>();
  const names = [...exists.keys()].filter((name) => exists.get(name)?.kind !== 'holds');
  const states = names.filter((name) => derived.has(name) || isState(component, name));
  for (const name of states) {
    const clauses = derived.get(name) ?? [];
    const alone = conjunction(clauses.map((clause) => unchanged(component, clause, exists)));
    found.set(
      name,
      alone.kind === 'fails' ? alone : conjunction([alone, checkPersisted(name, clauses)]),
    );
  }
  propagateChange(component, derived, exists, found);
  return found;
}

function isState(component: Component, name: string): boolean {
  return component.role.relations.some((relation) => relation.name === name);
}

/** Fails for a relation such as `l(x) :+ put(x)`, whose facts hold for a single tick. */
function checkPersisted(name: string, clauses: readonly Clause[]): Finding {
  const next = clauses.find((clause) => clause.kind === 'next');
  if (next === undefined || clauses.some((clause) => persistenceOf(clause) !== null)) return HOLDS;
  return fails(reason('ephemeral', next.id, [name], `\`${name}\` is not persisted`));
}

/** Checks that one clause by itself does not change its head in a tick without input. */
function unchanged(
  component: Component,
  clause: Clause,
  exists: ReadonlyMap<string, Finding>,
): Finding {
  if (clause.kind !== 'next' || needsInput(component, clause, exists)) return HOLDS;
  const keeping = persistenceOf(clause);
  const name = clause.head.relation;
  if (keeping?.kind === 'exact') return HOLDS;
  if (keeping === null) {
    const text = `\`${name}\` gets new facts in ticks without input`;
    return fails(reason('next-tick', clause.id, [name], text));
  }
  const guards = readsOf(component, clause).filter((read) => read.relation !== name);
  if (guards.every((read) => !isPositive(read) && isEmptyWithoutInput(read, exists))) return HOLDS;
  const text = `\`${name}\` may lose facts in a tick without input`;
  return fails(reason('forgets', clause.id, [name], text));
}

/** Propagates failures to the relations derived from them in the same tick. */
function propagateChange(
  component: Component,
  derived: ReadonlyMap<string, readonly Clause[]>,
  exists: ReadonlyMap<string, Finding>,
  found: Map<string, Finding>,
): void {
  const withoutEvent = [...derived.values()]
    .flat()
    .filter((clause) => clause.kind === 'now' && !needsInput(component, clause, exists));
  const readers = groupByEach(withoutEvent, (clause) =>
    readsOf(component, clause).map((read) => read.relation),
  );
  const work = [...found.keys()];
  for (let name = work.pop(); name !== undefined; name = work.pop()) {
    const finding = found.get(name);
    if (finding === undefined || finding.kind === 'holds') continue;
    for (const { head } of readers.get(name) ?? []) {
      if (found.get(head.relation)?.kind !== 'holds') continue;
      found.set(head.relation, finding);
      work.push(head.relation);
    }
  }
}

/**
 * Checks that a component is a state machine: in a tick without input, each reference is empty or
 * unchanged, and each output is empty. Only such a component can take its inputs in batches with
 * empty ticks between them.
 *
 * `n(k + 1) :+ n(k)` is not a state machine, because it counts the empty ticks. Neither is
 * `alarm@c() :~ !seen(_)`, which sends without input.
 */
export function stateMachine(component: Component): Finding {
  const exists = existence(component);
  const unchanged = noChange(component);
  const { references, outputs } = interfaceOf(component);
  const sent = new Set(sentBy(component));
  const read = references.map((name) => unchanged.get(name) ?? HOLDS);
  const produced = outputs.map((name) => {
    const found = exists.get(name) ?? HOLDS;
    if (found.kind === 'holds') return HOLDS;
    const how = sent.has(name) ? 'sent' : 'derived';
    const text = `\`${name}\` can be ${how} in a tick without input`;
    const clause = found.kind === 'fails' ? (found.reasons[0]?.clause ?? null) : null;
    return fails(reason('no-event', clause, [name], text));
  });
  return conjunction([...read, ...produced]);
}
