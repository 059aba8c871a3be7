/**
 * Explanations: proofs that two terms are equal, and the rule application that created an e-node.
 * Both are computed on demand from the union log. Proofs use terms as they were first added, so
 * they show what the caller and the rules wrote.
 *
 * Each function here reads the whole log. For many queries, reuse one `Explainer`.
 */

import { defined, invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import { type NodeId, nodeId } from '../ids.ts';
import { childrenFirst, type Term } from '../term.ts';
import { LinkSearch } from './link-search.ts';
import type { Proof, ProofStep, TermBinding } from './proof.ts';
import { RecordedPaths } from './proof-forest.ts';
import { type Link, type Paths, ProofLinks, pairKey, type RuleLog } from './proof-links.ts';
import { ProofTerms } from './proof-terms.ts';
import { ShortPaths } from './short-paths.ts';

/** The rule application that created an e-node. */
export type Origin<P> = {
  readonly rule: string;
  readonly substitution: ReadonlyMap<string, TermBinding<P>>;
};

/** Explains why two e-nodes are equal. Returns `undefined` if they are not. */
export function explain<P>(
  egraph: EGraph<P>,
  left: NodeId,
  right: NodeId,
  options?: ExplainOptions,
): Proof<P> | undefined {
  return new Explainer(egraph, options).explain(left, right);
}

/** Explains why two terms are equal. Returns `undefined` if they are not, or if one is absent. */
export function explainTerms<P>(
  egraph: EGraph<P>,
  left: Term<P>,
  right: Term<P>,
  options?: ExplainOptions,
): Proof<P> | undefined {
  return new Explainer(egraph, options).explainTerms(left, right);
}

/** Returns the origin of an e-node, or `undefined` if the caller or an analysis added it. */
export function originOf<P>(egraph: EGraph<P>, node: NodeId): Origin<P> | undefined {
  return new Explainer(egraph).originOf(node);
}

/** A proof whose steps may not be filled in yet. */
type PendingProof<P> = {
  readonly left: Term<P>;
  readonly right: Term<P>;
  steps: readonly ProofStep<P>[];
};

export type ExplainOptions = {
  /**
   * `plain`, the default, follows the recorded unions. `short` searches for a proof with fewer
   * steps, and never returns a longer one. It runs e-matching and rule conditions again, so the
   * e-graph must be rebuilt.
   */
  readonly length?: 'plain' | 'short';
};

/**
 * Answers any number of queries about an e-graph, which must not change in the meantime. Sub-proofs
 * are filled in from a worklist, so long chains and deep terms cannot overflow the stack.
 */
export class Explainer<P> {
  readonly #egraph: EGraph<P>;
  readonly #log: RuleLog<P>;
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;
  readonly #length: 'plain' | 'short';
  #recorded: RecordedPaths<P> | undefined;
  #short: ShortPaths<P> | undefined;
  readonly #proofs = new Map<number, PendingProof<P>>();
  readonly #worklist: (() => void)[] = [];

  /** Throws if the e-graph was created without explanations. */
  constructor(egraph: EGraph<P>, { length = 'plain' }: ExplainOptions = {}) {
    invariant(egraph.log !== undefined, 'explanations were switched off for this e-graph');
    this.#egraph = egraph;
    // Only `Saturation` and `RuleRunner` add rules to the log, and they have this type.
    this.#log = egraph.log as RuleLog<P>;
    this.#terms = new ProofTerms(egraph);
    this.#links = new ProofLinks(egraph, this.#log, this.#terms);
    this.#length = length;
  }

  explain(left: NodeId, right: NodeId): Proof<P> | undefined {
    return this.#explain(left, right);
  }

  explainTerms(left: Term<P>, right: Term<P>): Proof<P> | undefined {
    const from = this.#locate(left);
    const to = this.#locate(right);
    return from === undefined || to === undefined ? undefined : this.#explain(from, to);
  }

  originOf(node: NodeId): Origin<P> | undefined {
    const application = this.#egraph.applicationOf(node);
    if (application === undefined) return undefined;
    return {
      rule: this.#log.ruleOf(application).rule.name,
      substitution: this.#links.substitution(this.#links.recorded(application)),
    };
  }

  /** The term that the e-node represented when it was added. */
  termOf(node: NodeId): Term<P> {
    return this.#terms.termOf(node);
  }

  #explain(left: number, right: number): Proof<P> | undefined {
    if (this.#terms.classOf(left) !== this.#terms.classOf(right)) return undefined;
    const paths = this.#pathsFor(left, right);
    const proof = this.#proof(left, right, paths);
    for (let next = this.#worklist.pop(); next !== undefined; next = this.#worklist.pop()) next();
    return proof;
  }

  #pathsFor(left: number, right: number): Paths<P> {
    const egraph = this.#egraph;
    const log = this.#log;
    const terms = this.#terms;
    const links = this.#links;
    this.#recorded ??= new RecordedPaths(egraph, log, terms, links);
    if (this.#length === 'plain') return this.#recorded;
    this.#short ??= new ShortPaths(
      terms,
      this.#recorded,
      new LinkSearch(egraph, log, terms, links),
    );
    this.#short.shorten(left, right);
    // Cached proofs may use paths that have since been shortened.
    this.#proofs.clear();
    return this.#short;
  }

  /** Returns the memoized proof between two equal terms, and schedules it to be filled in. */
  #proof(left: number, right: number, paths: Paths<P>): Proof<P> {
    const key = pairKey(left, right);
    const known = this.#proofs.get(key);
    if (known !== undefined) return known;
    const pending: PendingProof<P> = {
      left: this.#terms.termOf(left),
      right: this.#terms.termOf(right),
      steps: [],
    };
    this.#proofs.set(key, pending);
    this.#worklist.push(() => {
      pending.steps = paths.between(left, right).map((link) => this.#step(link, paths));
    });
    return pending;
  }

  #step(link: Link<P>, paths: Paths<P>): ProofStep<P> {
    const before = this.#terms.termOf(link.from);
    const after = this.#terms.termOf(link.to);
    switch (link.kind) {
      case 'congruence': {
        const targets = this.#terms.childrenOf(link.to);
        const children = this.#terms
          .childrenOf(link.from)
          .map((child, position) => this.#proof(child, targets[position] ?? child, paths));
        return { kind: 'congruence', before, after, children };
      }
      case 'given':
        return { kind: 'given', label: link.label, direction: link.direction, before, after };
      case 'rule':
        return {
          kind: 'rule',
          rule: link.use.compiled.rule.name,
          direction: link.direction,
          before,
          after,
          substitution: this.#links.substitution(link.use),
        };
    }
  }

  /** Returns the `ProofTerms` number of a term, or `undefined` if it is not in the e-graph. */
  #locate(root: Term<P>): number | undefined {
    const numbers = new Map<Term<P>, number>();
    for (const subterm of childrenFirst(root)) {
      const children = subterm.children.map((child) =>
        defined(numbers.get(child), 'children first'),
      );
      const nodes = children.map((child) => nodeId(this.#terms.nodeOf(child)));
      const node = this.#egraph.lookup(subterm.op, nodes, subterm.payload);
      if (node === undefined) return undefined;
      numbers.set(subterm, this.#terms.instance(node, children));
    }
    return numbers.get(root);
  }
}
