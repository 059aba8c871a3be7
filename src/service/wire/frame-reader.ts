/**
 * Splits a byte stream into frames. A frame within one chunk is decoded in place. A frame that
 * spans chunks is reassembled once, so the cost stays linear even if a peer sends one byte at a
 * time. Fragments are joined, so the caller sees one frame for each message.
 */

import { messageBytesMax } from '../../engine/exec/message-limits.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter, FRAGMENT, FRAME_HEADER, TAG_BYTES } from './byte-writer.ts';
import { WireFault } from './wire-fault.ts';

const emptyBuffer = Buffer.alloc(0);

/**
 * A reassembly buffer up to this size is used again. Most batches span chunks, and a new buffer for
 * each is external memory, whose growth makes V8 start full collections.
 */
const keptBytesMax = 1 << 18;

export class FrameReader {
  readonly #reader = new ByteReader();
  /** The first `#buffered` bytes are the start of an incomplete frame. */
  #buffer: Buffer = emptyBuffer;
  #buffered = 0;
  /** The bytes needed to make progress: the length prefix at first, then the whole frame. */
  #needed = FRAME_HEADER;
  /** The number of frames read so far, which lets the caller detect a stuck frame. */
  frames = 0;
  /** The pieces of an incomplete message, or null. */
  #fragments: ByteWriter | null = null;
  /** The size limits of one frame, and of the frames of one message together. */
  bytesMax: number;
  joinedBytesMax: number;

  constructor(bytesMax: number, joinedBytesMax: number = messageBytesMax) {
    this.bytesMax = bytesMax;
    this.joinedBytesMax = joinedBytesMax;
  }

  /** True if a frame or a message has started but is incomplete. */
  get hasPartialFrame(): boolean {
    return this.#buffered > 0 || this.#fragments !== null;
  }

  /**
   * Calls `onFrame` for each complete frame, with a reader limited to its payload. Stops early if
   * `onFrame` returns false. The payload is valid only during that call. Throws `WireFault`.
   */
  push(chunk: Buffer, onFrame: (tag: number, payload: ByteReader) => boolean): void {
    if (this.#buffered === 0) {
      this.#split(chunk, onFrame);
      return;
    }
    this.#append(chunk);
    if (this.#buffered < this.#needed) return;
    const whole = this.#buffer.subarray(0, this.#buffered);
    if (this.#buffer.length > keptBytesMax) this.#buffer = emptyBuffer;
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
      if (length < TAG_BYTES) throw new WireFault('truncated');
      if (length > this.bytesMax) throw new WireFault('frame-length');
      const end = start + FRAME_HEADER + length;
      if (end > bytes.length) {
        this.#bufferRest(bytes, start, FRAME_HEADER + length);
        return;
      }
      reader.at = start + FRAME_HEADER + TAG_BYTES;
      reader.end = end;
      this.frames += 1;
      const tag = view.getUint16(start + FRAME_HEADER, true);
      const payload = tag === FRAGMENT || this.#fragments !== null ? this.#join(tag) : reader;
      if (payload !== null && !onFrame(tag, payload)) return;
      start = end;
    }
    if (start < bytes.length) this.#bufferRest(bytes, start, FRAME_HEADER);
  }

  /** Adds the current frame to the fragments. Returns the whole payload after the last piece. */
  #join(tag: number): ByteReader | null {
    const { bytes, at, end } = this.#reader;
    const fragments = this.#fragments ?? new ByteWriter();
    const joinedBytes = TAG_BYTES + fragments.at + (end - at);
    if (joinedBytes > this.joinedBytesMax) throw new WireFault('frame-length');
    fragments.raw(bytes.subarray(at, end));
    this.#fragments = tag === FRAGMENT ? fragments : null;
    if (tag === FRAGMENT) return null;
    const whole = new ByteReader();
    whole.open(fragments.written());
    return whole;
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
