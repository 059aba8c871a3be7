/**
 * Random schedules of a plan at verification size, each compared with the original. A schedule says what arrives when, which
 * inputs one tick takes, what clients send, which timers fire and what fails. Nothing is left out, unlike in the exhaustive search:
 * every step that a process may take can be drawn.
 */
import type { Prng } from '../../../src/base/prng.ts';
import type { Program } from '../../../src/ir/program.ts';
import { type Counterexample, counterexampleOf } from '../../../src/verify/counterexample.ts';
import { ClientInterface } from '../../../src/verify/model/client-interface.ts';
import type { ClientPool } from '../../../src/verify/model/client-pool.ts';
import { cutProgram } from '../../../src/verify/model/cut-program.ts';
import { lostWithParts } from '../../../src/verify/model/faults.ts';
import type { Scope } from '../../../src/verify/model/scope.ts';
import { newOutputs, stepEvents } from '../../../src/verify/model/step-events.ts';
import type { System } from '../../../src/verify/model/system.ts';
import { trailOf } from '../../../src/verify/model/trail.ts';
import {
  type Policy,
  type Transition,
  transitionsOf,
} from '../../../src/verify/model/transitions.ts';
import { type WorldState, WorldStates } from '../../../src/verify/model/world-state.ts';
import { Completeness, type Losing } from '../../../src/verify/refinement/completeness.ts';
import { judgeCompletion, judgeTrail } from '../../../src/verify/refinement/escalate.ts';
import { type Ending, Reference, type SetId } from '../../../src/verify/refinement/reference.ts';
import {
  policyOf,
  referredTo,
  type Search,
  type Systems,
  searchesOf,
  systemOf,
} from '../../../src/verify/search/searches.ts';

export interface ScheduleReport {
  /** Different schedules whose history is one of the original's. */
  readonly judged: number;
  /** Of which it wasn't clear, within the bounds of the scope. */
  readonly open: number;
  /** The first that isn't one of the original's; nothing is judged after it. */
  readonly found: Counterexample | null;
}

/** The original with all that is found out about it, for any number of plans. */
export class ScheduleJudge {
  readonly #scope: Scope;
  readonly #clients: ClientInterface;
  readonly #original: System;

  constructor(original: Program, scope: Scope) {
    this.#scope = scope;
    this.#clients = new ClientInterface(cutProgram(original, scope));
    this.#original = systemOf(original, { scope, functions: {}, clients: this.#clients });
  }

  /** As many schedules as asked for of each pool, under faults that are drawn for it. */
  judge(
    plan: Program,
    pools: readonly ClientPool[],
    { schedules, prng }: { readonly schedules: number; readonly prng: Prng },
  ): ScheduleReport {
    const scope: Scope = { ...this.#scope, reductions: 'none' };
    const given = { scope, functions: {}, clients: this.#clients };
    const systems = { original: this.#original, plan: systemOf(plan, given) };
    let judged = 0;
    let open = 0;
    for (const pool of pools) {
      // What was looked at for others is no reason to give up.
      this.#original.stepsMet = 0;
      const search = prng.pick(searchesOf(systems, [pool], this.#scope));
      const runs = new Schedules(systems, search, this.#scope);
      let found: Counterexample | null = null;
      for (let at = 0; at < schedules && found === null; at++) found = runs.next(prng);
      judged += runs.judged;
      open += runs.open;
      if (found !== null) return { judged, open, found };
    }
    return { judged, open, found: null };
  }
}

/** Steps after which a run is cut off: it is compared up to there. */
const stepsMax = 200;

/** How often something fails rather than goes on. */
const faultShare = 0.1;

/** How often a run ends where only another command would go on. */
const endShare = 0.1;

interface Step {
  readonly step: Transition;
  /** Among all that could have come next. */
  readonly place: number;
}

interface Steps {
  readonly plain: readonly Step[];
  readonly faults: readonly Step[];
}

/** All of one pool under the same faults: what is found out about the original serves them all. */
class Schedules {
  judged = 0;
  open = 0;
  readonly #systems: Systems;
  readonly #search: Search;
  readonly #policy: Policy;
  readonly #reference: Reference;
  readonly #completeness: Completeness;
  /** Messages that may count as lost without limit, in the plan and in the original. */
  readonly #free: { readonly plan: Losing['free']; readonly original: Losing['free'] };
  /** By world: schedules have their beginnings in common. */
  readonly #steps = new Map<number, Steps>();
  readonly #worlds: WorldStates;
  readonly #seen = new Set<string>();

  constructor(systems: Systems, search: Search, scope: Scope) {
    this.#systems = systems;
    this.#search = search;
    this.#policy = policyOf(systems, search, scope);
    const referred = referredTo(systems, search, scope, { enabled: false });
    this.#reference = new Reference(systems.original, { ...referred, limits: scope });
    this.#completeness = new Completeness(systems.plan, scope);
    this.#worlds = new WorldStates(systems.plan.engine.places.length);
    this.#free = { plan: lostWithParts(systems.plan, search.assignment), original: referred.free };
  }

  /** What is wrong with another schedule; null when it is the original's, or was drawn before. */
  next(prng: Prng): Counterexample | null {
    const { from } = this.#search;
    const reference = this.#reference;
    const places: number[] = [];
    const steps: Transition[] = [];
    let world = from;
    let set = newOutputs([], from.emitted).reduce<SetId>(
      (on, event) => reference.after(on, event),
      reference.start(0),
    );
    for (let drawn = this.#draw(world, prng); drawn !== null; drawn = this.#draw(world, prng)) {
      const { step, place } = drawn;
      places.push(place);
      steps.push(step);
      set = stepEvents(world, step).reduce((on, event) => reference.after(on, event), set);
      world = step.next;
      if (reference.isEmpty(set)) {
        const judged = judgeTrail(reference, this.#trail(steps).events);
        if (judged.kind === 'violated') return this.#shown('violated', steps);
        if (judged.kind === 'unknown') {
          this.open++;
          return null;
        }
        set = judged.set;
      }
      if (steps.length >= stepsMax) break;
    }
    const key = places.join();
    if (this.#seen.has(key)) return null;
    this.#seen.add(key);
    const ends = this.#ends(world, set, steps);
    if (ends === 'violated') return this.#shown('stalls', steps);
    if (ends === 'unknown') this.open++;
    else this.judged++;
    return null;
  }

  #draw(world: WorldState, prng: Prng): Step | null {
    const { plain, faults } = this.#stepsFrom(world);
    if (faults.length > 0 && prng.chance(faultShare)) return prng.pick(faults);
    // Clients may leave it at what they have sent.
    if (plain.every(({ step }) => step.sends.length > 0) && prng.chance(endShare)) return null;
    return plain.length === 0 ? null : prng.pick(plain);
  }

  #stepsFrom(world: WorldState): Steps {
    const id = this.#worlds.idOf(world);
    const known = this.#steps.get(id);
    if (known !== undefined) return known;
    const { list } = transitionsOf(this.#systems.plan, world, this.#policy);
    const steps = list.map((step, place): Step => ({ step, place }));
    const made = {
      plain: steps.filter(({ step }) => !isFault(step)),
      faults: steps.filter(({ step }) => isFault(step)),
    };
    this.#steps.set(id, made);
    return made;
  }

  /** A run that may end here must be one of the original that may end; of one that goes on nothing is said. */
  #ends(
    world: WorldState,
    set: SetId,
    steps: readonly Transition[],
  ): 'matched' | 'violated' | 'unknown' {
    const { losses } = this.#search.assignment;
    for (let lossesMax = 0; lossesMax <= losses; lossesMax++) {
      const ended = this.#completeness.isComplete(world, { lossesMax, free: this.#free.plan });
      if (ended !== 'yes') continue;
      const losing = { lossesMax, free: this.#free.original };
      const ending: Ending = { emitted: world.emitted, losing, quiet: 'not' };
      const answer = this.#reference.completes(set, ending);
      if (answer === 'yes') return 'matched';
      if (answer === 'unknown') return 'unknown';
      return judgeCompletion(this.#reference, this.#trail(steps).events, ending);
    }
    return 'matched';
  }

  #trail(steps: readonly Transition[]): ReturnType<typeof trailOf> {
    return trailOf(this.#search.from, steps, { marksCrashes: false });
  }

  #shown(kind: 'violated' | 'stalls', steps: readonly Transition[]): Counterexample {
    const { plan } = this.#systems;
    const { pool, assignment, from } = this.#search;
    const commands = pool.commands.map(({ channel, fact }) =>
      plan.clients.printFact(channel, fact),
    );
    return counterexampleOf(kind, plan, from, this.#trail(steps), {
      replay: { commands, faults: assignment.name },
    });
  }
}

function isFault({ move }: Transition): boolean {
  return move.kind !== 'take' || move.crash !== null || move.duplicated >= 0;
}
