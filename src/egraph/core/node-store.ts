/**
 * Stores e-nodes in parallel integer arrays.
 *
 * A node's id is also the id of the e-class that it started in, so the union-find over nodes maps
 * each node to its e-class. The children of all nodes share one arena of slots, in which each node
 * owns a contiguous range. The members of an e-class form a circular list, and so do the slots that
 * refer to it (its parent list). A union splices these lists in constant time.
 *
 * Generated search code refers to the fields of this class by name (see match/search-writer.ts).
 */

import { grown, ints } from '../typed-arrays.ts';
import { UnionFind } from './union-find.ts';

/** Marks an empty parent list. */
const none = -1;
/** A flag in the symbol of a subsumed node. It makes it differ from every symbol of a pattern. */
const subsumed = 1 << 30;
/** Initial capacities. They are generous because growing costs more than the memory does. */
const initialNodes = 128;
const initialSlots = 256;

export class NodeStore {
  readonly classes: UnionFind = new UnionFind(initialNodes);
  /**
   * The symbol of each node, including the `subsumed` flag. A dead node (one that was merged into a
   * congruent node) stores the bitwise complement.
   */
  symbols: Int32Array = ints(initialNodes);
  /** The first slot of each node. An extra entry marks the end of the last node's slots. */
  starts: Int32Array = ints(initialNodes + 1);
  /** For each node, the next node in the circular member list of its e-class. */
  members: Int32Array = ints(initialNodes);
  /** For each leader, the last slot of its circular parent list, or -1. */
  parentTails: Int32Array = ints(initialNodes);
  /** For each leader, the length of its parent list, including slots of dead nodes. */
  parentCounts: Int32Array = ints(initialNodes);
  /** The child in each slot, as of the last time its node was canonicalized. */
  children: Int32Array = ints(initialSlots);
  /** The node that owns each slot. */
  owners: Int32Array = ints(initialSlots);
  /** For each slot, the next slot in the same parent list. */
  nextParents: Int32Array = ints(initialSlots);
  /** The number of dead nodes at the last `#relink`. */
  #relinkedDead = 0;
  nodeCount = 0;
  slotCount = 0;
  liveCount = 0;
  /** The number of live nodes that are subsumed. */
  subsumedCount = 0;
  classCount = 0;

  find(id: number): number {
    return this.classes.find(id);
  }

  isLive(node: number): boolean {
    return (this.symbols[node] ?? 0) >= 0;
  }

  /** The symbol of a live or dead node, without the flag. */
  symbolOf(node: number): number {
    const symbol = this.symbols[node] ?? 0;
    return (symbol < 0 ? ~symbol : symbol) & ~subsumed;
  }

  /** Tests whether a node is live and not subsumed. */
  isVisible(node: number): boolean {
    const symbol = this.symbols[node] ?? 0;
    return symbol >= 0 && symbol < subsumed;
  }

  /** Hides a visible node from e-matching and extraction, permanently. */
  subsume(node: number): void {
    this.symbols[node] = this.symbolOf(node) | subsumed;
    this.subsumedCount++;
  }

  arity(node: number): number {
    return (this.starts[node + 1] ?? 0) - (this.starts[node] ?? 0);
  }

  /**
   * Appends a node in a new e-class and returns its id. `canonical` holds the leaders of its
   * children.
   */
  append(symbol: number, arity: number, canonical: Int32Array): number {
    const node = this.classes.makeSet();
    if (node === this.symbols.length) this.#growNodes(node + 1);
    const start = this.slotCount;
    if (start + arity > this.children.length) this.#growSlots(start + arity);
    this.symbols[node] = symbol;
    this.starts[node + 1] = start + arity;
    this.members[node] = node;
    this.parentTails[node] = none;
    this.parentCounts[node] = 0;
    for (let position = 0; position < arity; position++) {
      const slot = start + position;
      const child = canonical[position] ?? 0;
      this.children[slot] = child;
      this.owners[slot] = node;
      this.#addParent(child, slot);
    }
    this.slotCount = start + arity;
    this.nodeCount = node + 1;
    this.liveCount++;
    this.classCount++;
    return node;
  }

  /** Merges two e-classes, given their leaders. */
  unite(winner: number, loser: number): void {
    this.classes.attach(winner, loser);
    const afterWinner = this.members[winner] ?? 0;
    this.members[winner] = this.members[loser] ?? 0;
    this.members[loser] = afterWinner;
    const loserTail = this.parentTails[loser] ?? 0;
    if (loserTail !== none) {
      const winnerTail = this.parentTails[winner] ?? 0;
      if (winnerTail !== none) {
        const head = this.nextParents[winnerTail] ?? 0;
        this.nextParents[winnerTail] = this.nextParents[loserTail] ?? 0;
        this.nextParents[loserTail] = head;
      }
      this.parentTails[winner] = loserTail;
      this.parentCounts[winner] =
        (this.parentCounts[winner] ?? 0) + (this.parentCounts[loser] ?? 0);
    }
    this.classCount--;
  }

  /** Marks a live node as dead. */
  kill(node: number): void {
    if (!this.isVisible(node)) this.subsumedCount--;
    this.symbols[node] = ~(this.symbols[node] ?? 0);
    this.liveCount--;
  }

  /** Points every node directly at its leader, and relinks the lists if many nodes have died. */
  flatten(): void {
    const parents = this.classes.parents;
    for (let node = 0; node < this.nodeCount; node++) {
      const parent = parents[node] ?? 0;
      if (parents[parent] !== parent) parents[node] = this.find(node);
    }
    const dead = this.nodeCount - this.liveCount;
    if (dead - this.#relinkedDead <= this.liveCount / 8) return;
    this.#relink();
    this.#relinkedDead = dead;
  }

  /**
   * Recreates the member and parent lists without dead nodes. A dead leader stays in its member
   * list, because it is the entry point.
   */
  #relink(): void {
    this.parentTails.fill(none, 0, this.nodeCount);
    this.parentCounts.fill(0, 0, this.nodeCount);
    for (let node = 0; node < this.nodeCount; node++) this.members[node] = node;
    for (let node = 0; node < this.nodeCount; node++) {
      const leader = this.classes.parents[node] ?? 0;
      if ((this.symbols[node] ?? 0) < 0) continue;
      if (node !== leader) {
        this.members[node] = this.members[leader] ?? 0;
        this.members[leader] = node;
      }
      const end = this.starts[node + 1] ?? 0;
      for (let slot = this.starts[node] ?? 0; slot < end; slot++) {
        this.#addParent(this.children[slot] ?? 0, slot);
      }
    }
  }

  #addParent(child: number, slot: number): void {
    const tail = this.parentTails[child] ?? 0;
    if (tail === none) {
      this.nextParents[slot] = slot;
    } else {
      this.nextParents[slot] = this.nextParents[tail] ?? 0;
      this.nextParents[tail] = slot;
    }
    this.parentTails[child] = slot;
    this.parentCounts[child] = (this.parentCounts[child] ?? 0) + 1;
  }

  #growNodes(length: number): void {
    this.symbols = grown(this.symbols, length);
    this.starts = grown(this.starts, this.symbols.length + 1);
    this.members = grown(this.members, length);
    this.parentTails = grown(this.parentTails, length);
    this.parentCounts = grown(this.parentCounts, length);
  }

  #growSlots(length: number): void {
    this.children = grown(this.children, length);
    this.owners = grown(this.owners, length);
    this.nextParents = grown(this.nextParents, length);
  }
}
