/** Round trips, the stable byte layout, and the rejection of malformed input. */

import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { oversizeFault, requestBytesMax } from '../../../src/engine/exec/message-limits.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { ByteReader } from '../../../src/service/wire/byte-reader.ts';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';
import { type FactCodec, factCodec } from '../../../src/service/wire/fact-codec.ts';
import { EncodeFault, WireFault } from '../../../src/service/wire/wire-fault.ts';
import { programOf, valuesOf } from '../runtime/support/values.ts';

const members = 3;

const program = programOf(`
type Blob
lattice Sum(a: int, b: int) = max(a, b)

role client external
role node[3] {
  echo@c(i, b, s, n, o, t, l) :~ all(c, i, b, s, n, o, t, l)
  grown@c(i, m, w, r, e, p, x, d) :~ lattices(c, i, m, w, r, e, p, x, d)
}
channel all(c: client, i: int, b: bool, s: string, n: node, o: Blob, t: (int, (string, bool)), l: list<(int, string)>): client -> node
channel echo(i: int, b: bool, s: string, n: node, o: Blob, t: (int, (string, bool)), l: list<(int, string)>): node -> client
channel lattices(c: client, i: int, m: max<int>, w: min<string>, r: or, e: set<string>, p: map<int, set<int>>, x: lex<int, max<int>>, d: Sum): client -> node
channel grown(i: int, m: max<int>, w: min<string>, r: or, e: set<string>, p: map<int, set<int>>, x: lex<int, max<int>>, d: Sum): node -> client
`);

function codecOf(name: string): FactCodec {
  const channel = program.channels.find((each) => each.name === name);
  return factCodec(channel?.columns ?? [], { program, members: () => members });
}

function facts(name: string): fc.Arbitrary<Fact> {
  const columns = program.channels.find((each) => each.name === name)?.columns ?? [];
  return fc.tuple(...columns.map(({ type }) => valuesOf(type, members)));
}

function encoded(codec: FactCodec, fact: Fact): Buffer {
  const writer = new ByteWriter();
  codec.encode(fact, writer);
  return Buffer.from(writer.written());
}

test.each(['all', 'lattices'])('the simulator measures `%s` as the encoder does', (name) => {
  const { columns, ...declared } = defined(
    program.channels.find((each) => each.name === name),
    'a channel',
  );
  // With its 3-byte length and the 2-byte tag, the padding fills a request exactly.
  const padding = 'x'.repeat(requestBytesMax - 5);
  const channel = {
    ...declared,
    columns: [...columns, { name: 'padding', type: { kind: 'string' } } as const],
  };
  const faultOf = (fact: Fact, room: number): string | undefined =>
    oversizeFault(program, { channel, toClients: false }, [...fact, padding.slice(room)])?.kind;
  const property = fc.property(facts(name), (fact) => {
    const { length } = encoded(codecOf(name), fact);
    expect([faultOf(fact, length), faultOf(fact, length - 1)]).toEqual([
      undefined,
      'message-too-large',
    ]);
  });
  fc.assert(property, { seed: 1, numRuns: 30 });
});

function decoded(codec: FactCodec, bytes: Buffer): Fact {
  const reader = new ByteReader();
  reader.open(bytes);
  const fact = codec.decode(reader);
  reader.finish();
  return fact;
}

/** Returns `decoded` or the wire problem. Any other exception fails the test. */
function outcome(codec: FactCodec, bytes: Buffer): string {
  try {
    decoded(codec, bytes);
    return 'decoded';
  } catch (thrown) {
    if (thrown instanceof WireFault) return thrown.problem;
    throw thrown;
  }
}

describe.each(['all', 'lattices', 'echo', 'grown'])('columns of `%s`', (name) => {
  const codec = codecOf(name);

  test('survive a round trip', () => {
    fc.assert(
      fc.property(facts(name), (fact) => {
        expect(decoded(codec, encoded(codec, fact))).toEqual(fact);
      }),
      { seed: 5, numRuns: 150 },
    );
  });

  test('are rejected when truncated or followed by extra bytes', () => {
    fc.assert(
      fc.property(facts(name), fc.nat(), (fact, cut) => {
        const bytes = encoded(codec, fact);
        expect(outcome(codec, bytes.subarray(0, cut % bytes.length))).not.toBe('decoded');
        expect(outcome(codec, Buffer.concat([bytes, Buffer.from([0])]))).toBe('trailing-bytes');
      }),
      { seed: 6, numRuns: 100 },
    );
  });

  test('raise only wire faults on random bytes and flipped bits', () => {
    fc.assert(
      fc.property(facts(name), fc.nat(), fc.uint8Array({ maxLength: 60 }), (fact, at, noise) => {
        const bytes = encoded(codec, fact);
        const offset = at % bytes.length;
        bytes[offset] = (bytes[offset] ?? 0) ^ (1 << (at % 8));
        outcome(codec, bytes);
        outcome(codec, Buffer.from(noise));
      }),
      { seed: 7, numRuns: 300 },
    );
  });
});

describe('adjacent fixed-width fields', () => {
  const codec = codecOf('echo');
  const fact = [1, true, 'a', 2, 4, [-2, ['', false]], [[2 ** 40, 'é']]];

  test('have the layout that existing logs use', () => {
    const columns = [
      '000000000000f03f',
      '01',
      '01 61',
      '02000000',
      '02 0000000000001040',
      '00000000000000c0 00 00',
      '01 0000000000007042 02 c3a9',
    ];
    expect(encoded(codec, fact).toString('hex')).toBe(columns.join('').replaceAll(' ', ''));
    const run = encoded(codecOf('all'), [1, ...fact]);
    expect(run).toEqual(Buffer.concat([Buffer.from([1, 0, 0, 0]), encoded(codec, fact)]));
  });

  test('are written intact wherever the buffer has to grow', () => {
    const bytes = encoded(codec, fact);
    for (let left = 0; left <= bytes.length; left++) {
      const writer = new ByteWriter();
      writer.claim(writer.bytes.length - left);
      codec.encode(fact, writer);
      expect(writer.written().subarray(-bytes.length)).toEqual(bytes);
    }
  });
});

describe('values that no encoder produces', () => {
  const single = (type: string): FactCodec => {
    const text = `type Blob
role client external
role node { pong@c(v) :~ ping(c, v) }
channel ping(c: client, v: ${type}): client -> node
channel pong(v: ${type}): node -> client`;
    const loaded = programOf(text);
    const columns = loaded.channels[1]?.columns ?? [];
    return factCodec(columns, { program: loaded, members: () => members });
  };

  test.each([
    ['int', Buffer.from(new Float64Array([0.5]).buffer), 'bad-value'],
    ['int', Buffer.from(new Float64Array([Number.NaN]).buffer), 'bad-value'],
    ['int', Buffer.from(new Float64Array([2 ** 53]).buffer), 'bad-value'],
    ['bool', Buffer.from([2]), 'bad-value'],
    ['node', Buffer.from([3, 0, 0, 0]), 'bad-value'],
    ['string', Buffer.from([1, 0xff]), 'bad-value'],
    ['string', Buffer.from([2, 0xc3, 0x28]), 'bad-value'],
    ['string', Buffer.from([0xff, 0xff, 0xff, 0xff, 0x0f]), 'truncated'],
    ['string', Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff]), 'bad-value'],
    ['string', Buffer.from([0x80, 0]), 'bad-value'],
    ['set<string>', Buffer.from([2, 1, 98, 1, 97]), 'bad-value'],
    ['set<string>', Buffer.from([2, 1, 97, 1, 97]), 'bad-value'],
    ['map<bool, or>', Buffer.from([2, 1, 0, 0, 0]), 'bad-value'],
    ['list<bool>', Buffer.from([0xff, 0xff, 0xff, 0x7f]), 'truncated'],
    ['Blob', Buffer.from([9]), 'unknown-tag'],
    [
      'Blob',
      Buffer.from(Array.from({ length: 400 }, (_, at) => (at % 2 === 0 ? 4 : 1))),
      'too-deep',
    ],
  ])('%s from %o: %s', (type, bytes, problem) => {
    expect(outcome(single(type), bytes)).toBe(problem);
  });

  test('a fact of the wrong type is not encoded', () => {
    const codec = single('string');
    expect(() => encoded(codec, [3])).toThrow(EncodeFault);
    expect(() => encoded(codec, ['\ud800'])).toThrow(EncodeFault);
    expect(() => encoded(single('int'), [0.5])).toThrow(EncodeFault);
    for (const id of [-1, 0.5, 2 ** 32, '1']) {
      expect(() => encoded(single('node'), [id])).toThrow(EncodeFault);
    }
    expect(() => encoded(single('(int, int)'), [[1]])).toThrow(EncodeFault);
    expect(() => encoded(single('set<int>'), [[1]])).toThrow(EncodeFault);
  });
});
