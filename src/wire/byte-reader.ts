/** A window of bytes that are read once, from the left; reading past its end is a fault of whoever sent them. */
import { viewOf } from './byte-writer.ts';
import { WireFault } from './wire-fault.ts';

export class ByteReader {
  bytes: Buffer = Buffer.alloc(0);
  view: DataView = viewOf(this.bytes);
  at = 0;
  end = 0;

  /** Looks at other bytes, from their start. */
  open(bytes: Buffer): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.at = 0;
    this.end = bytes.length;
  }

  /** Steps over `count` bytes, and says where they are; fails unless they are there. */
  claim(count: number): number {
    if (this.at + count > this.end) throw new WireFault('truncated');
    this.at += count;
    return this.at - count;
  }

  u8(): number {
    return this.bytes[this.claim(1)] as number;
  }

  u32(): number {
    return this.view.getUint32(this.claim(4), true);
  }

  f64(): number {
    return this.view.getFloat64(this.claim(8), true);
  }

  /** At most 2^32 - 1, in the shortest form. */
  varint(): number {
    let value = 0;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = this.u8();
      value += (byte & 0x7f) * (1 << shift);
      if (byte >= 0x80) continue;
      if ((byte === 0 && shift > 0) || value > 0xffffffff) throw new WireFault('bad-value');
      return value;
    }
    throw new WireFault('bad-value');
  }

  /** A number of things that take at least one byte each, so no count makes more room than it fills. */
  count(): number {
    const count = this.varint();
    if (count > this.end - this.at) throw new WireFault('truncated');
    return count;
  }

  finish(): void {
    if (this.at !== this.end) throw new WireFault('trailing-bytes');
  }
}
