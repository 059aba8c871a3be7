/**
 * Rounds of scheduled runs. A `compared` round has one long sequential run and many short ones, and
 * compares each history with the original. A `raced` round has thousands of very short runs, and
 * only checks invariants. A failing run is shrunk by removing commands and faults.
 *
 * The runs of a round share their caches, and a round depends only on its seed.
 */

import { Prng } from '../../../base/prng.ts';
import type { Program } from '../../../language/ir/program.ts';
import { eventualProperties, safetyProperties } from '../../../language/ir/schema.ts';
import { sessionOf } from '../../../language/ir/sessions.ts';
import { groupsOf, partitionsOf } from '../../../language/ir/size.ts';
import type { EventualOutcome } from '../../sim/eventual-monitor.ts';
import type { FaultName } from '../../sim/faults.ts';
import type { Violation } from '../../sim/invariant-monitor.ts';
import {
  type Circumstances,
  type Counterexample,
  counterexampleOf,
  invariantClaim,
} from '../counterexample.ts';
import { EventualChecker, losing } from '../eventual/checker.ts';
import { addressedProgram, ClientInterface } from '../model/client-interface.ts';
import { type BoundaryValues, boundaryValuesOf, clientChannels } from '../model/client-values.ts';
import type { CrashTarget } from '../model/crash.ts';
import { makeEngine } from '../model/engine.ts';
import { faultAssignments } from '../model/faults.ts';
import { runsOf, startingRuns } from '../model/local-runs.ts';
import type { LocalRun } from '../model/local-steps.ts';
import { type Scope, scopeOfPlan } from '../model/scope.ts';
import { System } from '../model/system.ts';
import { trailOf } from '../model/trail.ts';
import { mapSteps, noDuplicate } from '../model/transitions.ts';
import { isLossy } from '../refinement/quiescence.ts';
import { withStaleReads } from '../refinement/stale-reads.ts';
import type { Systems } from '../search/configuration.ts';
import { InvariantChecker } from '../search/invariant-checker.ts';
import { HistoryCheck } from './history-check.ts';
import { isInScope, type RandomSubject, type RandomTask } from './random-run.ts';
import { lastState, type ScheduledRun, schedule } from './scheduler.ts';
import { drawScript, promptPolicy, type Script, type ScriptKind, scriptClients } from './script.ts';

/** The counters of one round, or their sums over many. */
export interface RoundCounts {
  /** The number of scheduled runs. */
  readonly scheduled: number;
  /** Plan histories found in the original. `comparedUnknown` counts the inconclusive searches. */
  readonly compared: number;
  readonly comparedUnknown: number;
  /** The number of commands in the longest history that was found in the original. */
  readonly comparedCommandsMax: number;
  /** Runs in which generated commands make the original stop with a runtime error. */
  readonly originalFails: number;
  /** The distinct errors of those runs. They are known only if a program is checked on its own. */
  readonly originalFaults: readonly string[];
  /** The distinct faults after which a run went on. */
  readonly skippedFaults: readonly string[];
}

export const noRuns: RoundCounts = {
  scheduled: 0,
  compared: 0,
  comparedUnknown: 0,
  comparedCommandsMax: 0,
  originalFails: 0,
  originalFaults: [],
  skippedFaults: [],
};

export interface RoundResult extends RoundCounts {
  /** The client channels on which a command was sent. */
  readonly channels: readonly string[];
  /** The invariants whose body has matched. */
  readonly matched: readonly string[];
  readonly eventually: readonly EventualOutcome[];
  readonly found: RoundFinding | null;
}

export interface RoundFinding {
  /** The violated property, as in `RandomFinding`. */
  readonly what: string;
  readonly shown: Counterexample;
}

/**
 * The work (`System.work`) of each part of a round, and of one exhaustive search of the original.
 * 100,000 units take about a second.
 */
const budgets = {
  long: 15_000,
  recovery: 10_000,
  mixed: 30_000,
  race: 270_000,
  'faulty race': 100_000,
  search: 400_000,
} as const;

/** Races pay off only in their thousands, so they stop if one takes this much work on average. */
const raceWorkMax = 1_500;

/** The work of the exhaustive search that every unmatched history gets. */
const quickSearchWork = 5_000;

/** The work of drawing a script. */
const scriptWork = 10;

/** Extreme values are dropped after this many runtime errors, because each error ends its run. */
const originalFailsMax = 8;

/** A stale read may see any subset of the writes, so only short histories can be matched. */
const staleCommandsMax = 3;

/** The number of runs spent on shrinking. */
const shrinkRunsMax = 120;

/** Describes a round as a task. */
export function roundTask(kind: 'compared' | 'raced', seed: number, commands: number): RandomTask {
  return { kind, run: { seed, commands, clients: null, faults: [], keptFaults: null } };
}

/** Runs a `compared` or `raced` task. The long run has up to `run.commands` commands. */
export function runRound(subject: RandomSubject, { kind, run }: RandomTask): RoundResult {
  const round = new Round(subject, run.seed);
  const found = kind === 'raced' ? round.race() : round.compare(run.commands);
  const eventually = round.eventual?.outcomes ?? [];
  return {
    ...round.counts,
    channels: [...round.channels],
    matched: [...round.matched],
    eventually,
    found,
  };
}

/** What is wrong with a run. A suspect has a history that the guided replay did not match. */
type Defect =
  | {
      readonly what: string;
      readonly claim: string;
      readonly violation?: Violation;
      readonly run: ScheduledRun;
    }
  | { readonly what: 'suspect'; readonly check: HistoryCheck; readonly run: ScheduledRun };

class Round {
  readonly counts = { ...noRuns };
  readonly channels = new Set<string>();
  readonly matched: ReadonlySet<string>;
  readonly eventual: EventualChecker | null;
  readonly #subject: RandomSubject;
  readonly #seed: number;
  readonly #prng: Prng;
  readonly #values: BoundaryValues;
  readonly #systems: Systems;
  /**
   * The original with every stale read that it allows, or null if it allows none. Sequential runs
   * do not use it: they wait until the plan is quiescent, and then no read may be stale.
   */
  readonly #stale: System | null;
  readonly #restarts: readonly CrashTarget[];
  readonly #invariants: InvariantChecker | null;
  #hasInvestigated = false;
  /** True once the start, which all runs share, is known to skip no fault. */
  #startsCleanly = false;
  /** The work spent on eventual properties, which is not taken from the budgets of the round. */
  #eventualWork = 0;

  constructor(subject: RandomSubject, seed: number) {
    const { original, plan, functions, scope } = subject;
    const clients = new ClientInterface(addressedProgram(original, plan));
    const systemOf = (program: Program, { settleTicksMax }: Scope): System =>
      new System(makeEngine(program, { functions, clients: scriptClients }), clients, {
        settleTicksMax,
        reductions: 'all',
      });
    const system = systemOf(plan, original === plan ? scope : scopeOfPlan(scope));
    const faults = { ...scope, crashes: 1, crashing: null };
    this.#subject = subject;
    this.#seed = seed;
    this.#prng = Prng.fromSeed(seed);
    this.#values = boundaryValuesOf(original, plan);
    this.#systems = {
      plan: system,
      original: original === plan ? system : systemOf(original, scope),
    };
    const relaxed = original === plan ? original : withStaleReads(original);
    this.#stale = relaxed === original ? null : systemOf(relaxed, scope);
    this.#restarts = faultAssignments(system, faults).flatMap(({ crash }) =>
      crash?.target.how === 'restart' ? [crash.target] : [],
    );
    this.matched = system.matched;
    this.#invariants = safetyProperties(plan).length === 0 ? null : new InvariantChecker(system);
    this.eventual = eventualProperties(plan).length === 0 ? null : new EventualChecker(system);
  }

  get #work(): number {
    const { original, plan } = this.#systems;
    const all = plan.work + (original === plan ? 0 : original.work) + (this.#stale?.work ?? 0);
    return all - this.#eventualWork;
  }

  race(): RoundFinding | null {
    const found = this.#runFor('race', () => 1);
    return found ?? this.#runFor('faulty race', (prng) => prng.pick([1, 1, 1, 2, 3]));
  }

  compare(longCommands: number): RoundFinding | null {
    const found =
      this.#runOne('long', longCommands) ??
      this.#runFor('mixed', (prng) => prng.between(1, prng.pick([4, 8, 12])));
    const { original } = this.#subject;
    const hasDisk = original.roles.some((role) => role.relations.some(({ durable }) => durable));
    if (found !== null || !hasDisk) return found;
    const cycle = clientChannels(original).length;
    return this.#runFor('recovery', () => 2 * cycle + 1);
  }

  /** Runs scripts of one kind until its budget is spent, and returns the first finding. */
  #runFor(kind: ScriptKind, length: (prng: Prng) => number): RoundFinding | null {
    const start = this.#work;
    // One run over a log takes most of a budget, and these runs alone compare its histories.
    const factor = kind === 'mixed' && this.#subject.original.groups !== undefined ? 5 : 1;
    for (let runs = 0; this.#work < start + factor * budgets[kind]; runs++) {
      if (kind.endsWith('race') && this.#work - start > raceWorkMax * (runs + 10)) break;
      const found = this.#runOne(kind, length(this.#prng));
      if (found !== null) return found;
    }
    return null;
  }

  /** Runs one script, which is cut short if it exceeds the budget of its kind. */
  #runOne(kind: ScriptKind, length: number): RoundFinding | null {
    const { counts } = this;
    const allowsExtremes = kind === 'mixed' && counts.originalFails < originalFailsMax;
    const { plan } = this.#subject;
    const avoidsIdsAhead = plan.channels.some(
      (each) =>
        sessionOf(plan, each) !== null && groupsOf(plan, each.to) * partitionsOf(plan, each.to) > 1,
    );
    const request = { kind, commands: Math.max(length, 1), allowsExtremes, avoidsIdsAhead };
    const whole = drawScript(this.#systems.plan.clients.program, this.#values, request, this.#prng);
    const isShortened = this.#stale !== null && !whole.policy.isSequential;
    const drawn = isShortened
      ? { ...whole, commands: whole.commands.slice(0, staleCommandsMax) }
      : whole;
    const run = this.#schedule(drawn, budgets[kind]);
    this.#systems.plan.work += scriptWork;
    counts.scheduled++;
    counts.skippedFaults = [...this.#systems.plan.skipped];
    for (const { channel } of run.commands) this.channels.add(channel);
    const defect = this.#defectOf(drawn, run, { compares: !kind.endsWith('race'), counts });
    if (defect === null) return null;
    const commands = drawn.commands.filter((each) => run.commands.includes(each));
    return this.#investigate({ ...drawn, commands }, defect);
  }

  #schedule(script: Script, work = Number.POSITIVE_INFINITY): ScheduledRun {
    const { plan } = this.#systems;
    return schedule(plan, script, {
      restarts: this.#restarts,
      workMax: plan.work + work,
      awaitsDelays: this.#stale !== null,
    });
  }

  #defectOf(
    script: Script,
    run: ScheduledRun,
    { compares, counts }: { readonly compares: boolean; readonly counts: Round['counts'] },
  ): Defect | null {
    const { original, plan } = this.#systems;
    if (script.followsWorkload) {
      const defect = this.#invariantDefect(run) ?? this.#eventualDefect(run);
      if (defect !== null) return defect;
    }
    const failure = lastState(run).emitted.find((output) => plan.clients.includesFailure([output]));
    const fails = failure !== undefined;
    // Generated commands are no excuse for a fault at the start, or under the program's workload.
    const isOwnRun = script.followsWorkload && this.#subject.original.workload !== null;
    const skipped = this.#skippedFault(isOwnRun ? run : { ...run, commands: [], transitions: [] });
    if (skipped !== null) return skipped;
    if (fails && (isOwnRun || plan.clients.includesFailure(run.start.emitted))) {
      const claim = `A process stops with a ${plan.clients.printOutput(failure)}.`;
      return { what: 'fault', claim, run };
    }
    if (fails && original === plan) {
      const fault = plan.clients.printOutput(failure);
      counts.originalFails++;
      counts.originalFaults = [...new Set([...counts.originalFaults, fault])];
    }
    if (original === plan || !(compares || fails)) return null;
    const specification = script.policy.isSequential ? original : (this.#stale ?? original);
    const check = new HistoryCheck({ plan, original: specification }, run, this.#subject.scope);
    const replayed = check.replay().kind;
    const isMatched = replayed === 'yes' || replayed === 'fails';
    const answer = isMatched ? replayed : check.decide(quickSearchWork);
    if (answer !== 'yes' && answer !== 'fails') return { what: 'suspect', check, run };
    this.#countMatch(answer, run, counts);
    return null;
  }

  /** Cuts a run off at the first step that skips a fault. */
  #skippedFault(run: ScheduledRun): Defect | null {
    const { plan } = this.#systems;
    if (plan.skipped.size === 0) return null;
    const defectIn = (runs: readonly LocalRun[], steps: number): Defect | null => {
      for (const { process, local, batch } of runs) {
        const { skipped } = plan.advance(process, local, batch);
        if (skipped === undefined) continue;
        const claim = `A process faults: ${skipped}.`;
        const transitions = run.transitions.slice(0, steps);
        return { what: 'fault', claim, run: { ...run, transitions } };
      }
      return null;
    };
    const atStart = this.#startsCleanly ? null : defectIn(startingRuns(plan), 0);
    if (atStart !== null) return atStart;
    this.#startsCleanly = true;
    const steps = mapSteps(run.start, run.transitions, (before, step) =>
      runsOf(plan, before, step),
    );
    for (const [index, runs] of steps.entries()) {
      const defect = defectIn(runs, index + 1);
      if (defect !== null) return defect;
    }
    return null;
  }

  /** Cuts a run off at the first step that violates an invariant. */
  #invariantDefect(run: ScheduledRun): Defect | null {
    const broken = this.#invariants?.firstViolation(run.start, run.transitions);
    if (!broken) return null;
    const transitions = run.transitions.slice(0, broken.steps);
    return defectOfViolation(broken.violation, { ...run, transitions });
  }

  /** Continues a run to quiescence. If the scope has losses, its undelivered messages are lost. */
  #eventualDefect(run: ScheduledRun): Defect | null {
    const { scope } = this.#subject;
    if (this.eventual === null || !faultsOf(run).every((each) => isInScope(each, scope)))
      return null;
    // Quiescence can be far away, so these checks get only as much work as all the others.
    const before = this.#work;
    const isShrinking = this.eventual.outcomes.some(({ verdict }) => verdict === 'violated');
    if (this.#eventualWork > before && !isShrinking) return null;
    const end = lastState(run);
    const lossy = end.flight.filter((input) => isLossy(this.#systems.plan.input(input)));
    const losses = losing(end, scope.losses > 0 ? lossy : []);
    const sends = run.transitions.flatMap((each) => each.sends);
    const found = this.eventual.check(losses.at(-1)?.next ?? end, sends);
    this.#eventualWork += this.#work - before;
    if (found === null) return null;
    const transitions = [...run.transitions, ...losses, ...found.steps];
    return defectOfViolation(found.violation, { ...run, transitions });
  }

  #countMatch(answer: 'yes' | 'fails', run: ScheduledRun, counts: Round['counts']): void {
    if (answer === 'fails') counts.originalFails++;
    else {
      counts.compared++;
      counts.comparedCommandsMax = Math.max(counts.comparedCommandsMax, run.commands.length);
    }
  }

  /** Shrinks a defect and confirms it. Only one inconclusive suspect per round gets this effort. */
  #investigate(script: Script, defect: Defect): RoundFinding | null {
    if ('claim' in defect) {
      const smallest = this.#shrink(script, defect);
      return this.#finding('violated', 'claim' in smallest ? smallest : defect);
    }
    const isRefuted = (each: HistoryCheck): boolean => each.decide(quickSearchWork) !== 'unknown';
    // A log reorders commands, so the hints of a replicated run often fail. Its original is small.
    const isReplicated = this.#systems.original.engine.program.groups !== undefined;
    const isWorthwhile = !this.#hasInvestigated && (script.policy.isSequential || isReplicated);
    if (isWorthwhile || isRefuted(defect.check)) {
      this.#hasInvestigated = true;
      // The shrunk run is decided first. If the original has its history, the whole run is next.
      for (const suspect of new Set([this.#shrink(script, defect), defect])) {
        const answer = 'check' in suspect ? suspect.check.decide(budgets.search) : 'unknown';
        if (answer === 'unknown') break;
        if (answer === 'violated' || answer === 'stalls') {
          return this.#finding(answer, { what: 'history', run: suspect.run });
        }
        if (suspect !== defect) continue;
        this.#countMatch(answer, suspect.run, this.counts);
        return null;
      }
    }
    if (defect.check.matchesWithFewDuplicates(quickSearchWork))
      this.#countMatch('yes', defect.run, this.counts);
    else this.counts.comparedUnknown++;
    return null;
  }

  /** Removes faults, and then commands in chunks of decreasing size, while the defect remains. */
  #shrink(script: Script, found: Defect): Defect {
    let defect = found;
    let left = shrinkRunsMax;
    const workMax = this.#work + 2 * budgets.search;
    const keepIfFailing = (smaller: Script): void => {
      if (left <= 0 || this.#work > workMax) return;
      left--;
      const compares = 'check' in found;
      const run = this.#schedule(smaller);
      const again = this.#defectOf(smaller, run, { compares, counts: { ...noRuns } });
      if (again?.what !== found.what) return;
      script = smaller;
      defect = again;
    };
    keepIfFailing({ ...script, policy: promptPolicy });
    const commands = script.commands.map((each) => ({ ...each, restartAfter: null }));
    keepIfFailing({ ...script, commands });
    for (let size = Math.ceil(commands.length / 2); size >= 1; size = Math.floor(size / 2)) {
      for (let end = script.commands.length; end >= size; end -= size) {
        keepIfFailing({ ...script, commands: script.commands.toSpliced(end - size, size) });
      }
    }
    return defect;
  }

  #finding(
    kind: 'violated' | 'stalls',
    {
      what,
      run,
      ...about
    }: Pick<Defect, 'what' | 'run'> & Pick<Circumstances, 'claim' | 'violation'>,
  ): RoundFinding {
    const { plan } = this.#systems;
    const trail = trailOf(run.start, run.transitions, { marksCrashes: false });
    const replay = {
      commands: run.commands.map(({ client, channel, fact, member }) => {
        return { client, channel, fact, member };
      }),
      faults: [...new Set(faultsOf(run))].join(',') || 'none',
      seed: this.#seed,
    };
    return { what, shown: counterexampleOf(kind, plan, run.start, trail, { ...about, replay }) };
  }
}

function defectOfViolation(violation: Violation, run: ScheduledRun): Defect {
  return {
    what: `invariant ${violation.invariant}`,
    claim: invariantClaim(violation),
    violation,
    run,
  };
}

function faultsOf({ transitions }: ScheduledRun): readonly FaultName[] {
  return transitions.flatMap(({ move }): readonly FaultName[] => {
    if (move.kind === 'take') return move.duplicated === noDuplicate ? [] : ['duplicate'];
    return [move.kind === 'crash' ? 'restart' : 'loss'];
  });
}
