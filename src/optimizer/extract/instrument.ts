/**
 * Instruments the base program to observe every candidate forward. One profiling run then gives the
 * message rate, size and key distribution of each forward, whichever plan is chosen later.
 *
 * Observations are sent to the clients, which ignore them, so the observed processes take no extra
 * ticks.
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { holds, now, plain, volatile } from '../../language/ir/build.ts';
import { atomOf, type Clause, type HeadArgument, type Literal } from '../../language/ir/clause.ts';
import { type Expression, int, variable } from '../../language/ir/expression.ts';
import { keyColumn } from '../../language/ir/partition-key.ts';
import type { Channel, Program, Relation, Role } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { typeOf } from '../../language/ir/typing.ts';
import type { Introduced } from '../rewrite/component-view.ts';
import type { Match } from '../rewrite/rule.ts';
import type { ConstructionInfo, ForwardInfo } from '../rewrite/space.ts';

/**
 * Adds observers for the forwards, constructions and function keys. A program without clients has
 * no workload and is returned unchanged.
 *
 * `forwards` must be in order of creation, because a later one may read an earlier one or the
 * relation that persists its facts.
 */
export function instrument(
  base: Program,
  forwards: readonly ForwardInfo[],
  constructions: readonly ConstructionInfo[],
  introduced: Introduced,
  keys: readonly KeyInfo[] = [],
): Program {
  const client = base.roles.find((role) => role.external)?.name;
  if (client === undefined) return base;
  const observations = [
    ...forwards.map((info) => observeForward(info, introduced, client)),
    ...constructions.map((info) => observeConstruction(info, base, introduced, client)),
    ...keys.map((info) => observeKey(info, base, introduced, client)),
  ];
  const roles = base.roles.map((role): Role => {
    const own = observations.filter((each) => each.role === role.name);
    return {
      ...role,
      relations: distinct([...role.relations, ...own.flatMap((each) => each.relations)]),
      clauses: [...role.clauses, ...own.flatMap((each) => each.clauses)],
    };
  });
  const channels = observations.flatMap((each) => each.channels);
  return { ...base, roles, channels: [...base.channels, ...channels] };
}

/**
 * Removes duplicates, which arise when one construction reads a relation that another introduced.
 */
function distinct(relations: readonly Relation[]): readonly Relation[] {
  return [...new Map(relations.map((relation) => [relation.name, relation])).values()];
}

/**
 * Returns the channel name under which a forward is profiled. It contains a space, so it cannot
 * clash with a program's names.
 */
export function observedChannel(forward: string): string {
  return `observed ${forward}`;
}

/** A function of a channel's columns that some plan uses as a partitioning key. */
export interface KeyInfo {
  readonly role: string;
  readonly channel: string;
  readonly of: Expression;
}

/** Returns the channel name under which a function key is profiled. The key is the last column. */
export function observedKey(channel: string, of: Expression): string {
  return observedChannel(`${channel} by ${canonicalJson(of)}`);
}

/** Returns the distinct functions that any plan in the space uses as a channel's key. */
export function functionKeys(
  applications: Iterable<{ readonly match: Match }>,
): readonly KeyInfo[] {
  const found = new Map<string, KeyInfo>();
  for (const { match } of applications) {
    if (match.proposal.kind !== 'partition') continue;
    const { program, role } = match.site;
    for (const [channel, key] of Object.entries(match.proposal.policy)) {
      if (!program.channels.some((each) => each.name === channel)) continue;
      for (const of of key) {
        if (typeof of === 'number') continue;
        found.set(observedKey(channel, of), { role: role.name, channel, of });
      }
    }
  }
  return [...found.values()];
}

interface Observation {
  readonly role: string;
  readonly relations: readonly Relation[];
  readonly clauses: readonly Clause[];
  readonly channels: readonly Channel[];
}

/**
 * Derives the forward as a relation, which later forwards can read, and sends each of its facts.
 */
function observeForward(info: ForwardInfo, introduced: Introduced, client: string): Observation {
  const { forward, role, clause } = info;
  const { name } = forward;
  const forwarded = defined(introduced.channels.get(name), 'every forward is a channel');
  const { columns, dependencies } = forwarded;
  const values = forward.columns.map(variable);
  const kept = introduced.relations.get(`${name}Kept`);
  const read = clause.body
    .flatMap(relationsReadBy)
    .flatMap((each) => introduced.relations.get(each) ?? []);
  return {
    role,
    relations: [
      { name, columns, dependencies, durable: false },
      ...read,
      ...(kept === undefined ? [] : [kept]),
    ],
    clauses: [
      now(name, values.map(plain), clause.body, `${name}Holds`),
      observer(name, observedChannel(name), values, holds(name, values)),
      ...(kept === undefined ? [] : persistClauses(kept.name, name, values)),
    ],
    channels: [toObservedChannel(forwarded, client)],
  };
}

/**
 * Sends the key of each received message. All columns are included, so that two messages with the
 * same key in one tick stay distinct.
 */
function observeKey(
  { role, channel, of }: KeyInfo,
  base: Program,
  introduced: Introduced,
  client: string,
): Observation {
  const declared = introduced.channels.get(channel) ?? channelNamed(base, channel);
  const received = defined(declared, 'every key belongs to a declared channel');
  const name = observedKey(channel, of);
  const owner = defined(roleNamed(base, role), 'every component belongs to a role');
  const types = new Map(received.columns.map((column, index) => [`#${index}`, column.type]));
  const type = defined(typeOf(of, { program: base, role: owner, types }), 'keys are typed');
  const args = received.columns.map((_, index) => keyColumn(index));
  const clause = observer(name, name, [...args, of], holds(channel, args));
  const columns = [...received.columns, { name: 'key', type }];
  const sent = { ...received, name, columns, from: role, to: client, dependencies: [], route: [] };
  return { role, relations: [], clauses: [clause], channels: [sent] };
}

/** Returns the clause `channel@0(values) :~ source`, which reports to the first client. */
function observer(
  id: string,
  channel: string,
  values: readonly Expression[],
  source: Literal,
): Clause {
  const head = { relation: channel, args: values.map(plain), destination: int(0) };
  return { id, kind: 'send', head, body: [source], written: 'clause' };
}

function toObservedChannel(channel: Channel, client: string): Channel {
  return { ...channel, name: observedChannel(channel.name), to: client };
}

/**
 * Observes the clauses that a construction adds, as if both components ran on one process without
 * delay: the construction's channels become relations.
 *
 * Facts for the program's own relations or for the next tick go to shadow relations that nothing
 * reads, so the program behaves as before. As a result no message is held back, and the work of
 * holding one is not counted.
 */
function observeConstruction(
  { role, clauses }: ConstructionInfo,
  base: Program,
  introduced: Introduced,
  client: string,
): Observation {
  const relations = new Map<string, Relation>();
  const observers: Clause[] = [];
  const channels = new Map<string, Channel>();
  const owner = roleNamed(base, role);
  const declare = (name: string, like: string): void => {
    const found =
      introduced.relations.get(like) ??
      introduced.channels.get(like) ??
      owner?.relations.find((each) => each.name === like);
    const { columns } = defined(found, 'a construction declares what it introduces');
    relations.set(name, volatile(name, columns));
  };
  for (const clause of clauses) {
    const { id, kind, head } = clause;
    for (const name of [...clause.body, ...head.args].flatMap(relationsReadBy)) {
      if (introduced.relations.has(name) || introduced.channels.has(name)) declare(name, name);
    }
    if (kind === 'next' && readsOwnHead(clause)) continue;
    if (kind === 'send') {
      const channel = defined(
        introduced.channels.get(head.relation),
        'a construction sends only on introduced channels',
      );
      declare(head.relation, head.relation);
      channels.set(channel.name, toObservedChannel(channel, client));
      observers.push(
        { ...clause, id: `${id}Holds`, kind: 'now', head: { ...head, destination: null } },
        {
          ...clause,
          head: { ...head, relation: observedChannel(head.relation), destination: int(0) },
        },
      );
      continue;
    }
    const isOwn = kind === 'now' && introduced.relations.has(head.relation);
    const shadow = isOwn ? head.relation : `observed ${id}`;
    declare(shadow, head.relation);
    observers.push({ ...clause, kind: 'now', head: { ...head, relation: shadow } });
  }
  return {
    role,
    relations: [...relations.values()],
    clauses: observers,
    channels: [...channels.values()],
  };
}

function relationsReadBy(element: Literal | HeadArgument): readonly string[] {
  if (element.kind === 'aggregate')
    return element.fallback === null ? [] : [element.fallback.over.relation];
  if (element.kind === 'plain' || element.kind === 'index') return [];
  const atom = atomOf(element);
  return atom === null ? [] : [atom.relation];
}

function readsOwnHead({ head, body }: Clause): boolean {
  return body.some((literal) => atomOf(literal)?.relation === head.relation);
}

/**
 * Returns the clauses `kept :- forward` and `kept :+ kept`, with the ids that they have in the
 * moved component.
 */
function persistClauses(
  kept: string,
  forward: string,
  values: readonly Expression[],
): readonly Clause[] {
  const arrives = now(kept, values.map(plain), [holds(forward, values)], `${kept}Arrives`);
  const body = [holds(kept, values)];
  return [arrives, { ...arrives, id: `${kept}Stays`, kind: 'next', body, written: 'persist' }];
}
