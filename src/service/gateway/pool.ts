/**
 * The gateways of a deployment under `run` (ADR 55). Each runs in a host, and all share one
 * socket, so no connection is refused while a host restarts. `standby.ts` decides which ones accept.
 */

import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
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
import { Acceptors } from './standby.ts';

/** This path holds in the sources and in the build. */
const module = new URL('../../service/gateway/hosted.js', import.meta.url).href;

const limits = {
  /** A host that takes longer does not hold up the others. */
  startMs: 30_000,
  metricsMs: 2_000,
  checkMs: 1_000,
  /** Above the time that a gateway gives its requests to finish. */
  stopMs: 7_000,
  /** A host whose nodes still serve may be busy with a move, and should outlive its gateway. */
  retireMs: 60_000,
};

export interface PoolOptions extends Omit<HostedSettings, 'name' | 'share'> {
  /** Returns the hosts that should serve now. The first has the likely leader. */
  readonly hosts: () => readonly Host[];
  readonly socket: SharedSocket;
  readonly deployment: Pick<Running, 'metrics' | 'silentNodes'>;
}

type Share = HostedSettings['share'];

/** One life of a gateway. */
interface Member {
  readonly child: NodeChild<ToGateway>;
  readonly share: Share;
  /** Resolves with null once it serves, or with the system error that keeps it from that. */
  readonly started: Promise<string | null>;
  readonly exited: Promise<void>;
  readonly onMetrics: ((metrics: readonly object[]) => void)[];
}

/** Two such gateways would have a name or a client id in common. */
function sharesClash(a: Share, b: Share): boolean {
  const isBefore = (x: Share, y: Share): boolean => (x.index + 1) * y.count <= y.index * x.count;
  return a.index === b.index || !(isBefore(a, b) || isBefore(b, a));
}

export class GatewayPool {
  readonly #options: PoolOptions;
  readonly #members = new Map<Host, Member>();
  readonly #acceptors: Acceptors<Member['child']>;
  /** The hosts whose gateway waits for its restart. */
  readonly #paused = new Set<Host>();
  readonly #recentRestarts = new Map<Host, number>();
  /** The number of parts into which the client ids are divided. It never shrinks. */
  #shares = 0;
  #isStopping = false;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#acceptors = new Acceptors({
      clock: systemClock,
      first: () => {
        const [host] = options.hosts();
        return host && this.#members.get(host)?.child;
      },
      send: (child, message) => {
        if (this.#isStopping) return;
        child.send(message, message.kind === 'standBy' ? options.socket.handle : undefined);
      },
    });
  }

  /** Resolves with null once all gateways serve, or with the system error that keeps one from it. */
  async start(): Promise<string | null> {
    this.#startMissing();
    const problems = await this.#untilStarted();
    void this.#followHosts();
    return problems?.find((problem) => problem !== null) ?? null;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#options.socket.close();
    await Promise.all(
      Array.from(this.#members.values(), (each) => stopMember(each, limits.stopMs)),
    );
  }

  #untilStarted(): Promise<readonly (string | null)[] | null> {
    const started = Array.from(this.#members.values(), (member) => member.started);
    return waitAtMost(limits.startMs, Promise.all(started));
  }

  /** Stops a gateway whose host has lost its nodes, or whose ids new hosts need. The others serve meanwhile. */
  async #followHosts(): Promise<void> {
    while (!this.#isStopping) {
      this.#startMissing();
      await this.#untilStarted();
      const hosts = this.#options.hosts();
      const [, outdated] =
        [...this.#members].find(
          ([host, { share }]) => !hosts.includes(host) || share.count < this.#shares,
        ) ?? [];
      if (outdated === undefined) await sleep(limits.checkMs, null, { ref: false });
      else await stopMember(outdated, limits.retireMs);
    }
  }

  #startMissing(): void {
    if (this.#isStopping) return;
    const hosts = this.#options.hosts();
    const count = Math.max(this.#shares, hosts.length);
    this.#shares = count;
    const shares = Array.from({ length: count }, (_, index) => ({ index, count }));
    for (const host of hosts) {
      if (this.#members.has(host) || this.#paused.has(host)) continue;
      const taken = Array.from(this.#members.values(), ({ share }) => share);
      const free = shares.find((share) => !taken.some((other) => sharesClash(share, other)));
      if (free !== undefined) this.#members.set(host, this.#spawn(host, free));
    }
  }

  #spawn(host: Host, share: Share): Member {
    const { hosts: _, socket, deployment: __, ...shared } = this.#options;
    const upSince = systemClock.now();
    const events = new EventEmitter();
    const onMetrics: Member['onMetrics'] = [];
    const onMessage = async (message: FromGateway): Promise<void> => {
      if (message.kind === 'started') {
        if (message.problem === null) this.#acceptors.add(child);
        events.emit('started', message.problem);
      } else if (message.kind === 'room') {
        this.#acceptors.handleRoom(child, message.hasRoom);
      } else if (message.kind === 'metrics') onMetrics.shift()?.(message.metrics);
      else {
        const items = await this.#answer(host, message.question);
        child.send({ kind: 'answer', id: message.id, items });
      }
    };
    const child = host.add<ToGateway, FromGateway>({
      onMessage,
      onExit: () => {
        this.#acceptors.remove(child);
        events.emit('exit');
      },
    });
    const name = share.count === 1 ? 'gateway' : `gateway:${share.index}`;
    const settings: HostedSettings = { ...shared, name, share };
    child.send({ kind: 'sidecar', module, settings }, socket.handle);
    const exited = once(events, 'exit').then(() => this.#restartLater(host, upSince));
    const reported = once(events, 'started').then(([problem]) => problem as string | null);
    // The next life takes over from one that ends early.
    const started = Promise.race([reported, exited.then(() => null)]);
    return { child, share, started, exited, onMetrics };
  }

  #restartLater(host: Host, upSince: number): void {
    this.#members.delete(host);
    if (this.#isStopping) return;
    const isHealthy = wasHealthy(
      { upSince, lastMessageAt: systemClock.now() },
      defaultRestartOptions,
    );
    const recent = isHealthy ? 0 : (this.#recentRestarts.get(host) ?? 0);
    this.#recentRestarts.set(host, recent + 1);
    this.#paused.add(host);
    systemClock.after(restartDelayMs(null, recent, defaultRestartOptions) ?? 0, () => {
      this.#paused.delete(host);
      this.#startMissing();
    });
  }

  async #answer(asker: Host, question: Question): Promise<readonly unknown[]> {
    const { deployment } = this.#options;
    if (question.about === 'absent') return deployment.silentNodes(question.waitMs);
    const others = [...this.#members].filter(([host]) => host !== asker);
    const ofGateways = others.map(async ([, { child, onMetrics }]) => {
      child.send({ kind: 'metrics' });
      const metrics = new Promise<readonly object[]>((resolve) => onMetrics.push(resolve));
      return (await waitAtMost(limits.metricsMs, metrics)) ?? [];
    });
    return (await Promise.all([deployment.metrics(), ...ofGateways])).flat();
  }
}

/** Lets the requests in progress finish. A host that does not stop its gateway in time is killed. */
async function stopMember({ child, exited }: Member, waitMs: number): Promise<void> {
  child.send({ kind: 'stop' });
  if ((await waitAtMost(waitMs, exited)) === null) child.kill();
  await exited;
}
