/** Splitting a byte stream into frames, and the limits on frame length. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { messageBytesMax } from '../../../src/engine/exec/message-limits.ts';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';
import { FrameReader } from '../../../src/service/wire/frame-reader.ts';
import { EncodeFault, WireFault } from '../../../src/service/wire/wire-fault.ts';

const bytesMax = 1000;

function framesOf(payloads: readonly Uint8Array[], frameBytes = bytesMax): Buffer {
  const writer = new ByteWriter();
  for (const [tag, payload] of payloads.entries()) {
    const start = writer.beginFrame(tag);
    writer.raw(payload);
    writer.endFrame(start, frameBytes);
  }
  return Buffer.from(writer.written());
}

function read(chunks: readonly Buffer[], reader = new FrameReader(bytesMax)): readonly string[] {
  const seen: string[] = [];
  for (const chunk of chunks) {
    reader.push(chunk, (tag, payload) => {
      seen.push(`${tag} ${payload.bytes.subarray(payload.at, payload.end).toString('hex')}`);
      return true;
    });
  }
  return seen;
}

test('frames are reassembled however the stream is split', () => {
  const payloads = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 8 });
  fc.assert(
    fc.property(payloads, fc.array(fc.integer({ min: 1, max: 30 })), (sent, cuts) => {
      const bytes = framesOf(sent);
      const chunks: Buffer[] = [];
      let at = 0;
      for (const cut of cuts) {
        if (at >= bytes.length) break;
        chunks.push(bytes.subarray(at, at + cut));
        at += cut;
      }
      chunks.push(bytes.subarray(Math.min(at, bytes.length)));
      const expected = sent.map((each, tag) => `${tag} ${Buffer.from(each).toString('hex')}`);
      expect(read(chunks)).toEqual(expected);
    }),
    { seed: 1, numRuns: 200 },
  );
});

test.each([0, 1, bytesMax + 1, 2 ** 31, 2 ** 32 - 1])(
  'a length of %d is a wire fault',
  (length) => {
    const header = Buffer.alloc(4);
    header.writeUInt32LE(length);
    expect(() => read([header])).toThrow(new WireFault(length < 2 ? 'truncated' : 'frame-length'));
    // The same holds if the header arrives one byte at a time.
    expect(() => read([...header].map((byte) => Buffer.from([byte])))).toThrow(WireFault);
  },
);

test('an incomplete frame allocates memory only for the bytes received', () => {
  const reader = new FrameReader(1 << 30);
  const header = Buffer.alloc(4);
  header.writeUInt32LE((1 << 30) - 1);
  const before = process.memoryUsage().arrayBuffers;
  expect(read([header, Buffer.alloc(100)], reader)).toEqual([]);
  expect(reader.hasPartialFrame).toBe(true);
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1 << 20);
});

test('a message longer than a frame is split, and joined again', () => {
  const payloads = fc.array(fc.uint8Array({ maxLength: 100, size: 'max' }), { maxLength: 5 });
  const property = fc.property(payloads, fc.integer({ min: 3, max: 40 }), (sent, frameBytes) => {
    const writer = new ByteWriter();
    for (const payload of sent) {
      const start = writer.beginFrame(20);
      writer.raw(payload);
      writer.endFrame(start, frameBytes);
    }
    const received: Uint8Array[] = [];
    const reader = new FrameReader(frameBytes, 102);
    reader.push(writer.written(), (tag, { bytes, at, end }) => {
      received.push(Uint8Array.from(bytes.subarray(at, end)));
      return tag === 20;
    });
    expect(received).toEqual(sent);
    expect(reader.hasPartialFrame).toBe(false);
  });
  fc.assert(property, { seed: 4 });
});

test('an oversized message is neither sent nor received', () => {
  const writer = new ByteWriter();
  const write = (size: number): void => {
    const start = writer.beginFrame(20);
    writer.raw(new Uint8Array(size));
    writer.endFrame(start, 10);
  };
  expect(() => write(messageBytesMax)).toThrow(EncodeFault);
  expect(writer.at).toBe(0);
  write(99);
  expect(() => new FrameReader(10, 100).push(writer.written(), () => true)).toThrow('frame-length');
});

test.for([
  { size: 1 << 16, buffers: 1 },
  { size: 1 << 20, buffers: 3 },
])('three split frames of $size bytes are read from $buffers buffers', ({ size, buffers }) => {
  const bytes = framesOf([new Uint8Array(size)], 2 * size);
  const reader = new FrameReader(bytes.length);
  const used = new Set<ArrayBufferLike>();
  const chunks = [bytes.subarray(0, 100), bytes.subarray(100)];
  for (const chunk of [...chunks, ...chunks, ...chunks]) {
    reader.push(chunk, (_, payload) => {
      used.add(payload.bytes.buffer);
      return true;
    });
  }
  expect([reader.frames, used.size]).toEqual([3, buffers]);
});
