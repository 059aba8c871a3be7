/**
 * The explicit-state search: a breadth-first search of the plan's global states, with an on-the-fly
 * refinement check. Without partial-order reduction, its first counterexample is a shortest one.
 *
 * A node consists of a state of the plan and the states that the original can be in after the same
 * history. The future depends on nothing else, so equal nodes are explored once.
 *
 * The plan sends a command at the moment it is consumed, and an output is observed at the moment it
 * is sent. This yields the histories with the most output-before-send pairs. Any other history of
 * the plan has fewer pairs or fewer outputs, so the original has it if it has these.
 */
import { defined } from '../../../base/assert.ts';
import type { ClosedLoopClients } from '../model/closed-loop-clients.ts';
import type { GlobalState } from '../model/global-state.ts';
import { markedStepEvents, stepEvents } from '../model/history-event.ts';
import { type Trail, trailOf } from '../model/trail.ts';
import type { Transition } from '../model/transitions.ts';
import type { AmpleSet, AmpleSets } from '../reduction/partial-order/ample-sets.ts';
import { inputsOf, satisfiesCycleProviso, stepsOf } from '../reduction/partial-order/steps.ts';
import type { Symmetry } from '../reduction/symmetry.ts';
import { Comparison, type ComparisonOptions } from '../refinement/comparison.ts';
import type { QuiescenceLimits } from '../refinement/quiescence.ts';
import type { Exploration } from './exploration.ts';
import type { CheckedStep, ExposedFacts, InvariantContext } from './invariant-checker.ts';
import { type Reached, SearchNodes, type StepOf } from './search-nodes.ts';

export interface ExploreLimits extends QuiescenceLimits {
  readonly statesMax: number;
}

export interface ExploreOptions extends ComparisonOptions {
  readonly ampleSets: AmpleSets;
  readonly symmetry: Symmetry;
  /** If true, crashes are events of the history (history-event.ts). */
  readonly marksCrashes: boolean;
  /** Null if the plan declares no invariants. */
  readonly invariantContext: InvariantContext | null;
  /** Selects the closed-loop runs, on which invariants are checked. */
  readonly clients: ClosedLoopClients;
  readonly from: GlobalState;
  readonly limits: ExploreLimits;
}

/**
 * Checks one configuration. Returns null if the search must be repeated, because an ample set of
 * the original turned out to be invalid.
 */
export function explore(options: ExploreOptions): Exploration | null {
  return new ExplicitStateSearch(options).run();
}

/** A transition to follow. */
interface ChosenStep extends StepOf {
  readonly transition: Transition;
}

/**
 * Ample sets are first revalidated after this many nodes, and then at geometrically growing
 * intervals.
 */
const staleCheckFirst = 100;
const staleCheckGrowth = 4;

/** Marks a run that is not closed-loop, so that its invariants are no longer checked. */
const unchecked: ExposedFacts = -1;

class ExplicitStateSearch {
  readonly #options: ExploreOptions;
  readonly #nodes: SearchNodes;
  readonly #comparison: Comparison;
  /** The number of nodes checked for liveness. A node can be expanded twice but is checked once. */
  #checkedCount = 0;
  #broken: Exploration['broken'] = null;

  constructor(options: ExploreOptions) {
    const { plan, symmetry, specification } = options;
    this.#options = options;
    this.#nodes = new SearchNodes(plan.engine.places.length, symmetry, specification);
    this.#comparison = new Comparison(options);
  }

  run(): Exploration | null {
    const { from, limits, invariantContext } = this.#options;
    const comparison = this.#comparison;
    const root = { parent: -1, step: { ample: null, index: 0 }, age: 0 };
    const exposed = invariantContext?.from ?? 0;
    this.#nodes.add(from, { ...comparison.start(from), exposed, ...root });
    for (const node of this.#nodesToExpand()) {
      if (this.#nodes.size > limits.statesMax || comparison.isOver) {
        return this.#end({ complete: false });
      }
      const state = this.#nodes.stateOf(node);
      if (node === this.#checkedCount) {
        this.#checkedCount++;
        comparison.checkTerminal(this.#nodes.reached(node), state, () => this.#trail(node, null));
      }
      this.#expand(node, state);
      if (this.#broken !== null || comparison.isOver) return this.#end({ complete: false });
    }
    return this.#end({ complete: true });
  }

  #end({ complete }: { readonly complete: boolean }): Exploration | null {
    const broken = this.#broken;
    const found = { ...this.#comparison.result, states: this.#nodes.size, complete, broken };
    if (broken !== null) return { ...found, violation: null };
    return this.#comparison.isStale ? null : found;
  }

  /**
   * Yields the nodes in breadth-first order, and again each node whose ample set turned out to be
   * invalid.
   */
  *#nodesToExpand(): Generator<number> {
    const { ampleSets } = this.#options;
    let checkAt = staleCheckFirst;
    for (let node = 0; ; ) {
      const isEnd = node === this.#nodes.size;
      if (isEnd || node > checkAt) {
        if (!isEnd) checkAt *= staleCheckGrowth;
        const invalid = isEnd ? ampleSets.revalidateFully() : ampleSets.revalidateOnce();
        for (const again of invalid) yield again.node;
        if (isEnd && invalid.length === 0) return;
      }
      if (node < this.#nodes.size) yield node++;
    }
  }

  /**
   * Follows the first ample set that satisfies the cycle proviso, or all transitions if there is
   * none.
   */
  #expand(node: number, state: GlobalState): void {
    const { ampleSets } = this.#options;
    const { stateTable } = this.#nodes;
    const id = this.#nodes.stateIdOf(node);
    for (const ample of ampleSets.candidates(state)) {
      const answer = this.#followAll(node, state, ample);
      if (answer === 'cyclic') continue;
      if (answer === 'followed') ampleSets.commit({ stateTable, id, node, ample });
      return;
    }
    this.#followAll(node, state, null);
  }

  /**
   * Follows an ample set, or all transitions if `ample` is null. Returns `cyclic` if the cycle
   * proviso fails, and `over` if the search must stop.
   */
  #followAll(
    node: number,
    state: GlobalState,
    ample: AmpleSet | null,
  ): 'followed' | 'cyclic' | 'over' {
    const children: (number | null)[] = [];
    const steps = this.#steps(state, ample);
    const reached = this.#nodes.reached(node);
    for (const [index, transition] of steps.entries()) {
      children.push(this.#follow(node, reached, state, { ample, index, transition }));
      if (this.#comparison.isOver) return 'over';
    }
    if (ample === null) return 'followed';
    const ages = children.map((child) =>
      child === null ? Number.NEGATIVE_INFINITY : this.#nodes.reached(child).age,
    );
    return satisfiesCycleProviso(reached.age, ample, ages) ? 'followed' : 'cyclic';
  }

  #steps(state: GlobalState, ample: AmpleSet | null): readonly Transition[] {
    const { plan, environment, planFree } = this.#options;
    return stepsOf({ system: plan, environment, free: planFree }, state, ample).list;
  }

  /** Adds the successor node and returns its id, or null if the original cannot match the step. */
  #follow(node: number, before: Reached, state: GlobalState, chosen: ChosenStep): number | null {
    const { ample, index, transition } = chosen;
    this.#options.ampleSets.recordTransition(state, transition);
    const marks = this.#options.marksCrashes;
    const events = marks ? markedStepEvents(state, transition) : stepEvents(state, transition);
    const historyState = this.#comparison.after(before, events, () =>
      this.#trail(node, transition),
    );
    if (historyState === null) return null;
    const { exposed, violation } = this.#checkInvariants(node, before.exposed, state, transition);
    if (violation !== null) {
      this.#broken ??= { trail: this.#trail(node, transition), violation };
    }
    const age = before.age + inputsOf(transition);
    const reached = { ...historyState, exposed, parent: node, step: { ample, index }, age };
    return this.#nodes.add(transition.next, reached);
  }

  /** Checks invariants for a transition, as an extension of the first run that reached the node. */
  #checkInvariants(
    node: number,
    exposed: ExposedFacts,
    state: GlobalState,
    transition: Transition,
  ): CheckedStep {
    const { invariantContext, clients, symmetry } = this.#options;
    if (
      invariantContext === null ||
      exposed === unchecked ||
      !clients.allowsStep(state, transition.next)
    ) {
      return { exposed: unchecked, violation: null };
    }
    const back = this.#nodes.backOf(node);
    return invariantContext.checker.afterStep({ exposed, back }, state, transition, symmetry);
  }

  #trail(node: number, last: Transition | null): Trail {
    const { symmetry } = this.#options;
    const path = this.#nodes.pathTo(node);
    // Nodes hold permuted states, so each step is mapped back to the member names of the start
    // state.
    const transitions = path.flatMap((on, index) => {
      const child = path[index + 1];
      const step = child === undefined ? last : this.#stepTo(on, child);
      return step === null ? [] : [symmetry.permutedTransition(step, this.#nodes.backOf(on))];
    });
    return trailOf(this.#options.from, transitions, this.#options);
  }

  /** Recomputes the transition from a node to its child, in the node's member names. */
  #stepTo(node: number, child: number): Transition {
    const state = this.#nodes.stateOf(node);
    const { ample, index } = this.#nodes.reached(child).step;
    return defined(this.#steps(state, ample)[index], 'steps keep their order');
  }
}
