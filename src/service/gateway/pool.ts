/**
 * The gateways of a deployment under `run` (ADR 55). Each runs in a host, and all accept from one
 * socket. A host that hangs or is busy thus gets no new connection, and none is refused while it
 * restarts.
 */

import { EventEmitter, once } from 'node:events';
import { at } from '../../base/assert.ts';
import type { Host, NodeChild } from '../runtime/supervisor/child.ts';
import {
  defaultRestartOptions,
  restartDelayMs,
  wasHealthy,
} from '../runtime/supervisor/restart-policy.ts';
import type { Running } from '../runtime/supervisor/supervisor.ts';
import { systemClock } from '../wire/event-loop.ts';
import type { SharedSocket } from '../wire/sockets.ts';
import type { FromGateway, HostedSettings, Question, ToGateway } from './hosted.ts';
import { waitAtMost } from './readiness.ts';

/** This path holds in the sources and in the build. */
const module = new URL('../../service/gateway/hosted.js', import.meta.url).href;

const limits = {
  /** A host that takes longer does not hold up the others. */
  startMs: 30_000,
  metricsMs: 2_000,
  /** Above the time that a gateway gives its requests to finish. */
  stopMs: 7_000,
};

export interface PoolOptions extends Omit<HostedSettings, 'name' | 'share'> {
  readonly hosts: readonly Host[];
  readonly socket: SharedSocket;
  readonly deployment: Pick<Running, 'metrics' | 'silentNodes'>;
}

/** One life of a gateway. */
interface Member {
  readonly child: NodeChild<ToGateway>;
  readonly exited: Promise<void>;
  readonly onMetrics: ((metrics: readonly object[]) => void)[];
}

export class GatewayPool {
  readonly #options: PoolOptions;
  /** By the index of the host. It lacks a gateway that waits for its restart. */
  readonly #members = new Map<number, Member>();
  #isStopping = false;

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  /** Resolves with null once all gateways serve, or with the system error that keeps one from it. */
  async start(): Promise<string | null> {
    const started = this.#options.hosts.map(
      (_, index) => new Promise<string | null>((resolve) => this.#spawn(index, 0, resolve)),
    );
    const problems = await waitAtMost(limits.startMs, Promise.all(started));
    return problems?.find((problem) => problem !== null) ?? null;
  }

  /** Lets the requests in progress finish. A host that does not stop its gateway in time is killed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#options.socket.close();
    const stopped = Array.from(this.#members.values(), async ({ child, exited }) => {
      child.send({ kind: 'stop' });
      if ((await waitAtMost(limits.stopMs, exited)) === null) child.kill();
      await exited;
    });
    await Promise.all(stopped);
  }

  #spawn(index: number, restarts: number, onStarted: (problem: string | null) => void): void {
    if (this.#isStopping) return;
    const { hosts, socket, deployment: _, ...shared } = this.#options;
    const upSince = systemClock.now();
    const onExit = (): void => {
      this.#members.delete(index);
      if (this.#isStopping) return;
      const life = { upSince, lastMessageAt: systemClock.now() };
      const recent = wasHealthy(life, defaultRestartOptions) ? 0 : restarts;
      const delayMs = restartDelayMs(null, recent, defaultRestartOptions) ?? 0;
      systemClock.after(delayMs, () => this.#spawn(index, recent + 1, onStarted));
    };
    const exits = new EventEmitter();
    const onMetrics: Member['onMetrics'] = [];
    const onMessage = async (message: FromGateway): Promise<void> => {
      if (message.kind === 'started') onStarted(message.problem);
      else if (message.kind === 'metrics') onMetrics.shift()?.(message.metrics);
      else {
        const items = await this.#answer(index, message.question);
        child.send({ kind: 'answer', id: message.id, items });
      }
    };
    const child = at(hosts, index).add<ToGateway, FromGateway>({
      onMessage,
      onExit: () => exits.emit('exit'),
    });
    this.#members.set(index, { child, exited: once(exits, 'exit').then(onExit), onMetrics });
    const name = hosts.length === 1 ? 'gateway' : `gateway:${index}`;
    const settings: HostedSettings = { ...shared, name, share: { index, count: hosts.length } };
    child.send({ kind: 'sidecar', module, settings }, socket.handle);
  }

  async #answer(asker: number, question: Question): Promise<readonly unknown[]> {
    const { deployment } = this.#options;
    if (question.about === 'absent') return deployment.silentNodes(question.waitMs);
    const others = [...this.#members].filter(([index]) => index !== asker);
    const ofGateways = others.map(async ([, { child, onMetrics }]) => {
      child.send({ kind: 'metrics' });
      const metrics = new Promise<readonly object[]>((resolve) => onMetrics.push(resolve));
      return (await waitAtMost(limits.metricsMs, metrics)) ?? [];
    });
    return (await Promise.all([deployment.metrics(), ...ofGateways])).flat();
  }
}
