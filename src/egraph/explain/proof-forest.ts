/**
 * The proof forest (Nieuwenhuis and Oliveras, "Proof-Producing Congruence Closure", RTA 2005). Its
 * vertices are e-nodes and its edges are the recorded unions. Each union merged two distinct
 * e-classes, so exactly one path connects two equal e-nodes. That path uses no union made after the
 * two became equal, so proofs along it are never circular.
 */

import type { EGraph } from '../egraph.ts';
import { at } from '../typed-arrays.ts';
import {
  type Link,
  type Path,
  type Paths,
  type ProofLinks,
  type RuleLog,
  reversed,
} from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

/** A union on a path. `forward` means from the union's left node to its right node. */
type PathEdge = { readonly union: number; readonly forward: boolean };

/** The part of the union log that the forest needs. */
type RecordedUnions = {
  readonly unionCount: number;
  readonly unionOf: (index: number) => readonly [left: number, right: number];
};

class ProofForest {
  readonly #lefts: Int32Array;
  readonly #parents: Int32Array;
  readonly #parentUnions: Int32Array;
  readonly #depths: Int32Array;

  constructor(nodeCount: number, log: RecordedUnions) {
    const unions = log.unionCount;
    this.#lefts = new Int32Array(unions);
    this.#parents = new Int32Array(nodeCount).fill(-1);
    this.#parentUnions = new Int32Array(nodeCount).fill(-1);
    this.#depths = new Int32Array(nodeCount).fill(-1);
    const rights = new Int32Array(unions);
    const starts = new Int32Array(nodeCount + 1);
    for (let union = 0; union < unions; union++) {
      const [left, right] = log.unionOf(union);
      this.#lefts[union] = left;
      rights[union] = right;
      starts[left + 1] = at(starts, left + 1) + 1;
      starts[right + 1] = at(starts, right + 1) + 1;
    }
    for (let node = 0; node < nodeCount; node++) {
      starts[node + 1] = at(starts, node + 1) + at(starts, node);
    }
    this.#orient(nodeCount, starts, this.#incidence(starts, rights), rights);
  }

  /** The unions on the path between two equal nodes, in order. */
  path(from: number, to: number): readonly PathEdge[] {
    const up: PathEdge[] = [];
    const down: PathEdge[] = [];
    let left = from;
    let right = to;
    while (left !== right) {
      if (at(this.#depths, left) >= at(this.#depths, right)) {
        const union = at(this.#parentUnions, left);
        up.push({ union, forward: at(this.#lefts, union) === left });
        left = at(this.#parents, left);
      } else {
        const union = at(this.#parentUnions, right);
        down.push({ union, forward: at(this.#lefts, union) !== right });
        right = at(this.#parents, right);
      }
    }
    return [...up, ...down.reverse()];
  }

  /** Builds the adjacency lists: the unions at each node, starting at `starts[node]`. */
  #incidence(starts: Int32Array, rights: Int32Array): Int32Array {
    const unions = this.#lefts.length;
    const incident = new Int32Array(2 * unions);
    const next = starts.slice();
    for (let union = 0; union < unions; union++) {
      for (const node of [at(this.#lefts, union), at(rights, union)]) {
        const offset = at(next, node);
        incident[offset] = union;
        next[node] = offset + 1;
      }
    }
    return incident;
  }

  /** Roots each tree at its lowest node. */
  #orient(nodeCount: number, starts: Int32Array, incident: Int32Array, rights: Int32Array): void {
    const stack: number[] = [];
    for (let root = 0; root < nodeCount; root++) {
      if (at(this.#depths, root) >= 0) continue;
      this.#depths[root] = 0;
      stack.push(root);
      for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
        for (let offset = at(starts, node); offset < at(starts, node + 1); offset++) {
          const union = at(incident, offset);
          const left = at(this.#lefts, union);
          const other = left === node ? at(rights, union) : left;
          if (at(this.#depths, other) >= 0) continue;
          this.#depths[other] = at(this.#depths, node) + 1;
          this.#parents[other] = node;
          this.#parentUnions[other] = union;
          stack.push(other);
        }
      }
    }
  }
}

/**
 * Translates paths in the proof forest into links. Consecutive congruence steps are collapsed into
 * one.
 */
export class RecordedPaths<P> implements Paths<P> {
  readonly #forest: ProofForest;
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;

  constructor(egraph: EGraph<P>, log: RuleLog<P>, terms: ProofTerms<P>, links: ProofLinks<P>) {
    this.#forest = new ProofForest(egraph.closure.store.nodeCount, log);
    this.#terms = terms;
    this.#links = links;
  }

  between(left: number, right: number): Path<P> {
    const path: Link<P>[] = [];
    let current = left;
    const unions = this.#forest.path(this.#terms.nodeOf(left), this.#terms.nodeOf(right));
    for (const { union, forward } of unions) {
      const link = this.#links.ofUnion(union);
      if (link.kind === 'congruence') continue;
      const next = forward ? link : reversed(link);
      if (next.from !== current) path.push({ kind: 'congruence', from: current, to: next.from });
      path.push(next);
      current = next.to;
    }
    if (current !== right) path.push({ kind: 'congruence', from: current, to: right });
    return path;
  }
}
