/**
 * The proofs that the recorded unions give. There is one way between two equal e-nodes; congruences in a row
 * become one, from the first term straight to the last.
 */
import type { EGraph } from '../egraph.ts';
import type { UnionLog } from '../union-log.ts';
import { ProofForest } from './proof-forest.ts';
import { type Link, type Path, type Paths, type ProofLinks, reversed } from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

export class RecordedPaths<P> implements Paths<P> {
  readonly #forest: ProofForest;
  readonly #terms: ProofTerms<P>;
  readonly #links: ProofLinks<P>;

  constructor(egraph: EGraph<P>, log: UnionLog<P>, terms: ProofTerms<P>, links: ProofLinks<P>) {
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
