/** Broadcasts are encoded once, and each member receives the same as with individual sends. */
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { Outgoing } from '../../../src/engine/exec/node-state.ts';
import { type Topology, topologyOf } from '../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { Dispatcher } from '../../../src/service/runtime/node/dispatcher.ts';
import { newCounters } from '../../../src/service/runtime/status.ts';
import type { Link } from '../../../src/service/runtime/transport/link.ts';
import { programCodecs } from '../../../src/service/wire/program-codecs.ts';
import { MemoryNetwork, TestClock } from './support/memory-network.ts';
import { limits, linkOn, Receiver, topologyWith } from './support/receiver.ts';
import { programOf } from './support/values.ts';

const members = [0, 1, 2];
const threeSinks = topologyWith('sink[3]');

/** A dispatcher with a link to each process of `sink`. `self` is the node that it runs on. */
class Source {
  readonly clock = new TestClock();
  readonly counters = newCounters();
  readonly own: string[] = [];
  readonly sinks: readonly { network: MemoryNetwork; receiver: Receiver; link: Link }[];
  readonly dispatcher: Dispatcher;
  readonly faults: string[] = [];
  /** The number of facts encoded. */
  encoded = 0;

  constructor(self = 'source:1', topology: Topology = threeSinks) {
    const nodes = topology.nodes.filter(({ role }) => role === 'sink');
    this.sinks = nodes.map((_, at) => {
      const network = new MemoryNetwork(Prng.fromSeed(at));
      const receiver = new Receiver(network, this.clock);
      return { network, receiver, link: linkOn(network, this.clock, { counters: this.counters }) };
    });
    const identity = topology.nodes.find(({ name }) => name === self);
    this.dispatcher = new Dispatcher({
      topology,
      identity: defined(identity, 'a node'),
      codecs: programCodecs(topology).map((each) => ({
        ...each,
        codec: {
          ...each.codec,
          encode: (fact, to) => {
            this.encoded += 1;
            each.codec.encode(fact, to);
          },
        },
      })),
      batching: 'tick',
      limits,
      links: topology.nodes.map((node) =>
        node.name === self ? null : (this.sinks[nodes.indexOf(node)]?.link ?? null),
      ),
      clients: { sendToClient: () => undefined, flush: () => undefined },
      toSelf: (channel, fact) => this.own.push(`${channel} ${fact}`),
      onFault: (message) => this.faults.push(message) > 0,
    });
    this.settle();
  }

  get received(): readonly (readonly string[])[] {
    return this.sinks.map(({ receiver }) => receiver.received);
  }

  settle(): void {
    for (const { network, link } of this.sinks) {
      link.flush();
      network.settle();
    }
  }
}

function sent(channel: string, fact: Fact, to: readonly number[] = members): readonly Outgoing[] {
  return to.map((destination) => ({ channel, destination, fact, clause: `source.${fact}` }));
}

function expected(outbox: readonly Outgoing[]): readonly (readonly string[])[] {
  return members.map((member) =>
    outbox.flatMap(({ channel, destination, fact }) =>
      destination === member ? [`${channel} ${fact}`] : [],
    ),
  );
}

test('each member receives its messages in order, even if they only resemble a broadcast', () => {
  const facts = [[1], [2], [3]];
  const group = fc.tuple(
    fc.constantFrom('sure', 'maybe'),
    fc.constantFrom(...facts),
    fc.constantFrom(members, members, [0], [1], [2], [0, 1], [1, 2], [0, 2, 1], [0, 0, 0]),
  );
  const outboxes = fc.array(fc.array(group, { maxLength: 12 }), { maxLength: 4 });
  fc.assert(
    fc.property(outboxes, (groups) => {
      const source = new Source();
      const all = groups.map((each) => each.flatMap((args) => sent(...args)));
      for (const outbox of all) source.dispatcher.send(outbox);
      expect(source.faults).toEqual([]);
      source.settle();
      expect(source.received).toEqual(expected(all.flat()));
      expect(source.counters.sent).toBe(all.flat().length);
    }),
    { seed: 5, numRuns: 500 },
  );
});

test('a broadcast is encoded once', () => {
  const source = new Source();
  source.dispatcher.send([...sent('maybe', [1]), ...sent('maybe', [2]), ...sent('sure', [3])]);
  expect(source.encoded).toBe(3);
});

test('a disconnected member misses lossy broadcasts and receives each reliable one once', () => {
  const source = new Source();
  const outbox = [1, 2, 3, 4].flatMap((at) => sent(at < 3 ? 'maybe' : 'sure', [at]));
  for (const _ of [1, 2]) {
    source.sinks[1]?.network.breakAll();
    source.dispatcher.send(outbox);
    source.clock.advance(1000);
    source.settle();
  }
  const [all = []] = expected([...outbox, ...outbox]);
  expect(source.received).toEqual([all, all.filter((text) => text.startsWith('sure')), all]);
  expect(source.counters).toMatchObject({ dropped: 4, sent: 20 });
});

test('a node that is one of the members receives its own copy', () => {
  const source = new Source('sink:2');
  source.dispatcher.send(sent('maybe', [7]));
  source.settle();
  expect([...source.received, source.own]).toEqual([['maybe 7'], ['maybe 7'], [], ['maybe 7']]);
});

test('a message that cannot be sent is reported with its clause, and the others are sent', () => {
  const problemOf = (...outbox: readonly Outgoing[]): string | undefined => {
    const source = new Source();
    source.dispatcher.send([...sent('sure', [1]), ...outbox, ...sent('sure', [3])]);
    source.settle();
    const others = source.received.map((texts) => texts.filter((text) => text !== 'sure 2'));
    expect(others).toEqual(others.map(() => ['sure 1', 'sure 3']));
    return source.faults[0];
  };
  expect(problemOf(...sent('sure', [0.5]))).toBe(
    'cannot send `sure`: expected an integer (source:1, source.0.5)',
  );
  expect(problemOf(...sent('sure', [2], [0, 1, 2, 3]))).toBe(
    '`sure` addresses sink:3; there are 3 (source:1, source.2)',
  );
  expect(problemOf(...sent('other', [2]))).toBe(
    '`other` is not a channel of the plan (source:1, source.2)',
  );
});

test('a broadcast to a partitioned role is encoded once, and reaches the partition of its key', () => {
  const program = programOf(`
role client external
role source { copy@s(x) :~ ask(x), sink(s) }
role sink[2] parts 2 { answer@c(x) :~ copy(x), client(c) }
channel ask(x: int): client -> source
channel copy(x: int): source -> sink reliable by (x)
channel answer(x: int): sink -> client`);
  const source = new Source('source', topologyOf(program, { clients: 1, functions: {} }));
  const calls = source.sinks.map(({ link }) => vi.spyOn(link, 'sendFrames').mockReturnValue());
  const both = [1, 2, 3].flatMap((x) => sent('copy', [x], [0, 1]));
  source.dispatcher.send([...both, ...sent('copy', [5], [1]), ...sent('copy', [7], [0, 1])]);
  expect(source.encoded).toBe(5);
  const frameCounts = calls.map(({ mock }) => mock.calls.map(([, , count]) => count));
  expect(frameCounts).toEqual([[1], [2, 1], [1], [2, 1, 1]]);
});
