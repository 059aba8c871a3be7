/** What would move with each channel that a part reads: its readers, and all that can't do without them. */

import { namesOf, referencesOf } from '../../../src/analysis/component.ts';
import { eventRelations } from '../../../src/analysis/events.ts';
import { hasLattice } from '../../../src/analysis/shape.ts';
import { groupBy } from '../../../src/base/order.ts';
import { unchangeableInputs } from '../../../src/rewrite/part.ts';
import type { Site } from '../../../src/rewrite/rule.ts';
import { asComponent } from '../conditions.ts';
import { readersIn } from '../readers-in.ts';

type KnownClause = Site['clauses'][number];
export type Moved = ReadonlySet<KnownClause>;

/** The clauses around each channel and timer, in the order of the program, and those with what only they lead to. */
export function* movedSets(site: Site): Iterable<Moved> {
  const uses = usesOf(site);
  // What a rewrite introduced ties two parts together already.
  const declared = new Set(site.base.channels.map((channel) => channel.name));
  const sentByClients = new Set(unchangeableInputs(site.view));
  const isFixed = (clause: KnownClause): boolean =>
    uses.reads(clause).some((name) => sentByClients.has(name));
  for (const [input, readers] of uses.readers) {
    if (!declared.has(input)) continue;
    const inside = closed(uses, readers);
    if (inside.size === site.clauses.length) continue;
    yield inOrder(site, inside);
    const wider = followed(uses, inside, isFixed);
    if (wider.size > inside.size) yield inOrder(site, wider);
  }
}

function inOrder({ clauses }: Site, inside: Moved): Moved {
  return new Set(clauses.filter((each) => inside.has(each)));
}

/**
 * With those clauses besides that follow from news of the set, where they need nothing that clients send. Of `accepted(x) :- vote(x, x)`
 * and `votes(x) :- accepted(x)` the second goes along: to tell the rest of each `accepted` would be a batch for every vote.
 */
function followed(uses: Uses, start: Moved, isFixed: (clause: KnownClause) => boolean): Moved {
  let inside = start;
  for (let before = 0; before < inside.size; ) {
    before = inside.size;
    for (const name of new Set([...inside].map(({ clause }) => clause.head.relation))) {
      const outside = (uses.readers.get(name) ?? []).filter((each) => !inside.has(each));
      if (outside.length === 0) continue;
      const wider = closed(uses, [...inside, ...outside]);
      if (![...wider].some(isFixed)) inside = wider;
    }
  }
  return inside;
}

/** The clauses of a site by the names that they use; a part may have hundreds of channels, each with a few of them. */
interface Uses {
  readonly reads: (clause: KnownClause) => readonly string[];
  readonly readers: ReadonlyMap<string, readonly KnownClause[]>;
  /** By relation. */
  readonly derivers: ReadonlyMap<string, readonly KnownClause[]>;
  /** By channel. */
  readonly senders: ReadonlyMap<string, readonly KnownClause[]>;
  /** The rest can be told of it as the news of a tick, so who reads it may stay. */
  readonly isNews: (relation: string) => boolean;
}

function usesOf(site: Site): Uses {
  const { view, clauses } = site;
  const component = asComponent(view);
  const reads = ({ clause }: KnownClause): readonly string[] => referencesOf(component, clause);
  const headOf = ({ clause }: KnownClause): string => clause.head.relation;
  const names = namesOf(component);
  const events = eventRelations(component);
  return {
    reads,
    readers: readersIn(site),
    derivers: groupBy(
      clauses.filter((each) => !isSend(each)),
      headOf,
    ),
    senders: groupBy(clauses.filter(isSend), headOf),
    isNews: (name) =>
      names.get(name)?.kind === 'relation' && events.has(name) && !hasLattice(component, name),
  };
}

function isSend({ clause }: KnownClause): boolean {
  return clause.kind === 'send';
}

/** With all that the clauses need for themselves, and the messages that need nothing else. */
function closed(uses: Uses, start: readonly KnownClause[]): Moved {
  const inside = new Set(start);
  const known = new Set<string>();
  const derived = new Set<string>();
  const followers = new Set<KnownClause>();
  for (let added = start; added.length > 0; ) {
    const heads = added.filter((each) => !isSend(each)).map(({ clause }) => clause.head.relation);
    const fresh = new Set([...heads, ...added.flatMap(uses.reads)].filter((n) => !known.has(n)));
    for (const name of fresh) known.add(name);
    for (const name of heads) {
      if (derived.has(name)) continue;
      derived.add(name);
      for (const each of uses.readers.get(name) ?? []) if (isSend(each)) followers.add(each);
    }
    const needed = [...fresh].flatMap((name) => [
      ...(uses.derivers.get(name) ?? []),
      ...(derived.has(name) && uses.isNews(name) ? [] : (uses.readers.get(name) ?? [])),
    ]);
    const before = inside.size;
    for (const each of needed) inside.add(each);
    // A channel follows whole: two parts that send it could send one message twice.
    const isFree = ({ clause }: KnownClause): boolean =>
      (uses.senders.get(clause.head.relation) ?? []).every(
        (each) => inside.has(each) || uses.reads(each).every((name) => known.has(name)),
      );
    for (const each of [...followers].filter(isFree)) inside.add(each);
    added = [...inside].slice(before);
  }
  return inside;
}
