/** Broadcasts are encoded once; each member gets what it would get message by message. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { defined } from '../../src/base/assert.ts';
import { Prng } from '../../src/base/prng.ts';
import type { Outgoing } from '../../src/exec/node-state.ts';
import type { Fact } from '../../src/exec/value.ts';
import { newCounters } from '../../src/runtime/counters.ts';
import { Outlets } from '../../src/runtime/outlets.ts';
import { programCodecs } from '../../src/wire/program-codecs.ts';
import { MemoryNetwork, TestClock } from './memory-network.ts';
import { limits, linkOn, Receiver, topologyWith } from './receiver.ts';

const members = [0, 1, 2];
const topology = topologyWith('sink[3]');

/** A source with a link to each of three sinks; `self` is the node that the outlets take themselves for. */
class Source {
  readonly clock = new TestClock();
  readonly counters = newCounters();
  readonly own: string[] = [];
  readonly sinks = members.map((member) => {
    const network = new MemoryNetwork(Prng.fromSeed(member));
    const receiver = new Receiver(network, this.clock);
    return { network, receiver, link: linkOn(network, this.clock, { counters: this.counters }) };
  });
  readonly outlets: Outlets;
  /** Facts that were turned into bytes. */
  encoded = 0;

  constructor(self = 'source:1') {
    const place = topology.nodes.find(({ name }) => name === self);
    this.outlets = new Outlets({
      topology,
      place: defined(place, 'a node'),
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
      links: topology.nodes.map(({ name, role, member }) =>
        role === 'sink' && name !== self ? (this.sinks[member]?.link ?? null) : null,
      ),
      clients: { toClient: () => undefined, flush: () => undefined },
      toSelf: (channel, fact) => this.own.push(`${channel} ${fact}`),
    });
    this.settle();
  }

  get got(): readonly (readonly string[])[] {
    return this.sinks.map(({ receiver }) => receiver.got);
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

test('each member gets its messages in their order, whatever only looks like a broadcast', () => {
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
      for (const outbox of all) expect(source.outlets.send(outbox)).toBeNull();
      source.settle();
      expect(source.got).toEqual(expected(all.flat()));
      expect(source.counters.sent).toBe(all.flat().length);
    }),
    { seed: 5, numRuns: 500 },
  );
});

test('a broadcast is encoded once', () => {
  const source = new Source();
  source.outlets.send([...sent('maybe', [1]), ...sent('maybe', [2]), ...sent('sure', [3])]);
  expect(source.encoded).toBe(3);
});

test('a member that is away misses lossy broadcasts, and gets each reliable one once', () => {
  const source = new Source();
  const outbox = [1, 2, 3, 4].flatMap((at) => sent(at < 3 ? 'maybe' : 'sure', [at]));
  for (const _ of [1, 2]) {
    source.sinks[1]?.network.cut();
    source.outlets.send(outbox);
    source.clock.advance(1000);
    source.settle();
  }
  const [all = []] = expected([...outbox, ...outbox]);
  expect(source.got).toEqual([all, all.filter((text) => text.startsWith('sure')), all]);
  expect(source.counters).toMatchObject({ dropped: 4, sent: 20 });
});

test('a node that is among the members takes its own copy', () => {
  const source = new Source('sink:2');
  source.outlets.send(sent('maybe', [7]));
  source.settle();
  expect([...source.got, source.own]).toEqual([['maybe 7'], ['maybe 7'], [], ['maybe 7']]);
});

test('what can not be sent is named with its clause', () => {
  const problemOf = (...outbox: readonly Outgoing[]): string | null =>
    new Source().outlets.send([...sent('sure', [1]), ...outbox, ...sent('sure', [3])]);
  expect(problemOf(...sent('sure', [0.5]))).toBe(
    "`sure` can't be sent: no integer in a column of integers (source:1, source.0.5)",
  );
  expect(problemOf(...sent('sure', [2], [0, 1, 2, 3]))).toBe(
    '`sure` addresses sink:3; there are 3 (source:1, source.2)',
  );
  expect(problemOf(...sent('other', [2]))).toBe(
    '`other` is no channel of the plan (source:1, source.2)',
  );
});
