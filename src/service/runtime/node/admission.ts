/**
 * Admission control: limits the client requests that are in progress in the whole deployment
 * (ADR 23). Without it, queues grow until timeouts expire, and retransmissions and elections then
 * displace all useful work.
 *
 * After each *quota* of requests, the node measures how long the deployment takes to finish them
 * (`waves.ts`). It admits one more quota meanwhile, which keeps the pipeline full. The quota adapts
 * so that a measurement takes about `admissionMs`. It starts at one request, because one may be
 * slow. Further requests wait here.
 */
import type { NodeInput } from '../../../engine/exec/node-state.ts';
import type { Topology } from '../../../engine/exec/topology.ts';
import type { Channel } from '../../../language/ir/program.ts';
import { sessionChannelNames } from '../../../language/ir/sessions.ts';
import { retryIntervals } from '../../wire/limits.ts';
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

interface Measurement {
  readonly began: number;
  /** The time since the measurement before it began. */
  readonly fillMs: number;
  readonly cancelDeadline: () => void;
}

/** A measurement is abandoned after this multiple of `admissionMs`: a peer may have stopped. */
const patience = 3;

/** The patience for a single request doubles up to this multiple, because one may be that slow. */
const patienceMax = 24;

/** A smaller quota may take twice `admissionMs`, so that a long round trip alone does not shrink it. */
const smallQuota = 64;

/** The share of `costMs` that is left after a measurement, or after the time of a slow one. */
const costDecay = 0.9;

/** A request counts once more for each this many bytes. */
const bytesPerRequest = 4096;

export class Admission {
  readonly #options: AdmissionOptions;
  readonly #waiting = new Queue<Waiting>();
  #waitingBytes = 0;
  #quota: number;
  /** The requests admitted since the last measurement began. */
  #used = 0;
  #running: Measurement | null = null;
  /** The start and the duration of the last finished measurement. */
  #last = { began: Number.NEGATIVE_INFINITY, tookMs: 0 };
  /** The longest time that a served request has lately needed. */
  #costMs = 0;
  #costAt = 0;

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
      this.#admit(request, bytes);
      return;
    }
    const { clock, topology } = this.#options;
    const channel = topology.channels.get(request.channel)?.channel;
    const clientRetryMs = topology.program.workload?.retryMs ?? Infinity;
    const retryMs = channel && mayShed(channel) ? retryIntervals(bytes) * clientRetryMs : Infinity;
    // After half of the retry time, the reply would come too late to prevent a second copy.
    this.#waiting.push({ request, bytes, staleAt: clock.now() + retryMs / 2 });
    this.#waitingBytes += bytes;
  }

  /** A follower learns here that commands are slow, because its waves end early while there is no leader. */
  noteBatch(tookMs: number): void {
    if (tookMs > this.#options.limits.admissionMs / 2) this.#noteCost(tookMs / this.#quota);
  }

  #noteCost(costMs: number): void {
    const { clock, limits } = this.#options;
    const periods = Math.max(1, (clock.now() - this.#costAt) / (2 * limits.admissionMs));
    this.#costMs = Math.max(costMs, this.#costMs * costDecay ** periods);
    this.#costAt = clock.now();
  }

  #admit(request: NodeInput, bytes: number): void {
    this.#options.admit(request);
    this.#used += 1 + Math.floor(bytes / bytesPerRequest);
    if (this.#used >= this.#quota && this.#running === null) this.#measure();
  }

  #measure(): void {
    const { clock, limits, measure } = this.#options;
    const needed = this.#quota === 1 ? (2 * this.#last.tookMs) / limits.admissionMs : 0;
    const patienceMs = clamp(needed, patience, patienceMax) * limits.admissionMs;
    const began = clock.now();
    const measurement: Measurement = {
      began,
      fillMs: began - this.#last.began,
      cancelDeadline: clock.after(patienceMs, () => this.#finish(measurement, false)),
    };
    this.#running = measurement;
    this.#used = 0;
    measure(Math.ceil(this.#quota), (isServing) => this.#handleMeasured(measurement, isServing));
  }

  #handleMeasured(measurement: Measurement, isServing: boolean): void {
    if (measurement !== this.#running) return;
    const { clock } = this.#options;
    const tookMs = clock.now() - measurement.began;
    this.#noteCost(isServing ? tookMs / this.#quota : 0);
    // The program may only have stored the requests, so they get the time that others needed.
    const owedMs = this.#quota * this.#costMs - tookMs;
    const isOwed = this.#quota < smallQuota && !isServing && owedMs > 0;
    if (isOwed) clock.after(owedMs, () => this.#finish(measurement, false));
    else this.#finish(measurement, isServing);
  }

  #finish(measurement: Measurement, isServing: boolean): void {
    if (measurement !== this.#running) return;
    const { clock, limits } = this.#options;
    const { began, fillMs, cancelDeadline } = measurement;
    cancelDeadline();
    this.#running = null;
    this.#last = { began, tookMs: clock.now() - began };
    const isSmall = this.#quota < smallQuota;
    const targetMs = (isSmall ? 2 : 1) * limits.admissionMs;
    // The quota grows only as far as the deployment has shown that it can serve.
    const growthMax = isServing || isSmall ? clamp(targetMs / fillMs, 1, 2) : 1;
    const factor = clamp(targetMs / this.#last.tookMs, 0.5, growthMax);
    const wasUsedUp = this.#used >= this.#quota;
    this.#quota = clamp(this.#quota * factor, limits.quotaMin, limits.inboxHigh);
    if (wasUsedUp || this.#used >= this.#quota) this.#measure();
    this.#admitWaiting();
  }

  #admitWaiting(): void {
    const { clock, counters } = this.#options;
    const now = clock.now();
    for (let next = this.#waiting.first; next !== undefined; next = this.#waiting.first) {
      if (next.staleAt < now) counters.shed += 1;
      else if (this.#used < this.#quota) this.#admit(next.request, next.bytes);
      else break;
      this.#waiting.shift();
      this.#waitingBytes -= next.bytes;
    }
  }
}

/**
 * The requests of a session are kept. All calls of a client process wait for the one that opens it,
 * and a client cannot tell that a receipt was lost.
 */
export function mayShed({ name, flags }: Channel): boolean {
  const { open, ack } = sessionChannelNames;
  return flags.lossy && !name.startsWith(open) && !name.startsWith(ack);
}

function clamp(value: number, least: number, most: number): number {
  return Math.min(Math.max(value, least), most);
}
