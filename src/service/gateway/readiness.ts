/** Decides whether a command could succeed (docs/reference/clients.md#readiness). */

import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import type { Program } from '../../language/ir/program.ts';
import { onceChannels } from '../../language/ir/schema.ts';
import type { Client } from '../client/client.ts';
import type { Service } from '../client/service.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { Peers } from '../wire/peers.ts';
import type { Address } from '../wire/stream.ts';

const limits = {
  /** `/readyz` needs no token, so the service is probed at most once in this time. */
  pauseMs: 200,
  /** Below the 3 s for which the Kubernetes manifests wait. */
  waitMs: 2_000,
  /** Two rounds of questions to a silent node fit in `waitMs`. */
  nodeMs: 800,
};

/** Resolves with the names of the nodes that do not respond in `waitMs`, or are not ready. */
export type FindAbsent = (waitMs: number) => Promise<readonly string[]>;

/**
 * Checks whether the probes of a client reach every node that a command needs. They pass through the
 * log of each role with sessions, but not through the role's own clauses.
 */
export function probesReachAll({ written }: Program, { requests }: Service): boolean {
  if (written === undefined) return false;
  const answered = requests.filter(({ until }) => until.length > 0).map(({ name }) => name);
  const canProbe = (role: string): boolean =>
    onceChannels(written, role).some(({ name }) => answered.includes(name));
  return written.roles.every(
    ({ name, external, log }) => external || (log !== undefined && canProbe(name)),
  );
}

/**
 * Returns a function that resolves with the result of a run of `test` that begins after the call. An
 * earlier run may have passed before a failure. Runs never overlap, and callers share the next one.
 */
function inRounds<T>(test: () => Promise<T>): () => Promise<T> {
  let idle = Promise.resolve();
  let next: Promise<T> | null = null;
  return () => {
    if (next !== null) return next;
    next = idle.then(() => {
      next = null;
      return test();
    });
    idle = next.then(() => pause(limits.pauseMs));
    return next;
  };
}

export class Readiness {
  readonly #client: Client;
  readonly #probe: () => Promise<boolean>;
  readonly #findAbsent: (() => Promise<readonly string[]>) | null;
  /** When the latest call that got its reply was sent. */
  #servedAt = Number.NEGATIVE_INFINITY;

  constructor(client: Client, findAbsent: FindAbsent | null) {
    this.#client = client;
    this.#probe = inRounds(() => client.probe());
    this.#findAbsent = findAbsent && inRounds(() => findAbsent(limits.nodeMs));
  }

  /** Notes that a call got its reply. `sentAt` is a time of `systemClock`. */
  handleReply(sentAt: number): void {
    this.#servedAt = Math.max(this.#servedAt, sentAt);
  }

  /** Returns null if the service has shown since this call that it is ready, and otherwise the reason. */
  async whyNot({ ignoresNodes }: { readonly ignoresNodes: boolean }): Promise<string | null> {
    const refusal = this.#client.whyNoRequest();
    if (refusal !== null) return `no request can succeed: ${refusal}`;
    const unconnected = this.#client.whyNotReady();
    if (unconnected !== null) return unconnected.message;
    const [answers, absence] = await Promise.all([
      waitAtMost(limits.waitMs, this.#probe()),
      ignoresNodes ? null : this.#whyAbsent(),
    ]);
    return answers ? absence : 'the service does not answer a probe; it may have lost a quorum';
  }

  async #whyAbsent(): Promise<string | null> {
    if (this.#findAbsent === null) return null;
    const askedAt = systemClock.now();
    const absent = await waitAtMost(limits.waitMs, this.#findAbsent());
    if (absent?.length === 0) return null;
    // A call that succeeds meanwhile shows that it needs none of the absent nodes.
    await pause(limits.pauseMs);
    if (this.#servedAt > askedAt) return null;
    if (absent === null) return 'no call has succeeded meanwhile, and a node is slow to respond';
    return `no call has succeeded meanwhile, and these nodes are not ready: ${absent.join(', ')}`;
  }
}

/** Asks each node whether it is ready and has all its links. One that cannot be asked is absent. */
export async function absentAmong(peers: Peers, waitMs: number): Promise<readonly string[]> {
  const absent = Array.from(peers, async ([name, { metrics }]) => {
    if (metrics === null) return [`${name} (the peers file lacks its "metrics")`];
    return (await isReadyAt(metrics, waitMs)) ? [] : [name];
  });
  return (await Promise.all(absent)).flat();
}

function isReadyAt(address: Address, waitMs: number): Promise<boolean> {
  const target = address.kind === 'unix' ? { socketPath: address.path } : address;
  const signal = AbortSignal.timeout(waitMs);
  return new Promise((resolve) => {
    get({ ...target, path: '/readyz/links', agent: false, signal })
      .on('response', (page) => resolve(page.resume().statusCode === 200))
      .on('error', () => resolve(false));
  });
}

/** Resolves with the result of `event`, or with null after `ms`. */
export function waitAtMost<T>(ms: number, event: Promise<T>): Promise<T | null> {
  return new Promise((resolve) => {
    const cancel = systemClock.after(ms, () => resolve(null));
    void event.then(resolve).then(cancel);
  });
}
