/**
 * Where state-machine decoupling proposes to cut: for each channel that a role sends, the fewest clauses that say it and
 * that the rest can do without. What they read of the rest must be empty in ticks without input, so a relation that is
 * kept is taken along, with all that read it.
 */

import {
  type Component,
  channelsReadBy,
  namesOf,
  referencesOf,
} from '../../../src/analysis/component.ts';
import { eventRelations } from '../../../src/analysis/events.ts';
import { hasLattice } from '../../../src/analysis/shape.ts';
import { reachable } from '../../../src/base/graph.ts';
import { groupBy } from '../../../src/base/order.ts';
import type { Clause } from '../../../src/ir/clause.ts';
import { type DraftClause, type Proposal, RATE_MIN, type Site } from '../../../src/rewrite/rule.ts';
import { forwardsOf } from '../../shared/batching/cuts.ts';
import type { Moved } from '../../shared/batching/moved-sets.ts';
import { asComponent } from '../../shared/conditions.ts';
import { readersIn } from '../../shared/readers-in.ts';
import { type SequencedParts, sequencedParts } from './sequenced.ts';

type KnownClause = Site['clauses'][number];

export function* sequencedCuts(site: Site): Iterable<Proposal> {
  const component = asComponent(site.view);
  const declared = new Set(site.base.channels.map((channel) => channel.name));
  // A part that reads batches has nothing that one more hop would take off it.
  if ([...channelsReadBy(component)].some((name) => !declared.has(name))) return;
  const makers = groupBy(site.clauses, ({ clause }) => clause.head.relation);
  const companions = companionsIn(site, component, makers);
  const found = new Set<string>();
  for (const { name } of site.base.channels) {
    const start = makers.get(name) ?? [];
    if (!start.some(({ clause }) => site.rate(clause.id) >= RATE_MIN)) continue;
    const inside = reachable(start, companions);
    const moved = new Set(site.clauses.filter((each) => inside.has(each)));
    const key = [...moved].map((each) => each.id).join();
    if (moved.size === site.clauses.length || found.has(key)) continue;
    // What keeps nothing can leave by itself, fact by fact (`decouple/functional`).
    if (![...moved].some(({ clause }) => clause.kind === 'next')) continue;
    found.add(key);
    yield proposalOf(site, component, moved);
  }
}

/** By clause, those that go where it goes: they read what it derives, derive what it needs at hand, or send what it sends. */
function companionsIn(
  site: Site,
  component: Component,
  makers: ReadonlyMap<string, Site['clauses']>,
): (each: KnownClause) => Site['clauses'] {
  const events = eventRelations(component);
  const names = namesOf(component);
  const readers = readersIn(site);
  const isState = (name: string): boolean => names.get(name)?.kind === 'relation';
  const crosses = (name: string): boolean =>
    !isState(name) || (events.has(name) && !hasLattice(component, name));
  return ({ clause }) => {
    const { relation } = clause.head;
    const kept = referencesOf(component, clause).filter((name) => !crosses(name));
    return [
      ...(isState(relation) ? (readers.get(relation) ?? []) : []),
      ...[relation, ...kept].flatMap((name) => makers.get(name) ?? []),
    ];
  };
}

function proposalOf(site: Site, component: Component, moved: Moved): Proposal {
  const parts = partsOf(site, component, moved);
  const key = `sequenced ${[...moved].map((each) => each.id).join()}`;
  const made = site.construct(key, (fresh) => sequencedParts(parts, fresh));
  const known = new Map(site.clauses.map((each) => [each.clause, each]));
  const draft = (clause: Clause): DraftClause => known.get(clause) ?? site.draft(clause);
  const sent = parts.moved.flatMap(({ kind, head }) => (kind === 'send' ? [head.relation] : []));
  const quoted = (list: readonly string[]): string =>
    [...new Set(list)].map((name) => `\`${name}\``).join(', ');
  return {
    kind: 'decouple',
    stay: [...site.clauses.filter((each) => !moved.has(each)), ...made.senders.map(draft)],
    move: made.move.map(draft),
    relayed: [],
    forwards: forwardsOf(made),
    summary: `sends ${quoted(sent)} from a process that gets ${quoted(parts.inputs.map(({ name }) => name))} in batches`,
  };
}

function partsOf({ view }: Site, component: Component, moved: Moved): SequencedParts {
  const clauses = [...moved].map(({ clause }) => clause);
  const derived = new Set(clauses.map(({ head }) => head.relation));
  const read = new Set(clauses.flatMap((clause) => referencesOf(component, clause)));
  const { relations, timers } = view.role;
  const visible = [
    ...relations.filter(({ name }) => !derived.has(name)),
    ...view.program.channels,
    ...timers.map(({ name }) => ({ name, columns: [], dependencies: [] })),
  ];
  return {
    role: view.part.role,
    inputs: visible.filter(({ name }) => read.has(name)),
    moved: clauses,
  };
}
