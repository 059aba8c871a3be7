/**
 * Builds proofs from the union log. Sub-proofs are shells that a work list fills, each once, so
 * neither long chains nor deep terms can overflow the stack.
 */
import { defined, invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import { type NodeId, nodeId } from '../ids.ts';
import { childrenFirst, type Term } from '../term.ts';
import type { UnionLog } from '../union-log.ts';
import type { Origin } from './explain.ts';
import { LinkSearch } from './link-search.ts';
import type { Proof, ProofStep } from './proof.ts';
import { type Link, type Paths, ProofLinks, pairKey } from './proof-links.ts';
import { ProofTerms } from './proof-terms.ts';
import { RecordedPaths } from './recorded-paths.ts';
import { ShortPaths } from './short-paths.ts';

/** A proof under construction. */
type Shell<P> = { readonly left: Term<P>; readonly right: Term<P>; steps: readonly ProofStep<P>[] };

export type ExplainOptions = {
  /**
   * `short` looks for a proof that uses fewer rules than the one that the run left, and never gives a longer one. It
   * searches the rules again, conditions included, so the e-graph must be rebuilt. `plain` unless given.
   */
  readonly length?: 'plain' | 'short';
};

export class Explainer<P> {
  readonly #egraph: EGraph<P>;
  readonly #log: UnionLog<P>;
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;
  readonly #length: 'plain' | 'short';
  #recorded: RecordedPaths<P> | undefined;
  #short: ShortPaths<P> | undefined;
  readonly #proofs = new Map<number, Shell<P>>();
  readonly #open: (() => void)[] = [];

  /** For any number of questions about an unchanged e-graph; make a new one after a change. */
  constructor(egraph: EGraph<P>, { length = 'plain' }: ExplainOptions = {}) {
    invariant(egraph.log !== undefined, 'explanations were switched off for this e-graph');
    this.#egraph = egraph;
    this.#log = egraph.log;
    this.#terms = new ProofTerms(egraph);
    this.#links = new ProofLinks(egraph, egraph.log, this.#terms);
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

  /** The term that the e-node was when it was added. */
  termOf(node: NodeId): Term<P> {
    return this.#terms.termOf(node);
  }

  #explain(left: number, right: number): Proof<P> | undefined {
    if (this.#terms.classOf(left) !== this.#terms.classOf(right)) return undefined;
    const paths = this.#pathsFor(left, right);
    const proof = this.#proof(left, right, paths);
    for (let next = this.#open.pop(); next !== undefined; next = this.#open.pop()) next();
    return proof;
  }

  #pathsFor(left: number, right: number): Paths<P> {
    const [egraph, log, terms, links] = [this.#egraph, this.#log, this.#terms, this.#links];
    this.#recorded ??= new RecordedPaths(egraph, log, terms, links);
    if (this.#length === 'plain') return this.#recorded;
    this.#short ??= new ShortPaths(
      terms,
      this.#recorded,
      new LinkSearch(egraph, log, terms, links),
    );
    this.#short.shorten(left, right);
    // Proofs of earlier questions may rest on longer ones than are known now.
    this.#proofs.clear();
    return this.#short;
  }

  /** The proof between two terms of a class; one object for each pair. */
  #proof(left: number, right: number, paths: Paths<P>): Proof<P> {
    const key = pairKey(left, right);
    const known = this.#proofs.get(key);
    if (known !== undefined) return known;
    const shell: Shell<P> = {
      left: this.#terms.termOf(left),
      right: this.#terms.termOf(right),
      steps: [],
    };
    this.#proofs.set(key, shell);
    this.#open.push(() => {
      shell.steps = paths.between(left, right).map((link) => this.#step(link, paths));
    });
    return shell;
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
          premises: link.premises.map(([one, other]) => this.#proof(one, other, paths)),
          atom: link.atom,
        };
    }
  }

  /** The number of a host's term; `undefined` if a part isn't there. */
  #locate(root: Term<P>): number | undefined {
    const numbers = new Map<Term<P>, number>();
    for (const part of childrenFirst(root)) {
      const children = part.children.map((child) => defined(numbers.get(child), 'children first'));
      const nodes = children.map((child) => nodeId(this.#terms.nodeOf(child)));
      const node = this.#egraph.lookup(part.op, nodes, part.payload);
      if (node === undefined) return undefined;
      numbers.set(part, this.#terms.instance(node, children));
    }
    return numbers.get(root);
  }
}
