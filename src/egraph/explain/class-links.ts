/** The terms of one class with all that equates two of them directly. */
import { type Link, pairKey, reversed } from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

export class ClassLinks<P> {
  readonly #terms: ProofTerms<P>;
  /** Rules and given unions, by the term that they start from. */
  readonly #links = new Map<number, Link<P>[]>();
  /** Terms that are congruent to each other, by their key. */
  readonly #groups = new Map<string, number[]>();

  constructor(terms: ProofTerms<P>, links: readonly Link<P>[]) {
    this.#terms = terms;
    const direct = new Set<number>();
    for (const link of links) {
      this.add(link.from);
      this.add(link.to);
      if (link.kind === 'congruence' || link.from === link.to) continue;
      // One link that rests on nothing is as good as any other.
      if (direct.has(pairKey(link.from, link.to))) continue;
      if (link.kind === 'given' || link.premises.length === 0) {
        direct.add(pairKey(link.from, link.to));
        direct.add(pairKey(link.to, link.from));
      }
      this.#links.get(link.from)?.push(link);
      this.#links.get(link.to)?.push(reversed(link));
    }
  }

  add(term: number): void {
    if (this.#links.has(term)) return;
    this.#links.set(term, []);
    const key = this.#terms.congruenceKey(term);
    const group = this.#groups.get(key);
    if (group === undefined) this.#groups.set(key, [term]);
    else group.push(term);
  }

  from(term: number): readonly Link<P>[] {
    return this.#links.get(term) ?? [];
  }

  congruencesFrom(term: number): readonly Link<P>[] {
    const group = this.#groups.get(this.#terms.congruenceKey(term)) ?? [];
    return group.flatMap((to) => (to === term ? [] : [{ kind: 'congruence', from: term, to }]));
  }
}
