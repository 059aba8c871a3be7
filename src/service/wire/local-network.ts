/**
 * Connects the nodes of one host without sockets (ADR 67). They speak the same wire protocol as over
 * a network, so a node cannot tell where its peers run.
 */

import { defer } from './event-loop.ts';
import {
  type Accept,
  type Address,
  type Dial,
  printAddress,
  type Stream,
  type StreamEvents,
} from './stream.ts';

type Watcher = (address: Address, isListening: boolean) => void;

export class LocalNetwork {
  /** By printed address. */
  readonly #listeners = new Map<string, { readonly address: Address; readonly accept: Accept }>();
  readonly #watchers = new Set<Watcher>();

  /** Takes the connections of this host to an address. Returns the function that stops it. */
  listen(address: Address, accept: Accept): () => void {
    const key = printAddress(address);
    this.#listeners.set(key, { address, accept });
    for (const watcher of this.#watchers) watcher(address, true);
    return () => {
      this.#listeners.delete(key);
      for (const watcher of this.#watchers) watcher(address, false);
    };
  }

  /** Reports the present listeners, and then every change. Returns the function that stops it. */
  watch(watcher: Watcher): () => void {
    for (const { address } of this.#listeners.values()) watcher(address, true);
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /**
   * Returns a function that connects in memory if this host listens at the address, and with `remote`
   * otherwise. `identities` are those of the caller's certificate, or null if it has none.
   */
  dialer(remote: Dial, identities: readonly string[] | null): Dial {
    return (address, events, node) =>
      this.connect(address, identities, events) ?? remote(address, events, node);
  }

  /** Returns null if this host does not listen at the address. */
  connect(
    address: Address,
    identities: readonly string[] | null,
    events: Parameters<Dial>[1],
  ): Stream | null {
    const key = printAddress(address);
    if (!this.#listeners.has(key)) return null;
    const connection = new LocalConnection();
    // A listener may refuse at once, and the caller does not know its stream yet.
    defer(() => {
      const listener = this.#listeners.get(key);
      if (connection.isClosed || listener === undefined) events.onClosed();
      else {
        connection.open(events, listener.accept(connection.server, identities));
        events.onOpen();
      }
    });
    return connection.client;
  }
}

/** One direction of a connection. */
interface Pipe {
  readonly chunks: Buffer[];
  bytes: number;
  isPaused: boolean;
  /** True if the writer has asked to close the connection behind these chunks. */
  isEnded: boolean;
  reader: StreamEvents | null;
}

function newPipe(): Pipe {
  return { chunks: [], bytes: 0, isPaused: false, isEnded: false, reader: null };
}

/** Events are deferred. As with a socket, none interrupts the code that has caused it. */
class LocalConnection {
  readonly #toServer = newPipe();
  readonly #toClient = newPipe();
  readonly client = this.#streamOf(this.#toServer, this.#toClient);
  readonly server = this.#streamOf(this.#toClient, this.#toServer);
  isClosed = false;
  #isScheduled = false;

  open(client: StreamEvents, server: StreamEvents): void {
    this.#toClient.reader = client;
    this.#toServer.reader = server;
    this.#schedule();
  }

  #streamOf(outgoing: Pipe, incoming: Pipe): Stream {
    return {
      write: (bytes) => {
        if (this.isClosed || outgoing.isEnded) return true;
        outgoing.chunks.push(Buffer.from(bytes));
        outgoing.bytes += bytes.length;
        this.#schedule();
        return true;
      },
      queued: () => outgoing.bytes,
      pause: () => {
        incoming.isPaused = true;
      },
      resume: () => {
        incoming.isPaused = false;
        this.#schedule();
      },
      end: () => {
        outgoing.isEnded = true;
        this.#schedule();
      },
      close: () => {
        this.isClosed = true;
        this.#schedule();
      },
    };
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    defer(this.#deliver);
  }

  readonly #deliver = (): void => {
    this.#isScheduled = false;
    this.#drain(this.#toServer);
    this.#drain(this.#toClient);
    if (!this.isClosed) return;
    for (const pipe of [this.#toServer, this.#toClient]) {
      const { reader } = pipe;
      Object.assign(pipe, newPipe());
      reader?.onClosed();
    }
  };

  #drain(pipe: Pipe): void {
    while (pipe.reader !== null && !pipe.isPaused && !this.isClosed) {
      const chunk = pipe.chunks.shift();
      if (chunk === undefined) break;
      pipe.bytes -= chunk.length;
      pipe.reader.onBytes(chunk);
    }
    if (pipe.isEnded && pipe.chunks.length === 0) this.isClosed = true;
  }
}
