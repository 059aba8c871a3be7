/**
 * Joins the local networks of two threads of one host, so that their nodes need no socket (ADR 67).
 * Each end stands in for the listeners of the other, and relays their connections as messages.
 */

import type { LocalNetwork } from './local-network.ts';
import {
  type Address,
  type Clock,
  printAddress,
  type Stream,
  type StreamEvents,
} from './stream.ts';

/** What the two ends tell each other. `id` is the number of a connection. */
export type BridgeMessage =
  | { readonly bridge: 'listener'; readonly address: Address; readonly isListening: boolean }
  | {
      readonly bridge: 'open';
      readonly id: number;
      readonly address: Address;
      readonly identities: readonly string[] | null;
    }
  | { readonly bridge: 'bytes'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly bridge: 'read'; readonly id: number; readonly count: number }
  | { readonly bridge: 'closed'; readonly id: number };

/** A connection stops once this many bytes are unconfirmed, like a socket whose buffers are full. */
export const windowBytes: number = 1 << 20;
/** How often a connection looks whether its paused reader has caught up. */
const drainMs = 10;

/** One end of a relayed connection. */
interface Relay {
  readonly stream: Stream;
  /** The bytes that the other thread has not confirmed. */
  sent: number;
  /** The bytes that this thread has not confirmed. */
  received: number;
}

export interface BridgeOptions {
  readonly network: LocalNetwork;
  readonly clock: Clock;
  /** Passes a message to `handle` at the other end. The order of messages must be kept. */
  readonly post: (message: BridgeMessage) => void;
  /** The two ends must differ in this, so that their connections get different numbers. */
  readonly side: 0 | 1;
}

export class ThreadBridge {
  readonly #options: BridgeOptions;
  readonly #relays = new Map<number, Relay>();
  /** The functions that stop the stand-ins, by printed address. */
  readonly #standIns = new Map<string, () => void>();
  readonly #unwatch: () => void;
  #opened = 0;

  constructor(options: BridgeOptions) {
    this.#options = options;
    this.#unwatch = options.network.watch((address, isListening) => {
      if (this.#standIns.has(printAddress(address))) return;
      options.post({ bridge: 'listener', address, isListening });
    });
  }

  handle(message: BridgeMessage): void {
    switch (message.bridge) {
      case 'listener':
        if (message.isListening) this.#addStandIn(message.address);
        else this.#removeStandIn(printAddress(message.address));
        break;
      case 'open':
        this.#connect(message);
        break;
      case 'bytes':
        this.#deliver(message.id, message.bytes);
        break;
      case 'read':
        this.#widenWindow(message.id, message.count);
        break;
      case 'closed':
        this.#relays.get(message.id)?.stream.end();
        this.#relays.delete(message.id);
        break;
    }
  }

  /** Call it once the other thread has ended. */
  close(): void {
    this.#unwatch();
    for (const key of this.#standIns.keys()) this.#removeStandIn(key);
    for (const id of this.#relays.keys()) this.handle({ bridge: 'closed', id });
  }

  #addStandIn(address: Address): void {
    const { network, post, side } = this.#options;
    const key = printAddress(address);
    // The entry must exist before `listen` tells this bridge about the listener.
    this.#standIns.set(key, () => stop());
    const stop = network.listen(address, (stream, identities) => {
      const id = 2 * this.#opened++ + side;
      this.#relays.set(id, { stream, sent: 0, received: 0 });
      post({ bridge: 'open', id, address, identities });
      return this.#eventsOf(id);
    });
  }

  #removeStandIn(key: string): void {
    this.#standIns.get(key)?.();
    this.#standIns.delete(key);
  }

  #connect({ id, address, identities }: Extract<BridgeMessage, { bridge: 'open' }>): void {
    const { network, post } = this.#options;
    const events = { ...this.#eventsOf(id), onOpen: () => undefined };
    const stream = network.connect(address, identities, events);
    if (stream === null) post({ bridge: 'closed', id });
    else this.#relays.set(id, { stream, sent: 0, received: 0 });
  }

  #eventsOf(id: number): StreamEvents {
    const { post } = this.#options;
    return {
      onBytes: (chunk) => {
        const relay = this.#relays.get(id);
        if (relay === undefined) return;
        // A message would carry the whole pool of which a small buffer is a part.
        post({ bridge: 'bytes', id, bytes: new Uint8Array(chunk) });
        relay.sent += chunk.length;
        if (relay.sent >= windowBytes) relay.stream.pause();
      },
      onClosed: () => {
        if (this.#relays.delete(id)) post({ bridge: 'closed', id });
      },
    };
  }

  #deliver(id: number, bytes: Uint8Array): void {
    const relay = this.#relays.get(id);
    if (relay === undefined) return;
    relay.stream.write(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    // A confirmation wakes the other thread, so one covers half a window.
    const wasDue = relay.received >= windowBytes / 2;
    relay.received += bytes.length;
    if (!wasDue && relay.received >= windowBytes / 2) this.#confirmOnceRead(id);
  }

  #confirmOnceRead(id: number): void {
    const { clock, post } = this.#options;
    const relay = this.#relays.get(id);
    if (relay === undefined) return;
    if (relay.stream.queued() >= windowBytes) {
      clock.after(drainMs, () => this.#confirmOnceRead(id));
      return;
    }
    post({ bridge: 'read', id, count: relay.received });
    relay.received = 0;
  }

  #widenWindow(id: number, count: number): void {
    const relay = this.#relays.get(id);
    if (relay === undefined) return;
    relay.sent -= count;
    if (relay.sent < windowBytes) relay.stream.resume();
  }
}
