/** The facts of one attached analysis, by leader of the class. */
import type { Analysis, AnalysisFacts } from './class-analysis.ts';
import type { EGraph } from './egraph.ts';
import { type ClassId, classId, type NodeId } from './ids.ts';
import type { Restore } from './scope.ts';

/** What the e-graph tells an analysis, whatever the type of its facts. */
export type AttachedAnalysis = {
  readonly analysis: unknown;
  readonly nodeAdded: (node: NodeId) => void;
  readonly classesUnited: (winner: ClassId, loser: ClassId) => void;
  /** Makes a node's fact again after a child's fact or the node's children changed. */
  readonly remake: (node: NodeId) => void;
  readonly modify: (id: ClassId) => void;
  readonly save: () => Restore;
};

/** Told which classes have something to do in `rebuild`. */
export type FactListener = {
  /** The fact of a class is another than its parents' facts were made from. */
  readonly changed: (id: ClassId) => void;
  /** The class has new members for `modify`, or a first fact. */
  readonly mayAct: (id: ClassId) => void;
};

export class AnalysisState<P, T> implements AttachedAnalysis, AnalysisFacts<T> {
  readonly #egraph: EGraph<P>;
  readonly analysis: Analysis<P, T>;
  readonly #listener: FactListener;
  #facts: (T | undefined)[] = [];

  constructor(egraph: EGraph<P>, analysis: Analysis<P, T>, listener: FactListener) {
    this.#egraph = egraph;
    this.analysis = analysis;
    this.#listener = listener;
  }

  readonly of = (id: ClassId): T | undefined => this.#facts[this.#egraph.find(id)];

  nodeAdded(node: NodeId): void {
    const fact = this.analysis.make(this.#egraph, node, this.of);
    this.#facts[node] = fact;
    if (fact !== undefined && this.analysis.modify !== undefined) this.#listener.mayAct(node);
  }

  classesUnited(winner: ClassId, loser: ClassId): void {
    const winnerFact = this.#facts[winner];
    const loserFact = this.#facts[loser];
    this.#facts[loser] = undefined;
    if (winnerFact === loserFact) return;
    const joined = this.#join(winnerFact, loserFact);
    this.#facts[winner] = joined;
    if (!this.#same(joined, winnerFact)) this.#listener.changed(winner);
    // The loser's parents are made anew in any case, as a child of theirs has a new leader.
    else if (this.analysis.modify !== undefined && !this.#same(joined, loserFact)) {
      this.#listener.mayAct(winner);
    }
  }

  remake(node: NodeId): void {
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
    this.#egraph.madeBy(this.analysis.name, () => modify(this.#egraph, id, fact));
  }

  save(): Restore {
    const facts = this.#facts.slice();
    return () => {
      this.#facts = facts;
    };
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

export function isStateOf<P, T>(
  state: AttachedAnalysis,
  analysis: Analysis<P, T>,
): state is AnalysisState<P, T> {
  return state.analysis === analysis;
}
