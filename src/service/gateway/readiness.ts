/** Decides whether a command could succeed (docs/clients.md#readiness, ADR 55). */

import { get } from 'node:http';
import type { Program } from '../../language/ir/program.ts';
import { onceChannels } from '../../language/ir/schema.ts';
import type { Client } from '../client/client.ts';
import type { Service } from '../client/service.ts';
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

/** A test of the service, whose success counts for a while. */
class Check {
  readonly #test: () => Promise<boolean>;
  /** The test in progress, which concurrent requests share. */
  #running: Promise<void> | null = null;
  #passedAt = Number.NEGATIVE_INFINITY;

  constructor(test: () => Promise<boolean>) {
    this.#test = test;
  }

  pass(): void {
    this.#passedAt = systemClock.now();
  }

  async holds(): Promise<boolean> {
    this.#running ??= this.#test().then((hasPassed) => {
      if (hasPassed) this.pass();
      systemClock.after(limits.pauseMs, () => {
        this.#running = null;
      });
    });
    const isValid = (): boolean => systemClock.now() - this.#passedAt < limits.validMs;
    if (!isValid()) await waitAtMost(limits.waitMs, this.#running);
    return isValid();
  }
}

export class Readiness {
  readonly #client: Client;
  readonly #probes: Check;
  readonly #nodes: Check;
  #absent: readonly string[] = [];

  constructor(client: Client, findAbsent: FindAbsent | null) {
    this.#client = client;
    this.#probes = new Check(() => client.probe());
    this.#nodes = new Check(async () => {
      this.#absent = (await findAbsent?.()) ?? [];
      return this.#absent.length === 0;
    });
  }

  /** Notes that a call got its reply. That shows that it needs none of the absent nodes. */
  handleReply(): void {
    this.#nodes.pass();
  }

  /** Returns null if the service is ready, and otherwise the reason. */
  async whyNot({ ignoresNodes }: { readonly ignoresNodes: boolean }): Promise<string | null> {
    const refusal = this.#client.whyNoRequest();
    if (refusal !== null) return `no request can succeed: ${refusal}`;
    const unconnected = this.#client.whyNotReady();
    if (unconnected !== null) return unconnected.message;
    const checks = [this.#probes.holds(), ignoresNodes || this.#nodes.holds()];
    const [answers, hasNodes] = await Promise.all(checks);
    if (!answers) return 'the service does not answer a probe; it may have lost a quorum';
    if (hasNodes) return null;
    if (this.#absent.length === 0)
      return 'no call has succeeded lately, and a node is slow to respond';
    return `no call has succeeded lately, and these nodes are not ready: ${this.#absent.join(', ')}`;
  }
}

/** Asks each node whether it is ready and has all its links. One that cannot be asked is absent. */
export async function absentAmong(peers: Peers): Promise<readonly string[]> {
  const absent = Array.from(peers, async ([name, { metrics }]) => {
    if (metrics === null) return [`${name} (the peers file lacks its "metrics")`];
    return (await isReadyAt(metrics)) ? [] : [name];
  });
  return (await Promise.all(absent)).flat();
}

function isReadyAt(address: Address): Promise<boolean> {
  const target = address.kind === 'unix' ? { socketPath: address.path } : address;
  const signal = AbortSignal.timeout(limits.validMs);
  return new Promise((resolve) => {
    get({ ...target, path: '/readyz/links', agent: false, signal })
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
