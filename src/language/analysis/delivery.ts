/**
 * The delivery guarantees of each channel, and the analysis of whether its receiver can observe a
 * duplicate message.
 *
 * A counter observes duplicates: in `n(k + 1) :+ n(k), v(_)`, every copy counts. A receiver does
 * not observe them if it persists the fact, or if it only maps the fact to messages that may
 * themselves be duplicated.
 */

import { type Clause, isPersist } from '../ir/clause.ts';
import type { Channel, Program } from '../ir/program.ts';
import { channelNamed, isExternal, roleNamed } from '../ir/schema.ts';
import {
  type Component,
  componentOfRole,
  derivations,
  isDurable,
  namesOf,
  readersOf,
  readsOf,
} from './component.ts';
import {
  closure,
  type Dependencies,
  equationsOf,
  inferDependencies,
  termsOf,
} from './dependencies/inference.ts';
import { roleEvents } from './events.ts';
import { conjunction, type Finding, fails, HOLDS, reason } from './finding.ts';
import { functionalClause } from './functional.ts';
import { garbageCollections } from './garbage-collection.ts';

export interface Delivery {
  readonly channel: string;
  readonly from: string;
  readonly to: string;
  readonly order: 'per-sender' | 'none';
  readonly mayBeLost: boolean;
  readonly mayBeRepeated: boolean;
  /** Whether clients receive the channel, so that its messages are part of histories. */
  readonly clientVisible: boolean;
  /** Whether clients send on the channel, so that a plan cannot redirect it. */
  readonly clientSent: boolean;
  readonly duplicateInsensitive: Finding;
}

export function deliveries(program: Program): readonly Delivery[] {
  return program.channels.map((channel) => ({
    channel: channel.name,
    from: channel.from,
    to: channel.to,
    order: channel.flags.ordered ? 'per-sender' : 'none',
    mayBeLost: channel.flags.lossy,
    mayBeRepeated: channel.flags.duplicating,
    clientVisible: isExternal(program, channel.to),
    clientSent: isExternal(program, channel.from),
    duplicateInsensitive: duplicateInsensitive(program, channel),
  }));
}

/** Checks that a duplicate message has no effect other than duplicate outputs. */
export function duplicateInsensitive(program: Program, channel: Channel): Finding {
  return absorbedByChannel(program, channel, new Set());
}

/** The relations and channels that one depth-first traversal has already checked. */
type Visited = Set<string>;

function absorbedByChannel(program: Program, channel: Channel, visited: Visited): Finding {
  const key = `/${channel.name}`;
  if (visited.has(key)) return HOLDS;
  visited.add(key);
  const receiver = roleNamed(program, channel.to);
  if (receiver === undefined) return HOLDS;
  if (receiver.external) {
    if (!channel.flags.bag) return HOLDS;
    const text = `clients count duplicates of \`${channel.name}\`, because it is a \`bag\``;
    return fails(reason('duplicate-visible', null, [channel.name], text));
  }
  return absorbedByReaders(componentOfRole(program, receiver.name), channel.name, visited);
}

/** Checks that the readers of a relation absorb a fact that holds again in a later tick. */
function absorbedByReaders(component: Component, relation: string, visited: Visited): Finding {
  const key = `${component.role.name}/${relation}`;
  if (visited.has(key)) return HOLDS;
  visited.add(key);
  const readers = readersOf(component).get(relation) ?? [];
  return conjunction(
    readers.map((clause) => absorbedByClause(component, clause, relation, visited)),
  );
}

function absorbedByClause(
  component: Component,
  clause: Clause,
  relation: string,
  visited: Visited,
): Finding {
  if (functionalClause(component, clause).kind !== 'holds') {
    const text = `\`${relation}\` is read together with facts that may change before a duplicate arrives`;
    return fails(reason('not-idempotent', clause.id, [relation], text));
  }
  const head = clause.head.relation;
  if (clause.kind === 'send') {
    const channel = channelNamed(component.program, head);
    if (channel === undefined) return HOLDS;
    // On a `bag` channel to clients, duplicates that the program sends are observable even if the
    // network may also duplicate. So `duplicating` only excuses internal channels.
    if (channel.flags.duplicating && !isExternal(component.program, channel.to)) return HOLDS;
    return absorbedByChannel(component.program, channel, visited);
  }
  if (derivations(component).get(head)?.some(isPersist)) {
    return absorbedAfterRestart(component, clause, visited);
  }
  const collections = garbageCollections(component).filter((each) => each.relation === head);
  if (collections.length === 0) return absorbedByReaders(component, head, visited);
  const deletions = conjunction(
    collections.map((each) => {
      if (each.finding.kind !== 'fails') return each.finding;
      const text = `\`${head}\` deletes the fact, and then treats a duplicate as a new fact`;
      return fails(reason('forgets', each.clause.id, [head], text));
    }),
  );
  if (deletions.kind === 'fails') return deletions;
  return conjunction([deletions, absorbedAfterRestart(component, clause, visited)]);
}

/**
 * Checks that a stored fact may arrive again after a restart. The original never receives it again,
 * so the copy is harmless only if the relation's own readers absorb it. A disk does not help by
 * itself, because a crash may lose the flush of a fact that a reader has seen.
 */
function absorbedAfterRestart(component: Component, clause: Clause, visited: Visited): Finding {
  const head = clause.head.relation;
  const isFlushed = isDurable(component, head);
  // Whatever a reader of `stable` has seen survives the crash.
  const waitsForDisk = (reader: Clause): boolean =>
    isPersist(reader) ||
    readsOf(component, reader).every((read) => read.relation !== head || read.mode === 'stable');
  if (isFlushed && (readersOf(component).get(head) ?? []).every(waitsForDisk)) return HOLDS;
  const again = absorbedByReaders(component, head, visited);
  if (again.kind !== 'fails') return again;
  const cause = isFlushed ? 'is read before it is `stable`' : 'is not `durable`';
  const text = `\`${head}\` ${cause}, so after a restart it treats a duplicate as a new fact`;
  return fails(reason('forgets', clause.id, [head], text));
}

/**
 * Checks that the head of a functional clause determines the fact that it reads, so that two facts
 * never produce the same message. With the facts r(1, a) and r(1, b), `v@d(x) :~ r(x, _)` sends
 * v(1) once if they arrive in one tick, and twice otherwise.
 */
export function headDeterminesFact(
  component: Component,
  clause: Clause,
  dependencies: Dependencies = inferDependencies(component.program),
): Finding {
  const [read] = readsOf(component, clause);
  if (read === undefined) return HOLDS;
  const { relation, atom } = read;
  // Persistent facts can produce the same head in different ticks, so they need dependencies that
  // hold across ticks.
  const isEvent = roleEvents(component).has(relation) || read.source !== 'relation';
  const scope = isEvent ? 'tick' : 'ever';
  const terms = termsOf(dependencies, component, clause, scope);
  const isDetermined = terms.congruence.determinedBy([
    ...terms.head.filter((each) => each.kind === 'plain').map(({ term }) => term),
    ...(terms.destination === null ? [] : [terms.destination]),
  ]);
  const args = terms.arguments(atom);
  const determined = args.flatMap((term, column) => (isDetermined(term) ? [column] : []));
  const equations = equationsOf(dependencies, component.role.name, relation, scope);
  const reached = closure(equations, determined);
  const lost = args.findIndex((_, column) => !reached.has(column));
  if (lost < 0) return HOLDS;
  const name = namesOf(component).get(relation)?.columns[lost]?.name ?? String(lost);
  const text = `facts of \`${relation}\` that differ only in \`${name}\` send the same message`;
  return fails(reason('repeats', clause.id, [relation], text));
}
