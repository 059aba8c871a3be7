/** The Rust host must accept exactly the encodings that the Node decoder accepts. */
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { ByteReader } from '../../../src/service/wire/byte-reader.ts';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';
import { FrameReader } from '../../../src/service/wire/frame-reader.ts';
import {
  CHANNEL_0,
  PROTOCOL_VERSION,
  TAG,
  writeJsonFrame,
} from '../../../src/service/wire/handshake.ts';
import { type ChannelCodec, programCodecs } from '../../../src/service/wire/program-codecs.ts';
import { WireFault } from '../../../src/service/wire/wire-fault.ts';
import { integration } from '../../support/tiers.ts';
import { TestCluster } from '../runtime/support/cluster.ts';
import { programOf, valuesOf } from '../runtime/support/values.ts';
import { runningOn } from './support/binaries.ts';

const seed = 31;
const types = [
  '(bool, server, string, int)',
  'list<(bool, Blob)>',
  'set<string>',
  'set<Blob>',
  'set<list<(bool, server)>>',
  'map<(bool, string), set<int>>',
  'Blob',
];
const program = programOf(`
type Blob
role client external
role server[2] {
${types.map((_, at) => `  out${at}@c(v) :~ in${at}(v, c)`).join('\n')}
}
${types.map((type, at) => `channel in${at}(v: ${type}, c: client): client -> server`).join('\n')}
${types.map((type, at) => `channel out${at}(v: ${type}): server -> client`).join('\n')}
`);

/** Returns what a Node process does with a request of client 0: its reply, or how it objects. */
function expected({ codec }: ChannelCodec, payload: Buffer): string {
  const [from, to] = [new ByteReader(), new ByteWriter()];
  from.open(payload);
  try {
    const fact = codec.decode(from);
    from.finish();
    codec.encode(fact, to);
    return fact[1] === 0 ? to.written().subarray(0, -4).toString('hex') : 'refused';
  } catch (thrown) {
    if (thrown instanceof WireFault) return 'closed';
    throw thrown;
  }
}

/** Sends a request on a connection of its own, and returns the outcome in the form of `expected`. */
function observed({ supervisor }: TestCluster, channel: number, payload: Buffer): Promise<string> {
  const to = new ByteWriter();
  const from = { kind: 'client', role: 'client', first: 0, count: 1, token: 't' } as const;
  const hello = { compart: PROTOCOL_VERSION, plan: supervisor.plan, from, to: 'server:0' };
  writeJsonFrame(to, TAG.hello, hello);
  const start = to.beginFrame(CHANNEL_0 + channel);
  to.raw(payload);
  to.endFrame(start, 1 << 20);
  const frames = new FrameReader(1 << 20);
  return new Promise((resolve) => {
    const onFrame = (tag: number, { bytes, at, end }: ByteReader): boolean => {
      if (tag === TAG.welcome) return true;
      resolve(tag === TAG.refused ? 'refused' : bytes.toString('hex', at + 4, end));
      stream.close();
      return false;
    };
    const events = {
      onOpen: () => void stream.write(to.written()),
      onBytes: (chunk: Buffer) => frames.push(chunk, onFrame),
      onClosed: () => resolve('closed'),
    };
    const stream = supervisor.dial(
      defined(supervisor.addresses[0], 'it listens'),
      events,
      hello.to,
    );
  });
}

test(
  `random values and their mutations get the same answer (seed ${seed})`,
  integration,
  async () => {
    const options = { isSecure: false, ...(await runningOn('dfir', program)) };
    const cluster = new TestCluster(program, '', options);
    onTestFinished(() => cluster.remove());
    expect(await cluster.supervisor.start()).toBe(null);
    const prng = Prng.fromSeed(seed);
    const outcomes = new Set<string>();
    for (const channel of programCodecs(cluster.supervisor.topology).slice(0, types.length)) {
      const { type } = defined(channel.info.channel.columns[0], 'the value is the first column');
      for (const value of fc.sample(valuesOf(type, 2), { seed, numRuns: 60 })) {
        const to = new ByteWriter();
        channel.codec.encode([value, 0], to);
        for (let mutation = 0; mutation < 6; mutation++) {
          const payload = Buffer.from(to.written());
          const byte = prng.pick([prng.below(8), prng.below(256), 0x80]);
          if (mutation > 0) payload[prng.below(payload.length)] = byte;
          const answer = expected(channel, payload);
          outcomes.add(answer);
          const details = `${channel.name} ${payload.toString('hex')}`;
          expect(await observed(cluster, channel.info.index, payload), details).toBe(answer);
        }
      }
    }
    expect([...outcomes]).toEqual(expect.arrayContaining(['closed', 'refused']));
    expect(cluster.events).toEqual([]);
  },
);
