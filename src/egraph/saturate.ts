/**
 * Equality saturation (Tate et al., POPL 2009), with the phases of egg (Willsey et al., POPL 2021).
 * Each iteration searches all rules, applies the matches and rebuilds, until nothing changes or a
 * limit is reached. Limits count work rather than time, so runs are deterministic.
 */
import { invariant } from '../base/assert.ts';
import type { EGraph } from './egraph.ts';
import type { JoinMethod } from './match/relational-query.ts';
import { codeOf } from './match/rule-code.ts';
import { RuleRunner } from './match/rule-runner.ts';
import type { Rule, Ruleset } from './rule.ts';
import { backoffScheduler, type Scheduler } from './scheduler.ts';
import { type Restore, ScopedState } from './scope.ts';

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
  /**
   * `new` selects semi-naive matching, which finds only the matches that have changed since the
   * rule was last applied. It is much faster when most matches are old, and gives the same e-graph
   * as the default, `all`. The exception is back-off: the scheduler counts only new matches, so it
   * bans rules at other times. A rule with a condition or applier is searched in full unless it
   * declares `reads: 'match'`.
   */
  readonly matching?: 'all' | 'new';
  /** The default is `estimated`. The method affects only the order of the matches. */
  readonly join?: JoinMethod;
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
  /** The name of the ruleset, or the empty string if all rules ran. */
  readonly ruleset: string;
  readonly nodeCount: number;
  readonly classCount: number;
  /**
   * The number of matches per rule, before conditions; only new ones under semi-naive matching.
   * Rules without matches are omitted.
   */
  readonly found: ReadonlyMap<string, number>;
  /** The number of matches per rule that changed the e-graph. Zeros are omitted. */
  readonly applied: ReadonlyMap<string, number>;
  /** The rules that the scheduler banned. */
  readonly banned: readonly string[];
  /** The number of e-nodes that the rebuild removed as congruent duplicates. */
  readonly congruences: number;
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
  readonly #scoped: ScopedState;
  #iterations: Iteration[] = [];
  readonly #egraph: EGraph<P>;
  readonly #runners: readonly RuleRunner<P>[];
  readonly #runnerOf: ReadonlyMap<string, RuleRunner<P>>;
  readonly #scheduler: Scheduler;
  readonly #iterationsMax: number;
  readonly #nodesMax: number;
  readonly #matchesMax: number;
  readonly #isInterrupted: () => boolean;
  #matches = 0;

  constructor(egraph: EGraph<P>, rules: readonly Rule<P>[], options: SaturateOptions = {}) {
    this.#egraph = egraph;
    egraph.log?.addRules(rules.map((rule) => codeOf(rule).compiled));
    this.#scoped = new ScopedState(egraph.scopes, () => this.#save());
    this.#runners = rules.map((rule) => new RuleRunner(egraph, rule, options.join));
    this.#runnerOf = new Map(this.#runners.map((runner) => [runner.rule.name, runner]));
    const areNamesDistinct = this.#runnerOf.size === rules.length;
    invariant(areNamesDistinct, 'the rules of a run have distinct names');
    this.#scheduler = options.scheduler ?? backoffScheduler();
    this.#iterationsMax = options.iterationsMax ?? saturateDefaults.iterationsMax;
    this.#nodesMax = options.nodesMax ?? saturateDefaults.nodesMax;
    this.#matchesMax = options.matchesMax ?? saturateDefaults.matchesMax;
    this.#isInterrupted = options.isInterrupted ?? (() => false);
    egraph.closure.store.keepStamps();
    if (options.matching === 'new') {
      for (const runner of this.#runners) runner.enableSemiNaive();
    }
  }

  get iterations(): readonly Iteration[] {
    this.#scoped.sync();
    return this.#iterations;
  }

  /**
   * Rebuilds the e-graph and runs one iteration. Returns the reason to stop, or `undefined` to
   * continue. Given a subset of the run's rules, it runs only those, and `saturated` refers only to
   * them.
   */
  step(ruleset?: Ruleset<P>): StopReason | undefined {
    this.#scoped.sync();
    const egraph = this.#egraph;
    const runners =
      ruleset?.rules.map((rule) => {
        const runner = this.#runnerOf.get(rule.name);
        invariant(runner?.rule === rule, 'a ruleset contains only rules of this run');
        return runner;
      }) ?? this.#runners;
    egraph.rebuild();
    const iteration = this.#iterations.length;
    if (iteration >= this.#iterationsMax) return { kind: 'iterations', limit: this.#iterationsMax };
    const found = new Map<string, number>();
    const applied = new Map<string, number>();
    const banned: string[] = [];
    const stop = this.#search(runners, iteration, found, banned) ?? this.#apply(runners, applied);
    for (const runner of runners) {
      runner.clear();
      // Some matches may not have been applied, so the next search must find them again.
      if (stop !== undefined) runner.since = 0;
    }
    const congruences = egraph.rebuild();
    const { nodeCount, classCount } = egraph;
    this.#iterations.push({
      ruleset: ruleset?.name ?? '',
      nodeCount,
      classCount,
      found,
      applied,
      banned,
      congruences,
    });
    if (stop !== undefined) return stop;
    if (applied.size === 0 && this.#scheduler.isDone(iteration, banned))
      return { kind: 'saturated' };
    return undefined;
  }

  #save(): Restore {
    const iterations = this.#iterations.slice();
    const matches = this.#matches;
    const since = this.#runners.map((runner) => [runner, runner.since] as const);
    const restoreScheduler = this.#scheduler.save();
    return () => {
      this.#iterations = iterations;
      this.#matches = matches;
      for (const [runner, stamp] of since) runner.since = stamp;
      restoreScheduler();
    };
  }

  #search(
    runners: readonly RuleRunner<P>[],
    iteration: number,
    found: Map<string, number>,
    banned: string[],
  ): StopReason | undefined {
    const { store } = this.#egraph.closure;
    // Existing nodes have timestamps below the new epoch, and later changes will not.
    store.epoch += 2;
    for (const runner of runners) {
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
        runner.since = store.epoch;
      } else {
        banned.push(name);
        runner.clear();
      }
    }
    return undefined;
  }

  #apply(runners: readonly RuleRunner<P>[], applied: Map<string, number>): StopReason | undefined {
    for (const runner of runners) {
      if (this.#isInterrupted()) return { kind: 'interrupted' };
      const full = runner.count > 0 && !runner.apply(this.#nodesMax);
      if (runner.changes > 0) applied.set(runner.rule.name, runner.changes);
      if (full) return { kind: 'nodes', limit: this.#nodesMax };
    }
    return undefined;
  }
}
