/**
 * One direction of a relayed connection. It splits the bytes into frames, and drops, duplicates or
 * reorders only frames of channels whose declaration allows that. All other frames are at most
 * delayed, as with TCP.
 */
import type { Prng } from '../../../../src/base/prng.ts';
import type { Clock, Stream } from '../../../../src/service/wire/stream.ts';

/** The current state of the network from one party to another. Tests change it at run time. */
export interface Condition {
  /** Blocked frames are held and not lost, because TCP retransmits until they get through. */
  blocked: boolean;
  /** The probability of dropping a frame that may be dropped. `duplication` is analogous. */
  loss: number;
  duplication: number;
  /** Each frame is delayed by `delayMs` to `delayMaxMs`. */
  delayMs: number;
  delayMaxMs: number;
}

/** The faults that the program allows for the frames with one tag. */
export interface AllowedFaults {
  readonly lossy: boolean;
  readonly duplicating: boolean;
  readonly unordered: boolean;
}

export interface NetworkCounts {
  passed: number;
  dropped: number;
  duplicated: number;
  overtaken: number;
  broken: number;
}

export interface PipeOptions {
  readonly condition: Condition;
  readonly allowedFaults: (tag: number) => AllowedFaults;
  readonly counts: NetworkCounts;
  readonly prng: Prng;
  readonly clock: Clock;
  readonly from: () => Stream;
}

interface Packet {
  readonly bytes: Buffer;
  readonly due: number;
}

/** The source is paused above this backlog, as it would be by a TCP window. */
const heldBytesMax = 1 << 20;

export class RelayPipe {
  readonly #options: PipeOptions;
  #to: Stream | null = null;
  #rest: Buffer = Buffer.alloc(0);
  #queue: Packet[] = [];
  #held = 0;
  /** The delivery time of the last frame that must stay in order. */
  #orderedDue = 0;
  #hasEnded = false;
  #isPaused = false;
  #cancel: (() => void) | null = null;

  constructor(options: PipeOptions) {
    this.#options = options;
  }

  /** Sets the destination. Frames are queued until then. */
  connect(to: Stream): void {
    this.#to = to;
    this.pump();
  }

  push(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (bytes.length - at >= 4) {
      const end = at + 4 + bytes.readUInt32LE(at);
      if (end > bytes.length) break;
      this.#frame(bytes.subarray(at, end));
      at = end;
    }
    this.#rest = bytes.subarray(at);
    this.pump();
  }

  /** Records that the source has closed. The destination is closed once the queue is empty. */
  end(): void {
    this.#hasEnded = true;
    this.pump();
  }

  /** Forwards the frames that are due, unless this direction is blocked. */
  pump(): void {
    this.#cancel?.();
    this.#cancel = null;
    const { clock, condition, counts, from } = this.#options;
    const to = this.#to;
    if (to === null || condition.blocked) return;
    const now = clock.now();
    const due: Buffer[] = [];
    const waiting: Packet[] = [];
    for (const packet of this.#queue) {
      if (packet.due > now) waiting.push(packet);
      else {
        if (waiting.length > 0) counts.overtaken += 1;
        due.push(packet.bytes);
      }
    }
    this.#queue = waiting;
    if (due.length > 0) {
      const bytes = Buffer.concat(due);
      this.#held -= bytes.length;
      counts.passed += due.length;
      to.write(bytes);
    }
    const isFull = this.#held > heldBytesMax || to.queued() > heldBytesMax;
    if (isFull !== this.#isPaused) {
      this.#isPaused = isFull;
      if (isFull) from().pause();
      else from().resume();
    }
    const next = waiting.reduce((least, each) => Math.min(least, each.due), Infinity);
    if (waiting.length > 0 || isFull) {
      const pauseMs = Math.max(1, Math.min(next - now, isFull ? 5 : Infinity));
      this.#cancel = clock.after(pauseMs, () => this.pump());
    } else if (this.#hasEnded) to.end();
  }

  stop(): void {
    this.#cancel?.();
    this.#queue = [];
    this.#to = null;
  }

  #frame(bytes: Buffer): void {
    const { condition, allowedFaults, counts, prng, clock } = this.#options;
    const { lossy, duplicating, unordered } = allowedFaults(bytes.readUInt16LE(4));
    if (lossy && condition.loss > 0 && prng.chance(condition.loss)) {
      counts.dropped += 1;
      return;
    }
    const copies =
      duplicating && condition.duplication > 0 && prng.chance(condition.duplication) ? 2 : 1;
    counts.duplicated += copies - 1;
    for (let copy = 0; copy < copies; copy++) {
      const { delayMs, delayMaxMs } = condition;
      const extra = delayMaxMs > delayMs ? prng.below(Math.ceil(delayMaxMs - delayMs) + 1) : 0;
      let due = delayMs + extra === 0 ? 0 : clock.now() + delayMs + extra;
      if (!unordered) {
        due = Math.max(due, this.#orderedDue);
        this.#orderedDue = due;
      }
      this.#queue.push({ bytes, due });
      this.#held += bytes.length;
    }
    // `pump` does nothing while blocked, so apply back-pressure here.
    if (condition.blocked && this.#held > heldBytesMax && !this.#isPaused) {
      this.#isPaused = true;
      this.#options.from().pause();
    }
  }
}
