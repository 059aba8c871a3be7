/**
 * Makes the processes of a member pause together.
 *
 * If one process hangs, its siblings would go on sending heartbeats for a member that does no work.
 * They therefore stop evaluating until it is back, and other members see a paused member. A pause
 * is only a delay, so it is safe however wrong the suspicion is.
 *
 * One process of the member, the *hub*, pings the others. It pauses while one of them owes a pong,
 * and says so in its pings. The others pause when told to, or when the pings cease. Paused processes
 * still ping and answer, so they never wait for each other.
 */
import { hubOf, type Topology, type TopologyNode } from '../../../engine/exec/topology.ts';
import type { Ping } from '../../wire/signals.ts';
import type { Clock } from '../../wire/stream.ts';
import type { RuntimeLimits } from '../limits.ts';

export interface MemberLeaseOptions {
  readonly topology: Topology;
  readonly identity: TopologyNode;
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  readonly send: (node: number, ping: Ping) => void;
  /** Called once per ping. Returns true if this process runs but cannot make progress. */
  readonly isStalled: () => boolean;
  /** Called whenever a pause may have ended. */
  readonly onRenewed: () => void;
}

export class MemberLease {
  readonly #options: MemberLeaseOptions;
  readonly #isHub: boolean;
  readonly #pinged: readonly number[];
  /** At the hub: the time of the oldest unanswered ping, by node. */
  readonly #unanswered = new Map<number, number>();
  #expiresAt = Number.POSITIVE_INFINITY;
  #cancel: (() => void) | null = null;
  #isRunning = false;

  constructor(options: MemberLeaseOptions) {
    const { topology, identity } = options;
    this.#options = options;
    this.#isHub = hubOf(topology, identity) === identity.index;
    const member = topology.domains[identity.domain]?.nodes ?? [];
    this.#pinged = this.#isHub ? member.filter((node) => node !== identity.index) : [];
  }

  /** True if this process must not evaluate. Never true in a member with one process. */
  get isPaused(): boolean {
    return this.#isRunning && this.#options.clock.now() >= this.#expiresAt;
  }

  start(): void {
    this.#isRunning = true;
    if (!this.#isHub) this.#renew();
    else if (this.#pinged.length > 0) this.#ping();
  }

  /** Ends any pause for good, so that a stopping process can finish its work. */
  stop(): void {
    this.#isRunning = false;
    this.#cancel?.();
  }

  /** Handles a ping from the hub. Returns true if it is to be answered. */
  handlePing({ isPaused }: Ping): boolean {
    if (isPaused) this.#expiresAt = Number.NEGATIVE_INFINITY;
    else this.#renew();
    return !this.#options.isStalled();
  }

  /** Pings a sibling whose link has just opened, since it does nothing until its first ping. */
  handleOpen(node: number): void {
    if (this.#isRunning && this.#pinged.includes(node)) this.#ping();
  }

  handlePong(node: number): void {
    // Probes are answered with pongs too, and those say nothing about the member.
    if (!this.#pinged.includes(node)) return;
    const wasPaused = this.isPaused;
    this.#unanswered.delete(node);
    this.#updateExpiry();
    const hasResumed = wasPaused && !this.isPaused;
    if (!hasResumed) return;
    // The siblings stay paused until a ping tells them otherwise.
    this.#ping();
    this.#options.onRenewed();
  }

  #renew(): void {
    const { clock, limits, onRenewed } = this.#options;
    const wasPaused = this.isPaused;
    this.#expiresAt = clock.now() + limits.pingMs + limits.pongMs;
    if (wasPaused) onRenewed();
  }

  #ping(): void {
    const { clock, limits, send, isStalled } = this.#options;
    const isPaused = isStalled() || this.isPaused;
    for (const node of this.#pinged) {
      if (!this.#unanswered.has(node)) this.#unanswered.set(node, clock.now());
      send(node, { kind: 'ping', isPaused });
    }
    this.#updateExpiry();
    this.#cancel?.();
    this.#cancel = clock.after(limits.pingMs, () => this.#ping());
  }

  #updateExpiry(): void {
    // If every ping is answered, the minimum is infinite and the lease does not expire.
    const oldestPingAt = Math.min(...this.#unanswered.values());
    this.#expiresAt = oldestPingAt + this.#options.limits.pongMs;
  }
}
