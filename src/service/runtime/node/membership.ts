/**
 * Decides which processes may talk to each other, with no supervisor.
 *
 * **The processes of a member share their fate.** The hub *assembles* an incarnation by connecting to
 * each sibling and noting its `life`. It then pings them, which tells them that the member is
 * complete. Until then a process accepts nothing. A hub that meets a new life of a sibling restarts,
 * and so does a sibling that meets a new life of the hub. All assembled processes of a member thus
 * belong to one incarnation.
 *
 * **A lost disk is noticed.** Each node records the volume id of each durable peer, and refuses any
 * other. A durable node evaluates nothing until a majority of its peers have recorded its id. Two
 * volumes of one node would need two majorities, and those have a peer in common.
 *
 * **An old copy is noticed** by each peer that has heard of a later start or a later durable tick.
 * That may be a single peer, so a folder that was evidently copied waits for all.
 */
import { defined } from '../../../base/assert.ts';
import {
  hubOf,
  sendsBetween,
  type Topology,
  type TopologyNode,
} from '../../../engine/exec/topology.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { ProcessIdentity, Refused } from '../../wire/handshake.ts';
import type { Marks } from '../marks.ts';
import { lacksLife, lacksTick, type VolumeRecord } from '../volume.ts';

/** The node's `node.json`. */
export interface VolumeStore {
  readonly read: () => VolumeRecord;
  /** Returns false if the change could not be made durable. The node has then stopped. */
  readonly update: (changes: Partial<VolumeRecord>) => boolean;
}

export interface MembershipOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly volume: VolumeStore;
  readonly marks: Marks;
  /** True if this process may restart without its siblings (`exec/restarts-alone.ts`). */
  readonly restartsAlone: boolean;
  /** Called when the member is assembled, and when the node has joined. */
  readonly onChange: () => void;
  /** Called when this process must give way to the member's next incarnation. */
  readonly onSiblingRestarted: (sibling: TopologyNode) => void;
  /** Called when a peer has shown that the node's folder is not its latest one. */
  readonly onOutdated: (reason: string) => void;
}

const notReady: Refused = { reason: 'not-ready', detail: 'the member is starting' };

/** Returns true if the node keeps facts on disk. */
function isDurable({ program }: Topology, { role }: TopologyNode): boolean {
  return roleNamed(program, role)?.relations.some(({ durable }) => durable) === true;
}

/** Returns the peers outside a node's member, which record the identity of its folder. */
export function witnessesOf(topology: Topology, node: TopologyNode): readonly TopologyNode[] {
  const areLinked = (other: TopologyNode): boolean =>
    sendsBetween(topology, node, other).length + sendsBetween(topology, other, node).length > 0;
  return topology.nodes.filter((each) => each.domain !== node.domain && areLinked(each));
}

/** Returns true if the node keeps facts on disk, and no peer that does so knows its folder. */
export function lacksDurableWitness(topology: Topology, node: TopologyNode): boolean {
  const witnesses = witnessesOf(topology, node);
  return isDurable(topology, node) && !witnesses.some((each) => isDurable(topology, each));
}

export class Membership {
  readonly #options: MembershipOptions;
  readonly #hub: number;
  readonly #siblings: number;
  /** The lives that make up this incarnation: of all siblings at the hub, and of the hub elsewhere. */
  readonly #pinned = new Map<number, number>();
  /** The highest life seen of each peer. */
  readonly #latest = new Map<number, number>();
  readonly #witnesses: readonly TopologyNode[];
  readonly #acceptedBy = new Set<TopologyNode>();
  #incarnation: number;
  #isAssembled: boolean;

  constructor(options: MembershipOptions) {
    const { topology, identity, volume } = options;
    this.#options = options;
    this.#hub = hubOf(topology, identity);
    this.#siblings = defined(topology.domains[identity.domain], 'a member').nodes.length - 1;
    this.#isAssembled = this.#siblings === 0;
    this.#incarnation = volume.read().incarnation;
    // Siblings tend to lose their disks together, so they are not witnesses.
    this.#witnesses = witnessesOf(topology, identity);
  }

  /** What this process tells its peers about itself. */
  get self(): ProcessIdentity {
    const { volume, restartsAlone } = this.#options;
    const { id, life, earlier } = volume.read();
    const incarnation = this.#incarnation;
    return { incarnation, life, earlier, volume: id, restartsAlone };
  }

  /** True once all processes of the member have agreed on this incarnation. */
  get isAssembled(): boolean {
    return this.#isAssembled;
  }

  /** True if the node may evaluate, because the loss of its disk would be noticed. */
  get hasJoined(): boolean {
    const { topology, identity, volume } = this.#options;
    const { hasJoined, isCopy } = volume.read();
    return (hasJoined && !isCopy) || this.#witnesses.length === 0 || !isDurable(topology, identity);
  }

  mayDial(peer: TopologyNode): boolean {
    const { identity } = this.#options;
    return this.#isAssembled || (identity.index === this.#hub && peer.domain === identity.domain);
  }

  /** Returns the reason to refuse any client now, or null. */
  checkClient(): Refused | null {
    return this.#isAssembled ? null : notReady;
  }

  /** Returns the reason to refuse a process that has connected to this one, or null. */
  checkHello(peer: TopologyNode, process: ProcessIdentity): Refused | null {
    const { identity } = this.#options;
    const refused = this.#checkVolume(peer, process);
    if (refused !== null) return refused;
    if (peer.index === this.#hub) {
      if (!this.#pin(peer, process.life)) return notReady;
      this.#incarnation = process.incarnation;
      return null;
    }
    if (!this.#isAssembled) return notReady;
    if (peer.domain !== identity.domain) return null;
    // A sibling that has not noticed the hub's restart may connect. Only its welcome counts.
    const isCurrent =
      identity.index === this.#hub
        ? this.#pinned.get(peer.index) === process.life
        : process.incarnation === this.#incarnation;
    return isCurrent ? null : notReady;
  }

  /** Returns the reason to refuse a process that has accepted this one's connection, or null. */
  checkWelcome(peer: TopologyNode, process: ProcessIdentity): Refused | null {
    const { identity } = this.#options;
    const refused = this.#checkVolume(peer, process);
    if (refused !== null) return refused;
    if (identity.index !== this.#hub || peer.domain !== identity.domain) return null;
    if (process.restartsAlone) this.#pinned.delete(peer.index);
    if (!this.#pin(peer, process.life)) return notReady;
    if (this.#pinned.size === this.#siblings) this.#assemble();
    return null;
  }

  /** The hub pings only after it has assembled the member. */
  handlePing(): void {
    this.#assemble();
  }

  /** Notes that a peer has completed a handshake, and has therefore recorded this volume. */
  handleAccepted(peer: TopologyNode): void {
    if (this.hasJoined || !this.#witnesses.includes(peer)) return;
    this.#acceptedBy.add(peer);
    const { volume, onChange } = this.#options;
    const all = this.#witnesses.length;
    const needed = volume.read().isCopy ? all : Math.floor(all / 2) + 1;
    if (this.#acceptedBy.size < needed) return;
    if (volume.update({ hasJoined: true, isCopy: false })) onChange();
  }

  handleRefused(peer: TopologyNode, { reason }: Refused): void {
    const { volume, onOutdated } = this.#options;
    if (reason === 'lost-disk' && !volume.read().hasJoined) {
      onOutdated(`${peer.name} knew this node with another folder, so its durable state is lost`);
    } else if (reason === 'stale-process') {
      onOutdated(`${peer.name} has seen a later start of this node, so this folder is an old copy`);
    } else if (reason === 'lost-writes') {
      onOutdated(`${peer.name} has seen later writes of this node, so this folder is an old copy`);
    }
  }

  /** Returns false if the peer has restarted since the member was assembled. */
  #pin(peer: TopologyNode, life: number): boolean {
    const pinnedLife = this.#pinned.get(peer.index);
    if (this.#isAssembled && pinnedLife !== undefined && pinnedLife !== life) {
      this.#options.onSiblingRestarted(peer);
      return false;
    }
    this.#pinned.set(peer.index, life);
    return true;
  }

  #assemble(): void {
    if (this.#isAssembled) return;
    this.#isAssembled = true;
    this.#options.onChange();
  }

  #checkVolume(peer: TopologyNode, process: ProcessIdentity): Refused | null {
    const { volume: id, life } = process;
    const { topology, volume, marks } = this.#options;
    const { peers } = volume.read();
    const known = Object.hasOwn(peers, peer.name) ? peers[peer.name] : undefined;
    if (known !== undefined && known.volume !== id) {
      return { reason: 'lost-disk', detail: `${peer.name} had the volume ${known.volume}` };
    }
    // A hello from a dead process can arrive late. Treating it as a new process would reset the
    // count of its successor, whose messages would then be delivered twice.
    const latest = known?.life ?? this.#latest.get(peer.index) ?? 0;
    if (life < latest || lacksLife(process, known?.life ?? -1)) {
      return { reason: 'stale-process', detail: `${peer.name} is at life ${latest}, not ${life}` };
    }
    const mark = marks.get(peer.index);
    if (mark !== null && lacksTick(process, mark)) {
      return { reason: 'lost-writes', detail: `${peer.name} had reached tick ${mark.tick}` };
    }
    this.#latest.set(peer.index, life);
    if (known?.life === life || !isDurable(topology, peer)) return null;
    const isRecorded = volume.update({ peers: { ...peers, [peer.name]: { volume: id, life } } });
    return isRecorded ? null : notReady;
  }
}
