/** Disjoint sets of integers by parent pointers, with path halving (Tarjan and van Leeuwen 1984). */
import { grown, ints } from './ints.ts';
import type { Restore } from './scope.ts';

export class UnionFind {
  parents: Int32Array;
  length = 0;

  constructor(capacity: number = 16) {
    this.parents = ints(capacity);
  }

  /** Adds a set of one element and returns the element. */
  make(): number {
    const id = this.length++;
    if (id === this.parents.length) this.parents = grown(this.parents, id + 1);
    this.parents[id] = id;
    return id;
  }

  /** Mostly one or two steps, which the engine puts into the code of the caller. */
  find(id: number): number {
    const parent = this.parents[id] ?? 0;
    return this.parents[parent] === parent ? parent : this.#findFar(id);
  }

  #findFar(id: number): number {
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

  /** Joins two sets, given their leaders; the first stays leader. Who leads is the caller's choice. */
  attach(winner: number, loser: number): void {
    this.parents[loser] = winner;
  }

  /** Gives back the spare room. */
  trim(): void {
    this.parents = this.parents.slice(0, this.length);
  }

  save(): Restore {
    const { length } = this;
    const parents = this.parents.slice(0, length);
    return () => {
      this.parents.set(parents);
      this.length = length;
    };
  }
}
