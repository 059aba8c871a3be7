/**
 * Fault injection for members: decides when crashes, restarts and network partitions occur and
 * which members they affect. Message faults are in `network.ts`.
 */
import { defined } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import { restartsAlone } from '../exec/restarts-alone.ts';
import type { FaultDomain } from '../exec/topology.ts';
import type { Deployment } from './deployment.ts';
import type { FaultFilter, FaultName, FaultRates } from './faults.ts';

/** The effects of one fault, which the simulator applies. */
export interface InjectedFault {
  /** The processes that stop. */
  readonly stop: readonly number[];
  /** The other processes of the member, which go on until they notice the fault (ADR 31). */
  readonly survivors: readonly { readonly process: number; readonly forUs: number }[];
  /**
   * The fault domain that starts a new incarnation. Null if a single process restarts, and for a
   * network partition.
   */
  readonly domain: number | null;
  /** True for a network partition. */
  readonly isolated: boolean;
  /** Duration of the fault in microseconds, or 0 if there is no recovery. */
  readonly lastsUs: number;
  /** Delay until the next fault of this kind in microseconds, or null if this is the last one. */
  readonly nextAfterUs: number | null;
}

const nodeFaults: readonly FaultName[] = ['crash', 'restart', 'part-restart', 'partition'];

export class FaultInjector {
  readonly #deployment: Deployment;
  readonly #candidates: readonly FaultDomain[];
  readonly #faults: FaultFilter;
  readonly #rates: FaultRates;
  readonly #prng: Prng;
  /** A stream of its own, so that the same members fail at the same times in a program and its plans. */
  readonly #staggerPrng: Prng;
  readonly #injected = new Map<FaultName, number>();
  /** Faults drawn so far by kind, including those that the filter suppressed. */
  readonly #attempted = new Map<FaultName, number>();
  #isolated: ReadonlySet<number> = new Set();
  #healsAt = 0;

  constructor(
    deployment: Deployment,
    faults: FaultFilter,
    { rates, victim }: { readonly rates: FaultRates; readonly victim: string | null },
    prngs: { readonly faults: Prng; readonly stagger: Prng },
  ) {
    this.#candidates = deployment.domains.filter(
      ({ role, member }) => victim === null || victim === `${role}:${member}`,
    );
    this.#deployment = deployment;
    this.#faults = faults;
    this.#rates = rates;
    this.#prng = prngs.faults;
    this.#staggerPrng = prngs.stagger;
  }

  get counts(): {
    readonly crashes: number;
    readonly restarts: number;
    readonly partitions: number;
    readonly faults: number;
  } {
    const countOf = (fault: FaultName): number => this.#injected.get(fault) ?? 0;
    return {
      crashes: countOf('crash'),
      restarts: countOf('restart') + countOf('part-restart'),
      partitions: countOf('partition'),
      faults: this.#faults.count,
    };
  }

  /** Draws the time of the first fault of each enabled kind. */
  initialSchedule(): readonly { readonly fault: FaultName; readonly afterUs: number }[] {
    return nodeFaults
      .filter((fault) => this.#faults.isEnabled(fault))
      .map((fault) => ({ fault, afterUs: 1 + this.#prng.below(this.#rates.betweenUs) }));
  }

  /**
   * Returns the time at which the network partition between two fault domains heals, or null if
   * they are connected. Clients, whose domain is null, are never isolated.
   */
  cutUntil(from: number | null, to: number | null): number | null {
    if (from === null || to === null) return null;
    return this.#isolated.has(from) === this.#isolated.has(to) ? null : this.#healsAt;
  }

  isolatedName(): string {
    const names = [...this.#isolated].map((index) => {
      const { role, member } = defined(this.#deployment.domains[index], 'a domain');
      return `${role}:${member}`;
    });
    return names.join(', ');
  }

  heal(): void {
    this.#isolated = new Set();
  }

  /**
   * Draws a fault of the given kind. Returns null if no running member can suffer it. A fault that
   * the filter suppresses has no effect, but still schedules its successor.
   */
  inject(fault: FaultName, now: number, isUp: (process: number) => boolean): InjectedFault | null {
    const count = (this.#attempted.get(fault) ?? 0) + 1;
    const lastsUs = 1 + this.#prng.below(2 * this.#rates.lastsUs);
    const repeats =
      count < this.#rates.eachMax && (fault !== 'crash' || count < this.#crashesMax());
    const pause = 1 + this.#prng.below(2 * this.#rates.betweenUs);
    const nextAfterUs = repeats ? lastsUs + pause : null;
    const running = this.#candidates.filter((domain) => domain.nodes.every(isUp));
    const target = this.#pickTarget(fault, running);
    if (target === null) return null;
    this.#attempted.set(fault, count);
    const deaths = this.#stagger(target, lastsUs);
    const nothing = { stop: [], survivors: [], domain: null, isolated: false, nextAfterUs };
    if (!this.#faults.admitNext()) return { ...nothing, lastsUs: 0 };
    this.#injected.set(fault, (this.#injected.get(fault) ?? 0) + 1);
    switch (fault) {
      case 'crash':
        return { ...nothing, ...deaths, domain: target.index, lastsUs: 0 };
      case 'part-restart':
        return { ...nothing, stop: [this.#prng.pick(target.nodes)], lastsUs };
      case 'partition': {
        const cut = running.filter(() => this.#prng.chance(0.5)).map((domain) => domain.index);
        this.#isolated = new Set(cut.length === 0 ? [target.index] : cut);
        this.#healsAt = now + lastsUs;
        return { ...nothing, isolated: true, lastsUs };
      }
      default:
        return { ...nothing, ...deaths, domain: target.index, lastsUs };
    }
  }

  /**
   * Draws whether the processes of a member die at once, or one of them first. A survivor goes on
   * until its lease expires or it is told to reset, whichever comes first. It takes no input between
   * the two, so both count as one stop, at any time up to the recovery.
   */
  #stagger({ nodes }: FaultDomain, lastsUs: number): Pick<InjectedFault, 'stop' | 'survivors'> {
    const prng = this.#staggerPrng;
    if (nodes.length === 1 || prng.chance(0.5)) return { stop: nodes, survivors: [] };
    const first = prng.pick(nodes);
    const survivors = nodes
      .filter((process) => process !== first)
      .map((process) => ({ process, forUs: prng.chance(0.25) ? lastsUs : prng.below(lastsUs) }));
    return { stop: [first], survivors };
  }

  #pickTarget(fault: FaultName, running: readonly FaultDomain[]): FaultDomain | null {
    if (fault !== 'part-restart') return running.length === 0 ? null : this.#prng.pick(running);
    const restartable = running.flatMap((domain) => {
      const nodes = domain.nodes.filter((index) => {
        const process = defined(this.#deployment.processes[index], 'a process of the domain');
        return restartsAlone(this.#deployment.program, process.code);
      });
      return nodes.length === 0 ? [] : [{ ...domain, nodes }];
    });
    return restartable.length === 0 ? null : this.#prng.pick(restartable);
  }

  /** The number of permanent crashes allowed: the program's parameter `f`, or 1 if it has none. */
  #crashesMax(): number {
    return this.#deployment.program.parameters.find(({ name }) => name === 'f')?.value ?? 1;
  }
}
