/**
 * The model checker's driver. It enumerates the configurations of a scope, divides the state budget
 * among them, and combines their results into one verdict. verify.ts defines the property that is
 * checked.
 */

import type { Program } from '../../../language/ir/program.ts';
import { eventualProperties, safetyProperties } from '../../../language/ir/schema.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { type InvariantOutcome, invariantOutcomes } from '../../sim/invariant-monitor.ts';
import { type Circumstances, type Counterexample, counterexampleOf } from '../counterexample.ts';
import { type EventualReport, searchEventual } from '../eventual/search.ts';
import { type CommandSet, commandSetsOf } from '../model/command-set.ts';
import type { Scope } from '../model/scope.ts';
import type { Trail } from '../model/trail.ts';
import { type Decomposition, decompose, keyOf, mayDecompose } from '../reduction/decomposition.ts';
import {
  type Configuration,
  configurationsOf,
  runSearch,
  type Systems,
  systemsOf,
} from './configuration.ts';
import type { DelayBoundedResult } from './delay-bounded.ts';
import {
  checkLivenessWithDelays,
  type DelayBoundedLimits,
  type LivenessResult,
  searchPlanWithDelays,
} from './delay-bounded-checks.ts';
import type { Compared, ComparisonCounts, Exploration, Stall } from './exploration.ts';

/** The statistics of model checking. The JSON report includes them under these field names. */
export interface ExhaustiveReport extends ComparisonCounts {
  /** The number of processes in the scaled-down plan. */
  readonly nodes: number;
  readonly commands: number;
  /** The maximum number of faults in one run. */
  readonly faults: number;
  /** The number of states explored, summed over all configurations. */
  readonly states: number;
  /** True if every configuration was searched completely. */
  readonly complete: boolean;
  /** The number of configurations searched completely, out of `searchesPlanned`. */
  readonly searches: number;
  readonly searchesPlanned: number;
  /**
   * How many of the complete configurations were derived from independent keys (decomposition.ts).
   */
  readonly composed: number;
  /** The statistics of the delay-bounded search. Null if the plan declares no invariants. */
  readonly near: DelayBoundedReport | null;
  /** The declared invariants, checked on one run to each state (invariant-checker.ts). */
  readonly invariants: readonly InvariantOutcome[];
  /** Present if the plan declares eventual properties, which have a search of their own. */
  readonly eventual?: EventualReport;
  /** The client channels of the configurations that were searched, at least in part. */
  readonly channels: readonly string[];
  readonly scope: Scope;
}

/** The statistics of the delay-bounded search, which checks invariants, and liveness or histories. */
export interface DelayBoundedReport {
  readonly states: number;
  /**
   * The highest delay bound that was searched completely in all configurations, or null if none
   * was.
   */
  readonly delays: number | null;
  /** Present if it checked histories: their number, and the configurations searched to the end. */
  readonly compared?: { readonly histories: number; readonly searches: number };
}

export interface ModelCheckResult {
  /**
   * `incomplete` means that no violation was found, but part of the scope or some liveness check is
   * undecided.
   */
  readonly verdict: 'refines' | 'stalls' | 'violated' | 'unknown' | 'incomplete';
  readonly report: ExhaustiveReport;
  readonly counterexample: Counterexample | null;
}

export interface ModelCheckOptions {
  readonly scope: Scope;
  readonly functions: ExternalFunctions;
  /** The command sets to check. Null derives them from the client channels. */
  readonly commandSets: readonly CommandSet[] | null;
  /** Called with the result so far after each search. */
  readonly onProgress?: (soFar: ModelCheckResult) => void;
}

/**
 * Checks that the plan refines the original within a scope.
 *
 * The delay-bounded search runs first, because it finds invariant violations soonest. Each
 * configuration then gets a shallow search, so that a large one cannot starve the rest. Unfinished
 * configurations get a deep search with the remaining states. A safety violation stops the check. A
 * liveness violation from these later searches is reported only if no safety violation follows.
 */
export function modelCheck(
  original: Program,
  plan: Program,
  options: ModelCheckOptions,
): ModelCheckResult {
  const { scope, functions } = options;
  const systems = systemsOf(original, plan, { scope, functions });
  const commandSets = options.commandSets ?? commandSetsOf(systems.original.engine.program, scope);
  const configurations = configurationsOf(systems, commandSets, scope);
  const decompositions = decompose(systems, configurations, scope);
  const eventual =
    eventualProperties(plan).length === 0 ? null : searchEventual(systems, configurations, scope);
  const commands = Math.max(0, ...commandSets.map((commandSet) => commandSet.commands.length));
  const resultOf = (tally: SearchTally): ModelCheckResult => {
    const { states, histories, completions, quietCompletions, openCompletions } = tally;
    const report: ExhaustiveReport = {
      nodes: systems.plan.engine.places.length,
      commands,
      faults: Math.max(scope.duplicates, scope.losses, scope.crashes),
      states,
      histories,
      completions,
      quietCompletions,
      openCompletions,
      complete: tally.searches === decompositions.length && eventual?.report.complete !== false,
      searches: tally.searches,
      searchesPlanned: decompositions.length,
      composed: tally.composed,
      near: safetyProperties(plan).length === 0 ? null : tally.near,
      invariants: invariantOutcomes(plan, {
        violated: tally.brokenInvariant === null ? [] : [tally.brokenInvariant],
        matched: systems.plan.matched,
      }),
      ...(eventual && { eventual: eventual.report }),
      channels: [...tally.channels],
      scope,
    };
    return { ...tally.verdict(report), report };
  };
  if (eventual?.counterexample != null) {
    const { counterexample } = eventual;
    const { report } = resultOf(new SearchTally(systems, scope));
    const channels = [...new Set(counterexample.replay.sent?.map(({ channel }) => channel))];
    return { verdict: 'violated', counterexample, report: { ...report, invariants: [], channels } };
  }
  const { onProgress } = options;
  return resultOf(
    checkAll(systems, decompositions, scope, (soFar) => onProgress?.(resultOf(soFar))),
  );
}

/**
 * Runs the delay-bounded search on all configurations with 0 delays, then 1, and so on, until its
 * budget is used. Each bound checks invariants first and liveness second. Returns whether it found
 * a violation.
 */
function checkDelayBounded(
  systems: Systems,
  decompositions: readonly Decomposition[],
  scope: Scope,
  tally: SearchTally,
): boolean {
  if (safetyProperties(systems.plan.engine.program).length === 0) return false;
  const isReplicated = systems.original.engine.program.groups !== undefined;
  const share = isReplicated ? 1 : delayBoundedShare;
  const left = (): number => scope.statesMax * share - tally.near.states;
  const limits = (delaysMax: number): DelayBoundedLimits => ({
    delaysMax,
    statesMax: Math.min(left(), scope.statesPerSearchMax),
  });
  for (let delaysMax = 0; delaysMax <= scope.delaysMax; delaysMax++) {
    const searched: { configuration: Configuration; found: DelayBoundedResult }[] = [];
    for (const { whole } of decompositions) {
      const found = searchPlanWithDelays(systems, whole, scope, limits(delaysMax));
      tally.noteDelayBounded(whole, found);
      if (tally.violation !== null) return true;
      if (!found.complete) break;
      searched.push({ configuration: whole, found });
    }
    for (const { configuration, found } of searched) {
      if (left() <= 0) return false;
      const bounds = { scope, ...limits(delaysMax) };
      const progress = checkLivenessWithDelays(systems, configuration, found, bounds);
      tally.noteProgress(configuration, progress);
      if (progress.stall !== null) return true;
    }
    if (searched.length < decompositions.length) return false;
    tally.near = { ...tally.near, delays: delaysMax };
  }
  return false;
}

/** Runs the delay-bounded, shallow and deep phases. */
function checkAll(
  systems: Systems,
  decompositions: readonly Decomposition[],
  scope: Scope,
  report: (soFar: SearchTally) => void,
): SearchTally {
  const tally = new SearchTally(systems, scope);
  const isOver = checkDelayBounded(systems, decompositions, scope, tally);
  report(tally);
  if (isOver) return tally;
  const { original } = systems;
  const count = Math.max(decompositions.length, 1);
  const shallowBudget = scope.statesMax * shallowShare;
  const fairStates = Math.max(Math.ceil(shallowBudget / count), shallowMin);
  const statesEach = Math.min(fairStates, shallowMax, scope.statesPerSearchMax);
  const stepsEach = Math.min((scope.originalStepsMax * shallowShare) / count, shallowStepsMax);
  const left: Decomposition[] = [];
  for (const decomposition of decompositions) {
    if (tally.spent + statesEach > Math.max(shallowBudget, statesEach)) {
      left.push(decomposition);
      continue;
    }
    const originalStepsMax = original.stepsMet + stepsEach;
    const limits = { ...scope, statesMax: statesEach, originalStepsMax };
    if (!tally.check(decomposition, limits, 'shallow')) left.push(decomposition);
    report(tally);
    if (tally.violation !== null) return tally;
  }
  for (const decomposition of left) {
    const statesMax = Math.min(scope.statesMax - tally.states, scope.statesPerSearchMax);
    if (statesMax <= 0 || original.stepsMet > scope.originalStepsMax) break;
    tally.check(decomposition, { ...scope, statesMax }, 'deep');
    report(tally);
    if (tally.violation !== null) break;
  }
  return tally;
}

/** The fraction of the state budget for the delay-bounded search, unless it compares histories. */
const delayBoundedShare = 0.25;

/** The fraction of the state budget for the shallow searches. */
const shallowShare = 0.25;

/**
 * The range of states for one shallow search. Fewer states find nothing, and with more a deep
 * search is faster.
 */
const shallowMin = 500;
const shallowMax = 3_000;

/** The maximum number of transitions of the original in one shallow search. */
const shallowStepsMax = 100_000;

type Depth = 'shallow' | 'deep';

/** A `truncated` search ran out of states. A `failed` one failed the stricter check of one key. */
type SearchStatus = 'done' | 'truncated' | 'failed';

/** Runs searches and accumulates their results. The states of a repeated search count once. */
class SearchTally {
  states = 0;
  histories = 0;
  completions = 0;
  quietCompletions = 0;
  openCompletions = 0;
  /**
   * The number of complete configurations. `composed` counts those derived from independent keys.
   */
  searches = 0;
  composed = 0;
  near: DelayBoundedReport = { states: 0, delays: null };
  /** The states of all searches, including those that will be repeated. */
  spent = 0;
  readonly channels = new Set<string>();
  violation: Counterexample | null = null;
  /** The name of the invariant that `violation` violates, if any. */
  brokenInvariant: string | null = null;
  #stall: Counterexample | null = null;
  #unknown: Counterexample | null = null;
  readonly #systems: Systems;
  readonly #scope: Scope;
  /** The searches that need not be repeated, by key. */
  readonly #statuses = new Map<string, SearchStatus>();

  constructor(systems: Systems, scope: Scope) {
    this.#systems = systems;
    this.#scope = scope;
  }

  /**
   * Checks one configuration, by independent keys if possible and as a whole otherwise. Returns
   * whether it is complete.
   */
  check({ whole, parts }: Decomposition, limits: Scope, depth: Depth): boolean {
    if (parts.length > 0 && mayDecompose(this.#systems)) {
      const answer = this.#searchAll(parts, limits, depth);
      if (answer === 'truncated') return false;
      // The searches of the parts may have met the first runtime error.
      if (answer === 'done' && mayDecompose(this.#systems)) {
        this.searches++;
        this.composed++;
        return true;
      }
    }
    if (this.#search(whole, limits, depth) !== 'done') return false;
    this.searches++;
    return true;
  }

  #searchAll(parts: readonly Configuration[], limits: Scope, depth: Depth): SearchStatus {
    for (const part of parts) {
      const status = this.#search(part, limits, depth);
      if (status !== 'done') return status;
    }
    return 'done';
  }

  #search(configuration: Configuration, limits: Scope, depth: Depth): SearchStatus {
    const key = keyOf(configuration);
    const known = this.#statuses.get(key);
    if (known !== undefined) return known;
    const found = runSearch(this.#systems, configuration, limits, depth);
    this.spent += found.states;
    for (const { channel } of configuration.commandSet.commands) this.channels.add(channel);
    const isStrict = configuration.mode !== 'plain';
    const isClean = [found.violation, found.stall, found.unknown, found.broken].every(
      (each) => each === null,
    );
    if (isStrict && !isClean) {
      this.#statuses.set(key, 'failed');
      return 'failed';
    }
    const isOver = found.violation !== null || found.broken !== null;
    if (found.complete || isOver || depth === 'deep') this.#count(found);
    this.#note(configuration, found);
    const status = found.complete ? 'done' : 'truncated';
    if (found.complete || depth === 'deep') this.#statuses.set(key, status);
    return status;
  }

  #count(found: Exploration): void {
    this.states += found.states;
    this.histories += found.histories;
    this.completions += found.completions;
    this.quietCompletions += found.quietCompletions;
    this.openCompletions += found.openCompletions;
  }

  #note(configuration: Configuration, found: Exploration): void {
    const show = (kind: Counterexample['kind'], trail: Trail | null): Counterexample | null =>
      trail === null ? null : describe(this.#systems, configuration, kind, trail);
    this.violation ??= show('violated', found.violation);
    this.#noteBroken(configuration, found.broken);
    this.#noteStall(configuration, found.stall);
    this.#unknown ??= show('unknown', found.unknown);
  }

  noteDelayBounded(
    configuration: Configuration,
    { states, broken, complete, compared }: DelayBoundedResult & { readonly compared?: Compared },
  ): void {
    this.near = { ...this.near, states: this.near.states + states };
    if (compared === undefined) this.#noteBroken(configuration, broken);
    else {
      const { histories = 0, searches = 0 } = this.near.compared ?? {};
      const counts = {
        histories: histories + compared.histories,
        searches: searches + Number(complete),
      };
      this.near = { ...this.near, compared: counts };
      this.#note(configuration, { ...compared, states, complete, broken });
    }
  }

  noteProgress(configuration: Configuration, { states, stall }: LivenessResult): void {
    this.near = { ...this.near, states: this.near.states + states };
    this.#noteStall(configuration, stall === null ? null : { trail: stall, isQuiet: true });
  }

  #noteStall(configuration: Configuration, stall: Stall | null): void {
    if (stall === null || this.#stall !== null) return;
    const { stalledRounds, quietRounds } = this.#scope;
    const quietClaim = `The plan produces no output in ${stalledRounds} rounds in which every timer fires and every message arrives; after the same history the original always does within ${quietRounds}.`;
    const claim = stall.isQuiet ? quietClaim : undefined;
    this.#stall = describe(this.#systems, configuration, 'stalls', stall.trail, { claim });
  }

  #noteBroken(configuration: Configuration, broken: Exploration['broken']): void {
    if (broken === null || this.violation !== null) return;
    const { trail, violation } = broken;
    this.brokenInvariant = violation.invariant;
    this.violation = describe(this.#systems, configuration, 'violated', trail, { violation });
  }

  verdict(report: ExhaustiveReport): Pick<ModelCheckResult, 'verdict' | 'counterexample'> {
    if (this.violation !== null) return { verdict: 'violated', counterexample: this.violation };
    if (this.#stall !== null) return { verdict: 'stalls', counterexample: this.#stall };
    if (this.#unknown !== null) return { verdict: 'unknown', counterexample: this.#unknown };
    const isOpen = report.eventual?.outcomes.some(({ verdict }) => verdict === 'unchecked');
    const sure = report.complete && isOpen !== true && report.openCompletions === 0;
    return { verdict: sure ? 'refines' : 'incomplete', counterexample: null };
  }
}

function describe(
  systems: Systems,
  configuration: Configuration,
  kind: Counterexample['kind'],
  trail: Trail,
  about: Pick<Circumstances, 'claim' | 'violation'> = {},
): Counterexample {
  const { plan } = systems;
  const { commandSet, assignment, from, before } = configuration;
  const replay = { commands: commandSet.commands, faults: assignment.name };
  return counterexampleOf(kind, plan, from, trail, { ...about, replay, warmUp: before });
}
