/** Processes, clocks and connections in virtual time. A seed decides all delays. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import TinyQueue from 'tinyqueue';
import type { Prng } from '../../base/prng.ts';
import type { Network } from '../client/group-link.ts';
import type { Accept, Address, Clock, Stream, StreamEvents } from '../wire/stream.ts';

/** Once it is killed, none of its callbacks runs. */
export interface VirtualProcess extends Network {
  /** The name of its host, or null for a client or a controller. */
  readonly host: string | null;
  readonly defer: (call: () => void) => void;
  readonly kill: () => void;
}

interface Connection {
  readonly ends: readonly VirtualProcess[];
  readonly close: () => void;
}

/** A connection delays each message by the same time, from 1 ms up to this. */
const delayMaxMs = 4;

export class VirtualNetwork {
  /** In milliseconds. */
  now = 0;
  readonly #prng: Prng;
  readonly #events = new TinyQueue<{ at: number; order: number; call: () => void }>(
    [],
    (a, b) => a.at - b.at || a.order - b.order,
  );
  readonly #listeners = new Map<number, { process: VirtualProcess; accept: Accept }>();
  readonly #connections = new Set<Connection>();
  #isolated: string | null = null;
  #serial = 0;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Lets one millisecond pass, and then the promises settle. */
  async advance(): Promise<void> {
    this.now += 1;
    while ((this.#events.peek()?.at ?? Infinity) <= this.now) this.#events.pop()?.call();
    await nextTurn();
  }

  spawn(host: string | null = null): VirtualProcess {
    let isAlive = true;
    const clock: Clock = {
      now: () => this.now,
      after: (delayMs, call) => {
        let isDue = true;
        const [at, order] = [this.now + delayMs, this.#serial++];
        this.#events.push({ at, order, call: () => isAlive && isDue && call() });
        return () => {
          isDue = false;
        };
      },
    };
    const process: VirtualProcess = {
      host,
      clock,
      prng: this.#prng.split(),
      token: `${this.#serial++}`,
      defer: (call) => void clock.after(0, call),
      dial: (address, events) => this.#connect(process, address, events),
      kill: () => {
        isAlive = false;
        for (const [port, listener] of this.#listeners)
          if (listener.process === process) this.#listeners.delete(port);
        for (const { ends, close } of this.#connections) if (ends.includes(process)) close();
      },
    };
    return process;
  }

  listen(port: number, process: VirtualProcess, accept: Accept): void {
    this.#listeners.set(port, { process, accept });
  }

  /** Cuts a host off from everything else. Null ends that. */
  isolate(host: string | null): void {
    this.#isolated = host;
    for (const { ends, close } of this.#connections) if (this.#isCut(ends)) close();
  }

  /** Closes a random connection between two hosts, or between a host and a client or a controller. */
  breakConnection(): void {
    const remote = [...this.#connections].filter(({ ends: [a, b] }) => a?.host !== b?.host);
    if (remote.length > 0) this.#prng.pick(remote).close();
  }

  #isCut(ends: readonly VirtualProcess[]): boolean {
    const inside = ends.filter(({ host }) => host !== null && host === this.#isolated);
    return inside.length === 1;
  }

  #connect(
    from: VirtualProcess,
    address: Address,
    events: StreamEvents & { onOpen: () => void },
  ): Stream {
    const listener = this.#listeners.get(address.kind === 'tcp' ? address.port : -1);
    const server = listener && !this.#isCut([from, listener.process]) ? listener : undefined;
    const delayMs = 1 + this.#prng.below(delayMaxMs);
    const close = (): void => {
      if (!this.#connections.delete(connection)) return;
      from.clock.after(delayMs, events.onClosed);
      server?.process.clock.after(delayMs, () => accepted?.onClosed());
    };
    const connection = { ends: [from, server?.process ?? from], close };
    const streamTo = (receiver: VirtualProcess, deliver: (bytes: Buffer) => void): Stream => {
      const write = (bytes: Uint8Array): boolean => {
        const copy = Buffer.from(bytes);
        if (this.#connections.has(connection)) receiver.clock.after(delayMs, () => deliver(copy));
        return true;
      };
      const ignore = (): void => undefined;
      return { write, queued: () => 0, pause: ignore, resume: ignore, end: close, close };
    };
    this.#connections.add(connection);
    const accepted = server?.accept(streamTo(from, events.onBytes), null);
    if (server === undefined) close();
    else from.clock.after(0, events.onOpen);
    return streamTo(server?.process ?? from, (bytes) => accepted?.onBytes(bytes));
  }
}
