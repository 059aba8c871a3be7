/**
 * The matcher of `decouple/state-machine`, and the clauses that it generates.
 *
 * The staying component receives all messages and sends what the moved one needs from each tick as
 * one numbered batch. There are no acknowledgements, because all inputs of the moved component lag
 * equally.
 */

import { groupBy } from '../../../src/base/collections.ts';
import { reachable } from '../../../src/base/graph.ts';
import { hasLattice } from '../../../src/language/analysis/clause-shape.ts';
import { type Component, namesOf, referencesOf } from '../../../src/language/analysis/component.ts';
import { eventRelations } from '../../../src/language/analysis/events.ts';
import {
  binary,
  holds,
  is,
  lacks,
  next,
  persistWhile,
  sendToSelf,
  variables,
} from '../../../src/language/ir/build.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { variable } from '../../../src/language/ir/expression.ts';
import type { Channel, Relation } from '../../../src/language/ir/program.ts';
import { renameRelations } from '../../../src/language/ir/rename.ts';
import {
  type Construction,
  drafterFor,
  type Fresh,
  type Proposal,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import type { StreamNames as StreamWitness } from '../../../src/proof/certify/witness.ts';
import type { MovedClauses } from '../../shared/batching/match.ts';
import {
  receiverClauses,
  type Stream,
  type StreamNames,
  senderClauses,
  streamChannels,
  streamNames,
  streamRelations,
  streamWitness,
} from '../../shared/batching/stream.ts';
import {
  asComponent,
  clausesKey,
  forwardsOf,
  type KnownClause,
  readersIn,
  readsGeneratedChannel,
  relation,
} from '../../shared/cut.ts';

/**
 * For each busy output channel, proposes the smallest set of clauses that sends it and that the
 * other clauses do not depend on. A batch can carry only relations that are empty in ticks without
 * input, so a persistent relation moves together with all its readers.
 */
export function* stateMachineCuts(site: Site): Iterable<Proposal> {
  const component = asComponent(site.view);
  // Skip components that read a generated channel, such as batches. Another hop would not help.
  if (readsGeneratedChannel(site)) return;
  const derivers = groupBy(site.clauses, ({ clause }) => clause.head.relation);
  const companions = companionsIn(site, component, derivers);
  const found = new Set<string>();
  for (const { name } of site.base.channels) {
    const start = derivers.get(name) ?? [];
    if (!start.some(({ clause }) => site.rate(clause.id) > 0)) continue;
    const inside = reachable(start, companions);
    const moved = new Set(site.clauses.filter((each) => inside.has(each)));
    const key = clausesKey(moved);
    if (moved.size === site.clauses.length || found.has(key)) continue;
    // A stateless component needs no batches: `decouple/functional` moves it.
    if (![...moved].some(({ clause }) => clause.kind === 'next')) continue;
    found.add(key);
    yield proposalOf(site, component, moved);
  }
}

/**
 * Returns a function from a clause to the clauses that must move with it: the readers of its head,
 * the clauses with the same head, and those that derive inputs which cannot be batched.
 */
function companionsIn(
  site: Site,
  component: Component,
  derivers: ReadonlyMap<string, Site['clauses']>,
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
    const headReaders = isState(relation) ? readers.get(relation) : undefined;
    const neededDerivers = [relation, ...kept].flatMap((name) => derivers.get(name) ?? []);
    return [...(headReaders ?? []), ...neededDerivers];
  };
}

function proposalOf(site: Site, component: Component, moved: MovedClauses): Proposal {
  const spec = specOf(site, component, moved);
  const key = `sequenced ${clausesKey(moved)}`;
  const built = site.construct(key, (fresh) => buildFollower(spec, fresh));
  const draft = drafterFor(site);
  const sent = spec.moved.flatMap(({ kind, head }) => (kind === 'send' ? [head.relation] : []));
  const inputs = spec.inputs.map(({ name }) => name);
  const quoted = (list: readonly string[]): string =>
    [...new Set(list)].map((name) => `\`${name}\``).join(', ');
  return {
    kind: 'decouple',
    stay: [...site.clauses.filter((each) => !moved.has(each)), ...built.senders.map(draft)],
    move: built.move.map(draft),
    relayed: [],
    forwards: forwardsOf(built),
    protocol: { kind: 'protocol', keys: {}, barrier: null, stream: built.witness },
    summary: `sends ${quoted(sent)} from a process that gets ${quoted(inputs)} in batches`,
  };
}

function specOf({ view }: Site, component: Component, moved: MovedClauses): FollowerSpec {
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
    role: view.component.role,
    inputs: visible.filter(({ name }) => read.has(name)),
    moved: clauses,
  };
}

export interface FollowerSpec {
  readonly role: string;
  /** The relations, channels and timers that the moved clauses read but do not derive. */
  readonly inputs: readonly Pick<Relation | Channel, 'name' | 'columns' | 'dependencies'>[];
  readonly moved: readonly Clause[];
}

export interface Follower extends Construction {
  /** Clauses added to the staying component. */
  readonly senders: readonly Clause[];
  readonly move: readonly Clause[];
  readonly witness: StreamWitness;
}

/**
 * Generates an unacknowledged batch stream from the staying to the moved component, and rewrites
 * the moved clauses to read the batch being applied.
 */
function buildFollower({ role, inputs, moved }: FollowerSpec, fresh: Fresh): Follower {
  const crossings = inputs.map(({ name, columns, dependencies }) => {
    const taken = { ...relation(fresh(`${name}Taken`), columns), dependencies };
    return { of: name, delta: name, relation: taken };
  });
  const stream: Stream = { role, key: [], crossings };
  const names = streamNames(stream, fresh);
  const senders = [...senderClauses(names), ...lastBatchClauses(names)];
  const receivers = [...receiverClauses(stream, names), wakeUpClause(names)];
  const reads = new Map(crossings.map((each) => [each.delta, each.relation.name]));
  const none = new Map<string, string>();
  return {
    relations: [...streamRelations(stream, names), ...crossings.map((each) => each.relation)],
    channels: streamChannels(stream, names),
    measured: [...senders, ...receivers],
    witness: streamWitness(stream, names),
    senders,
    move: [
      ...receivers,
      ...moved.map((each) => renameRelations(each, { reads, disk: none, heads: none })),
    ],
  };
}

/** Wakes the receiver up if a further batch is complete. */
function wakeUpClause({ wakeUp, taking, complete }: StreamNames): Clause {
  const [b, c] = [variable('b'), variable('c')];
  return sendToSelf(wakeUp, [], [holds(taking, [b]), holds(complete, [c]), is(binary(b, '!=', c))]);
}

/** Keeps the number of the last batch. Without acknowledgements, the numbering never restarts. */
function lastBatchClauses({ crosses, opens, last }: StreamNames): readonly Clause[] {
  const b = variables(['b']);
  return [next(last, b, [holds(opens, b)]), persistWhile(last, b, lacks(crosses, []))];
}
