/** How often something may send each message, at most, along any path that it may take from a state. */
import { emptySet, type Multiset, type Multisets } from './multisets.ts';

/** A state that follows, and what is sent by then. */
export interface Leading<S> {
  readonly to: S;
  readonly sends: Multiset;
}

export interface Graph<S, K> {
  /** Equal exactly for equal states. */
  readonly keyOf: (state: S) => K;
  readonly leading: (state: S) => readonly Leading<S>[];
}

/** States of one question. */
const statesMax = 150;

export class MostSent<S, K extends string | number> {
  readonly #multisets: Multisets;
  readonly #graph: Graph<S, K>;
  /** By state; null while it is looked for. */
  readonly #known = new Map<K, Multiset | null>();
  #statesLeft = 0;

  constructor(multisets: Multisets, graph: Graph<S, K>) {
    this.#multisets = multisets;
    this.#graph = graph;
  }

  /** `rough`: what is told instead where a path leads back, or there are many states. */
  from(start: S, rough: () => Multiset): Multiset {
    this.#statesLeft = statesMax;
    const most = this.#from(start);
    if (most !== null) return most;
    const all = rough();
    this.#known.set(this.#graph.keyOf(start), all);
    return all;
  }

  /** The graph has changed. */
  clear(): void {
    this.#known.clear();
  }

  #from(state: S): Multiset | null {
    const key = this.#graph.keyOf(state);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    if (this.#statesLeft-- <= 0) return null;
    this.#known.set(key, null);
    let most = emptySet;
    for (const { to, sends } of this.#graph.leading(state)) {
      if (sends === emptySet && this.#graph.keyOf(to) === key) continue;
      const later = this.#from(to);
      if (later === null) {
        this.#known.delete(key);
        return null;
      }
      most = this.#multisets.union(most, this.#multisets.sum(sends, later));
    }
    this.#known.set(key, most);
    return most;
  }

  /** Any number of times, whatever is sent on some path. */
  anyNumberFrom(start: S): Multiset {
    const reached = new Map([[this.#graph.keyOf(start), start]]);
    const sent = new Set<number>();
    for (const state of reached.values()) {
      for (const { to, sends } of this.#graph.leading(state)) {
        for (const message of this.#multisets.items(sends)) sent.add(message);
        const key = this.#graph.keyOf(to);
        if (!reached.has(key)) reached.set(key, to);
      }
    }
    return this.#multisets.anyNumberOf(sent);
  }
}
