/**
 * Congruence closure over integer ids: a hashcons, a union-find and a worklist of parents to
 * repair. Repair is deferred until `rebuild`, as in egg (Willsey et al., POPL 2021, section 3).
 *
 * `EGraph` adds operators, payloads and analyses on top. The rule runner uses this class directly,
 * and generated search code refers to `store` by name.
 */

import { type ClassId, classId, type NodeId, nodeId } from '../ids.ts';
import { grown, IntVector } from '../typed-arrays.ts';
import { firstWord, Hashcons, secondWord } from './hashcons.ts';
import { NodeStore } from './node-store.ts';

/** Receives each change synchronously. */
export type ClosureListener = {
  readonly nodeAdded: (node: NodeId) => void;
  readonly classesUnited: (winner: ClassId, loser: ClassId) => void;
  /** Called after a node's children were replaced by their new leaders. */
  readonly nodeRepaired: (node: NodeId) => void;
};

export class CongruenceClosure {
  readonly store: NodeStore = new NodeStore();
  /** Scratch buffer with the children for the next call of `intern` or `probe`. */
  arguments: Int32Array = new Int32Array(16);
  /** Increases on every change. */
  version = 0;
  readonly #listener: ClosureListener;
  readonly #hashcons: Hashcons;
  /**
   * The repair worklist. For each e-class that lost a union, it holds the first and the last slot
   * of that e-class's parent list.
   */
  readonly #pending: IntVector = new IntVector();
  #canonical: Int32Array = new Int32Array(16);

  constructor(listener: ClosureListener) {
    this.#listener = listener;
    this.#hashcons = new Hashcons(this.store);
  }

  get isClosed(): boolean {
    return this.#pending.length === 0;
  }

  /** Returns `arguments`, grown to hold `arity` children. It is valid until the next call. */
  reserveArguments(arity: number): Int32Array {
    if (arity > this.arguments.length) this.arguments = grown(this.arguments, arity);
    return this.arguments;
  }

  /** Looks up the node with this symbol and the first `arity` `arguments`. Returns -1 if absent. */
  probe(symbol: number, arity: number): number {
    this.#canonicalize(arity);
    return this.#hashcons.lookup(symbol, this.#canonical, arity);
  }

  /** Like `probe`, but adds the node if it is absent. */
  intern(symbol: number, arity: number): number {
    const found = this.probe(symbol, arity);
    return found >= 0 ? found : this.#add(symbol, arity);
  }

  /**
   * Merges the e-classes of two ids, and returns false if they were already equal. The leader with
   * more parents stays leader; on a tie, the older one does.
   */
  unite(left: number, right: number): boolean {
    const store = this.store;
    const first = store.find(left);
    const second = store.find(right);
    if (first === second) return false;
    const firstParents = store.parentCounts[first] ?? 0;
    const secondParents = store.parentCounts[second] ?? 0;
    const firstWins =
      firstParents === secondParents ? first < second : firstParents > secondParents;
    const winner = firstWins ? first : second;
    const loser = firstWins ? second : first;
    const tail = store.parentTails[loser] ?? 0;
    if (tail >= 0) {
      this.#pending.push(store.nextParents[tail] ?? 0);
      this.#pending.push(tail);
    }
    store.unite(winner, loser);
    this.version++;
    this.#listener.classesUnited(classId(winner), classId(loser));
    return true;
  }

  /** Hides a node from e-matching and extraction. It stays in the hashcons. */
  subsume(node: number): void {
    if (!this.store.isVisible(node)) return;
    this.store.subsume(node);
    this.version++;
  }

  /** Takes one e-class off the repair worklist and repairs its parents. */
  restore(): void {
    const tail = this.#pending.pop();
    let slot = this.#pending.pop();
    for (;;) {
      // Read the link first: a union during the repair may splice the list after this slot.
      const next = this.store.nextParents[slot] ?? 0;
      this.#repair(this.store.owners[slot] ?? 0);
      if (slot === tail) return;
      slot = next;
    }
  }

  /** Adds a node for the symbol and `arguments`. `#canonical` must hold the arguments' leaders. */
  #add(symbol: number, arity: number): number {
    const canonical = this.#canonical;
    const node = this.store.append(symbol, arity, canonical);
    const first = firstWord(canonical, 0, arity);
    this.#hashcons.insert(node, symbol, first, secondWord(canonical, 0, arity));
    this.version++;
    this.#listener.nodeAdded(nodeId(node));
    return node;
  }

  #canonicalize(arity: number): void {
    if (arity > this.#canonical.length) this.#canonical = grown(this.#canonical, arity);
    for (let position = 0; position < arity; position++) {
      this.#canonical[position] = this.store.find(this.arguments[position] ?? 0);
    }
  }

  /**
   * Canonicalizes a node's children and reinserts it into the hashcons. If a congruent node is
   * already there, their e-classes are merged and the newer node is removed.
   *
   * Keeping the older node preserves an invariant: each child of an e-class's oldest node has a
   * node that is older still. Choosing the oldest node everywhere therefore gives a finite term.
   */
  #repair(node: number): void {
    const store = this.store;
    if (!store.isLive(node)) return;
    const start = store.starts[node] ?? 0;
    const end = store.starts[node + 1] ?? 0;
    let moved = false;
    for (let slot = start; slot < end; slot++) {
      const child = store.children[slot] ?? 0;
      const leader = store.find(child);
      if (leader === child) continue;
      store.children[slot] = leader;
      moved = true;
    }
    if (!moved) return;
    const duplicate = this.#hashcons.reinsert(node);
    if (duplicate >= 0) {
      this.unite(duplicate, node);
      const older = Math.min(duplicate, node);
      const newer = Math.max(duplicate, node);
      if (!store.isVisible(newer)) this.subsume(older);
      store.kill(newer);
      if (older === duplicate) return;
    }
    this.#listener.nodeRepaired(nodeId(node));
  }
}
