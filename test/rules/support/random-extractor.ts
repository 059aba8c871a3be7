/**
 * Random extraction, for testing that all terms of an e-class are equivalent. It draws one e-node
 * per e-class, among those that leave every e-class a finite term.
 */
import { invariant } from '../../../src/base/assert.ts';
import { componentsByNode } from '../../../src/base/graph.ts';
import type { Prng } from '../../../src/base/prng.ts';
import type { EGraph } from '../../../src/egraph/egraph.ts';
import { type Extraction, extraction } from '../../../src/egraph/extract/extraction.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';

type Candidate = {
  readonly id: NodeId;
  readonly owner: ClassId;
  readonly children: readonly ClassId[];
  /**
   * The distinct children in the owner's strongly connected component, which could close a cycle.
   */
  readonly cyclicChildren: readonly ClassId[];
};

/** Draws repeatedly from one rebuilt e-graph, which must not change in the meantime. */
export class RandomExtractor<P> {
  readonly #egraph: EGraph<P>;
  /** For each e-class, the e-nodes whose children all have finite terms. */
  readonly #candidates: ReadonlyMap<ClassId, readonly Candidate[]>;
  /** For each e-class, its strongly connected component. */
  readonly #components: ReadonlyMap<ClassId, readonly ClassId[]>;
  /** For each e-class, its parents within that component. */
  readonly #parents: ReadonlyMap<ClassId, readonly Candidate[]>;

  constructor(egraph: EGraph<P>) {
    invariant(egraph.isRebuilt, 'extraction needs a rebuilt e-graph');
    this.#egraph = egraph;
    const finite = finiteNodes(egraph);
    this.#components = componentsByNode([...finite.keys()], (id) =>
      (finite.get(id) ?? []).flatMap((node) => egraph.childrenOf(node)),
    );
    const candidateOf = (owner: ClassId, id: NodeId): Candidate => {
      const children = egraph.childrenOf(id);
      const component = new Set(this.#components.get(owner));
      return {
        id,
        owner,
        children,
        cyclicChildren: [...new Set(children)].filter((child) => component.has(child)),
      };
    };
    this.#candidates = new Map(
      [...finite].map(([owner, nodes]) => [owner, nodes.map((id) => candidateOf(owner, id))]),
    );
    this.#parents = parentsOf([...this.#candidates.values()].flat());
  }

  /**
   * Draws one extraction for all roots. Every acyclic choice can be drawn, and within an e-class
   * all feasible e-nodes are equally likely. Returns `undefined` if a root has no finite term.
   */
  draw(roots: readonly ClassId[], prng: Prng): Extraction<P> | undefined {
    const choice = new Map<ClassId, NodeId>();
    const chosen = new Map<ClassId, Candidate>();
    const stack = roots.map((root) => this.#egraph.find(root)).reverse();
    if (stack.some((root) => !this.#candidates.has(root))) return undefined;
    for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
      if (chosen.has(id)) continue;
      const candidate = this.#pick(id, chosen, prng);
      chosen.set(id, candidate);
      choice.set(id, candidate.id);
      stack.push(...candidate.children.toReversed());
    }
    return extraction(this.#egraph, choice);
  }

  #pick(id: ClassId, chosen: Map<ClassId, Candidate>, prng: Prng): Candidate {
    for (const candidate of prng.shuffle(this.#candidates.get(id) ?? [])) {
      chosen.set(id, candidate);
      if (this.#staysFinite(id, chosen)) return candidate;
    }
    chosen.delete(id);
    invariant(false, 'the earlier choices leave a finite term');
  }

  /**
   * Tests whether every e-class of the component still has a finite term under the choices so far.
   * For each allowed e-node, it counts down the children in the component that have no term yet.
   */
  #staysFinite(id: ClassId, chosen: ReadonlyMap<ClassId, Candidate>): boolean {
    const component = this.#components.get(id) ?? [id];
    const allowed = (candidate: Candidate): boolean =>
      (chosen.get(candidate.owner) ?? candidate) === candidate;
    const missing = new Map<Candidate, number>();
    const finite = new Set<ClassId>();
    for (const member of component) {
      const candidates = (this.#candidates.get(member) ?? []).filter(allowed);
      if (candidates.some((candidate) => candidate.cyclicChildren.length === 0)) finite.add(member);
    }
    // `finite` grows during the loop.
    for (const member of finite) {
      for (const parent of (this.#parents.get(member) ?? []).filter(allowed)) {
        const left = (missing.get(parent) ?? parent.cyclicChildren.length) - 1;
        missing.set(parent, left);
        if (left === 0) finite.add(parent.owner);
      }
    }
    return finite.size === component.length;
  }
}

function parentsOf(candidates: readonly Candidate[]): ReadonlyMap<ClassId, readonly Candidate[]> {
  const parents = new Map<ClassId, Candidate[]>();
  for (const candidate of candidates) {
    for (const child of candidate.cyclicChildren) {
      const list = parents.get(child);
      if (list === undefined) parents.set(child, [candidate]);
      else list.push(candidate);
    }
  }
  return parents;
}

/** For each e-class, the e-nodes that occur in some finite term. */
function finiteNodes<P>(egraph: EGraph<P>): ReadonlyMap<ClassId, readonly NodeId[]> {
  const finite = new Set<ClassId>();
  const hasFinite = (node: NodeId): boolean =>
    egraph.childrenOf(node).every((child) => finite.has(child));
  const classes = egraph.classes().map((id) => ({ id, nodes: egraph.nodesOf(id) }));
  for (let before = -1; before < finite.size; ) {
    before = finite.size;
    for (const { id, nodes } of classes) if (nodes.some(hasFinite)) finite.add(id);
  }
  return new Map(
    classes
      .filter(({ id }) => finite.has(id))
      .map(({ id, nodes }) => [id, nodes.filter(hasFinite)] as const),
  );
}
