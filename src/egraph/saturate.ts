/**
 * Equality saturation (Tate et al., POPL 2009), with the phases of egg (Willsey et al., POPL 2021).
 * Each iteration searches all rules, applies the matches and rebuilds, until nothing changes or a
 * limit is reached. Limits count work rather than time, so runs are deterministic.
 */
import { invariant } from '../base/assert.ts';
import type { EGraph } from './egraph.ts';
import { RuleRunner } from './match/rule-runner.ts';
import type { Rule } from './rule.ts';
import { backoffScheduler, type Scheduler } from './scheduler.ts';

export type SaturateOptions = {
  /** The maximum number of iterations. The default is 30. */
  readonly iterationsMax?: number;
  /** The run stops, even within an iteration, above this many e-nodes. The default is 10,000. */
  readonly nodesMax?: number;
  /** The maximum number of matches in the whole run. The default is 10 million. */
  readonly matchesMax?: number;
  /**
   * The default is `backoffScheduler()`. Schedulers are stateful, so use a new one for each run.
   */
  readonly scheduler?: Scheduler;
  /** Polled between rules. Returning true stops the run as `interrupted`. */
  readonly isInterrupted?: () => boolean;
};

const saturateDefaults = { iterationsMax: 30, nodesMax: 10_000, matchesMax: 10_000_000 };

export type StopReason =
  /** The e-graph contains every consequence of the rules. */
  | { readonly kind: 'saturated' }
  | { readonly kind: 'iterations'; readonly limit: number }
  | { readonly kind: 'nodes'; readonly limit: number }
  | { readonly kind: 'matches'; readonly limit: number }
  | { readonly kind: 'interrupted' };

/** Statistics of one iteration. Sizes are measured after its rebuild. */
export type Iteration = {
  readonly nodeCount: number;
  readonly classCount: number;
  /** The number of matches per rule, before conditions. Zeros are omitted. */
  readonly found: ReadonlyMap<string, number>;
  /** The number of matches per rule that changed the e-graph. Zeros are omitted. */
  readonly applied: ReadonlyMap<string, number>;
  /** The rules that the scheduler banned. */
  readonly banned: readonly string[];
};

export type SaturationReport = {
  readonly stop: StopReason;
  readonly iterations: readonly Iteration[];
};

/**
 * Runs the rules until saturation or a limit, and leaves the e-graph rebuilt. Throws if a rule is
 * malformed or two rules have the same name.
 */
export function saturate<P>(
  egraph: EGraph<P>,
  rules: readonly Rule<P>[],
  options: SaturateOptions = {},
): SaturationReport {
  const saturation = new Saturation(egraph, rules, options);
  for (;;) {
    const stop = saturation.step();
    if (stop !== undefined) return { stop, iterations: saturation.iterations };
  }
}

/**
 * A saturation run that advances one iteration at a time, so that the caller can query a solver,
 * add e-nodes or make unions in between. `saturated` means only that the last step changed nothing.
 * The caller may step again after changing the e-graph or the results of conditions.
 */
export class Saturation<P> {
  readonly #iterations: Iteration[] = [];
  readonly #egraph: EGraph<P>;
  readonly #runners: readonly RuleRunner<P>[];
  readonly #scheduler: Scheduler;
  readonly #iterationsMax: number;
  readonly #nodesMax: number;
  readonly #matchesMax: number;
  readonly #isInterrupted: () => boolean;
  #matches = 0;

  constructor(egraph: EGraph<P>, rules: readonly Rule<P>[], options: SaturateOptions = {}) {
    this.#egraph = egraph;
    const names = new Set(rules.map((rule) => rule.name));
    invariant(names.size === rules.length, 'the rules of a run have distinct names');
    this.#runners = rules.map((rule) => new RuleRunner(egraph, rule));
    this.#scheduler = options.scheduler ?? backoffScheduler();
    this.#iterationsMax = options.iterationsMax ?? saturateDefaults.iterationsMax;
    this.#nodesMax = options.nodesMax ?? saturateDefaults.nodesMax;
    this.#matchesMax = options.matchesMax ?? saturateDefaults.matchesMax;
    this.#isInterrupted = options.isInterrupted ?? (() => false);
  }

  get iterations(): readonly Iteration[] {
    return this.#iterations;
  }

  /**
   * Rebuilds the e-graph and runs one iteration. Returns the reason to stop, or `undefined` to
   * continue.
   */
  step(): StopReason | undefined {
    const egraph = this.#egraph;
    egraph.rebuild();
    const iteration = this.#iterations.length;
    if (iteration >= this.#iterationsMax) return { kind: 'iterations', limit: this.#iterationsMax };
    const found = new Map<string, number>();
    const applied = new Map<string, number>();
    const banned: string[] = [];
    const stop = this.#search(iteration, found, banned) ?? this.#apply(applied);
    for (const runner of this.#runners) runner.clear();
    egraph.rebuild();
    const { nodeCount, classCount } = egraph;
    this.#iterations.push({ nodeCount, classCount, found, applied, banned });
    if (stop !== undefined) return stop;
    const isSaturated = applied.size === 0 && this.#scheduler.isDone(iteration, banned);
    return isSaturated ? { kind: 'saturated' } : undefined;
  }

  #search(iteration: number, found: Map<string, number>, banned: string[]): StopReason | undefined {
    for (const runner of this.#runners) {
      const { name } = runner.rule;
      if (this.#isInterrupted()) return { kind: 'interrupted' };
      const remaining = this.#matchesMax - this.#matches;
      if (remaining <= 0) return { kind: 'matches', limit: this.#matchesMax };
      const allowed = this.#scheduler.matchesMax(name, iteration);
      const count = allowed === 0 ? 0 : runner.search(Math.min(allowed, remaining + 1));
      this.#matches += count;
      if (count > 0) found.set(name, count);
      if (this.#matches > this.#matchesMax) return { kind: 'matches', limit: this.#matchesMax };
      if (allowed > 0 && this.#scheduler.accepts(name, iteration, count)) {
        runner.filterByCondition();
      } else {
        banned.push(name);
        runner.clear();
      }
    }
    return undefined;
  }

  #apply(applied: Map<string, number>): StopReason | undefined {
    for (const runner of this.#runners) {
      if (this.#isInterrupted()) return { kind: 'interrupted' };
      const isWithinLimit = runner.apply(this.#nodesMax);
      if (runner.changes > 0) applied.set(runner.rule.name, runner.changes);
      if (!isWithinLimit) return { kind: 'nodes', limit: this.#nodesMax };
    }
    return undefined;
  }
}
