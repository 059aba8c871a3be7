/**
 * A growable, reusable output buffer. All numbers are little-endian.
 *
 * A frame is `[u32 length][u16 tag][payload]`, where the length covers the tag and the payload.
 * A payload that is too long for one frame is preceded by frames with the tag `FRAGMENT`, which hold
 * its first pieces.
 */
import { messageBytesMax, oversizeText } from '../../engine/exec/message-limits.ts';
import { EncodeFault } from './wire-fault.ts';

/** Size in bytes of the length prefix of a frame. */
export const FRAME_HEADER = 4;
export const TAG_BYTES = 2;
export const FRAGMENT = 9;
const initialBytes = 1 << 12;
const keptBytesMax = 1 << 20;
const burstBytesMin = keptBytesMax / 4;

export class ByteWriter {
  bytes: Buffer = Buffer.allocUnsafeSlow(initialBytes);
  view: DataView = viewOf(this.bytes);
  at = 0;
  /** The buffer of the last burst, until it is collected. A new one costs a page fault for each 4 KiB. */
  #released: WeakRef<Buffer> | null = null;

  /** Ensures capacity for `count` more bytes. */
  ensure(count: number): void {
    if (this.at + count > this.bytes.length) this.#grow(this.at + count);
  }

  /**
   * Reserves `count` bytes for the caller to fill, and returns their offset. This may replace
   * `bytes` and `view`.
   */
  claim(count: number): number {
    this.ensure(count);
    this.at += count;
    return this.at - count;
  }

  /** Starts a frame, and returns its offset for `endFrame`. */
  beginFrame(tag: number): number {
    const start = this.claim(FRAME_HEADER + TAG_BYTES);
    this.view.setUint16(start + FRAME_HEADER, tag, true);
    return start;
  }

  /**
   * Fills in the frame's length, or splits the frame if that exceeds `bytesMax`. If it even exceeds
   * `messageBytesMax`, removes the frame and throws `EncodeFault`.
   */
  endFrame(start: number, bytesMax: number): void {
    const length = this.at - start - FRAME_HEADER;
    if (length <= bytesMax) this.view.setUint32(start, length, true);
    else this.#split(start, length, bytesMax);
  }

  #split(start: number, length: number, bytesMax: number): void {
    this.at = start;
    if (length > messageBytesMax) throw new EncodeFault(oversizeText(length, messageBytesMax));
    const whole = Buffer.from(this.bytes.subarray(start + FRAME_HEADER).subarray(0, length));
    const tag = whole.readUInt16LE(0);
    const pieceBytes = bytesMax - TAG_BYTES;
    for (let at = TAG_BYTES; at < length; at += pieceBytes) {
      const end = at + pieceBytes;
      const piece = this.beginFrame(end < length ? FRAGMENT : tag);
      this.raw(whole.subarray(at, end));
      this.endFrame(piece, bytesMax);
    }
  }

  u8(value: number): void {
    this.ensure(1);
    this.bytes[this.at++] = value;
  }

  u32(value: number): void {
    const at = this.claim(4);
    this.view.setUint32(at, value, true);
  }

  /** Writes a double, which represents integers up to 2^53 exactly. */
  f64(value: number): void {
    const at = this.claim(8);
    this.view.setFloat64(at, value, true);
  }

  /** Writes an unsigned LEB128 integer below 2^32. */
  varint(value: number): void {
    this.ensure(5);
    let rest = value;
    while (rest > 0x7f) {
      this.bytes[this.at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    this.bytes[this.at++] = rest;
  }

  raw(bytes: Uint8Array): void {
    this.ensure(bytes.length);
    this.bytes.set(bytes, this.at);
    this.at += bytes.length;
  }

  /** Returns the written bytes without copying them. */
  written(): Buffer {
    return this.bytes.subarray(0, this.at);
  }

  /**
   * Empties the writer and reuses its buffer. Earlier results of `written` must no longer be in
   * use.
   */
  reset(): void {
    this.at = 0;
    if (this.bytes.length <= keptBytesMax) return;
    this.#released = new WeakRef(this.bytes);
    this.#use(Buffer.allocUnsafeSlow(initialBytes));
  }

  /**
   * Empties the writer and switches to a new buffer, so that earlier results of `written` stay
   * valid.
   */
  detach(): void {
    this.at = 0;
    this.#use(Buffer.allocUnsafeSlow(Math.min(this.bytes.length, 1 << 16)));
  }

  #grow(sizeMin: number): void {
    const before = this.bytes;
    let size = before.length;
    while (size < sizeMin) size *= 2;
    this.#use(this.#takeReleased(size) ?? Buffer.allocUnsafeSlow(size));
    before.copy(this.bytes, 0, 0, this.at);
  }

  /** Only another burst gets the released buffer. Moderate traffic would keep it from being collected. */
  #takeReleased(size: number): Buffer | undefined {
    if (size < burstBytesMin) return undefined;
    const released = this.#released?.deref();
    this.#released = null;
    return released && released.length >= size ? released : undefined;
  }

  #use(bytes: Buffer): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
