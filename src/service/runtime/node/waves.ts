/**
 * Detects when the work that a node has caused is done, in any protocol. This is the echo
 * algorithm (Chang, 1982), restricted to the links that carry traffic.
 *
 * A node that has evaluated everything before a probe passes the probe on, behind its own messages.
 * It answers with an echo when its probes have been answered. Half of the members of each role are
 * enough, so that a slow minority holds nobody up. Nor does a peer that has stopped, after one
 * wave has waited for it in vain.
 */
import type { TopologyNode } from '../../../engine/exec/topology.ts';
import type { Echo, Probe, WaveId } from '../../wire/signals.ts';
import type { Counters } from '../status.ts';

/** What a wave needs of the link to `to`. */
export interface ProbedLink {
  readonly to: TopologyNode;
  readonly link: {
    readonly isOpen: boolean;
    readonly sentBytes: number;
    readonly signal: (probe: Probe) => void;
  };
}

export type OnWaveDone = (hasReplied: boolean) => void;

interface Wave {
  /** The first probe of the wave that reached this node. */
  readonly first: Probe;
  /** The bytes sent on each link, and the number of replies to clients, up to that time. */
  readonly sentBytes: readonly number[];
  readonly replies: number;
  readonly awaited: readonly TopologyNode[];
  readonly unanswered: Set<TopologyNode>;
  readonly onDone: OnWaveDone[];
  hasReplied: boolean;
}

export class Waves {
  readonly #links: readonly ProbedLink[];
  readonly #counters: Pick<Counters, 'toClients'>;
  /** The latest wave of each origin. It replaces an unfinished one, so nothing needs to expire. */
  readonly #waves = new Map<number, Wave>();
  /** The peers that owe a pong. They are `stopped` if a wave was abandoned meanwhile. */
  readonly #silent = new Map<TopologyNode, 'probed' | 'stopped'>();

  constructor(links: readonly ProbedLink[], counters: Pick<Counters, 'toClients'>) {
    this.#links = links;
    this.#counters = counters;
  }

  /**
   * Passes a probe on, and calls `onDone` when it may be answered. That may never happen, so the
   * origin needs a timeout.
   */
  handleProbe(probe: Probe, onDone: OnWaveDone): void {
    const known = this.#waves.get(probe.origin);
    const isNewer = known === undefined || compareWaves(probe, known.first) > 0;
    const wave = isNewer ? this.#spread(probe, known) : known;
    const isOutdated = compareWaves(probe, wave.first) < 0;
    // A probe from further along may have come round a cycle, and would wait for itself.
    const mayHaveCycled = probe.depth > wave.first.depth;
    if (isOutdated || mayHaveCycled || isDone(wave)) onDone(wave.hasReplied);
    else wave.onDone.push(onDone);
  }

  handlePong(from: TopologyNode): void {
    this.#silent.delete(from);
  }

  handleEcho(from: TopologyNode, echo: Echo): void {
    const wave = this.#waves.get(echo.origin);
    if (wave === undefined || compareWaves(echo, wave.first) !== 0) return;
    wave.unanswered.delete(from);
    wave.hasReplied ||= echo.hasReplied;
    if (isDone(wave)) for (const call of wave.onDone.splice(0)) call(wave.hasReplied);
  }

  #spread(first: Probe, previous: Wave | undefined): Wave {
    const silent = this.#silent;
    if (previous !== undefined && !isDone(previous)) {
      for (const to of previous.unanswered) if (silent.has(to)) silent.set(to, 'stopped');
    }
    // A link with less than a byte per request carries only heartbeats and the like.
    const busy = this.#links.filter(
      ({ link }, at) =>
        link.isOpen && link.sentBytes - (previous?.sentBytes[at] ?? 0) >= first.requests,
    );
    const awaited = busy.map(({ to }) => to).filter((to) => silent.get(to) !== 'stopped');
    const replies = this.#counters.toClients;
    const wave: Wave = {
      first,
      sentBytes: this.#links.map(({ link }) => link.sentBytes),
      replies,
      awaited,
      unanswered: new Set(awaited),
      onDone: [],
      hasReplied: replies > (previous?.replies ?? 0),
    };
    this.#waves.set(first.origin, wave);
    for (const to of awaited) silent.set(to, 'probed');
    for (const { link } of busy) link.signal({ ...first, depth: first.depth + 1 });
    return wave;
  }
}

export function compareWaves(a: WaveId, b: WaveId): number {
  return a.life - b.life || a.number - b.number;
}

/** Whether at least half of the awaited members of each role and group have answered. */
function isDone({ awaited, unanswered }: Wave): boolean {
  const late = [...unanswered];
  return late.every((node) => 2 * membersAmong(late, node) <= membersAmong(awaited, node));
}

/** Counts the members of a role in one group to which at least one of the nodes belongs. */
export function membersAmong(
  nodes: readonly TopologyNode[],
  { role, group }: TopologyNode,
): number {
  const ofRole = nodes.filter((node) => node.role === role && node.group === group);
  return new Set(ofRole.map(({ member }) => member)).size;
}
