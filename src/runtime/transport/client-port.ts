/** The reply path of one client connection, which serves a range of logical clients. */
import type { Fact } from '../../exec/value.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import type { ClientSender } from '../../wire/handshake.ts';
import { type ChannelCodec, writeMessage } from '../../wire/program-codecs.ts';
import type { Stream } from '../../wire/stream.ts';

export interface ClientPortOptions {
  /** Maximum size of a frame. */
  readonly bytesMax: number;
  /** Maximum backlog, in bytes, of replies that the client has not read. */
  readonly queueMax: number;
  /** Called when the backlog exceeds `queueMax`, so that a slow client cannot exhaust memory. */
  readonly onSlow: () => void;
}

/** Buffers replies until `flush`, which writes them all at once. */
export class ClientPort {
  readonly sender: ClientSender;
  readonly #stream: Stream;
  readonly #options: ClientPortOptions;
  readonly #out = new ByteWriter();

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
    if (this.#stream.queued() > this.#options.queueMax) this.#options.onSlow();
    else if (this.#stream.write(this.#out.written())) this.#out.reset();
    else this.#out.detach();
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
