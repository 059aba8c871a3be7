/**
 * Admission control: limits the client requests that are in progress in the whole deployment
 * (ADR 23). Without it, queues grow until timeouts expire, and retransmissions and elections then
 * displace all useful work.
 *
 * After each *quota* of requests, the node measures how long the deployment takes to finish them
 * (`waves.ts`). It admits one more quota meanwhile, which keeps the pipeline full. The quota adapts
 * so that a measurement takes at most `admissionMs`. Further requests wait here.
 */
import type { NodeInput } from '../../../engine/exec/node-state.ts';
import type { Topology } from '../../../engine/exec/topology.ts';
import type { Clock } from '../../wire/stream.ts';
import type { RuntimeLimits } from '../limits.ts';
import type { Counters } from '../status.ts';
import { Queue } from './queue.ts';

type Request = Extract<NodeInput, { readonly kind: 'message' }>;

export interface AdmissionOptions {
  readonly topology: Topology;
  readonly limits: RuntimeLimits;
  readonly clock: Clock;
  readonly counters: Counters;
  readonly admit: (request: NodeInput) => void;
  /**
   * Calls `onDone` when the requests admitted so far are finished, or never. `isServing` is false
   * if they had no result, as when there is no leader.
   */
  readonly measure: (requests: number, onDone: (isServing: boolean) => void) => void;
}

interface Waiting {
  readonly request: Request;
  readonly bytes: number;
  /** The time after which the request is dropped. */
  readonly staleAt: number;
}

/** A measurement is abandoned after this multiple of `admissionMs`: a peer may have stopped. */
const patience = 3;

export class Admission {
  readonly #options: AdmissionOptions;
  readonly #waiting = new Queue<Waiting>();
  #waitingBytes = 0;
  #quota: number;
  /** The requests admitted since the last measurement began. */
  #used = 0;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isMeasuring = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#quota = options.limits.quotaMin;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** True if the node should stop reading from clients. */
  get isFull(): boolean {
    const { inboxHigh, waitingHighBytes } = this.#options.limits;
    return this.#waiting.size > inboxHigh || this.#waitingBytes > waitingHighBytes;
  }

  /**
   * Admits a request now or later. It may be dropped instead if its channel is lossy and the
   * program's clients retry.
   */
  offer(request: Request, bytes: number): void {
    if (this.#used < this.#quota) {
      this.#admit(request);
      return;
    }
    const { clock, topology } = this.#options;
    const isLossy = topology.channels.get(request.channel)?.channel.flags.lossy === true;
    const clientRetryMs = topology.program.workload?.retryMs ?? Infinity;
    const retryMs = isLossy ? clientRetryMs : Infinity;
    // After half of the retry time, the reply would come too late to prevent a second copy.
    this.#waiting.push({ request, bytes, staleAt: clock.now() + retryMs / 2 });
    this.#waitingBytes += bytes;
  }

  #admit(request: NodeInput): void {
    this.#options.admit(request);
    this.#used += 1;
    if (this.#used >= this.#quota && !this.#isMeasuring) this.#measure();
  }

  #measure(): void {
    const { clock, limits, measure } = this.#options;
    const began = clock.now();
    const fillMs = began - this.#measuredAt;
    let isOver = false;
    const finish = (isServing: boolean): void => {
      if (isOver) return;
      isOver = true;
      cancel();
      // The quota grows only as far as the deployment has shown that it can serve.
      const growthMax = isServing ? clamp(limits.admissionMs / fillMs, 1, 2) : 1;
      const tookMs = clock.now() - began;
      this.#adapt(clamp(limits.admissionMs / tookMs, 0.5, growthMax));
    };
    const cancel = clock.after(patience * limits.admissionMs, () => finish(false));
    this.#isMeasuring = true;
    this.#measuredAt = began;
    this.#used = 0;
    measure(this.#quota, finish);
  }

  #adapt(factor: number): void {
    const { clock, limits, counters } = this.#options;
    const wasUsedUp = this.#used >= this.#quota;
    this.#quota = clamp(Math.round(this.#quota * factor), limits.quotaMin, limits.inboxHigh);
    this.#isMeasuring = false;
    if (wasUsedUp || this.#used >= this.#quota) this.#measure();
    const now = clock.now();
    for (let next = this.#waiting.first; next !== undefined; next = this.#waiting.first) {
      if (next.staleAt < now) counters.shed += 1;
      else if (this.#used < this.#quota) this.#admit(next.request);
      else break;
      this.#waiting.shift();
      this.#waitingBytes -= next.bytes;
    }
  }
}

function clamp(value: number, least: number, most: number): number {
  return Math.min(Math.max(value, least), most);
}
