/**
 * Finds the sets of clauses that asymmetric decoupling can move: for each input channel, the
 * smallest set that contains its readers and reads nothing from the other clauses. A batch can
 * carry only relations that are empty in ticks without input, so a persistent relation moves
 * together with all its readers.
 */

import { defined } from '../../../src/base/assert.ts';
import { groupBy, repeatUntilStable } from '../../../src/base/collections.ts';
import { memoized } from '../../../src/base/memoized.ts';
import { hasLattice } from '../../../src/language/analysis/clause-shape.ts';
import { namesOf, referencesOf } from '../../../src/language/analysis/component.ts';
import { eventRelations } from '../../../src/language/analysis/events.ts';
import { type Clause, readsOf } from '../../../src/language/ir/clause.ts';
import type { Channel } from '../../../src/language/ir/program.ts';
import { channelNamed, roleNamed } from '../../../src/language/ir/schema.ts';
import { externalInputs } from '../../../src/optimizer/rewrite/component-view.ts';
import type { Site } from '../../../src/optimizer/rewrite/rule.ts';
import { asComponent, clausesKey, type KnownClause, readersIn } from '../cut.ts';

/** The clauses that a cut moves. */
export type MovedClauses = ReadonlySet<KnownClause>;

/**
 * Returns the distinct movable sets that send enough messages. Memoized, because two rules use it.
 */
export const busyMovableSets: (site: Site) => readonly MovedClauses[] = memoized((site) =>
  busyAmong(site, movableSets(site, new Set())),
);

/**
 * Returns the further movable sets that share replicable state with the staying clauses. Only a cut
 * with barrier rounds can move them.
 */
export function setsSharingState(site: Site): readonly MovedClauses[] {
  const plain = busyMovableSets(site);
  const shareable = replicableNames(site);
  const sharing = shareable.size === 0 ? [] : busyAmong(site, movableSets(site, shareable));
  // A set that can move with everything that it reads is better left whole.
  const fixed = new Set(externalInputs(site.view));
  const isFree = (moved: MovedClauses): boolean =>
    [...moved].every(({ clause }) => readsOf(clause).every((name) => !fixed.has(name)));
  const free = plain.filter(isFree);
  const isWithin = (inner: MovedClauses, outer: MovedClauses): boolean =>
    [...inner].every((each) => outer.has(each));
  return sharing.filter((moved) => !free.some((other) => isWithin(moved, other)));
}

/** Returns the channels without traffic, and the relations that depend on nothing else. */
export const replicableNames: (site: Site) => ReadonlySet<string> = memoized((site) => {
  const component = asComponent(site.view);
  const declared = new Set(site.base.channels.map(({ name }) => name));
  const readers = readersIn(site);
  const isQuiet = (name: string): boolean =>
    (readers.get(name) ?? []).every(({ clause }) => site.rate(clause.id) === 0);
  const names = new Set([
    ...[...readers.keys()].filter((name) => declared.has(name) && isQuiet(name)),
    ...site.view.role.relations.map(({ name }) => name),
  ]);
  repeatUntilStable(names, () => {
    for (const { clause } of site.clauses.filter((each) => !isSend(each))) {
      const isReplicable =
        referencesOf(component, clause).every((name) => names.has(name)) &&
        clause.body.every(({ kind }) => kind !== 'expired');
      if (!isReplicable) names.delete(clause.head.relation);
    }
  });
  return names;
});

function busyAmong(site: Site, sets: Iterable<MovedClauses>): readonly MovedClauses[] {
  const found = new Map<string, MovedClauses>();
  for (const moved of sets) {
    const key = clausesKey(moved);
    const sent = [...moved].filter(({ clause }) => clause.kind === 'send');
    const isBusy = sent.some(({ clause }) => site.rate(clause.id) > 0);
    if (isBusy && !found.has(key)) found.set(key, moved);
  }
  return [...found.values()];
}

/**
 * Yields the closure of the readers of each declared channel, followed by its downstream extension
 * if that is larger. The readers of the `shared` names may stay.
 */
function* movableSets(site: Site, shared: ReadonlySet<string>): Iterable<MovedClauses> {
  const index = indexClauses(site, shared);
  // Generated channels already connect two components, so they do not start a new cut.
  const declared = new Set(site.base.channels.map((channel) => channel.name));
  const sentByClients = new Set(externalInputs(site.view));
  const isFixed = (clause: KnownClause): boolean =>
    index.reads(clause).some((name) => sentByClients.has(name));
  for (const [input, readers] of index.readers) {
    if (!declared.has(input) || shared.has(input)) continue;
    const inside = closure(index, readers);
    if (inside.size === site.clauses.length) continue;
    yield inOrder(site, inside);
    const wider = extendDownstream(index, inside, isFixed);
    if (wider.size > inside.size) yield inOrder(site, wider);
  }
}

function inOrder({ clauses }: Site, inside: MovedClauses): MovedClauses {
  return new Set(clauses.filter((each) => inside.has(each)));
}

/**
 * Extends a set with the readers of its deltas, unless they need a channel that clients send. Given
 * `accepted(x) :- vote(x, x)`, it also moves `votes(x) :- accepted(x)`; otherwise every vote would
 * cost a batch.
 */
function extendDownstream(
  index: ClauseIndex,
  start: MovedClauses,
  isFixed: (clause: KnownClause) => boolean,
): MovedClauses {
  let inside = start;
  for (let before = 0; before < inside.size; ) {
    before = inside.size;
    for (const name of new Set([...inside].map(({ clause }) => clause.head.relation))) {
      const outside = (index.readers.get(name) ?? []).filter((each) => !inside.has(each));
      if (outside.length === 0 || index.shared.has(name)) continue;
      const wider = closure(index, [...inside, ...outside]);
      if (![...wider].some(isFixed)) inside = wider;
    }
  }
  return inside;
}

/** An index of a site's clauses by name. A component may have hundreds of channels. */
interface ClauseIndex {
  readonly reads: (clause: KnownClause) => readonly string[];
  readonly readers: ReadonlyMap<string, readonly KnownClause[]>;
  /** The clauses that derive each relation. */
  readonly derivers: ReadonlyMap<string, readonly KnownClause[]>;
  /** The clauses that send on each channel. */
  readonly senders: ReadonlyMap<string, readonly KnownClause[]>;
  /** Checks whether a relation can be sent as a per-tick delta, so that its readers may stay. */
  readonly isDelta: (relation: string) => boolean;
  /** The names that both components may read, because they are replicated. */
  readonly shared: ReadonlySet<string>;
}

function indexClauses(site: Site, shared: ReadonlySet<string>): ClauseIndex {
  const { view, clauses } = site;
  const component = asComponent(view);
  const reads = ({ clause }: KnownClause): readonly string[] => referencesOf(component, clause);
  const headOf = ({ clause }: KnownClause): string => clause.head.relation;
  const names = namesOf(component);
  const events = eventRelations(component);
  return {
    reads,
    shared,
    readers: readersIn(site),
    derivers: groupBy(
      clauses.filter((each) => !isSend(each)),
      headOf,
    ),
    senders: groupBy(clauses.filter(isSend), headOf),
    isDelta: (name) =>
      names.get(name)?.kind === 'relation' && events.has(name) && !hasLattice(component, name),
  };
}

function isSend({ clause }: KnownClause): boolean {
  return clause.kind === 'send';
}

/**
 * Closes a set of clauses under dependencies. It adds the clauses that derive or read any name in
 * use, except readers of deltas, and the sending clauses that need nothing from outside the set.
 */
function closure(index: ClauseIndex, start: readonly KnownClause[]): MovedClauses {
  const inside = new Set(start);
  const known = new Set<string>();
  const derived = new Set<string>();
  const downstreamSends = new Set<KnownClause>();
  const clausesTiedTo = (name: string): readonly KnownClause[] => {
    const derivers = index.derivers.get(name) ?? [];
    const readers = index.readers.get(name) ?? [];
    const readersMayStay = index.shared.has(name) || (derived.has(name) && index.isDelta(name));
    return readersMayStay ? derivers : [...derivers, ...readers];
  };
  // Each round follows the dependencies of the clauses that the previous round added.
  for (let added = start; added.length > 0; ) {
    const heads = added.filter((each) => !isSend(each)).map(({ clause }) => clause.head.relation);
    const used = [...heads, ...added.flatMap(index.reads)];
    const fresh = new Set(used.filter((name) => !known.has(name)));
    for (const name of fresh) known.add(name);
    for (const name of heads) {
      if (derived.has(name)) continue;
      derived.add(name);
      for (const each of index.readers.get(name) ?? []) if (isSend(each)) downstreamSends.add(each);
    }
    const needed = [...fresh].flatMap(clausesTiedTo);
    const before = inside.size;
    for (const each of needed) inside.add(each);
    // All senders of a channel move together, or both sides could send the same message.
    const isFree = ({ clause }: KnownClause): boolean =>
      (index.senders.get(clause.head.relation) ?? []).every(
        (each) => inside.has(each) || index.reads(each).every((name) => known.has(name)),
      );
    for (const each of [...downstreamSends].filter(isFree)) inside.add(each);
    added = [...inside].slice(before);
  }
  return inside;
}

/** Returns the channel on which a clause sends. */
export function channelOf({ view }: Pick<Site, 'view'>, { head }: Clause): Channel {
  const found = channelNamed(view.program, head.relation);
  return defined(found, 'a sending clause names a declared channel');
}

/** Returns the type of a channel's addresses. A role declared `of` another uses that role's ids. */
export function addressOf(
  { view }: Pick<Site, 'view'>,
  channel: Channel,
): { kind: 'id'; role: string } {
  const to = roleNamed(view.program, channel.to);
  return { kind: 'id', role: to?.of ?? channel.to };
}
