/**
 * Shortens proofs greedily, as Flatt et al. do ("Small Proofs from Congruence Closure", FMCAD 2022). A path
 * costs the rules and given unions in it, and a congruence or premise what the path for each of its pairs
 * costs. Between two terms the recorded path goes first, and another replaces it only if it costs less. What
 * rests on a pair costs at least as much as the pair does, so that no path can come to rest on itself, though
 * it may use equalities that were found later than the one it explains.
 */
import TinyQueue from 'tinyqueue';
import type { LinkSearch } from './link-search.ts';
import { type Link, type Pair, type Path, type Paths, pairKey, reversed } from './proof-links.ts';
import type { ProofTerms } from './proof-terms.ts';

/** Each round looks at all pairs of the proof again, with the costs that the round before led to. */
const roundsMax = 8;

/** Links and costs to look at for one question; what was found by then counts. */
const workMax = 1_000_000;

type Reached<P> = { readonly cost: number; readonly link: Link<P> };

export class ShortPaths<P> implements Paths<P> {
  readonly #terms: ProofTerms<P>;
  readonly #recorded: Paths<P>;
  readonly #search: LinkSearch<P>;
  /** From the lower number to the higher. */
  readonly #paths = new Map<number, Path<P>>();
  /** Upper bounds: what is below a pair may have become cheaper since. */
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

  /** Looks for shorter paths between two terms and between all that those rest on. */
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

  /** Goes through the pairs of the proof, those first that others rest on. */
  #shortenAll(root: Pair): void {
    const seen = new Set<number>();
    const stack: { readonly pair: Pair; readonly parts: Pair[] }[] = [];
    const open = (pair: Pair): void => {
      if (seen.has(keyOf(pair)) || this.#cost(pair) <= 1) return;
      seen.add(keyOf(pair));
      stack.push({ pair, parts: this.between(...pair).flatMap((link) => this.#partsOf(link)) });
    };
    open(root);
    for (let next = stack.at(-1); next !== undefined; next = stack.at(-1)) {
      const part = next.parts.pop();
      if (part !== undefined) {
        open(part);
        continue;
      }
      stack.pop();
      this.#costs.delete(keyOf(next.pair));
      if (this.#work < workMax) this.#shortenOne(next.pair);
    }
  }

  /** Dijkstra's algorithm over the terms of the class. */
  #shortenOne([left, right]: Pair): void {
    const links = this.#search.linksIn(this.#terms.classOf(left));
    links.add(left);
    links.add(right);
    const costs = new Map([
      [left, 0],
      [right, this.#cost([left, right])],
    ]);
    const lastLinks = new Map<number, Link<P>>();
    const queue = new TinyQueue<Reached<P>>([], (a, b) => a.cost - b.cost);
    const leave = (cost: number, ways: readonly Link<P>[]): void => {
      for (const link of ways) {
        const most = Math.min(
          costs.get(link.to) ?? Number.POSITIVE_INFINITY,
          costs.get(right) ?? 0,
        );
        if (cost >= most) continue;
        this.#work++;
        const total = cost + this.#costOf(link, most - cost);
        if (total >= most) continue;
        costs.set(link.to, total);
        lastLinks.set(link.to, link);
        queue.push({ cost: total, link });
      }
    };
    leave(0, [...links.from(left), ...links.congruencesFrom(left)]);
    for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
      const { cost, link } = next;
      if (link.to === right || this.#work >= workMax) break;
      if (lastLinks.get(link.to) !== link) continue;
      leave(cost, links.from(link.to));
      // Two congruences in a row are one.
      if (link.kind !== 'congruence') leave(cost, links.congruencesFrom(link.to));
    }
    const path: Link<P>[] = [];
    for (let link = lastLinks.get(right); link !== undefined; link = lastLinks.get(link.from)) {
      path.push(link);
    }
    if (path.length === 0) return;
    const [low, high] = left < right ? [left, right] : [right, left];
    this.#paths.set(pairKey(low, high), left < right ? path.reverse() : path.map(reversed));
    this.#costs.set(pairKey(low, high), costs.get(right) ?? 0);
  }

  /** The pairs whose equality a link rests on. */
  #partsOf(link: Link<P>): readonly Pair[] {
    if (link.kind === 'given') return [];
    if (link.kind === 'rule') return link.premises.filter(([left, right]) => left !== right);
    const targets = this.#terms.childrenOf(link.to);
    return this.#terms
      .childrenOf(link.from)
      .map((child, position): Pair => [child, targets[position] ?? child])
      .filter(([left, right]) => left !== right);
  }

  /** The cost of a link, or some number from `most` on if it isn't less. */
  #costOf(link: Link<P>, most: number): number {
    let cost = link.kind === 'congruence' ? 0 : 1;
    for (const pair of this.#partsOf(link)) {
      if (cost >= most) return cost;
      cost += this.#cost(pair);
    }
    return cost;
  }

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
      const parts = path.flatMap((link) => this.#partsOf(link));
      const missing = parts.filter((part) => !this.#costs.has(keyOf(part)));
      for (const part of missing) stack.push(part);
      if (missing.length > 0) continue;
      const own = path.filter((link) => link.kind !== 'congruence').length;
      this.#costs.set(
        keyOf(pair),
        parts.reduce((sum, part) => sum + (this.#costs.get(keyOf(part)) ?? 0), own),
      );
    }
    return 0;
  }
}

/** The same for both orders. */
function keyOf([left, right]: Pair): number {
  return left < right ? pairKey(left, right) : pairKey(right, left);
}
