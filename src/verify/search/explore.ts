/**
 * The search of all runs of a plan at a small scope, each compared with the original as it happens.
 *
 * A node of the search is a state of the plan with the set of states of the original that are possible after the same
 * history, and with the commands that other nodes take (sleeping-commands.ts); what can follow depends on nothing else, so equal
 * nodes are searched once. In the plan a command is sent
 * at the moment it is taken, and an output seen at the moment it is sent: these are the histories with the most
 * pairs output-before-send, and any other history of the plan has fewer pairs or fewer outputs, so it is one of the
 * original when these are. Breadth first, so the first counterexample has the fewest steps.
 */
import { defined } from '../../base/assert.ts';
import { markedStepEvents, stepEvents } from '../model/step-events.ts';
import { type Trail, trailOf } from '../model/trail.ts';
import type { Transition } from '../model/transitions.ts';
import type { WaitingClients } from '../model/waiting-clients.ts';
import type { WorldState } from '../model/world-state.ts';
import type { First, Independence } from '../reduction/independence.ts';
import { PassedFirsts } from '../reduction/passed-firsts.ts';
import { nobodySleeps, type Sleeping, SleepingCommands } from '../reduction/sleeping-commands.ts';
import type { Symmetry } from '../reduction/symmetry.ts';
import { Comparison, type ComparisonOptions } from '../refinement/comparison.ts';
import type { CompletenessLimits } from '../refinement/completeness.ts';
import type { Exploration } from './exploration.ts';
import type { EverId, Watched, Watching } from './invariant-watch.ts';
import { type Reached, SearchNodes, type StepOf } from './search-nodes.ts';
import { inputsOf, leadsOn, stepsOf } from './steps.ts';

export interface ExploreLimits extends CompletenessLimits {
  readonly statesMax: number;
}

export interface ExploreOptions extends ComparisonOptions {
  readonly independence: Independence;
  readonly symmetry: Symmetry;
  /** Crashes are events of the history (crash-marks.ts). */
  readonly marksCrashes: boolean;
  /** Null when the plan declares no invariants. */
  readonly watching: Watching | null;
  /** Invariants are asked of runs in which they wait. */
  readonly clients: WaitingClients;
  readonly from: WorldState;
  readonly limits: ExploreLimits;
}

/** Null when what was known of the steps of a role, or of the original's worlds, is stale: to be searched again. */
export function explore(options: ExploreOptions): Exploration | null {
  const search = new Search(options);
  return search.run();
}

/** A step with its place, and the commands that sleep after it. */
interface Taking extends StepOf {
  readonly transition: Transition;
  readonly asleep: Sleeping;
}

/** Nodes after which decisions are looked at again; then after so many times as many. */
const staleCheckFirst = 100;
const staleCheckGrowth = 4;

/** What a run has shown that isn't asked for invariants any more. */
const unwatched: EverId = -1;

class Search {
  readonly #options: ExploreOptions;
  readonly #nodes: SearchNodes;
  readonly #firsts: PassedFirsts;
  readonly #comparison: Comparison;
  readonly #sleeping: SleepingCommands;
  /** Nodes that were looked at for an end of the run. */
  #judged = 0;
  #broken: Exploration['broken'] = null;

  constructor(options: ExploreOptions) {
    const { plan, symmetry, reference, independence } = options;
    this.#options = options;
    this.#nodes = new SearchNodes(plan.engine.places.length, symmetry, reference);
    this.#firsts = new PassedFirsts(this.#nodes, independence, symmetry);
    this.#comparison = new Comparison(options);
    this.#sleeping = new SleepingCommands(plan, options.policy.choices);
  }

  run(): Exploration | null {
    const { from, limits, watching } = this.#options;
    const comparison = this.#comparison;
    const first = { parent: -1, step: { first: null, place: 0 }, age: 0, asleep: nobodySleeps };
    this.#nodes.add(from, { ...comparison.start(from), ever: watching?.from ?? 0, ...first });
    for (const node of this.#inTurn()) {
      if (this.#nodes.size > limits.statesMax || comparison.isOver) {
        return this.#end({ complete: false });
      }
      const world = this.#nodes.worldOf(node);
      if (node === this.#judged) {
        this.#judged++;
        comparison.judgeEnd(this.#nodes.reached(node), world, () => this.#trail(node, null));
      }
      this.#expand(node, world);
      if (this.#broken !== null || comparison.isOver) return this.#end({ complete: false });
    }
    return this.#end({ complete: true });
  }

  #end({ complete }: { readonly complete: boolean }): Exploration | null {
    const broken = this.#broken;
    const found = { ...this.#comparison.result, states: this.#nodes.size, complete, broken };
    if (broken !== null) return { ...found, violation: null };
    return this.#options.independence.outdated || this.#comparison.isStale ? null : found;
  }

  /**
   * Each node in the order of their numbers, now and then those again from which the search went on with too little; ends
   * early when the search is stale.
   */
  *#inTurn(): Generator<number> {
    const { independence } = this.#options;
    let checkAt = staleCheckFirst;
    for (let node = 0; ; ) {
      const isEnd = node === this.#nodes.size;
      if (isEnd || node > checkAt) {
        if (independence.outdated) return;
        if (!isEnd) checkAt *= staleCheckGrowth;
        const wrong = isEnd ? independence.wrongOnes() : independence.wrongSoFar();
        for (const again of wrong) yield again.node;
        if (isEnd && wrong.length === 0) return;
      }
      if (node < this.#nodes.size) yield node++;
    }
  }

  /** All that may happen next, or only that a message is taken which nothing has to wait for. */
  #expand(node: number, world: WorldState): void {
    for (const found of this.#firsts.of(node, world)) {
      const since = this.#nodes.size;
      const answer = this.#followAll(node, world, found.first);
      if (answer === 'earlier') continue;
      if (answer === 'later') this.#firsts.rely(node, world, found, since);
      return;
    }
    this.#followAll(node, world, null);
  }

  /** `later`: the steps that count lead to states of a higher age. */
  #followAll(node: number, world: WorldState, first: First | null): 'later' | 'earlier' | 'over' {
    const children: number[] = [];
    const steps = this.#steps(world, first);
    const reached = this.#nodes.reached(node);
    const sleeping = this.#sleeping.after(reached.asleep, world, steps);
    for (const [place, transition] of steps.entries()) {
      const asleep = sleeping[place] ?? null;
      if (asleep === null) continue;
      children.push(this.#follow(node, reached, world, { first, place, transition, asleep }));
      if (this.#comparison.isOver) return 'over';
    }
    if (first === null) return 'later';
    const ages = children.map((child) => (child < 0 ? -1 : this.#nodes.reached(child).age));
    return leadsOn(reached.age, first, ages) ? 'later' : 'earlier';
  }

  #steps(world: WorldState, first: First | null): readonly Transition[] {
    const { plan, policy, planFree } = this.#options;
    return stepsOf({ system: plan, policy, free: planFree }, world, first).list;
  }

  /** Adds the node that a transition leads to; -1 when the original can't follow, and it isn't searched. */
  #follow(node: number, before: Reached, world: WorldState, taking: Taking): number {
    const { first, place, transition, asleep } = taking;
    this.#options.independence.note(world, transition);
    const marks = this.#options.marksCrashes;
    const events = marks ? markedStepEvents(world, transition) : stepEvents(world, transition);
    const seen = this.#comparison.after(before, events, () => this.#trail(node, transition));
    if (seen === null) return -1;
    const { ever, violation } = this.#watched(node, before.ever, world, transition);
    if (violation !== null) {
      this.#broken ??= { trail: this.#trail(node, transition), violation };
    }
    const age = before.age + inputsOf(transition);
    const reached = { ...seen, ever, parent: node, step: { first, place }, age, asleep };
    return this.#nodes.add(transition.next, reached);
  }

  /** On top of the run that led to the node, with its names, as long as its clients have waited for their answers. */
  #watched(node: number, ever: EverId, world: WorldState, transition: Transition): Watched {
    const { watching, clients, symmetry } = this.#options;
    if (watching === null || ever === unwatched || !clients.haveWaited(world, transition.next)) {
      return { ever: unwatched, violation: null };
    }
    return watching.watch.afterStep(
      { ever, back: this.#nodes.backOf(node) },
      world,
      transition,
      symmetry,
    );
  }

  #trail(node: number, last: Transition | null): Trail {
    const { symmetry } = this.#options;
    const path = this.#nodes.pathTo(node);
    // Nodes hold renamed worlds; the trail tells of one run, with the names that it began with.
    const transitions = path.flatMap((on, place) => {
      const child = path[place + 1];
      const step = child === undefined ? last : this.#stepTo(on, child);
      return step === null ? [] : [symmetry.renamedTransition(step, this.#nodes.backOf(on))];
    });
    return trailOf(this.#options.from, transitions, this.#options);
  }

  /** The step that was taken from a node to another one, with the names of the first. */
  #stepTo(node: number, child: number): Transition {
    const world = this.#nodes.worldOf(node);
    const { first, place } = this.#nodes.reached(child).step;
    return defined(this.#steps(world, first)[place], 'steps keep their order');
  }
}
