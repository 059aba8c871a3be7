/**
 * Greedy proof shortening (Flatt et al., "Small Proofs from Congruence Closure", FMCAD 2022).
 *
 * A path costs 1 per rule link or given link, plus the costs of the paths for the children of
 * its congruence links. Each pair of terms starts with its path in the proof forest, which is
 * replaced only by a strictly cheaper one. A path that depends on a pair costs at least as much as
 * that pair. Proofs therefore stay acyclic, even if they use equalities found later than the one
 * explained.
 */
import TinyQueue from 'tinyqueue';
import { sum } from '../../base/collections.ts';
import type { LinkSearch } from './link-search.ts';
import { type Link, type Pair, type Path, type Paths, pairKey, reversed } from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

/** The maximum number of passes over the proof. Each uses the costs of the previous pass. */
const roundsMax = 8;

/** The maximum number of links examined per query. The best proof so far is then returned. */
const workMax = 1_000_000;

type QueueEntry<P> = { readonly cost: number; readonly link: Link<P> };

export class ShortPaths<P> implements Paths<P> {
  readonly #terms: ProofTerms<P>;
  readonly #recorded: Paths<P>;
  readonly #search: LinkSearch<P>;
  /** The best path for each pair, from the lower term number to the higher. */
  readonly #paths = new Map<number, Path<P>>();
  /** Upper bounds on the cost of each pair. Its sub-proofs may have become cheaper since. */
  readonly #costs = new Map<number, number>();
  #work = 0;

  constructor(terms: ProofTerms<P>, recorded: Paths<P>, search: LinkSearch<P>) {
    this.#terms = terms;
    this.#recorded = recorded;
    this.#search = search;
  }

  between(left: number, right: number): Path<P> {
    if (left > right) return this.between(right, left).map(reversed).reverse();
    const key = pairKey(left, right);
    const known = this.#paths.get(key);
    if (known !== undefined) return known;
    const path = this.#recorded.between(left, right);
    this.#paths.set(key, path);
    return path;
  }

  /** Shortens the path between two terms and the paths of all its sub-proofs. */
  shorten(left: number, right: number): void {
    this.#work = 0;
    let last = Number.POSITIVE_INFINITY;
    for (let round = 0; round < roundsMax; round++) {
      this.#costs.clear();
      const cost = this.#cost([left, right]);
      if (cost >= last) return;
      last = cost;
      this.#shortenAll([left, right]);
    }
  }

  /** Shortens the pairs of a proof in post-order. */
  #shortenAll(root: Pair): void {
    const seen = new Set<number>();
    const stack: { readonly pair: Pair; readonly premises: Pair[] }[] = [];
    const open = (pair: Pair): void => {
      if (seen.has(keyOf(pair)) || this.#cost(pair) <= 1) return;
      seen.add(keyOf(pair));
      stack.push({
        pair,
        premises: this.between(...pair).flatMap((link) => this.#premisesOf(link)),
      });
    };
    open(root);
    for (let next = stack.at(-1); next !== undefined; next = stack.at(-1)) {
      const premise = next.premises.pop();
      if (premise !== undefined) {
        open(premise);
        continue;
      }
      stack.pop();
      this.#costs.delete(keyOf(next.pair));
      if (this.#work < workMax) this.#shortenOne(next.pair);
    }
  }

  /** Shortens one path by Dijkstra's algorithm over the terms of the e-class. */
  #shortenOne([left, right]: Pair): void {
    const links = this.#search.linksIn(this.#terms.classOf(left));
    links.add(left);
    links.add(right);
    const costs = new Map([
      [left, 0],
      [right, this.#cost([left, right])],
    ]);
    const lastLinks = new Map<number, Link<P>>();
    const queue = new TinyQueue<QueueEntry<P>>([], (a, b) => a.cost - b.cost);
    const relax = (cost: number, outgoing: readonly Link<P>[]): void => {
      for (const link of outgoing) {
        const cutoff = Math.min(
          costs.get(link.to) ?? Number.POSITIVE_INFINITY,
          costs.get(right) ?? 0,
        );
        if (cost >= cutoff) continue;
        this.#work++;
        const total = cost + this.#costOf(link, cutoff - cost);
        if (total >= cutoff) continue;
        costs.set(link.to, total);
        lastLinks.set(link.to, link);
        queue.push({ cost: total, link });
      }
    };
    relax(0, [...links.from(left), ...links.congruencesFrom(left)]);
    for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
      const { cost, link } = next;
      if (link.to === right || this.#work >= workMax) break;
      if (lastLinks.get(link.to) !== link) continue;
      relax(cost, links.from(link.to));
      // Two consecutive congruence steps collapse into one.
      if (link.kind !== 'congruence') relax(cost, links.congruencesFrom(link.to));
    }
    const path: Link<P>[] = [];
    for (let link = lastLinks.get(right); link !== undefined; link = lastLinks.get(link.from)) {
      path.push(link);
    }
    if (path.length === 0) return;
    // `path` runs backwards, and paths are stored from the lower term number to the higher.
    const key = keyOf([left, right]);
    this.#paths.set(key, left < right ? path.reverse() : path.map(reversed));
    this.#costs.set(key, costs.get(right) ?? 0);
  }

  /** The pairs of distinct terms whose equality a link depends on. */
  #premisesOf(link: Link<P>): readonly Pair[] {
    if (link.kind !== 'congruence') return [];
    const targets = this.#terms.childrenOf(link.to);
    return this.#terms
      .childrenOf(link.from)
      .map((child, position): Pair => [child, targets[position] ?? child])
      .filter(([left, right]) => left !== right);
  }

  /** The cost of a link. Stops early, with a result >= `cutoff`, once that is reached. */
  #costOf(link: Link<P>, cutoff: number): number {
    let cost = link.kind === 'congruence' ? 0 : 1;
    for (const pair of this.#premisesOf(link)) {
      if (cost >= cutoff) return cost;
      cost += this.#cost(pair);
    }
    return cost;
  }

  /** The cost of a pair's current path. It is memoized, and premises are computed first. */
  #cost(root: Pair): number {
    const stack: Pair[] = [root];
    for (let pair = stack.at(-1); pair !== undefined; pair = stack.at(-1)) {
      const known = this.#costs.get(keyOf(pair));
      if (known !== undefined) {
        if (stack.length === 1) return known;
        stack.pop();
        continue;
      }
      const path = this.between(...pair);
      this.#work += path.length;
      const premises = path.flatMap((link) => this.#premisesOf(link));
      const missing = premises.filter((premise) => !this.#costs.has(keyOf(premise)));
      for (const premise of missing) stack.push(premise);
      if (missing.length > 0) continue;
      const directLinks = path.filter((link) => link.kind !== 'congruence').length;
      const premiseCosts = premises.map((premise) => this.#costs.get(keyOf(premise)) ?? 0);
      this.#costs.set(keyOf(pair), sum([directLinks, ...premiseCosts]));
    }
    return 0;
  }
}

/** The key of an unordered pair. */
function keyOf([left, right]: Pair): number {
  return left < right ? pairKey(left, right) : pairKey(right, left);
}
