/**
 * The receiving side of a node against malformed, slow and mismatched peers, on an in-memory
 * network.
 */

import fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { requestBytesMax } from '../../../src/engine/exec/message-limits.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import type { Link } from '../../../src/service/runtime/transport/link.ts';
import { ByteWriter, FRAGMENT } from '../../../src/service/wire/byte-writer.ts';
import { FrameReader } from '../../../src/service/wire/frame-reader.ts';
import {
  CHANNEL_0,
  PROTOCOL_VERSION,
  TAG,
  writeSequenceFrame,
} from '../../../src/service/wire/handshake.ts';
import { clientIdentity, nodeIdentity } from '../../../src/service/wire/identity.ts';
import type { Stream } from '../../../src/service/wire/stream.ts';
import { MemoryNetwork, TestClock } from './support/memory-network.ts';
import { codec, limits, linkOn, plan, Receiver } from './support/receiver.ts';

describe('hostile and misconfigured peers', () => {
  let clock: TestClock;
  let network: MemoryNetwork;
  let receiver: Receiver;
  let goodLink: Link;

  beforeEach(() => {
    clock = new TestClock();
    network = new MemoryNetwork(Prng.fromSeed(5));
    receiver = new Receiver(network, clock);
    goodLink = linkOn(network, clock);
    network.settle();
  });

  interface RawPeer {
    readonly stream: Stream;
    /** The frames received, as tag and payload text. */
    readonly frames: string[];
    readonly isClosed: () => boolean;
  }

  function rawPeer(...first: readonly Buffer[]): RawPeer {
    const frames: string[] = [];
    let closed = false;
    const reader = new FrameReader(1 << 20);
    const stream = network.connect({
      onBytes: (chunk) =>
        reader.push(chunk, (tag, { bytes, at, end }) => {
          frames.push(`${tag} ${bytes.toString('utf8', at, end)}`);
          return true;
        }),
      onClosed: () => {
        closed = true;
      },
    });
    for (const bytes of first) stream.write(bytes);
    network.settle();
    return { stream, frames, isClosed: () => closed };
  }

  /** Checks that the well-behaved peer is still served. */
  function expectGoodLinkWorks(): void {
    const before = receiver.received.length;
    goodLink.send(codec('sure'), [before]);
    goodLink.flush();
    network.settle();
    expect(receiver.received.at(-1)).toBe(`sure ${before}`);
  }

  function frame(tag: number, payload: Uint8Array): Buffer {
    const writer = new ByteWriter();
    const start = writer.beginFrame(tag);
    writer.raw(payload);
    writer.endFrame(start, 1 << 20);
    return Buffer.from(writer.written());
  }

  const node = {
    kind: 'node',
    role: 'source',
    member: 0,
    part: 0,
    incarnation: 2,
    life: 9,
    volume: 'v',
  };
  const client = { kind: 'client', role: 'client', first: 0, count: 4, token: 'a' };

  function hello(changes: object, from: object = node): Buffer {
    const body = { compart: PROTOCOL_VERSION, plan, from, to: 'sink', ...changes };
    return frame(TAG.hello, Buffer.from(JSON.stringify(body)));
  }

  const message = (name: string, fact: Fact): Buffer => {
    const writer = new ByteWriter();
    codec(name).codec.encode(fact, writer);
    return frame(CHANNEL_0 + codec(name).info.index, writer.written());
  };
  const resume = (at: number): Buffer => {
    const writer = new ByteWriter();
    writeSequenceFrame(writer, TAG.resume, at);
    return Buffer.from(writer.written());
  };

  test.each([
    ['another version', hello({ compart: PROTOCOL_VERSION + 1 }), 'protocol-version'],
    ['another plan', hello({ plan: 'other' }), 'plan-hash'],
    ['another node', hello({ to: 'source:0' }), 'wrong-node'],
    ['an unknown member', hello({}, { ...node, member: 2 }), 'unknown-sender'],
    ['an unknown partition', hello({}, { ...node, part: 1 }), 'unknown-sender'],
    [
      'a client of a role that is not external',
      hello({}, { ...client, role: 'sink' }),
      'unknown-sender',
    ],
    ['a client range beyond the last client', hello({}, { ...client, first: 8 }), 'unknown-sender'],
    ['an empty client range', hello({}, { ...client, count: 0 }), 'unknown-sender'],
  ] as const)('%s is refused with a reason', (_, bytes, reason) => {
    const { frames, isClosed } = rawPeer(bytes);
    expect(frames.join()).toContain(`{"reason":"${reason}"`);
    expect(receiver.counters.refused).toEqual({ [reason]: 1 });
    expect(isClosed()).toBe(true);
    expectGoodLinkWorks();
  });

  const u32 = (value: number): Buffer => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32LE(value);
    return bytes;
  };

  test.each([
    ['a frame of length 0', [u32(0)]],
    ['a frame of length 2^31', [u32(2 ** 31)]],
    ['a frame of length 2^32 - 1', [u32(2 ** 32 - 1)]],
    ['an oversized hello', [u32(5000)]],
    ['text of another protocol', [Buffer.from('GET / HTTP/1.1\r\n\r\n')]],
    ['a hello that is not JSON', [frame(TAG.hello, Buffer.from('{"compart":1'))]],
    ['a deeply nested hello', [frame(TAG.hello, Buffer.from('['.repeat(4000)))]],
    ['a hello with a missing field', [hello({}, { kind: 'node' })]],
    ['a hello with a negative number', [hello({}, { ...node, member: -1 })]],
    ['a message before the hello', [message('sure', [1])]],
    ['a message before the resume frame', [hello({}), message('sure', [1])]],
    ['a second hello', [hello({}), resume(1), hello({})]],
    ['an unknown channel', [hello({}), resume(1), frame(CHANNEL_0 + 99, Buffer.alloc(8))]],
    ['a node on a client channel', [hello({}), resume(1), message('want', [1, 2])]],
    ['a channel that the receiver sends on', [hello({}), resume(1), message('answer', [1])]],
    ['a client on a node channel', [hello({}, client), message('sure', [1])]],
    ['a truncated fact', [hello({}), resume(1), frame(CHANNEL_0 + 1, Buffer.alloc(3))]],
    ['a fact with trailing bytes', [hello({}), resume(1), frame(CHANNEL_0 + 1, Buffer.alloc(9))]],
    ['a ping from another member', [hello({}), resume(1), frame(TAG.ping, u32(1))]],
    ['a probe of an unknown node', [hello({}), resume(1), frame(TAG.probe, Buffer.alloc(28, 1))]],
    ['a probe from a client', [hello({}, client), frame(TAG.probe, Buffer.alloc(28))]],
    ['an oversized frame', [hello({}), resume(1), u32(201)]],
    ['a negative sequence number', [hello({}), resume(-1)]],
  ] as const)('%s closes only that connection', (_, chunks) => {
    const { isClosed } = rawPeer(...chunks);
    expect(receiver.counters.malformed).toBe(1);
    expect(isClosed()).toBe(true);
    expect(receiver.received).toEqual([]);
    expectGoodLinkWorks();
  });

  test('random bytes at most close their own connection', () => {
    fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 300, size: 'max' }),
        fc.boolean(),
        (noise, sendsHello) => {
          rawPeer(...(sendsHello ? [hello({}), resume(1)] : []), Buffer.from(noise));
          network.settle();
        },
      ),
      { seed: 8, numRuns: 200 },
    );
    clock.advance(60_000);
    expectGoodLinkWorks();
  });

  test('a peer that sends nothing or half a hello times out', () => {
    const silent = rawPeer();
    const slow = rawPeer(hello({}).subarray(0, 20));
    clock.advance(limits.handshakeMs - 1);
    expect([silent.isClosed(), slow.isClosed()]).toEqual([false, false]);
    clock.advance(1);
    expect([silent.isClosed(), slow.isClosed()]).toEqual([true, true]);
    expect(receiver.counters.timedOut).toBe(2);
    expectGoodLinkWorks();
  });

  test('a peer that never finishes a frame times out, but one that is idle between frames does not', () => {
    const idle = rawPeer(hello({}, client));
    const dribbling = rawPeer(hello({}), resume(1), message('sure', [1]).subarray(0, 7));
    for (let at = 0; at * 50 <= limits.frameMs + 50; at++) {
      clock.advance(50);
      if (at % 50 === 0) dribbling.stream.write(Buffer.from([0]));
      network.step();
      receiver.inbound.housekeep();
    }
    expect([idle.isClosed(), dribbling.isClosed()]).toEqual([false, true]);
    expectGoodLinkWorks();
  });

  test('connections beyond the limit are refused', () => {
    const crowd = Array.from({ length: 30 }, () => rawPeer());
    expect(receiver.inbound.connections).toBeLessThanOrEqual(limits.connectionsMax);
    expect(crowd.at(-1)?.frames.join()).toContain('too-many-connections');
    expectGoodLinkWorks();
  });

  test('a second group of the same clients is refused', () => {
    rawPeer(hello({}, client));
    rawPeer(hello({}, { ...client, first: 4, token: 'b' }));
    const thief = rawPeer(hello({}, { ...client, first: 3, count: 2 }));
    expect(thief.frames.join()).toContain('clients-taken');
    const again = rawPeer(hello({}, client));
    expect(again.isClosed()).toBe(false);
    expect(receiver.counters.refused).toEqual({ 'clients-taken': 1 });
    expectGoodLinkWorks();
  });

  const [asSource, asClient] = [nodeIdentity('source:0'), clientIdentity(client)];

  test.each([
    ['a client that poses as a node', asClient, [hello({})]],
    ['a node that poses as another member', nodeIdentity('source:1'), [hello({})]],
    ['a node that poses as a client', asSource, [hello({}, client)]],
    ['a client that claims more ids', asClient, [hello({}, { ...client, count: 5 })]],
    ["a request in another client's name", asClient, [hello({}, client), message('want', [4, 1])]],
    [
      "a message in another member's name",
      asSource,
      [hello({}), resume(1), message('signed', [1])],
    ],
  ] as const)('%s is forbidden', (_, identity, chunks) => {
    receiver.identities = [identity];
    const { frames, isClosed } = rawPeer(...chunks);
    expect(frames.at(-1)).toContain('{"reason":"forbidden"');
    expect([isClosed(), receiver.received]).toEqual([true, []]);
    expectGoodLinkWorks();
  });

  test('a peer may speak in its own name, on the channels that its role sends on', () => {
    receiver.identities = [asSource];
    rawPeer(hello({}), resume(1), message('signed', [0]));
    receiver.identities = [asClient];
    rawPeer(hello({}, client), message('want', [3, 1]));
    receiver.identities = [nodeIdentity('other')];
    const other = rawPeer(hello({}, { ...node, role: 'other' }), resume(1), message('sure', [1]));
    expect([other.isClosed(), receiver.received]).toEqual([true, ['signed 0', 'want 3,1']]);
  });

  test('a refusal does not reveal the plan hash', () => {
    const { frames } = rawPeer(hello({ plan: 'other' }));
    expect(frames).toEqual(['2 {"reason":"plan-hash","detail":"this node runs another plan"}']);
  });

  test('the connections of one certificate do not lock out others', () => {
    receiver.identities = [asClient];
    for (let at = 0; at < 30; at++) rawPeer();
    receiver.identities = [asSource];
    expect(rawPeer(hello({})).isClosed()).toBe(false);
  });

  test.each([
    ['one frame', [u32(requestBytesMax + 1)]],
    ['fragments', Array.from({ length: 3 }, () => frame(FRAGMENT, Buffer.alloc(1 << 19)))],
  ] as const)('an oversized request in %s is refused with a reason', (_, chunks) => {
    const { frames } = rawPeer(hello({}, client), ...chunks);
    expect(frames.at(-1)).toContain('{"reason":"too-large"');
    expectGoodLinkWorks();
  });

  test('mutated handshakes and frames at most close their own connection', () => {
    const sessions = [
      [hello({}), resume(1), message('sure', [1]), frame(TAG.probe, Buffer.alloc(28))],
      [hello({}, client), frame(FRAGMENT, Buffer.alloc(4)), message('want', [1, 2])],
      [hello({}), frame(TAG.refused, Buffer.from('{"reason":"lost-disk","detail":""}'))],
    ].map((chunks) => Buffer.concat(chunks));
    const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
    const field = fc.constantFrom(...Object.keys({ ...node, ...client, restartsAlone: 0 }));
    receiver.identities = [asSource, asClient];
    const property = fc.property(
      fc.constantFrom(...sessions),
      edits,
      field,
      fc.jsonValue(),
      (session, changes, name, value) => {
        const bytes = Buffer.from(session);
        for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
        const greetings = [node, client].map((from) => hello({}, { ...from, [name]: value }));
        for (const each of [bytes, ...greetings]) rawPeer(each).stream.close();
      },
    );
    fc.assert(property, { seed: 9, numRuns: 1000 });
    expect(receiver.counters.malformed).toBeGreaterThan(100);
    expectGoodLinkWorks();
  });

  test('replies reach a connected client and are dropped for an absent one', () => {
    const { frames } = rawPeer(hello({}, client));
    receiver.inbound.sendToClient(codec('answer'), 2, [5]);
    receiver.inbound.sendToClient(codec('answer'), 9, [5]);
    receiver.inbound.flush();
    network.settle();
    expect(frames).toHaveLength(2);
    expect(receiver.counters.unknownClient).toBe(1);
  });

  test('a client that stops reading is disconnected', () => {
    const greedy = rawPeer(hello({}, client));
    greedy.stream.pause();
    for (let at = 0; at * 18 <= limits.clientQueueBytes; at++) {
      receiver.inbound.sendToClient(codec('answer'), 0, [at]);
      if (at % 1000 === 0) receiver.inbound.flush();
    }
    receiver.inbound.flush();
    receiver.inbound.sendToClient(codec('answer'), 0, [0]);
    receiver.inbound.flush();
    receiver.inbound.housekeep();
    // One connection of a gateway may carry a large reply for each of its callers.
    expect(greedy.isClosed()).toBe(false);
    clock.advance(limits.frameMs + 1);
    receiver.inbound.housekeep();
    expect(greedy.isClosed()).toBe(true);
    expect(receiver.counters.cutOff).toBe(1);
    expectGoodLinkWorks();
  });
});
