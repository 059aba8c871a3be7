/**
 * The sending side of the connection to one other node. A link connects, performs the handshake,
 * and reconnects with exponential backoff. `inbound.ts` is the receiving side.
 *
 * Messages on lossy channels are lost with the connection. Messages on reliable channels are kept
 * until acknowledged. After a reconnection, the same peer process receives everything after the
 * sequence number that it reports. A restarted peer receives only messages that were never sent:
 * its predecessor may have processed the others, and the fault model allows an omission at a crash
 * but no duplicate.
 */

import type { Prng } from '../../../base/prng.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import { FrameReader } from '../../wire/frame-reader.ts';
import {
  type NodeSender,
  PROTOCOL_VERSION,
  type ProcessIdentity,
  type Refused,
  readRefused,
  readSequence,
  readWelcome,
  TAG,
  type Welcome,
  writeJsonFrame,
  writeSequenceFrame,
} from '../../wire/handshake.ts';
import { redialDelayMs } from '../../wire/limits.ts';
import { type ChannelCodec, writeMessage } from '../../wire/program-codecs.ts';
import { type Reply, readReply, type Signal, writeSignal } from '../../wire/signals.ts';
import type { Address, Clock, Dial, Stream } from '../../wire/stream.ts';
import { WireFault } from '../../wire/wire-fault.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { DurableLog } from '../log/durable-log.ts';
import type { Logger } from '../logger.ts';
import type { Counters } from '../status.ts';
import { RetransmitBuffer } from './retransmit-buffer.ts';

export interface LinkOptions {
  readonly plan: string;
  /** Returns how this process introduces itself. */
  readonly from: () => NodeSender;
  /** Name of the receiving node. */
  readonly to: string;
  /** The sender's log, or null if it has none. */
  readonly log: Pick<DurableLog, 'flushed'> | null;
  readonly limits: RuntimeLimits;
  readonly dial: Dial;
  readonly clock: Clock;
  readonly counters: Counters;
  readonly prng: Prng;
  /** Called when the link opens or is lost. */
  readonly onChange: () => void;
  readonly onReply: (reply: Reply) => void;
  /** Returns the reason to refuse the process that has answered, or null. */
  readonly checkWelcome: (process: ProcessIdentity) => Refused | null;
  readonly onRefused: (refused: Refused) => void;
  readonly logger: Logger;
}

/**
 * A `waiting` link has no address yet or is backing off. A `greeting` link is connecting or in the
 * handshake.
 */
type LinkState = 'waiting' | 'greeting' | 'open' | 'closed';

/** On a starved machine, handshakes would keep missing a fixed deadline and repeat their work. */
const patienceMax = 4;

export class Link {
  readonly #options: LinkOptions;
  readonly #out = new ByteWriter();
  readonly #unacked = new RetransmitBuffer();
  #state: LinkState = 'waiting';
  #address: Address | null = null;
  #stream: Stream | null = null;
  /** Incremented for each connection, so that late events of an earlier one are ignored. */
  #generation = 0;
  #attempts = 0;
  /** The multiple of `handshakeMs` that the next handshake may take. */
  #patience = 1;
  #cancel: (() => void) | null = null;
  /** The reason that was last logged for the link being down. */
  #problem: string | null = null;
  #peerLife: number | null = null;
  /** Sequence number of the last reliable message sent to the process `#peerLife`. */
  #lastSent = 0;
  /** The last durable tick that was announced on this connection. */
  #announced = 0;
  /** True if the backlog is so long that lossy messages are dropped. */
  #isSlow = false;
  /**
   * Bytes written to this connection. The next two fields record how many had left, and when that
   * last changed.
   */
  #written = 0;
  #drained = 0;
  #drainedAt = 0;
  /** True if the peer read nothing between the last two housekeeping rounds. */
  #isStuck = false;
  /** A large write completes only as a whole, so acknowledgements show progress within it. */
  #wasAcknowledged = false;
  /** The total size of the messages sent. */
  sentBytes = 0;

  constructor(options: LinkOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  /** Bytes that are unsent or unacknowledged. */
  get queued(): number {
    return this.#out.at + Math.max(this.#stream?.queued() ?? 0, this.#unacked.bytes);
  }

  /**
   * The part of `queued` that justifies slowing down clients. Lossy messages for a peer that has
   * stopped reading do not, because the protocol may well do without that peer.
   */
  get backlog(): number {
    return this.#isStuck ? this.#unacked.bytes : this.queued;
  }

  /**
   * The backlog of a peer that is away, which nothing else limits. A peer that has stopped reading
   * is soon disconnected, and then counts too.
   */
  get stranded(): number {
    return this.isOpen ? 0 : this.queued;
  }

  /** True if the peer has yet to read so many reliable messages that it should not ask for more. */
  get isSwamped(): boolean {
    return this.#unacked.bytes > this.#options.limits.queueLossyBytes;
  }

  /**
   * True if all writes have left this process. Messages retained for a disconnected peer do not
   * count.
   */
  get isDrained(): boolean {
    return this.#out.at === 0 && (this.#stream?.queued() ?? 0) === 0;
  }

  /** Sets the peer's address, and connects at once if the link is waiting. */
  connectTo(address: Address): void {
    this.#address = address;
    this.#attempts = 0;
    if (this.#state === 'waiting') this.#dial();
  }

  /** Buffers a message until the next `flush`, or counts it as dropped. Throws `EncodeFault`. */
  send(channel: ChannelCodec, fact: Fact): void {
    if (this.#dropIfUnsendable(channel, 1)) return;
    this.announce();
    const start = this.#out.at;
    const bytesMax = this.#options.limits.frameBytesMax;
    writeMessage(this.#out, channel, fact, { client: null, bytesMax });
    this.#recordWritten(channel, start, 1);
  }

  /** Like `send`, for `count` messages that are already encoded. Copies the frames. */
  sendFrames(channel: ChannelCodec, frames: Uint8Array, count: number): void {
    if (this.#dropIfUnsendable(channel, count)) return;
    this.announce();
    const start = this.#out.at;
    this.#out.raw(frames);
    this.#recordWritten(channel, start, count);
  }

  /**
   * Buffers the number of the last durable tick, unless the peer has it. It precedes the messages
   * that may depend on that tick, so whoever acts on them would notice its loss.
   */
  announce(): void {
    const tick = this.#options.log?.flushed ?? 0;
    if (tick === this.#announced || this.#state !== 'open') return;
    this.#announced = tick;
    writeSequenceFrame(this.#out, TAG.mark, tick);
  }

  /** Sends a signal behind the buffered messages, or drops it if the link is not open. */
  signal(signal: Signal): void {
    if (this.#state !== 'open') return;
    writeSignal(this.#out, signal);
    this.flush();
  }

  /** Writes the buffered messages to the network. */
  flush(): void {
    if (this.#out.at === 0) return;
    this.#unacked.seal();
    const stream = this.#stream;
    if (stream === null) return;
    this.#written += this.#out.at;
    if (stream.write(this.#out.written())) this.#out.reset();
    else this.#out.detach();
  }

  /** Disconnects a peer that has stopped reading, which frees its socket buffer. */
  housekeep(): void {
    const { clock, limits, counters, logger, to } = this.#options;
    const stream = this.#stream;
    const queued = stream?.queued() ?? 0;
    const drained = this.#written - queued;
    this.#isStuck = queued > 0 && drained === this.#drained && !this.#wasAcknowledged;
    this.#wasAcknowledged = false;
    if (stream === null || queued <= limits.queueLossyBytes || !this.#isStuck) {
      this.#drained = drained;
      this.#drainedAt = clock.now();
    } else if (clock.now() - this.#drainedAt > limits.frameMs) {
      counters.cutOff += 1;
      logger.warn({ peer: to }, 'disconnected a peer that has stopped reading');
      stream.close();
    }
  }

  close(): void {
    this.#state = 'closed';
    this.#cancel?.();
    this.#stream?.end();
  }

  #dropIfUnsendable({ info: { sequenced } }: ChannelCodec, count: number): boolean {
    const { counters, limits } = this.#options;
    const isOpen = this.#state === 'open';
    // The socket's backlog grows only in `flush`, so one check per batch is enough.
    if (this.#out.at === 0) this.#isSlow = (this.#stream?.queued() ?? 0) > limits.queueLossyBytes;
    if (!sequenced && (!isOpen || this.#isSlow)) {
      counters.dropped += count;
      return true;
    }
    return false;
  }

  /** Accounts for `count` frames that were written to the output buffer from offset `start`. */
  #recordWritten({ info: { sequenced } }: ChannelCodec, start: number, count: number): void {
    this.sentBytes += this.#out.at - start;
    if (sequenced) this.#unacked.add(this.#out.bytes.subarray(start, this.#out.at), count);
    if (this.#state !== 'open') this.#out.at = start;
    else if (sequenced) this.#lastSent = this.#unacked.last;
    this.#options.counters.sent += count;
  }

  #dial(): void {
    const { dial, clock, limits } = this.#options;
    if (this.#address === null) return;
    this.#cancel?.();
    this.#state = 'greeting';
    this.#generation += 1;
    const generation = this.#generation;
    const isCurrent = (): boolean => generation === this.#generation;
    const frames = new FrameReader(limits.handshakeBytesMax, 0);
    const stream = dial(
      this.#address,
      {
        onOpen: () => {
          if (isCurrent()) this.#sendHello();
        },
        onBytes: (chunk) => {
          if (isCurrent()) this.#read(chunk, frames);
        },
        onClosed: (problem) => {
          if (isCurrent()) this.#handleClose(problem);
        },
      },
      this.#options.to,
    );
    this.#stream = stream;
    this.#written = 0;
    this.#cancel = clock.after(limits.handshakeMs * this.#patience, () => {
      this.#patience = Math.min(2 * this.#patience, patienceMax);
      this.#options.counters.timedOut += 1;
      stream.close();
    });
  }

  #sendHello(): void {
    const { plan, from, to } = this.#options;
    const hello = new ByteWriter();
    writeJsonFrame(hello, TAG.hello, { compart: PROTOCOL_VERSION, plan, from: from(), to });
    this.#stream?.write(hello.written());
  }

  #read(chunk: Buffer, frames: FrameReader): void {
    try {
      frames.push(chunk, (tag, payload) => {
        if (this.#state === 'closed') return false;
        if (tag === TAG.welcome && this.#state === 'greeting') {
          return this.#handleWelcome(readWelcome(payload));
        }
        if (tag === TAG.refused) {
          const refused = readRefused(payload);
          const level = refused.reason === 'not-ready' ? 'info' : 'warn';
          this.#report(`${refused.reason}: ${refused.detail}`, level);
          this.#stream?.close();
          this.#options.onRefused(refused);
          return false;
        }
        if (tag === TAG.ack && this.#state === 'open') {
          this.#unacked.discard(this.#checkSent(readSequence(payload)));
          this.#wasAcknowledged = true;
        } else if (this.#state === 'open') this.#options.onReply(readReply(tag, payload));
        else throw new WireFault('out-of-turn');
        return true;
      });
    } catch (thrown) {
      if (!(thrown instanceof WireFault)) throw thrown;
      this.#options.counters.malformed += 1;
      this.#report(`malformed input: ${thrown.problem}`, 'warn');
      this.#stream?.close();
    }
  }

  /** Returns `sequence`. Throws `WireFault` if no message with that number was sent yet. */
  #checkSent(sequence: number): number {
    if (sequence > this.#lastSent) throw new WireFault('bad-value');
    return sequence;
  }

  /** Logs why the link is down, once for each new reason. */
  #report(problem: string, level: 'info' | 'warn'): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    const { logger, to } = this.#options;
    logger[level]({ peer: to, problem }, 'a link is down');
  }

  /** Returns true if the link is now open. */
  #handleWelcome(welcome: Welcome): boolean {
    const { counters, checkWelcome } = this.#options;
    const { life, received } = welcome;
    const refused = checkWelcome(welcome);
    if (this.#state === 'closed') return false;
    if (refused !== null) {
      this.#report(`${refused.reason}: ${refused.detail}`, 'warn');
      const reply = new ByteWriter();
      writeJsonFrame(reply, TAG.refused, refused);
      this.#stream?.write(reply.written());
      this.#stream?.end();
      return false;
    }
    this.#problem = null;
    this.#cancel?.();
    if (life === this.#peerLife) {
      this.#unacked.discard(this.#checkSent(received));
    } else {
      if (received !== 0) throw new WireFault('bad-value');
      counters.lostWithPeer += this.#unacked.discard(this.#lastSent);
    }
    if (this.#peerLife !== null) counters.reconnects += 1;
    this.#peerLife = life;
    this.#attempts = 0;
    this.#patience = 1;
    this.#state = 'open';
    const { first, pieces } = this.#unacked.contents();
    counters.resent += Math.max(0, this.#lastSent - first + 1);
    this.#lastSent = this.#unacked.last;
    writeSequenceFrame(this.#out, TAG.resume, first);
    this.#announced = 0;
    this.announce();
    for (const piece of pieces) this.#out.raw(piece);
    this.flush();
    this.#options.onChange();
    return true;
  }

  #handleClose(problem: string | undefined): void {
    this.#cancel?.();
    this.#stream = null;
    this.#generation += 1;
    this.#out.reset();
    if (this.#state === 'closed') return;
    const wasOpen = this.#state === 'open';
    if (problem !== undefined) this.#report(problem, problem === 'ECONNREFUSED' ? 'info' : 'warn');
    this.#state = 'waiting';
    const { clock, limits, prng } = this.#options;
    const delayMs = redialDelayMs(limits, this.#attempts, prng);
    this.#attempts += 1;
    this.#cancel = clock.after(delayMs, () => {
      if (this.#state === 'waiting') this.#dial();
    });
    if (wasOpen) this.#options.onChange();
  }
}
