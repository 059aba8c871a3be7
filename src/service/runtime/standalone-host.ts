/**
 * A host that supervises its own nodes, as in a container. It needs no other process, because the
 * addresses of all peers are known in advance.
 */

import { EventEmitter, once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { AggregatorRegistry } from 'prom-client';
import { systemClock } from '../wire/event-loop.ts';
import type { LocalNetwork } from '../wire/local-network.ts';
import type { Address } from '../wire/stream.ts';
import {
  type FromHost,
  type MetricObject,
  type NodeCommand,
  type ProcessStatus,
  withGroupLabel,
} from './control.ts';
import { becomeHost } from './host-process.ts';
import { newLogger } from './logger.ts';
import { awaitedBy, type Monitored } from './metrics.ts';
import type { NodeFailure, NodeSettings } from './serve-node.ts';
import { defaultRestartOptions, restartDelayMs, wasHealthy } from './supervisor/restart-policy.ts';

/** A node with all that its host must know. This is plain data. */
export interface StandaloneNode {
  readonly settings: NodeSettings;
  /** The addresses of all nodes of its program, by index. */
  readonly peers: readonly Address[];
  /** See `StartNode`. */
  readonly needsThread: boolean;
  /** See `lacksDurableWitness`. */
  readonly isUnwitnessed: boolean;
}

interface Entry extends StandaloneNode {
  /** Null in a fixed deployment. */
  readonly group: string | null;
  readonly label: string;
  /** Emits `metrics` with a reply, and `left` once the node has released its folder. */
  readonly events: EventEmitter;
  /** Null while the node is down. */
  life: Life | null;
  recentRestarts: number;
}

interface Life {
  status: ProcessStatus | null;
  failure: NodeFailure | null;
  upSince: number | null;
}

const statusMs = 1000;
/** A node whose thread takes longer to report its metrics is left out of a scrape. */
const metricsWaitMs = 2000;

/** A process may have only one. */
export class StandaloneHost implements Monitored {
  readonly #host = becomeHost((message) => this.#handleMessage(message));
  readonly #entries = new Map<number, Entry>();
  readonly #onFailed: (failure: NodeFailure) => void;
  #lastId = 0;

  /** Unless `onFailed` ends the process, the other nodes go on. */
  constructor(onFailed: (failure: NodeFailure) => void = () => undefined) {
    this.#onFailed = onFailed;
  }

  get network(): LocalNetwork {
    return this.#host.network;
  }

  start(nodes: readonly StandaloneNode[], group: string | null): void {
    for (const node of nodes) {
      const label = group === null ? node.settings.name : `${group}/${node.settings.name}`;
      const events = new EventEmitter().setMaxListeners(0);
      const entry = { ...node, group, label, events, life: null, recentRestarts: 0 };
      this.#entries.set(++this.#lastId, entry);
      this.#launch(this.#lastId);
    }
  }

  /** Stops the nodes of one group, or all. Resolves once their folders and ports are free. */
  async stop(group?: string): Promise<void> {
    const chosen = [...this.#entries].filter(([, entry]) => (group ?? entry.group) === entry.group);
    const stopped = chosen.map(async ([id, { life, events }]) => {
      if (life !== null) {
        const left = once(events, 'left');
        this.#send(id, { kind: 'stop' });
        await left;
      }
      this.#entries.delete(id);
    });
    await Promise.all(stopped);
  }

  readonly runs = (label: string): boolean =>
    [...this.#entries.values()].some((each) => each.label === label && each.life?.status);

  readonly waitsFor = (needsLinks: boolean): string | null => {
    for (const { label, life } of this.#entries.values()) {
      const awaited = life?.status ? awaitedBy(life.status, needsLinks) : `${label} to run`;
      if (awaited !== null) return awaited;
    }
    return null;
  };

  readonly metrics = async (): Promise<string> => {
    const all = Array.from(this.#entries, ([id, entry]) => this.#metricsOf(id, entry));
    return AggregatorRegistry.aggregate(await Promise.all(all)).metrics();
  };

  async #metricsOf(id: number, { group, life, events }: Entry): Promise<readonly MetricObject[]> {
    if (!life?.status) return [];
    const reply = once(events, 'metrics', { signal: AbortSignal.timeout(metricsWaitMs) });
    this.#send(id, { kind: 'metrics' });
    const [metrics]: MetricObject[][] = await reply.catch(() => []);
    return group === null ? (metrics ?? []) : withGroupLabel(metrics ?? [], group);
  }

  #launch(id: number): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    entry.life = { status: null, failure: null, upSince: null };
    const { settings, label, needsThread } = entry;
    const message = { kind: 'start', settings, label, needsThread, statusMs } as const;
    this.#host.send({ node: id, message });
  }

  #send(node: number, message: NodeCommand): void {
    this.#host.send({ node, message });
  }

  #handleMessage({ node: id, message }: FromHost): void {
    const entry = this.#entries.get(id);
    if (!entry?.life) return;
    const { life } = entry;
    if (message === null) void this.#handleExit(id, entry, life);
    else if (message.kind === 'status') life.status = message.status;
    else if (message.kind === 'metrics') entry.events.emit('metrics', message.metrics);
    else if (message.kind === 'failed') {
      life.failure = message.failure;
      this.#onFailed(message.failure);
    } else {
      life.upSince = systemClock.now();
      if (entry.isUnwitnessed && life.status?.starts === 1) warnOfEmptyFolder(entry);
      this.#send(id, { kind: 'peers', addresses: entry.peers });
    }
  }

  /** A thread ends without a failure if a call runs away. A node that was stopped is gone by then. */
  async #handleExit(id: number, entry: Entry, { failure, upSince }: Life): Promise<void> {
    entry.life = null;
    entry.events.emit('left');
    const lived = { upSince, lastMessageAt: systemClock.now() };
    if (wasHealthy(lived, defaultRestartOptions)) entry.recentRestarts = 0;
    const kind = failure?.kind ?? null;
    const delayMs = restartDelayMs(kind, entry.recentRestarts++, defaultRestartOptions);
    if (delayMs === null) return;
    await pause(delayMs);
    this.#launch(id);
  }
}

function warnOfEmptyFolder({ label, settings: { folder } }: Entry): void {
  const advice =
    'no durable peer would notice if it replaced a lost one (docs/reference/runtime.md)';
  newLogger(label, systemClock).warn({ folder }, `starting with an empty folder; ${advice}`);
}
