/**
 * Predicts the latency of one command in an unloaded system: network hops, flushes, quorum waits
 * and the work of the processes on its critical path. The path is measured in the base program, and
 * a plan adds the hops between its components.
 */

import { groupBy, groupByEach, sum } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import { type Awaited, awaitedCounts } from '../../language/ir/awaited-counts.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { parameterValues } from '../../language/ir/constant.ts';
import type { Channel, Program } from '../../language/ir/program.ts';
import { membersOf } from '../../language/ir/size.ts';
import type { CriticalPath } from '../../language/plan/load-profile.ts';
import type { Measured } from './component-load.ts';
import type { CostModel } from './cost-model.ts';

export interface PathCost {
  readonly latencyMs: number;
  readonly hops: number;
}

/** The critical path of the base program, with the clause ids that locate it in a plan. */
export interface CommandPath extends CriticalPath {
  /** For each channel after the first, the id of the clause that sends most of its messages. */
  readonly senders: readonly string[];
}

/** Returns the measured critical path with its senders, or null if the profile has no path. */
export function commandPath({ program, profile }: Measured): CommandPath | null {
  const { path } = profile;
  if (path === null) return null;
  const sent = new Map(profile.roles.flatMap((role) => Object.entries(role.sent)));
  const sends = program.roles
    .flatMap((role) => role.clauses)
    .filter((clause) => clause.kind === 'send');
  const byChannel = groupBy(sends, (clause) => clause.head.relation);
  const senders = path.channels.slice(1).map((channel) => {
    const clauses = byChannel.get(channel) ?? [];
    const messages = (clause: Clause): number => sent.get(clause.id)?.messages ?? 0;
    const [busiest] = sortedBy(clauses, (clause) => -messages(clause));
    return busiest?.id ?? '';
  });
  return { ...path, senders };
}

export interface PathLookups {
  /** Returns the microseconds of work per command on a role's busiest process. */
  readonly timeOf: (role: string) => number;
  /**
   * Returns the role that sends the path's channel at `index`, or null to assume the receiver of
   * the previous channel. The channel at index 0 is the client's.
   */
  readonly senderOf: (index: number) => string | null;
}

/**
 * Predicts the latency and hop count of `path`. Channels between different roles keep their names
 * in a plan, so the path may come from `program` or from its base program.
 */
export function pathCost(
  program: Program,
  path: CriticalPath,
  model: CostModel,
  lookups: PathLookups,
): PathCost {
  const { hopMs, syncMs, jitterMs } = model.latency;
  const channels = new Map(program.channels.map((channel) => [channel.name, channel]));
  const siblings = siblingsOf(program);
  const quorumDelay = quorumDelayIn(program);
  const legs = path.channels.slice(0, -1).map((name, index) => {
    const channel = channels.get(name);
    const receiver = channel?.to ?? '';
    const visited = shortestPath(siblings, receiver, lookups.senderOf(index + 1) ?? receiver);
    return { visited, waitMs: channel === undefined ? 0 : jitterMs * quorumDelay(channel) };
  });
  // A role's work per command is counted once, even if the path visits the role twice.
  const roles = new Set(legs.flatMap((leg) => leg.visited));
  const workMs = sum([...roles].map((role) => lookups.timeOf(role) / 1000));
  const hopsWithinMembers = sum(legs.map((leg) => leg.visited.length - 1));
  const hops = path.channels.length + hopsWithinMembers;
  const waitMs = sum(legs.map((leg) => leg.waitMs));
  return { hops, latencyMs: hops * hopMs + path.flushes * syncMs + waitMs + workMs };
}

/** For each role, the components of the same member that it sends to, in channel order. */
type Siblings = ReadonlyMap<string, ReadonlySet<string>>;

function siblingsOf({ roles, channels }: Program): Siblings {
  const bases = new Map(roles.map((role) => [role.name, role.of ?? role.name]));
  const siblings = new Map(roles.map((role) => [role.name, new Set<string>()]));
  const senders = groupByEach(roles, ({ clauses }) => clauses.map(({ head }) => head.relation));
  for (const { name, to } of channels) {
    for (const { name: sender } of senders.get(name) ?? []) {
      if (bases.get(sender) === bases.get(to)) siblings.get(sender)?.add(to);
    }
  }
  return siblings;
}

/**
 * Returns a shortest path between two components of a member, found by breadth-first search, or
 * `[from]` if there is none.
 */
function shortestPath(siblings: Siblings, from: string, to: string): readonly string[] {
  const before = new Map<string, string | null>([[from, null]]);
  for (const name of before.keys()) {
    if (name === to) return pathTo(name, before);
    for (const next of siblings.get(name) ?? []) {
      if (!before.has(next)) before.set(next, name);
    }
  }
  return [from];
}

function pathTo(name: string, before: ReadonlyMap<string, string | null>): readonly string[] {
  const previous = before.get(name) ?? null;
  return previous === null ? [name] : [...pathTo(previous, before), name];
}

/**
 * Returns each channel's extra wait for a quorum, in multiples of the mean jitter. The k-th of n
 * exponential delays has mean H(n) - H(n - k), where H is the harmonic number. Every hop already
 * includes one mean jitter, so 1 is subtracted.
 */
function quorumDelayIn(program: Program): (channel: Channel) => number {
  const roles = new Map(program.roles.map((role) => [role.name, role]));
  const parameters = parameterValues(program);
  const counts = new Map<string, readonly Awaited[]>();
  const countsOf = (name: string): readonly Awaited[] => {
    const role = roles.get(name);
    const found = counts.get(name) ?? (role === undefined ? [] : awaitedCounts(role, parameters));
    counts.set(name, found);
    return found;
  };
  return ({ from, to }) => {
    const members = roles.get(from)?.external === true ? 1 : membersOf(program, from);
    if (members === 1) return 0;
    const counted = roles.get(from)?.of ?? from;
    const quorums = countsOf(to).filter(
      ({ roles, count }) => roles.has(counted) && count >= 1 && count <= members,
    );
    const least = sortedBy(quorums, ({ count }) => count)[0]?.count;
    if (least === undefined) return 0;
    let mean = 0;
    for (let left = members; left > members - least; left--) mean += 1 / left;
    return mean - 1;
  };
}
