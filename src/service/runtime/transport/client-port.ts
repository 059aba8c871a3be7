/** The reply path of one client connection, which serves a range of logical clients. */
import { requestBytesMax } from '../../../engine/exec/message-limits.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import type { ClientSender } from '../../wire/handshake.ts';
import { type ChannelCodec, writeMessage } from '../../wire/program-codecs.ts';
import type { Stream } from '../../wire/stream.ts';

export interface ClientPortOptions {
  /** Maximum size of a frame. */
  readonly bytesMax: number;
  /** A backlog of replies above this size must shrink at least once every `stallMs`. */
  readonly queueHighBytes: number;
  readonly stallMs: number;
  /** Called if it does not, or if it outgrows one large reply for each client id. */
  readonly onSlow: () => void;
}

/** Buffers replies until `flush`, which writes them all at once. */
export class ClientPort {
  readonly sender: ClientSender;
  readonly #stream: Stream;
  readonly #options: ClientPortOptions;
  readonly #out = new ByteWriter();
  /** The bytes written, how many of them had left at the last progress, and its time. */
  #written = 0;
  #drained = -1;
  #drainedAt = 0;

  constructor(sender: ClientSender, stream: Stream, options: ClientPortOptions) {
    this.sender = sender;
    this.#stream = stream;
    this.#options = options;
  }

  /** Bytes that have not left this process yet. */
  get queued(): number {
    return this.#out.at + this.#stream.queued();
  }

  has(role: string, client: number): boolean {
    const { first, count } = this.sender;
    return role === this.sender.role && client >= first && client < first + count;
  }

  overlaps(other: ClientSender): boolean {
    const { role, first, count } = this.sender;
    return role === other.role && first < other.first + other.count && other.first < first + count;
  }

  send(codec: ChannelCodec, client: number, fact: Fact): void {
    writeMessage(this.#out, codec, fact, { client, bytesMax: this.#options.bytesMax });
  }

  flush(): void {
    if (this.#out.at === 0) return;
    // Only the earlier backlog counts, since one reply may be larger than the limit.
    const queueMax = this.#options.queueHighBytes + this.sender.count * requestBytesMax;
    this.#written += this.#out.at;
    if (this.#stream.queued() > queueMax) this.#options.onSlow();
    else if (this.#stream.write(this.#out.written())) this.#out.reset();
    else this.#out.detach();
  }

  /** Reports a client that has stopped reading. It must be called regularly. */
  housekeep(nowMs: number): void {
    const { queueHighBytes, stallMs, onSlow } = this.#options;
    const queued = this.#stream.queued();
    const drained = this.#written - queued;
    if (queued <= queueHighBytes || drained !== this.#drained) {
      this.#drained = drained;
      this.#drainedAt = nowMs;
    } else if (nowMs - this.#drainedAt > stallMs) onSlow();
  }
}

/** Returns the port that serves a client, or null if the client is not connected. */
export function findClientPort(
  ports: readonly ClientPort[],
  role: string,
  client: number,
): ClientPort | null {
  for (const port of ports) if (port.has(role, client)) return port;
  return null;
}
