/** Decides whether a command could succeed (docs/clients.md#readiness, ADR 55). */

import { get } from 'node:http';
import type { Client } from '../client/client.ts';
import type { Peers } from '../wire/peers.ts';
import { systemClock } from '../wire/sockets.ts';
import type { Address } from '../wire/stream.ts';

const limits = {
  /** `/readyz` needs no token, so the service is probed at most once in this time. */
  pauseMs: 500,
  /** Below the 1 s for which Kubernetes waits. */
  waitMs: 800,
  /** Long enough for the election of a leader. */
  validMs: 3_000,
};

/** Resolves with the names of the nodes that do not respond, or are not ready. */
export type FindAbsent = () => Promise<readonly string[]>;

export class Readiness {
  readonly #client: Client;
  /** Null if the program has a harmless request, which is better evidence. */
  readonly #findAbsent: FindAbsent | null;
  /** The probe in progress, which concurrent requests share. */
  #probe: Promise<void> | null = null;
  #workedAt = Number.NEGATIVE_INFINITY;
  #absent: readonly string[] = [];

  constructor(client: Client, findAbsent: FindAbsent) {
    this.#client = client;
    this.#findAbsent = client.service.sessions === undefined ? findAbsent : null;
  }

  /** Notes that a call got its reply. That shows that the protocol tolerates the absent nodes. */
  handleReply(): void {
    if (this.#findAbsent !== null) this.#workedAt = systemClock.now();
  }

  /** Returns null if ready. With `ignoresNodes`, a program without `once` needs only connections. */
  async whyNot({ ignoresNodes }: { readonly ignoresNodes: boolean }): Promise<string | null> {
    const unconnected = this.#client.whyNotReady();
    if (unconnected !== null) return unconnected.message;
    if (ignoresNodes && this.#findAbsent !== null) return null;
    this.#probe ??= this.#works().then((works) => {
      if (works) this.#workedAt = systemClock.now();
      systemClock.after(limits.pauseMs, () => {
        this.#probe = null;
      });
    });
    const isValid = (): boolean => systemClock.now() - this.#workedAt < limits.validMs;
    if (!isValid()) await waitAtMost(limits.waitMs, this.#probe);
    if (isValid()) return null;
    return this.#absent.length === 0
      ? 'the service does not answer a probe; it may have lost a quorum'
      : `no call has succeeded lately, and these nodes are not ready: ${this.#absent.join(', ')}`;
  }

  async #works(): Promise<boolean> {
    if (this.#findAbsent === null) return this.#client.probe();
    this.#absent = await this.#findAbsent();
    return this.#absent.length === 0;
  }
}

/** Asks the `/readyz` of each node that serves one. */
export async function absentAmong(peers: Peers): Promise<readonly string[]> {
  const absent = Array.from(peers, async ([name, { metrics }]) =>
    metrics === null || (await isReadyAt(metrics)) ? [] : [name],
  );
  return (await Promise.all(absent)).flat();
}

function isReadyAt(address: Address): Promise<boolean> {
  const target = address.kind === 'unix' ? { socketPath: address.path } : address;
  const signal = AbortSignal.timeout(limits.validMs);
  return new Promise((resolve) => {
    get({ ...target, path: '/readyz', agent: false, signal })
      .on('response', (page) => resolve(page.resume().statusCode === 200))
      .on('error', () => resolve(false));
  });
}

export function waitAtMost(ms: number, event: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = systemClock.after(ms, resolve);
    void event.then(cancel).then(resolve);
  });
}
