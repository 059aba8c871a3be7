/**
 * A faulty network between the processes of a deployment, made of one user-space relay for each
 * ordered pair of parties that communicate. It injects partitions, broken connections and delay, as
 * well as loss, duplication and reordering on the channels that allow them.
 */

import type { Prng } from '../../../../src/base/prng.ts';
import {
  clientFacingNodes,
  linkedNodes,
  type Topology,
} from '../../../../src/engine/exec/topology.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { CHANNEL_0 } from '../../../../src/service/wire/handshake.ts';
import { dialer, insecure, type Listener, listenAt } from '../../../../src/service/wire/sockets.ts';
import type { Address, Stream, StreamEvents } from '../../../../src/service/wire/stream.ts';
import { type AllowedFaults, type Condition, type NetworkCounts, RelayPipe } from './relay-pipe.ts';

/** The party number of all clients together. The party number of a node is its index. */
export const CLIENTS = -1;

interface Connection {
  readonly from: number;
  readonly to: number;
  readonly break: () => void;
  readonly pump: () => void;
}

interface Relay {
  readonly from: number;
  readonly to: number;
  readonly listener: Listener;
}

export type Disturbance = Pick<Condition, 'loss' | 'duplication' | 'delayMs' | 'delayMaxMs'>;

const noDisturbance: Disturbance = { loss: 0, duplication: 0, delayMs: 0, delayMaxMs: 0 };
const strict: AllowedFaults = { lossy: false, duplicating: false, unordered: false };

export class FaultNetwork {
  readonly counts: NetworkCounts = {
    passed: 0,
    dropped: 0,
    duplicated: 0,
    overtaken: 0,
    broken: 0,
  };
  readonly #prng: Prng;
  readonly #allowedFaults: readonly AllowedFaults[];
  readonly #conditions = new Map<string, Condition>();
  readonly #connections = new Set<Connection>();
  #relays: readonly Relay[] = [];
  /** The real addresses of the nodes. */
  #targets: readonly (Address | null)[] = [];

  private constructor(topology: Topology, prng: Prng) {
    this.#prng = prng;
    this.#allowedFaults = Array.from(topology.channels.values(), ({ channel, sequenced }) => ({
      lossy: channel.flags.lossy && !sequenced,
      duplicating: channel.flags.duplicating && !sequenced,
      unordered: !channel.flags.ordered && !sequenced,
    }));
  }

  static async open(topology: Topology, prng: Prng): Promise<FaultNetwork> {
    const network = new FaultNetwork(topology, prng);
    const pairs = [
      ...topology.nodes.flatMap((node) =>
        linkedNodes(topology, node).map(({ index }) => ({ from: node.index, to: index })),
      ),
      ...clientFacingNodes(topology).map(({ index }) => ({ from: CLIENTS, to: index })),
    ];
    const relays: Relay[] = [];
    for (const { from, to } of pairs) {
      const any: Address = { kind: 'tcp', host: '127.0.0.1', port: 0 };
      const listener = await listenAt(any, insecure, (stream) => network.#relay(from, to, stream));
      if (listener.kind === 'err') throw new Error(`no relay: ${listener.error}`);
      relays.push({ from, to, listener: listener.value });
    }
    network.#relays = relays;
    return network;
  }

  /** Returns the relay addresses that party `from` uses instead of the real ones. */
  seenBy(from: number, addresses: readonly (Address | null)[]): readonly (Address | null)[] {
    this.#targets = addresses;
    return addresses.map((address, to) => {
      const relay = this.#relays.find((each) => each.from === from && each.to === to);
      return address === null || relay === undefined ? null : relay.listener.address;
    });
  }

  /**
   * Blocks traffic between two groups of parties. With `one-way`, only traffic from the first group
   * is blocked.
   */
  partition(
    some: readonly number[],
    others: readonly number[],
    how: 'both' | 'one-way' = 'both',
  ): void {
    for (const a of some) {
      for (const b of others) {
        this.#condition(a, b).blocked = true;
        if (how === 'both') this.#condition(b, a).blocked = true;
      }
    }
  }

  /** Ends all partitions, and delivers the blocked traffic. */
  heal(): void {
    for (const condition of this.#conditions.values()) condition.blocked = false;
    for (const connection of this.#connections) connection.pump();
  }

  /** Sets the loss, duplication and delay of all relays. */
  disturb(disturbance: Partial<Disturbance>): void {
    for (const { from, to } of this.#relays) {
      Object.assign(this.#condition(from, to), { ...noDisturbance, ...disturbance });
      Object.assign(this.#condition(to, from), { ...noDisturbance, ...disturbance });
    }
  }

  /** Resets all connections of a party, as a middlebox does when it loses its state. */
  break(party: number): void {
    for (const connection of [...this.#connections]) {
      if (connection.from !== party && connection.to !== party) continue;
      this.counts.broken += 1;
      connection.break();
    }
  }

  close(): void {
    for (const { listener } of this.#relays) listener.close();
    for (const connection of [...this.#connections]) connection.break();
  }

  #condition(from: number, to: number): Condition {
    const key = `${from} ${to}`;
    const condition = this.#conditions.get(key) ?? { blocked: false, ...noDisturbance };
    this.#conditions.set(key, condition);
    return condition;
  }

  /** Relays a connection that party `from` opened, under the conditions of each direction. */
  #relay(from: number, to: number, stream: Stream): StreamEvents {
    const target = this.#targets[to];
    if (target === undefined || target === null) {
      stream.close();
      return { onBytes: () => undefined, onClosed: () => undefined };
    }
    const allowedFaults = (tag: number): AllowedFaults =>
      this.#allowedFaults[tag - CHANNEL_0] ?? strict;
    const common = {
      allowedFaults,
      counts: this.counts,
      prng: this.#prng,
      clock: systemClock,
    };
    const forward = new RelayPipe({
      ...common,
      condition: this.#condition(from, to),
      from: () => stream,
    });
    // The reverse direction carries acknowledgements and replies to clients.
    const backward = new RelayPipe({
      ...common,
      condition: this.#condition(to, from),
      from: () => dialled,
    });
    const connection: Connection = {
      from,
      to,
      break: () => {
        forward.stop();
        backward.stop();
        stream.close();
        dialled.close();
      },
      pump: () => {
        forward.pump();
        backward.pump();
      },
    };
    this.#connections.add(connection);
    // A partition may delay the close of one side, which must still arrive after it heals.
    let openEnds = 2;
    const closed = (): void => {
      openEnds -= 1;
      if (openEnds === 0) this.#connections.delete(connection);
    };
    const dialled = dialer(null)(
      target,
      {
        onOpen: () => forward.connect(dialled),
        onBytes: (chunk) => backward.push(chunk),
        onClosed: () => {
          forward.stop();
          backward.end();
          closed();
        },
      },
      '',
    );
    backward.connect(stream);
    return {
      onBytes: (chunk) => forward.push(chunk),
      onClosed: () => {
        backward.stop();
        forward.end();
        closed();
      },
    };
  }
}
