/**
 * Checks random schedules of a plan against the original. A schedule fixes the arrival order, the
 * inputs of each tick, the client commands, the timer firings and the faults. No state-space
 * reduction is applied to the plan, so every enabled step can be drawn.
 */
import type { Prng } from '../../../src/base/prng.ts';
import {
  type Counterexample,
  counterexampleOf,
} from '../../../src/engine/verify/counterexample.ts';
import { ClientInterface } from '../../../src/engine/verify/model/client-interface.ts';
import type { CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import { crashLossesInPlan } from '../../../src/engine/verify/model/faults.ts';
import {
  type GlobalState,
  GlobalStateTable,
} from '../../../src/engine/verify/model/global-state.ts';
import { newOutputs, stepEvents } from '../../../src/engine/verify/model/history-event.ts';
import { scaleDown } from '../../../src/engine/verify/model/scale-down.ts';
import type { Scope } from '../../../src/engine/verify/model/scope.ts';
import type { System } from '../../../src/engine/verify/model/system.ts';
import { trailOf } from '../../../src/engine/verify/model/trail.ts';
import {
  type Environment,
  type Transition,
  transitionsOf,
} from '../../../src/engine/verify/model/transitions.ts';
import {
  checkCompleteHistory,
  checkHistory,
} from '../../../src/engine/verify/refinement/escalate.ts';
import {
  type LossAllowance,
  QuiescenceChecker,
} from '../../../src/engine/verify/refinement/quiescence.ts';
import {
  type SetId,
  Specification,
  type TerminalCondition,
} from '../../../src/engine/verify/refinement/specification.ts';
import {
  type Configuration,
  configurationsOf,
  environmentOf,
  type Systems,
  specificationOptionsOf,
  systemOf,
} from '../../../src/engine/verify/search/configuration.ts';
import type { Program } from '../../../src/language/ir/program.ts';

export interface ScheduleReport {
  /** The number of distinct schedules whose history the original also has. */
  readonly checked: number;
  /** The number of schedules that were inconclusive within the bounds of the scope. */
  readonly inconclusive: number;
  /** The first violation, at which checking stops; null if there is none. */
  readonly found: Counterexample | null;
}

/** Checks plans against one original, whose explored states are shared between them. */
export class ScheduleChecker {
  readonly #scope: Scope;
  readonly #clients: ClientInterface;
  readonly #original: System;
  /** Refinement ends at a fault of the original. */
  #originalFaults = false;

  constructor(original: Program, scope: Scope) {
    this.#scope = scope;
    this.#clients = new ClientInterface(scaleDown(original, scope));
    this.#original = systemOf(original, { scope, functions: {}, clients: this.#clients });
    const { engine } = this.#original;
    const { step } = engine;
    const watched: typeof step = (...args) => {
      const result = step(...args);
      this.#originalFaults ||= result.kind === 'fault';
      return result;
    };
    Object.assign(engine, { step: watched });
  }

  /**
   * Draws `schedules` schedules for each command set, under a fault assignment drawn for that set.
   */
  check(
    plan: Program,
    commandSets: readonly CommandSet[],
    { schedules, prng }: { readonly schedules: number; readonly prng: Prng },
  ): ScheduleReport {
    const scope: Scope = { ...this.#scope, reductions: 'none' };
    const given = { scope, functions: {}, clients: this.#clients };
    const systems = { original: this.#original, plan: systemOf(plan, given) };
    let checked = 0;
    let inconclusive = 0;
    for (const commandSet of commandSets) {
      // Reset the step budget, so that earlier command sets do not exhaust it.
      this.#original.stepsMet = 0;
      const search = prng.pick(configurationsOf(systems, [commandSet], this.#scope));
      const runs = new Schedules(systems, search, this.#scope);
      let found: Counterexample | null = null;
      for (let at = 0; at < schedules && found === null; at++) found = runs.next(prng);
      checked += runs.checked;
      inconclusive += runs.inconclusive;
      if (found === null) continue;
      if (!this.#originalFaults) return { checked, inconclusive, found };
      inconclusive++;
    }
    return { checked, inconclusive, found: null };
  }
}

/** The number of steps after which a run is cut off and only its prefix is compared. */
const stepsMax = 200;

/** The probability of drawing a fault when one is enabled. */
const faultShare = 0.1;

/** The probability of ending a run when only a new command could continue it. */
const endShare = 0.1;

interface Step {
  readonly step: Transition;
  /** The index among all enabled steps. */
  readonly index: number;
}

interface Steps {
  readonly plain: readonly Step[];
  readonly faults: readonly Step[];
}

/**
 * Draws schedules for one command set and fault assignment. They share the explored states of the
 * original.
 */
class Schedules {
  checked = 0;
  inconclusive = 0;
  readonly #systems: Systems;
  readonly #search: Configuration;
  readonly #environment: Environment;
  readonly #specification: Specification;
  readonly #quiescence: QuiescenceChecker;
  /** The messages that may be lost without counting against the loss budget. */
  readonly #free: {
    readonly plan: LossAllowance['free'];
    readonly original: LossAllowance['free'];
  };
  /** The enabled steps by global state, cached because schedules share prefixes. */
  readonly #steps = new Map<number, Steps>();
  readonly #stateTable: GlobalStateTable;
  readonly #seen = new Set<string>();

  constructor(systems: Systems, search: Configuration, scope: Scope) {
    this.#systems = systems;
    this.#search = search;
    this.#environment = environmentOf(systems, search, scope);
    const specificationOptions = specificationOptionsOf(systems, search, scope, { enabled: false });
    this.#specification = new Specification(systems.original, {
      ...specificationOptions,
      limits: scope,
    });
    this.#quiescence = new QuiescenceChecker(systems.plan, scope);
    this.#stateTable = new GlobalStateTable(systems.plan.engine.places.length);
    this.#free = {
      plan: crashLossesInPlan(systems.plan, search.assignment),
      original: specificationOptions.free,
    };
  }

  /**
   * Draws and checks one schedule. Returns null if it passes, is inconclusive, or was drawn before.
   */
  next(prng: Prng): Counterexample | null {
    const { from } = this.#search;
    const specification = this.#specification;
    const indices: number[] = [];
    const steps: Transition[] = [];
    let state = from;
    let set = newOutputs([], from.emitted).reduce<SetId>(
      (on, event) => specification.after(on, event),
      specification.start(0),
    );
    for (let drawn = this.#draw(state, prng); drawn !== null; drawn = this.#draw(state, prng)) {
      const { step, index } = drawn;
      indices.push(index);
      steps.push(step);
      set = stepEvents(state, step).reduce((on, event) => specification.after(on, event), set);
      state = step.next;
      if (specification.isEmpty(set)) {
        const verdict = checkHistory(specification, this.#trail(steps).events);
        if (verdict.kind === 'violated') return this.#shown('violated', steps);
        if (verdict.kind === 'unknown') {
          this.inconclusive++;
          return null;
        }
        set = verdict.set;
      }
      if (steps.length >= stepsMax) break;
    }
    const key = indices.join();
    if (this.#seen.has(key)) return null;
    this.#seen.add(key);
    const ends = this.#ends(state, set, steps);
    if (ends === 'violated') return this.#shown('stalls', steps);
    if (ends === 'unknown') this.inconclusive++;
    else this.checked++;
    return null;
  }

  #draw(state: GlobalState, prng: Prng): Step | null {
    const { plain, faults } = this.#stepsFrom(state);
    if (faults.length > 0 && prng.chance(faultShare)) return prng.pick(faults);
    // Clients may stop sending at any point.
    if (plain.every(({ step }) => step.sends.length > 0) && prng.chance(endShare)) return null;
    return plain.length === 0 ? null : prng.pick(plain);
  }

  #stepsFrom(state: GlobalState): Steps {
    const id = this.#stateTable.idOf(state);
    const known = this.#steps.get(id);
    if (known !== undefined) return known;
    const { list } = transitionsOf(this.#systems.plan, state, this.#environment);
    const steps = list.map((step, index): Step => ({ step, index }));
    const result = {
      plain: steps.filter(({ step }) => !isFault(step)),
      faults: steps.filter(({ step }) => isFault(step)),
    };
    this.#steps.set(id, result);
    return result;
  }

  /**
   * If the plan's run may end here, the original must have a run with the same history that may end
   * too.
   */
  #ends(
    state: GlobalState,
    set: SetId,
    steps: readonly Transition[],
  ): 'matched' | 'violated' | 'unknown' {
    const { losses } = this.#search.assignment;
    for (let lossesMax = 0; lossesMax <= losses; lossesMax++) {
      const ended = this.#quiescence.isComplete(state, { lossesMax, free: this.#free.plan });
      if (ended !== 'yes') continue;
      const allowance = { lossesMax, free: this.#free.original };
      const terminal: TerminalCondition = { emitted: state.emitted, allowance, quiet: 'not' };
      const answer = this.#specification.completes(set, terminal);
      if (answer === 'yes') return 'matched';
      if (answer === 'unknown') return 'unknown';
      return checkCompleteHistory(this.#specification, this.#trail(steps).events, terminal);
    }
    return 'matched';
  }

  #trail(steps: readonly Transition[]): ReturnType<typeof trailOf> {
    return trailOf(this.#search.from, steps, { marksCrashes: false });
  }

  #shown(kind: 'violated' | 'stalls', steps: readonly Transition[]): Counterexample {
    const { plan } = this.#systems;
    const { commandSet, assignment, from } = this.#search;
    return counterexampleOf(kind, plan, from, this.#trail(steps), {
      replay: { commands: commandSet.commands, faults: assignment.name },
    });
  }
}

function isFault({ move }: Transition): boolean {
  return move.kind !== 'take' || move.crash !== null || move.duplicated >= 0;
}
