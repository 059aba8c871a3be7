/**
 * Checks the declared invariants on every transition that a search follows.
 *
 * Invariants refer to all facts that were ever held or sent, which are a property of a run and not
 * of a state. A search keeps only the first run to each state, and checks each transition as an
 * extension of that run. A reported violation is therefore real, but the check is incomplete. It
 * can miss a violation on another path to the same state.
 */

import { at, invariant } from '../../../base/assert.ts';
import { compareNumbers } from '../../../base/order.ts';
import { Machine } from '../../exec/machine.ts';
import { keyOfFact } from '../../exec/value.ts';
import { InvariantMonitor, type TrackedFact, type Violation } from '../../sim/invariant-monitor.ts';
import { BoundedCache } from '../model/caches.ts';
import type { GlobalState } from '../model/global-state.ts';
import { runsOf, startingRuns } from '../model/local-runs.ts';
import type { LocalRun } from '../model/local-steps.ts';
import { Interner, packNumbers } from '../model/packed-numbers.ts';
import type { System } from '../model/system.ts';
import { mapSteps, type Transition } from '../model/transitions.ts';
import type { PermutationId, Symmetry } from '../reduction/symmetry.ts';

/** The id of the set of facts that a run has exposed so far. */
export type ExposedFacts = number;

export const nothingExposed: ExposedFacts = 0;

/** The activity of clients and processes in one transition. */
export interface StepActivity {
  /** The commands sent. */
  readonly sends: readonly number[];
  readonly runs: readonly LocalRun[];
}

/** The invariant checker of a search, with its start value. */
export interface InvariantContext {
  readonly checker: InvariantChecker;
  /** The facts exposed by the warm-up. */
  readonly from: ExposedFacts;
}

export interface CheckedStep {
  readonly exposed: ExposedFacts;
  readonly violation: Violation | null;
}

/**
 * The ids of facts exposed at one instant, and the violation of a `now` invariant at that instant,
 * if any.
 */
interface Observation {
  readonly shown: readonly number[];
  readonly now: Violation | null;
}

const cacheCapacity = 200_000;

/** The cost of replaying a local run, in the units of `System.work`. */
const replayWork = 30;

export class InvariantChecker {
  readonly #system: System;
  readonly #monitor: InvariantMonitor;
  readonly #machines: readonly Machine[];
  readonly #facts = new Interner<TrackedFact>();
  readonly #exposedSets = new Interner<readonly number[]>();
  readonly #observations = new BoundedCache<readonly Observation[]>(cacheCapacity);
  readonly #after = new BoundedCache<CheckedStep>(cacheCapacity);

  constructor(system: System) {
    const { deployment, functions } = system.engine;
    this.#system = system;
    this.#monitor = new InvariantMonitor(deployment, functions, system.matched);
    this.#machines = deployment.processes.map(({ code, member }) => new Machine(code, member));
    this.#exposedOf(new Set());
  }

  after(exposed: ExposedFacts, { sends, runs }: StepActivity): CheckedStep {
    const text = runs.map(({ process, local, batch, ticks }) => [process, local, batch, ticks]);
    const key = `${exposed} ${sends.join(',')} ${text.join(';')}`;
    return this.#after.of(key, () => this.#check(exposed, this.#observe({ sends, runs })));
  }

  #observe({ sends, runs }: StepActivity): readonly Observation[] {
    const sent = sends.map((send): Observation => ({ shown: this.#bySend(send), now: null }));
    return [...sent, ...runs.flatMap((run) => this.#observationsOf(run))];
  }

  /**
   * Checks a whole run from the initial state. Returns its first violation and the number of steps
   * up to it, or null. Unlike `after`, this takes linear time.
   */
  firstViolation(
    start: GlobalState,
    transitions: readonly Transition[],
  ): { readonly violation: Violation; readonly steps: number } | null {
    const system = this.#system;
    const boots = startingRuns(system).flatMap((run) => this.#observationsOf(run));
    const steps = mapSteps(start, transitions, (before, step) =>
      this.#observe({ sends: step.sends, runs: runsOf(system, before, step) }),
    );
    this.#monitor.reset([]);
    for (const [count, observations] of [boots, ...steps].entries()) {
      for (const { shown, now } of observations) {
        const facts = shown.map((id) => this.#facts.at(id));
        const [broken] = facts.length === 0 ? [] : this.#monitor.add(facts);
        const violation = broken ?? now;
        system.work += facts.length;
        if (violation !== null) return { violation, steps: count };
      }
    }
    return null;
  }

  #check(exposed: ExposedFacts, observations: readonly Observation[]): CheckedStep {
    const all = new Set(this.#exposedSets.at(exposed));
    const isKnown = observations.every(({ shown }) => shown.every((id) => all.has(id)));
    if (isKnown) {
      return { exposed, violation: observations.find(({ now }) => now !== null)?.now ?? null };
    }
    this.#monitor.reset([...all].map((id) => this.#facts.at(id)));
    let violation: Violation | null = null;
    for (const { shown, now } of observations) {
      const [broken] = this.#monitor.add(shown.map((id) => this.#facts.at(id)));
      violation ??= broken ?? now;
      for (const id of shown) all.add(id);
    }
    return { exposed: this.#exposedOf(all), violation };
  }

  #exposedOf(all: ReadonlySet<number>): ExposedFacts {
    const ids = [...all].sort(compareNumbers);
    return this.#exposedSets.idOf(packNumbers(ids), () => ids);
  }

  #bySend(send: number): readonly number[] {
    const { command, member } = this.#system.clients.send(send);
    return this.#idsOf(this.#monitor.factsOfSend(command.channel, member, command.fact));
  }

  /**
   * Like `after`, for a transition of a search. `back` maps the member names of its state to those
   * of the run.
   */
  afterStep(
    { exposed, back }: { readonly exposed: ExposedFacts; readonly back: PermutationId },
    globalState: GlobalState,
    step: Transition,
    symmetry: Symmetry,
  ): CheckedStep {
    const runs = runsOf(this.#system, globalState, step).map((run) =>
      symmetry.permutedRun(run, back),
    );
    return this.after(exposed, { sends: step.sends, runs });
  }

  #idsOf(shown: readonly TrackedFact[]): readonly number[] {
    return shown.map((each) =>
      this.#facts.idOf(`${each.index} ${keyOfFact(each.fact)}`, () => each),
    );
  }

  #observationsOf(run: LocalRun): readonly Observation[] {
    const { process, local, batch, ticks } = run;
    const key = `${process} ${local} ${batch.join(',')} ${ticks}`;
    return this.#observations.of(key, () => this.#replay(run));
  }

  /**
   * Replays a local run. Returns one observation for each tick, followed by one for each relevant
   * message of that tick.
   */
  #replay({ process, local, batch, ticks }: LocalRun): readonly Observation[] {
    const system = this.#system;
    const machine = at(this.#machines, process);
    const deployed = at(system.engine.deployment.processes, process);
    const state = system.localState(local);
    invariant(state !== null, 'a stopped process does nothing');
    const ticksMax = ticks ?? system.settleTicksMax + 1;
    const observations: Observation[] = [];
    machine.load(state);
    system.work += replayWork;
    for (let tick = 0; tick < ticksMax; tick++) {
      const result = machine.tick(tick === 0 ? batch.map((id) => system.nodeInput(id)) : []);
      if (result.kind === 'fault') break;
      this.#monitor.reset([]);
      const [now = null] = this.#monitor.checkNow(deployed, machine);
      observations.push({ shown: this.#idsOf(this.#monitor.factsOfTick(deployed, machine)), now });
      for (const { channel, destination, fact } of result.outbox) {
        const shown = this.#idsOf(this.#monitor.factsOfSend(channel, destination, fact));
        if (shown.length > 0) observations.push({ shown, now: null });
      }
      if (machine.settled) break;
    }
    return observations;
  }
}
