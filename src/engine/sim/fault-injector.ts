/**
 * Fault injection for members: decides when crashes, restarts and network partitions occur and
 * which members they affect. The members of a host crash and restart together. Message faults are in `network.ts`.
 */
import { at, defined } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import { qualified } from '../../language/ir/names.ts';
import type { Program } from '../../language/ir/program.ts';
import { restartsAlone } from '../exec/restarts-alone.ts';
import { type FaultDomain, membersByHost } from '../exec/topology.ts';
import type { Deployment } from './deployment.ts';
import type { FaultFilter, FaultName, FaultRates, Partition } from './faults.ts';

/** The effects of one fault, which the simulator applies. */
export interface InjectedFault {
  /** The processes that stop. */
  readonly stop: readonly number[];
  /** The other processes of the member, which go on until they notice the fault. */
  readonly survivors: readonly { readonly process: number; readonly forUs: number }[];
  /**
   * The fault domains that start a new incarnation. Empty if a single process restarts, and for a
   * network partition.
   */
  readonly domains: readonly number[];
  readonly partition: Partition | null;
  /** The time until the stopped processes restart in microseconds, or 0 if they do not. */
  readonly lastsUs: number;
  /** Delay until the next fault of this kind in microseconds, or null if this is the last one. */
  readonly nextAfterUs: number | null;
}

const nodeFaults: readonly FaultName[] = [
  'crash',
  'restart',
  'part-restart',
  'partition',
  'one-way',
];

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
  /** The current network partitions, and the times at which they heal. */
  readonly #healsAt = new Map<Partition, number>();
  /** The groups that each crash drawn so far has hit. */
  readonly #crashed: ReadonlySet<number>[] = [];
  readonly #hosts: readonly (readonly FaultDomain[])[];
  #partitions = 0;

  constructor(
    deployment: Deployment,
    faults: FaultFilter,
    { rates, victim }: { readonly rates: FaultRates; readonly victim: string | null },
    prngs: { readonly faults: Prng; readonly stagger: Prng },
  ) {
    this.#candidates = deployment.domains
      .filter(({ role }) => !deployment.program.groups?.includes(role))
      .filter((domain) => victim === null || victim === domain.name);
    this.#hosts = victim === null ? membersByHost(deployment) : [];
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
      partitions: this.#partitions,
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
   * Returns the time from which messages pass from one fault domain to another again, or null if
   * they pass now. Clients, whose domain is null, are never cut off.
   */
  cutUntil(from: number | null, to: number | null): number | null {
    if (from === null || to === null || this.#healsAt.size === 0) return null;
    const { domains } = this.#deployment;
    const [sender, receiver] = [at(domains, from).name, at(domains, to).name];
    const cuts = [...this.#healsAt].filter(([partition]) => isCut(partition, sender, receiver));
    return cuts.length === 0 ? null : Math.max(...cuts.map(([, healsAt]) => healsAt));
  }

  cut(partition: Partition, now: number): void {
    this.#partitions += 1;
    this.#healsAt.set(partition, now + partition.lastsUs);
  }

  heal(partition: Partition): void {
    this.#healsAt.delete(partition);
  }

  /**
   * Draws a fault of the given kind. Returns null if no running member can suffer it. A fault that
   * the filter suppresses has no effect, but still schedules its successor.
   */
  inject(fault: FaultName, isUp: (process: number) => boolean): InjectedFault | null {
    const count = (this.#attempted.get(fault) ?? 0) + 1;
    const lastsUs = 1 + this.#prng.below(2 * this.#rates.lastsUs);
    const pause = 1 + this.#prng.below(2 * this.#rates.betweenUs);
    const running = this.#candidates.filter((domain) => domain.nodes.every(isUp));
    const target = this.#pickTarget(fault, running);
    if (target === null) return null;
    this.#attempted.set(fault, count);
    const hit = this.#failingWith(target);
    if (fault === 'crash') this.#crashed.push(new Set(hit.map(({ group }) => group)));
    const hasTargets = fault !== 'crash' || this.#candidates.some((each) => this.#mayCrash(each));
    const nextAfterUs = count < this.#rates.eachMax && hasTargets ? lastsUs + pause : null;
    const deaths = { ...this.#stagger(hit, lastsUs), domains: hit.map(({ index }) => index) };
    const nothing = { stop: [], survivors: [], domains: [], partition: null, nextAfterUs };
    if (!this.#faults.admitNext()) return { ...nothing, lastsUs: 0 };
    this.#injected.set(fault, (this.#injected.get(fault) ?? 0) + 1);
    switch (fault) {
      case 'crash':
        return { ...nothing, ...deaths, lastsUs: 0 };
      case 'part-restart':
        return { ...nothing, stop: [this.#prng.pick(target.nodes)], lastsUs };
      case 'partition':
      case 'one-way': {
        const sides = this.#drawSides(fault, target, running);
        return { ...nothing, partition: { ...sides, lastsUs }, lastsUs: 0 };
      }
      default:
        return { ...nothing, ...deaths, lastsUs };
    }
  }

  #drawSides(
    fault: 'partition' | 'one-way',
    target: FaultDomain,
    running: readonly FaultDomain[],
  ): Omit<Partition, 'lastsUs'> {
    const prng = this.#prng;
    // One deaf or mute member is the hardest case for a leader, and a random half rarely is one.
    const isAlone = fault === 'one-way' && prng.chance(0.5);
    const half = isAlone ? [] : running.filter(() => prng.chance(0.5));
    const members = half.length === 0 ? [target] : half;
    const others = this.#deployment.domains.filter((domain) => !members.includes(domain));
    const blocks = fault === 'one-way' ? prng.pick(['sending', 'receiving'] as const) : 'both';
    return { members: members.map(nameOf), others: others.map(nameOf), blocks };
  }

  /**
   * Draws whether the processes of a member die at once, or one of them first. A survivor goes on
   * until its lease expires or it is told to reset, whichever comes first. It takes no input between
   * the two, so both count as one stop, at any time up to the recovery.
   */
  #stagger(
    hit: readonly FaultDomain[],
    lastsUs: number,
  ): Pick<InjectedFault, 'stop' | 'survivors'> {
    const prng = this.#staggerPrng;
    const nodes = hit.flatMap((domain) => domain.nodes);
    if (hit.length > 1 || nodes.length === 1 || prng.chance(0.5))
      return { stop: nodes, survivors: [] };
    const first = prng.pick(nodes);
    const survivors = nodes
      .filter((process) => process !== first)
      .map((process) => ({ process, forUs: prng.chance(0.25) ? lastsUs : prng.below(lastsUs) }));
    return { stop: [first], survivors };
  }

  #pickTarget(fault: FaultName, running: readonly FaultDomain[]): FaultDomain | null {
    if (fault !== 'part-restart') {
      const targets = running
        .filter((domain) => this.#failingWith(domain).every((each) => running.includes(each)))
        .filter((domain) => fault !== 'crash' || this.#mayCrash(domain));
      return targets.length === 0 ? null : this.#prng.pick(targets);
    }
    const restartable = running.flatMap((domain) => {
      const nodes = domain.nodes.filter((index) => {
        const process = defined(this.#deployment.processes[index], 'a process of the domain');
        return restartsAlone(this.#deployment.program, process.code);
      });
      return nodes.length === 0 ? [] : [{ ...domain, nodes }];
    });
    return restartable.length === 0 ? null : this.#prng.pick(restartable);
  }

  /** Returns the members of the first host that `member` shares, or else only `member`. */
  #failingWith(member: FaultDomain): readonly FaultDomain[] {
    return this.#hosts.find((members) => members.includes(member)) ?? [member];
  }

  /** Each group has its own budget of crashes. Roles without groups share that of group 0. */
  #mayCrash(target: FaultDomain): boolean {
    return this.#failingWith(target).every(({ group }) => {
      const crashes = this.#crashed.filter((groups) => groups.has(group)).length;
      return crashes === 0 || crashes < crashesTolerated(this.#deployment.program);
    });
  }
}

/** Returns the least `f` of the program and its logs, or else 1. */
export function crashesTolerated({ parameters, written }: Program): number {
  // A log's parameter is qualified if the program uses its name.
  const logs = written?.roles.flatMap(({ log }) => log ?? []) ?? [];
  const names = ['f', ...logs.map((log) => qualified(log, 'f'))];
  const limits = parameters.filter(({ name }) => names.includes(name));
  return limits.length === 0 ? 1 : Math.min(...limits.map(({ value }) => value));
}

function nameOf({ name }: FaultDomain): string {
  return name;
}

function isCut({ members, others, blocks }: Partition, sender: string, receiver: string): boolean {
  if (members.includes(sender) && others.includes(receiver)) return blocks !== 'receiving';
  return others.includes(sender) && members.includes(receiver) && blocks !== 'sending';
}
