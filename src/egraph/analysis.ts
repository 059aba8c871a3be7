/**
 * E-class analyses (Willsey et al., "egg", POPL 2021, section 4). An analysis keeps one fact per
 * e-class, drawn from a join-semilattice, and updates it on every addition, union and rebuild. An
 * e-graph can have any number of analyses, and they may read each other's facts.
 */
import type { ClosureListener, CongruenceClosure } from './core/congruence-closure.ts';
import { type ClassId, classId, type NodeId, nodeId } from './ids.ts';
import { at, grown, IntVector, noInts } from './typed-arrays.ts';

/**
 * An analysis with facts of type `T`. The e-graph's type `G` is a parameter so that this module
 * does not depend on `EGraph`; callers use the alias `Analysis<P, T>`.
 */
export type AnalysisOver<G, T> = {
  /**
   * Computes the fact that one e-node contributes to its e-class, or `undefined` for bottom. It
   * must be monotone in the children's facts, which `of` reads. It may also read the children's
   * facts from other analyses.
   */
  readonly make: (egraph: G, node: NodeId, of: (id: ClassId) => T | undefined) => T | undefined;
  /**
   * The least upper bound. It must be associative, commutative and idempotent, and the lattice must
   * have no infinite ascending chain.
   */
  readonly join: (left: T, right: T) => T;
  readonly equals: (left: T, right: T) => boolean;
  /**
   * Called by `rebuild` for each e-class whose fact is new or has changed. It may add e-nodes and
   * make unions, as constant folding does, but repeated calls must reach a fixpoint.
   */
  readonly modify?: (egraph: G, id: ClassId, value: T) => void;
};

/** Reads the facts of an attached analysis. */
export type AnalysisFacts<T> = {
  /**
   * Returns the fact of an e-class, or `undefined` for bottom. The effects of a union are fully
   * propagated only after `rebuild`.
   */
  readonly of: (id: ClassId) => T | undefined;
};

/** The part of `EGraph` that maintaining an analysis needs. */
type AnalyzedGraph = {
  readonly closure: CongruenceClosure;
  readonly find: (id: ClassId) => ClassId;
};

/** The events that an attached analysis handles, with the type of its facts erased. */
type AttachedAnalysis = {
  readonly analysis: unknown;
  readonly nodeAdded: (node: NodeId) => void;
  readonly classesUnited: (winner: ClassId, loser: ClassId) => void;
  /** Recomputes an e-node's fact after its children or their facts have changed. */
  readonly recompute: (node: NodeId) => void;
  readonly modify: (id: ClassId) => void;
};

/** Schedules e-classes for the next `rebuild`. */
type FactListener = {
  /** The fact of the e-class has changed, so the facts of its parents are stale. */
  readonly changed: (id: ClassId) => void;
  /** `modify` must run, because the e-class has its first fact or new e-nodes. */
  readonly needsModify: (id: ClassId) => void;
};

/** The facts of one attached analysis, indexed by the leader of each e-class. */
class AnalysisState<G extends AnalyzedGraph, T> implements AttachedAnalysis, AnalysisFacts<T> {
  readonly #egraph: G;
  readonly analysis: AnalysisOver<G, T>;
  readonly #listener: FactListener;
  #facts: (T | undefined)[] = [];

  constructor(egraph: G, analysis: AnalysisOver<G, T>, listener: FactListener) {
    this.#egraph = egraph;
    this.analysis = analysis;
    this.#listener = listener;
  }

  readonly of = (id: ClassId): T | undefined => this.#facts[this.#egraph.find(id)];

  nodeAdded(node: NodeId): void {
    const fact = this.analysis.make(this.#egraph, node, this.of);
    this.#facts[node] = fact;
    if (fact !== undefined && this.analysis.modify !== undefined) this.#listener.needsModify(node);
  }

  classesUnited(winner: ClassId, loser: ClassId): void {
    const winnerFact = this.#facts[winner];
    const loserFact = this.#facts[loser];
    this.#facts[loser] = undefined;
    if (winnerFact === loserFact) return;
    const joined = this.#join(winnerFact, loserFact);
    this.#facts[winner] = joined;
    if (!this.#same(joined, winnerFact)) this.#listener.changed(winner);
    // The loser's parents are recomputed anyway, because one of their children has a new leader.
    else if (this.analysis.modify !== undefined && !this.#same(joined, loserFact)) {
      this.#listener.needsModify(winner);
    }
  }

  recompute(node: NodeId): void {
    const fact = this.analysis.make(this.#egraph, node, this.of);
    if (fact === undefined) return;
    const id = classId(this.#egraph.find(node));
    const old = this.#facts[id];
    const joined = this.#join(old, fact);
    if (this.#same(joined, old)) return;
    this.#facts[id] = joined;
    this.#listener.changed(id);
  }

  modify(id: ClassId): void {
    const fact = this.of(id);
    const modify = this.analysis.modify;
    if (fact === undefined || modify === undefined) return;
    modify(this.#egraph, id, fact);
  }

  #join(left: T | undefined, right: T | undefined): T | undefined {
    if (left === undefined) return right;
    return right === undefined ? left : this.analysis.join(left, right);
  }

  #same(left: T | undefined, right: T | undefined): boolean {
    if (left === right) return true;
    return left !== undefined && right !== undefined && this.analysis.equals(left, right);
  }
}

function isStateOf<G extends AnalyzedGraph, T>(
  state: AttachedAnalysis,
  analysis: AnalysisOver<G, T>,
): state is AnalysisState<G, T> {
  return state.analysis === analysis;
}

/** The pending work of an e-class, in increasing order: each level includes the one before. */
const idle = 0;
const pendingModify = 1;
const pendingPropagation = 2;

/** All analyses of one e-graph, with the worklist that `rebuild` drains. */
export class Analyses<G extends AnalyzedGraph> implements ClosureListener {
  readonly #egraph: G;
  readonly #attached: AttachedAnalysis[] = [];
  /** The worklist of e-classes, each given by any of its ids. No id occurs twice. */
  readonly #worklist: IntVector = new IntVector();
  /** The level of pending work for each id. */
  #pending: Int32Array = noInts;

  constructor(egraph: G) {
    this.#egraph = egraph;
  }

  /** True when the worklist is empty. */
  get isPropagated(): boolean {
    return this.#worklist.length === 0;
  }

  attach<T>(analysis: AnalysisOver<G, T>, nodes: Iterable<NodeId>): AnalysisFacts<T> {
    const state = new AnalysisState<G, T>(this.#egraph, analysis, {
      changed: (id) => this.#enqueue(id, pendingPropagation),
      needsModify: (id) => this.#enqueue(id, pendingModify),
    });
    this.#attached.push(state);
    for (const node of nodes) state.recompute(node);
    return state;
  }

  factsOf<T>(analysis: AnalysisOver<G, T>): AnalysisFacts<T> | undefined {
    for (const each of this.#attached) if (isStateOf(each, analysis)) return each;
    return undefined;
  }

  nodeAdded(node: NodeId): void {
    for (const analysis of this.#attached) analysis.nodeAdded(node);
  }

  classesUnited(winner: ClassId, loser: ClassId): void {
    for (const analysis of this.#attached) analysis.classesUnited(winner, loser);
  }

  nodeRepaired(node: NodeId): void {
    for (const analysis of this.#attached) analysis.recompute(node);
  }

  /**
   * Takes one e-class off the worklist and runs `modify` on it. If its fact has changed, also
   * recomputes the facts of its parents.
   */
  propagate(): void {
    const id = classId(this.#worklist.pop());
    const work = at(this.#pending, id);
    this.#pending[id] = idle;
    for (const analysis of this.#attached) analysis.modify(id);
    if (work === pendingPropagation) this.#recomputeParents(this.#egraph.closure.store.find(id));
  }

  #recomputeParents(leader: number): void {
    const { store } = this.#egraph.closure;
    const tail = at(store.parentTails, leader);
    if (tail < 0) return;
    let slot = tail;
    do {
      slot = at(store.nextParents, slot);
      const parent = at(store.owners, slot);
      if (store.isLive(parent)) this.nodeRepaired(nodeId(parent));
    } while (slot !== tail);
  }

  #enqueue(id: ClassId, work: number): void {
    if (id >= this.#pending.length) {
      // Grow to the capacity of the node store.
      this.#pending = grown(this.#pending, this.#egraph.closure.store.symbols.length);
    }
    const already = at(this.#pending, id);
    if (already === idle) this.#worklist.push(id);
    if (already < work) this.#pending[id] = work;
  }
}
