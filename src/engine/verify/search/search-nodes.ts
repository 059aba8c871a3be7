/**
 * The visited set of the explicit-state search. Nodes are stored column by column, each with the
 * step that first reached it.
 */
import { at, invariant } from '../../../base/assert.ts';
import { type GlobalState, GlobalStateTable } from '../model/global-state.ts';
import type { AmpleSet } from '../reduction/partial-order/ample-sets.ts';
import type { PermutationId, Symmetry } from '../reduction/symmetry.ts';
import type { HistoryState } from '../refinement/comparison.ts';
import type { SetId, Specification } from '../refinement/specification.ts';
import type { ExposedFacts } from './invariant-checker.ts';

export interface Reached extends HistoryState {
  /** The facts exposed by the first run to the node. */
  readonly exposed: ExposedFacts;
  readonly parent: number;
  readonly step: StepOf;
  /**
   * The number of inputs that the first run to the node consumed or lost, for the cycle proviso
   * (steps.ts).
   */
  readonly age: number;
}

/** Identifies a transition by its ample set (null for all transitions) and its index there. */
export interface StepOf {
  readonly ample: AmpleSet | null;
  readonly index: number;
}

/** An upper bound on the ids of state sets and histories, for packing keys. */
const setIdsMax = 2 ** 20;

/** An upper bound on the ids of global states, for packing keys. */
const stateIdsMax = 2 ** 30;

export class SearchNodes {
  readonly stateTable: GlobalStateTable;
  readonly #symmetry: Symmetry;
  readonly #specification: Specification;
  readonly #ids = new Map<number, number>();
  /** Ids for pairs of an inexact state set and a history. */
  readonly #inexactIds = new Map<number, number>();
  readonly #state: number[] = [];
  readonly #set: SetId[] = [];
  readonly #history: number[] = [];
  readonly #exposed: ExposedFacts[] = [];
  readonly #parent: number[] = [];
  readonly #ample: (AmpleSet | null)[] = [];
  readonly #index: number[] = [];
  readonly #age: number[] = [];
  readonly #back: PermutationId[] = [];

  constructor(processes: number, symmetry: Symmetry, specification: Specification) {
    this.stateTable = new GlobalStateTable(processes);
    this.#symmetry = symmetry;
    this.#specification = specification;
  }

  get size(): number {
    return this.#state.length;
  }

  /** Returns the id of the node, and adds the node if it is new. */
  add(next: GlobalState, { set, history, exposed, parent, step, age }: Reached): number {
    const { state, by } = this.#symmetry.least(next);
    const id = this.stateTable.idOf(state);
    const key = this.#specificationStateOf(set, history) * stateIdsMax + id;
    const known = this.#ids.get(key);
    if (known !== undefined) return known;
    this.#ids.set(key, this.#state.length);
    const before = parent < 0 ? 0 : this.backOf(parent);
    this.#state.push(id);
    this.#set.push(set);
    this.#history.push(history);
    this.#exposed.push(exposed);
    this.#parent.push(parent);
    this.#ample.push(step.ample);
    this.#index.push(step.index);
    this.#age.push(age);
    this.#back.push(this.#symmetry.composed(this.#symmetry.inverse(by), before));
    return this.#state.length - 1;
  }

  stateOf(node: number): GlobalState {
    return this.stateTable.at(this.stateIdOf(node));
  }

  stateIdOf(node: number): number {
    return at(this.#state, node);
  }

  reached(node: number): Reached {
    return {
      set: at(this.#set, node),
      history: at(this.#history, node),
      exposed: at(this.#exposed, node),
      parent: at(this.#parent, node),
      step: { ample: this.#ample[node] ?? null, index: at(this.#index, node) },
      age: at(this.#age, node),
    };
  }

  /**
   * Returns the permutation from the node's member names to those of the first run that reached it.
   */
  backOf(node: number): PermutationId {
    return at(this.#back, node);
  }

  /** Returns the nodes from the root to this node. */
  pathTo(node: number): readonly number[] {
    const path: number[] = [];
    for (let on = node; on >= 0; on = at(this.#parent, on)) path.push(on);
    return path.reverse();
  }

  /**
   * An exact state set determines the future by itself. An inexact set may be shared by histories
   * whose full sets differ, so it is paired with the history.
   */
  #specificationStateOf(set: SetId, history: number): number {
    if (this.#specification.isExact(set)) return set;
    const key = set * setIdsMax + history;
    const specificationState = this.#inexactIds.get(key) ?? setIdsMax + this.#inexactIds.size;
    this.#inexactIds.set(key, specificationState);
    invariant(set < setIdsMax && this.#inexactIds.size < setIdsMax, 'set ids fit into a node key');
    return specificationState;
  }
}
