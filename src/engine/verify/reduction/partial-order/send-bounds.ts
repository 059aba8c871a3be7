/**
 * Computes an upper bound on how often each message is sent along any path from a node of a graph.
 */
import { emptySet, type Multiset, type Multisets } from './multisets.ts';

/** An edge, with the messages sent along it. */
export interface Edge<S> {
  readonly to: S;
  readonly sends: Multiset;
}

export interface Graph<S, K> {
  /** Two nodes must have the same key exactly if they are equal. */
  readonly keyOf: (state: S) => K;
  readonly edges: (state: S) => readonly Edge<S>[];
}

/** The maximum number of nodes explored for one query. */
const statesMax = 150;

export class SendBounds<S, K extends string | number> {
  readonly #multisets: Multisets;
  readonly #graph: Graph<S, K>;
  /** The bound of each node. It is null while the node is on the stack. */
  readonly #known = new Map<K, Multiset | null>();
  #statesLeft = 0;

  constructor(multisets: Multisets, graph: Graph<S, K>) {
    this.#multisets = multisets;
    this.#graph = graph;
  }

  /**
   * Returns the bound for `start`. Falls back to `coarse` if the graph has a cycle or too many
   * nodes.
   */
  from(start: S, coarse: () => Multiset): Multiset {
    this.#statesLeft = statesMax;
    const most = this.#from(start);
    if (most !== null) return most;
    const all = coarse();
    this.#known.set(this.#graph.keyOf(start), all);
    return all;
  }

  /** Clears the cache after the graph has changed. */
  clear(): void {
    this.#known.clear();
  }

  /** Searches depth first. Returns null on a cycle, or when `#statesLeft` runs out. */
  #from(state: S): Multiset | null {
    const key = this.#graph.keyOf(state);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    if (this.#statesLeft <= 0) return null;
    this.#statesLeft--;
    this.#known.set(key, null);
    let most = emptySet;
    for (const { to, sends } of this.#graph.edges(state)) {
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

  /** Returns the coarse bound: unlimited copies of every message that is sent on some path. */
  anyNumberFrom(start: S): Multiset {
    const reached = new Map([[this.#graph.keyOf(start), start]]);
    const sent = new Set<number>();
    for (const state of reached.values()) {
      for (const { to, sends } of this.#graph.edges(state)) {
        for (const message of this.#multisets.items(sends)) sent.add(message);
        const key = this.#graph.keyOf(to);
        if (!reached.has(key)) reached.set(key, to);
      }
    }
    return this.#multisets.anyNumberOf(sent);
  }
}
