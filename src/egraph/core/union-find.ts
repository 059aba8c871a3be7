/** Union-find over integers, with path halving (Tarjan and van Leeuwen, JACM 1984). */

import { grown, ints } from '../typed-arrays.ts';

export class UnionFind {
  parents: Int32Array;
  length = 0;

  constructor(capacity: number = 16) {
    this.parents = ints(capacity);
  }

  /** Adds a singleton set and returns its element. */
  makeSet(): number {
    const id = this.length++;
    if (id === this.parents.length) this.parents = grown(this.parents, id + 1);
    this.parents[id] = id;
    return id;
  }

  /** Returns the leader of a set. The common case of at most one hop is small enough to inline. */
  find(id: number): number {
    const parent = this.parents[id] ?? 0;
    return this.parents[parent] === parent ? parent : this.#findSlow(id);
  }

  #findSlow(id: number): number {
    const parents = this.parents;
    let current = id;
    let parent = parents[current] ?? 0;
    while (parent !== current) {
      const grandparent = parents[parent] ?? 0;
      parents[current] = grandparent;
      current = grandparent;
      parent = parents[current] ?? 0;
    }
    return current;
  }

  /** Merges two sets, given their leaders. The caller chooses which one stays leader. */
  attach(winner: number, loser: number): void {
    this.parents[loser] = winner;
  }
}
