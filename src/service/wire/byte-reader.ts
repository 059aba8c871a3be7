/** A bounds-checked cursor for decoding little-endian data. */
import { viewOf } from './byte-writer.ts';
import { WireFault } from './wire-fault.ts';

/** Reads the bytes in [at, end). Every read throws `WireFault` on truncated or invalid input. */
export class ByteReader {
  bytes: Buffer = Buffer.alloc(0);
  view: DataView = viewOf(this.bytes);
  at = 0;
  end = 0;

  /** Starts reading `bytes` from the beginning. */
  open(bytes: Buffer): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.at = 0;
    this.end = bytes.length;
  }

  /** Advances by `count` bytes and returns their offset. */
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

  /** Reads an unsigned LEB128 integer below 2^32. Only the shortest encoding is accepted. */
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

  /**
   * Reads the length of a collection. Each item takes at least one byte, so a forged length cannot
   * cause a large allocation.
   */
  count(): number {
    const count = this.varint();
    if (count > this.end - this.at) throw new WireFault('truncated');
    return count;
  }

  /** Checks that all bytes were read. */
  finish(): void {
    if (this.at !== this.end) throw new WireFault('trailing-bytes');
  }
}
