/**
 * The retransmission buffer of a link: encoded frames of reliable channels that the peer has not
 * acknowledged.
 *
 * Frames are numbered from 1. They carry no sequence number on the wire; both ends count from the
 * number in the `resume` frame.
 */
import { ByteWriter, FRAGMENT, FRAME_HEADER } from '../../wire/byte-writer.ts';

/** The frames with sequence numbers `first` to `last`. */
interface Segment {
  first: number;
  readonly last: number;
  bytes: Buffer;
}

export class RetransmitBuffer {
  #segments: Segment[] = [];
  readonly #open = new ByteWriter();
  #openFrom = 1;
  #last = 0;
  #bytes = 0;

  /** The sequence number of the last frame added. */
  get last(): number {
    return this.#last;
  }

  get bytes(): number {
    return this.#bytes + this.#open.at;
  }

  /** Appends a copy of `count` frames. */
  add(frames: Uint8Array, count: number): void {
    this.#open.raw(frames);
    this.#last += count;
  }

  /**
   * Turns the frames added since the last call into one segment, which is cheap to discard as a
   * whole.
   */
  seal(): void {
    if (this.#open.at === 0) return;
    const bytes = Buffer.from(this.#open.written());
    this.#segments.push({ first: this.#openFrom, last: this.#last, bytes });
    this.#bytes += bytes.length;
    this.#openFrom = this.#last + 1;
    this.#open.reset();
  }

  /** Discards the frames up to sequence number `upTo`, and returns how many were discarded. */
  discard(upTo: number): number {
    this.seal();
    const before = this.#firstSequence();
    while (this.#segments.length > 0) {
      const segment = this.#segments[0] as Segment;
      if (segment.first > upTo) break;
      this.#bytes -= segment.bytes.length;
      if (segment.last <= upTo) {
        this.#segments.shift();
        continue;
      }
      segment.bytes = skipFrames(segment.bytes, upTo - segment.first + 1);
      segment.first = upTo + 1;
      this.#bytes += segment.bytes.length;
      break;
    }
    return this.#firstSequence() - before;
  }

  /** Returns all buffered frames in order, and the sequence number of the first. */
  contents(): { readonly first: number; readonly pieces: readonly Buffer[] } {
    this.seal();
    return { first: this.#firstSequence(), pieces: this.#segments.map(({ bytes }) => bytes) };
  }

  #firstSequence(): number {
    return this.#segments[0]?.first ?? this.#openFrom;
  }
}

/** Returns the bytes that follow the first `frames` frames. Fragments do not count. */
function skipFrames(bytes: Buffer, frames: number): Buffer {
  let at = 0;
  let skipped = 0;
  while (skipped < frames) {
    const tag = bytes.readUInt16LE(at + FRAME_HEADER);
    if (tag !== FRAGMENT) skipped += 1;
    at += FRAME_HEADER + bytes.readUInt32LE(at);
  }
  return bytes.subarray(at);
}
