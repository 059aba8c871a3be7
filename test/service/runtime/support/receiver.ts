/** The receiving side of a node without its evaluator, and links to it, on an in-memory network. */

import { defined } from '../../../../src/base/assert.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { type Topology, topologyOf } from '../../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import {
  defaultRuntimeLimits,
  type RuntimeLimits,
} from '../../../../src/service/runtime/limits.ts';
import { type Counters, newCounters } from '../../../../src/service/runtime/status.ts';
import { InboundConnections } from '../../../../src/service/runtime/transport/inbound.ts';
import { Link, type LinkOptions } from '../../../../src/service/runtime/transport/link.ts';
import { type ChannelCodec, programCodecs } from '../../../../src/service/wire/program-codecs.ts';
import type { MemoryNetwork, TestClock } from './memory-network.ts';
import { openMembership, silentLogger } from './runners.ts';
import { programOf } from './values.ts';

/**
 * Returns the test topology. `sink` is the name and size in the declaration of the receiving role.
 */
export function topologyWith(sink: string): Topology {
  const program = programOf(`
role client external
role source[2] { sure@s(x) :~ ask(_, x), sink(s)  maybe@s(x) :~ ask(_, x), sink(s)
  signed@s(me) :~ ask(_, _), sink(s) }
role other { idle@c() :~ poke(c) }
role ${sink} { answer@c(x) :~ want(c, x)  answer@c(x) :~ sure(x), maybe(x), signed(_), client(c) }
channel ask(c: client, x: int): client -> source
channel sure(x: int): source -> sink reliable ordered
channel maybe(x: int): source -> sink lossy
channel want(c: client, x: int): client -> sink
channel answer(x: int): sink -> client
channel signed(author: source): source -> sink
channel poke(c: client): client -> other
channel idle(): other -> client
`);
  return topologyOf(program, { clients: 10, functions: {} });
}

const topology = topologyWith('sink');
const codecs = programCodecs(topology);
export const codec = (name: string): ChannelCodec =>
  defined(
    codecs.find(({ info }) => info.channel.name === name),
    'a channel',
  );
export const limits: RuntimeLimits = {
  ...defaultRuntimeLimits,
  ackEvery: 3,
  connectionsMax: 20,
  frameBytesMax: 200,
};
export const plan = 'plan';
const identity = defined(
  topology.nodes.find(({ role }) => role === 'sink'),
  'a node',
);

/** One process of the receiving node. A new instance on the same network acts as a restart. */
export class Receiver {
  readonly received: string[] = [];
  readonly counters: Counters = newCounters();
  readonly inbound: InboundConnections;
  /** What the next peers have proved about themselves. */
  identities: readonly string[] | null = null;

  constructor(network: MemoryNetwork, clock: TestClock, life = 1) {
    const onMessage = (channel: string, fact: Fact): void =>
      void this.received.push(`${channel} ${fact.join(',')}`);
    this.inbound = new InboundConnections({
      plan,
      topology,
      identity,
      membership: openMembership(life),
      onPeer: () => undefined,
      codecs,
      limits,
      clock,
      wallClockMs: () => 0,
      counters: this.counters,
      onMessage,
      onRequest: onMessage,
      onSignal: () => undefined,
      logger: silentLogger,
    });
    network.accept = (stream) => this.inbound.accept(stream, this.identities);
  }
}

export function linkOn(
  network: MemoryNetwork,
  clock: TestClock,
  options: Partial<LinkOptions> = {},
): Link {
  const link = new Link({
    log: null,
    plan,
    from: () => ({ kind: 'node', role: 'source', member: 1, part: 0, ...openMembership(7).self }),
    to: 'sink',
    limits,
    dial: network.dial,
    clock,
    counters: newCounters(),
    prng: Prng.fromSeed(1),
    onChange: () => undefined,
    onReply: () => undefined,
    checkWelcome: () => null,
    onRefused: () => undefined,
    logger: silentLogger,
    ...options,
  });
  link.connectTo({ kind: 'unix', path: 'anywhere' });
  return link;
}
