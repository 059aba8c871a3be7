/**
 * Splits a byte stream into frames. A frame within one chunk is decoded in place. A frame that
 * spans chunks is reassembled once, so the cost stays linear even if a peer sends one byte at a
 * time.
 */
import { ByteReader } from './byte-reader.ts';
import { FRAME_HEADER } from './byte-writer.ts';
import { WireFault } from './wire-fault.ts';

const emptyBuffer = Buffer.alloc(0);

export class FrameReader {
  readonly #reader = new ByteReader();
  /** The first `#buffered` bytes are the start of an incomplete frame. */
  #buffer: Buffer = emptyBuffer;
  #buffered = 0;
  /** The bytes needed to make progress: the length prefix at first, then the whole frame. */
  #needed = FRAME_HEADER;
  /** The number of frames read so far, which lets the caller detect a stuck frame. */
  frames = 0;
  bytesMax: number;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /** True if a frame has started but is incomplete. */
  get hasPartialFrame(): boolean {
    return this.#buffered > 0;
  }

  /**
   * Calls `onFrame` for each complete frame, with a reader limited to its payload. Stops early if
   * `onFrame` returns false. Throws `WireFault`.
   */
  push(chunk: Buffer, onFrame: (tag: number, payload: ByteReader) => boolean): void {
    if (this.#buffered === 0) {
      this.#split(chunk, onFrame);
      return;
    }
    this.#append(chunk);
    if (this.#buffered < this.#needed) return;
    const whole = this.#buffer.subarray(0, this.#buffered);
    this.#buffer = emptyBuffer;
    this.#buffered = 0;
    this.#split(whole, onFrame);
  }

  #split(bytes: Buffer, onFrame: (tag: number, payload: ByteReader) => boolean): void {
    const reader = this.#reader;
    reader.open(bytes);
    const { view } = reader;
    let start = 0;
    while (bytes.length - start >= FRAME_HEADER) {
      const length = view.getUint32(start, true);
      if (length < 2 || length > this.bytesMax) throw new WireFault('frame-length');
      const end = start + FRAME_HEADER + length;
      if (end > bytes.length) {
        this.#bufferRest(bytes, start, FRAME_HEADER + length);
        return;
      }
      reader.at = start + FRAME_HEADER + 2;
      reader.end = end;
      this.frames += 1;
      if (!onFrame(view.getUint16(start + FRAME_HEADER, true), reader)) return;
      start = end;
    }
    if (start < bytes.length) this.#bufferRest(bytes, start, FRAME_HEADER);
  }

  #bufferRest(bytes: Buffer, start: number, needed: number): void {
    this.#append(bytes.subarray(start));
    this.#needed = needed;
  }

  /** Grows with the bytes received and not with the declared length, which a peer could forge. */
  #append(chunk: Buffer): void {
    const size = this.#buffered + chunk.length;
    if (size > this.#buffer.length) {
      const before = this.#buffer;
      this.#buffer = Buffer.allocUnsafeSlow(Math.max(size, 2 * before.length));
      before.copy(this.#buffer, 0, 0, this.#buffered);
    }
    chunk.copy(this.#buffer, this.#buffered);
    this.#buffered = size;
  }
}
