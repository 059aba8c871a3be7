/** A writer holds a large buffer only while it needs one. */

import { expect, test } from 'vitest';
import { ByteWriter } from '../../../src/service/wire/byte-writer.ts';

const MiB = 1 << 20;

function afterBurst(): { readonly writer: ByteWriter; readonly large: Buffer } {
  const writer = new ByteWriter();
  writer.claim(3 * MiB);
  const large = writer.bytes;
  writer.reset();
  return { writer, large };
}

test('an idle writer holds no large buffer', () => {
  expect(afterBurst().writer.bytes.length).toBeLessThan(MiB);
});

test('the next burst reuses the buffer, and keeps what it has written', () => {
  const { writer, large } = afterBurst();
  writer.u8(7);
  writer.claim(2 * MiB);
  expect(writer.bytes === large).toBe(true);
  expect(writer.written()[0]).toBe(7);
});

test('moderate traffic after a burst leaves the large buffer to the collector', () => {
  const { writer } = afterBurst();
  writer.claim(MiB / 16);
  expect(writer.bytes.length).toBeLessThan(MiB);
});

test('a larger burst gets a buffer of its own size', () => {
  const { writer } = afterBurst();
  writer.claim(20 * MiB);
  expect(writer.written().length).toBe(20 * MiB);
});

test('a buffer that a socket still reads is not reused', () => {
  const { writer, large } = afterBurst();
  writer.claim(2 * MiB);
  writer.detach();
  writer.claim(2 * MiB);
  expect(writer.bytes === large).toBe(false);
});
