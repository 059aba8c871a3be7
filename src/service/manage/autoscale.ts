/**
 * Makes a deployment follow its load (docs/reference/runtime.md#autoscaling).
 *
 * Nobody knows how long a load will last. A change is therefore made once it would already have paid
 * for itself, as in the ski rental problem (Karlin et al., "Competitive snoopy caching", 1988).
 */

import { sum } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import { rate } from '../../base/figures.ts';
import { bucketCount } from '../../language/ir/buckets.ts';
import { type Admin, activeGroups } from './admin.ts';
import { arePlacedAs, balanced, groupLoads } from './assignment.ts';
import { intentOf, planChange, submitChange } from './change.ts';
import { type Release, type Target, withSpread } from './release.ts';
import { readStatus, type Status } from './status.ts';

export interface AutoscaleOptions {
  /** The fraction of the predicted throughput that the load may take. */
  readonly utilization: number;
  /** Runs the optimizer for a throughput in commands per second, within the machine limit. */
  readonly optimize: (release: Release, throughput: number) => Promise<Target>;
  readonly report: (text: string) => void;
}

/** A deployment, or a plan for it. `capacity` is in commands per second. */
export interface Size {
  readonly capacity: number;
  readonly processes: number;
}

const windowSeconds = 3;
/** The fewest windows of high load before growing, and of low load before shrinking. */
const growWindows = 3;
const shrinkWindows = 10;
const windowsMax = 1200;
/** A new plan has this much more capacity than is needed. A load within that band changes nothing. */
const headroom = 1.25;
/** Buckets are rebalanced if that takes this factor off the busiest group. */
const imbalanceMin = 1.1;
const samplesMin = 200;
/** The assumed cost of a change: the time to start groups, and the speed of moves. */
const startSeconds = 5;
const factsPerSecond = 20_000;

/** Returns the throughput to plan for, or null if it is too early to say. `demands` ends with the latest. */
export function wantedCapacity(demands: readonly number[], capacity: number): number | null {
  const recent = demands.slice(-growWindows);
  if (recent.length === growWindows && Math.min(...recent) > capacity)
    return headroom * Math.max(...recent);
  const needed = headroom * Math.max(1, ...demands.slice(-shrinkWindows));
  return demands.length >= shrinkWindows && needed < capacity ? needed : null;
}

/** Checks whether the gain so far exceeds the cost of a change that moves this many facts. */
export function paysOff(demands: readonly number[], now: Size, next: Size, facts: number): boolean {
  const moveSeconds = startSeconds + facts / factsPerSecond;
  const latestWhile = (holds: (demand: number) => boolean) =>
    demands.slice(demands.findLastIndex((each) => !holds(each)) + 1);
  const overloads = latestWhile((demand) => demand > now.capacity);
  if (overloads.length > 0) {
    // Both sides are in commands. A move is assumed to take half of the capacity.
    const gain = sum(overloads.map((demand) => Math.min(demand, next.capacity) - now.capacity));
    return gain * windowSeconds > (now.capacity / 2) * moveSeconds;
  }
  // Both sides are in process seconds.
  const spareSeconds =
    latestWhile((demand) => headroom * demand <= next.capacity).length * windowSeconds;
  return (now.processes - next.processes) * spareSeconds > now.processes * moveSeconds;
}

export class Autoscaler {
  readonly #admin: Admin;
  readonly #options: AutoscaleOptions;
  /** The throughput that each window since the last change has called for. */
  #demands: readonly number[] = [];
  #unbalancedWindows = 0;
  /** The optimizer's latest answer. It takes seconds, so it stands for similar questions. */
  #latest: {
    readonly throughput: number;
    readonly intent: string;
    readonly target: Target;
  } | null = null;
  #hotKeys: readonly string[] = [];

  constructor(admin: Admin, options: AutoscaleOptions) {
    this.#admin = admin;
    this.#options = options;
  }

  /** Runs until the admin is closed. */
  async run(): Promise<void> {
    while (!this.#admin.isClosed) {
      try {
        await this.#step(await readStatus(this.#admin, windowSeconds * 1000));
      } catch (thrown) {
        if (this.#admin.isClosed) return;
        this.#options.report((thrown as Error).message);
        this.#demands = [];
        await this.#admin.pause(1000);
      }
    }
  }

  async #step(status: Status): Promise<void> {
    const { commandsPerSecond, hotKeys } = status.measured;
    // The rows of a move would count as load.
    const isChanging =
      status.pendingBuckets > 0 || status.groups.some(({ state }) => state !== 'active');
    if (isChanging || status.verdict === 'unavailable') {
      this.#demands = [];
      this.#unbalancedWindows = 0;
      return;
    }
    for (const { key, share } of hotKeys.filter((each) => !this.#hotKeys.includes(each.key))) {
      this.#options.report(
        `the key ${JSON.stringify(key)} is hot, with ${Math.round(100 * share)} % of the commands. No plan can split it`,
      );
    }
    this.#hotKeys = hotKeys.map(({ key }) => key);
    this.#demands = [
      ...this.#demands.slice(-windowsMax),
      commandsPerSecond / this.#options.utilization,
    ];
    if (!(await this.#resize(status))) await this.#rebalance(status);
  }

  async #resize(status: Status): Promise<boolean> {
    const admin = this.#admin;
    const listing = await admin.read();
    const { capacity } = listing.catalog;
    const throughput = wantedCapacity(this.#demands, capacity);
    if (throughput === null) return false;
    const release = await admin.activeRelease(listing);
    const intent = intentOf(listing.catalog);
    const latest = this.#latest;
    if (latest?.intent !== intent || !answersToo(latest.throughput, latest.target, throughput)) {
      this.#latest = {
        throughput,
        intent,
        target: await this.#options.optimize(release, throughput),
      };
      // The load may have changed meanwhile, so the next window decides.
      return false;
    }
    const target = withSpread(latest.target, release.spread);
    const groups = servingIn(status).length;
    const staying =
      target.release.text === release.text &&
      arePlacedAs(activeGroups(listing.catalog), target.placement)
        ? Math.min(groups / target.groups, target.groups / groups)
        : 0;
    const now = { capacity, processes: groups * release.processes };
    const next = { capacity: target.capacity, processes: target.groups * target.release.processes };
    if (!paysOff(this.#demands, now, next, (1 - staying) * factsIn(status))) return false;
    const change = await planChange(admin, { target, mapping: null, replace: [] });
    // An administrator's change has priority.
    if (intentOf(change.before.catalog) !== intent || !(await submitChange(admin, change)))
      return false;
    const load = rate(status.measured.commandsPerSecond);
    this.#options.report(
      `the load is ${load}, so the plan is now ${counted(target.groups, 'group')} for a predicted ${rate(target.capacity)}`,
    );
    this.#demands = [];
    return true;
  }

  async #rebalance(status: Status): Promise<void> {
    const { bucketLoads, samples } = status.measured;
    const { catalog } = await this.#admin.read();
    const owners = catalog.wanted.slice(0, bucketCount);
    const better = balanced(owners, bucketLoads);
    const peakOf = (assignment: readonly number[]) =>
      Math.max(...groupLoads(assignment, bucketLoads).values());
    const [before, after] = [peakOf(owners), peakOf(better)];
    const isUnbalanced = samples >= samplesMin && before > imbalanceMin * after;
    this.#unbalancedWindows = isUnbalanced ? this.#unbalancedWindows + 1 : 0;
    const moved = better.filter((id, bucket) => id !== owners[bucket]).length;
    const moveSeconds = (factsIn(status) * moved) / bucketCount / factsPerSecond;
    const gain = (before - after) * this.#unbalancedWindows * windowSeconds;
    if (this.#unbalancedWindows < growWindows || gain <= (before / 2) * moveSeconds) return;
    const wanted = [...better, ...catalog.wanted.slice(bucketCount)];
    await this.#admin.edit(({ catalog: latest }) =>
      intentOf(latest) === intentOf(catalog) ? { ...latest, wanted } : latest,
    );
    this.#options.report(
      `moving ${counted(moved, 'bucket')} takes the busiest group from ${rate(before)} to ${rate(after)}`,
    );
    this.#unbalancedWindows = 0;
  }
}

/** Checks whether the plan for the throughput `asked` would also be chosen for `wanted`, or nearly. */
function answersToo(asked: number, { capacity }: Target, wanted: number): boolean {
  const isAtLimit = capacity < Math.min(asked, wanted);
  return isAtLimit || Math.abs(wanted - asked) <= 0.1 * capacity;
}

function servingIn({ groups }: Status): Status['groups'] {
  return groups.filter(({ buckets }) => buckets.length > 0);
}

function factsIn(status: Status): number {
  return sum(servingIn(status).map(({ measured }) => measured.facts ?? 0));
}
