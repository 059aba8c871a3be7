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

import type { Restore } from '../scope.ts';
import { grown, ints, noInts } from '../typed-arrays.ts';
import { UnionFind } from './union-find.ts';

/** Marks an empty parent list. */
const none = -1;
/** Flag bits in the symbol of a hidden node. They make it differ from every symbol of a pattern. */
const subsumed = 1 << 30;
const redundant = 1 << 29;
const hidden = subsumed | redundant;
/** Initial capacities. They are generous because growing costs more than the memory does. */
const initialNodes = 128;
const initialSlots = 256;

export class NodeStore {
  readonly classes: UnionFind = new UnionFind(initialNodes);
  /**
   * The symbol of each node, including its hidden flags. A dead node (one that was removed, or
   * merged into a congruent node) stores the bitwise complement.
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
  /** The child in each slot as first given, for explanations. Empty when these are off. */
  originals: Int32Array;
  /**
   * The timestamp of each node's last change, for semi-naive matching. Empty until `keepStamps`. A
   * node that is new or has new children gets `epoch + 1`. A node whose e-class has changed gets at
   * least `epoch`.
   */
  stamps: Int32Array = noInts;
  /** The current timestamp. It is always even. */
  epoch = 0;
  /** The timestamp of the last removal, after which rules must revisit old matches. */
  removedAt = -1;
  readonly keepsOriginals: boolean;
  /** The number of dead nodes at the last `#relink`. */
  #relinkedDead = 0;
  nodeCount = 0;
  slotCount = 0;
  liveCount = 0;
  /** The number of live nodes that are hidden. */
  hiddenCount = 0;
  classCount = 0;

  constructor(keepsOriginals: boolean) {
    this.keepsOriginals = keepsOriginals;
    this.originals = ints(keepsOriginals ? initialSlots : 0);
  }

  /** Enables timestamps. Existing nodes get timestamp 0. */
  keepStamps(): void {
    if (this.stamps.length === 0) this.stamps = ints(this.symbols.length);
  }

  /** Records that a node is new or has new children. */
  stamp(node: number): void {
    if (this.stamps.length > 0) this.stamps[node] = this.epoch + 1;
  }

  find(id: number): number {
    return this.classes.find(id);
  }

  isLive(node: number): boolean {
    return (this.symbols[node] ?? 0) >= 0;
  }

  /** The symbol of a live or dead node, without flags. */
  symbolOf(node: number): number {
    const symbol = this.symbols[node] ?? 0;
    return (symbol < 0 ? ~symbol : symbol) & ~hidden;
  }

  /** Tests whether a node is live and not hidden. */
  isVisible(node: number): boolean {
    const symbol = this.symbols[node] ?? 0;
    return symbol >= 0 && symbol < redundant;
  }

  /** Tests whether a live node is subsumed, which is permanent. */
  isSubsumed(node: number): boolean {
    return ((this.symbols[node] ?? 0) & subsumed) !== 0;
  }

  /**
   * Hides a live node from e-matching. It stays in the hashcons.
   *
   * A subsumed node also hides any node that becomes congruent to it. A redundant node does not. It
   * merely duplicates another node, and that one may later be hidden in favour of a node congruent
   * to this one.
   */
  hide(node: number, reason: 'subsumed' | 'redundant'): void {
    this.#setHidden(node, this.#hiddenOf(node) | (reason === 'subsumed' ? subsumed : redundant));
  }

  /**
   * Merges the flags of a dying congruent node into `node`, which becomes subsumed if either is,
   * and redundant if both are.
   */
  inheritVisibility(node: number, dying: number): void {
    const own = this.#hiddenOf(node);
    const other = this.#hiddenOf(dying);
    const merged = ((own | other) & subsumed) | (own & other & redundant);
    if (merged === own) return;
    this.#setHidden(node, merged);
    if (merged === 0) this.stamp(node);
  }

  #hiddenOf(node: number): number {
    return (this.symbols[node] ?? 0) & hidden;
  }

  #setHidden(node: number, bits: number): void {
    if (this.#hiddenOf(node) !== 0) this.hiddenCount--;
    if (bits !== 0) this.hiddenCount++;
    this.symbols[node] = this.symbolOf(node) | bits;
  }

  /** Tests whether two ranges of slots hold the same children. */
  haveSameChildren(leftFrom: number, leftTo: number, from: number, to: number): boolean {
    const length = leftTo - leftFrom;
    if (to - from !== length) return false;
    for (let index = 0; index < length; index++) {
      if (this.children[leftFrom + index] !== this.children[from + index]) return false;
    }
    return true;
  }

  arity(node: number): number {
    return (this.starts[node + 1] ?? 0) - (this.starts[node] ?? 0);
  }

  /**
   * Appends a node in a new e-class and returns its id. `canonical` holds the leaders of its
   * children, and `given` the children as the caller passed them.
   */
  append(symbol: number, arity: number, canonical: Int32Array, given: Int32Array): number {
    const node = this.classes.makeSet();
    if (node === this.symbols.length) this.#growNodes(node + 1);
    const start = this.slotCount;
    if (start + arity > this.children.length) this.#growSlots(start + arity);
    this.symbols[node] = symbol;
    this.starts[node + 1] = start + arity;
    this.members[node] = node;
    this.parentTails[node] = none;
    this.parentCounts[node] = 0;
    this.stamp(node);
    for (let position = 0; position < arity; position++) {
      const slot = start + position;
      const child = canonical[position] ?? 0;
      this.children[slot] = child;
      this.owners[slot] = node;
      if (this.keepsOriginals) this.originals[slot] = given[position] ?? 0;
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
    this.stampMembers(loser);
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

  /** Marks a live node as dead. Its slots are kept for explanations. */
  kill(node: number): void {
    if (!this.isVisible(node)) this.hiddenCount--;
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

  /** The live parents of a leader. A parent occurs once per slot that refers to the e-class. */
  parentsOf(leader: number): readonly number[] {
    const tail = this.parentTails[leader] ?? 0;
    const parents: number[] = [];
    if (tail === none) return parents;
    let slot = tail;
    do {
      const owner = this.owners[slot] ?? 0;
      if (this.isLive(owner)) parents.push(owner);
      slot = this.nextParents[slot] ?? 0;
    } while (slot !== tail);
    return parents;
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

  /** Records that the e-class of a leader has changed, by stamping all its members. */
  stampMembers(leader: number): void {
    if (this.stamps.length === 0) return;
    let member = leader;
    do {
      if ((this.stamps[member] ?? 0) < this.epoch) this.stamps[member] = this.epoch;
      member = this.members[member] ?? 0;
    } while (member !== leader);
  }

  /**
   * Frees spare capacity and the parent lists. `expand` must be called before the next addition,
   * union or use of a parent list.
   */
  compact(): void {
    this.flatten();
    const { nodeCount, slotCount } = this;
    this.classes.trim();
    this.symbols = this.symbols.slice(0, nodeCount);
    this.starts = this.starts.slice(0, nodeCount + 1);
    this.members = this.members.slice(0, nodeCount);
    this.stamps = this.stamps.slice(0, nodeCount);
    this.children = this.children.slice(0, slotCount);
    this.originals = this.originals.slice(0, slotCount);
    this.parentTails = noInts;
    this.parentCounts = noInts;
    this.owners = noInts;
    this.nextParents = noInts;
  }

  expand(): void {
    this.parentTails = ints(this.symbols.length);
    this.parentCounts = ints(this.symbols.length);
    this.owners = ints(this.children.length);
    this.nextParents = ints(this.children.length);
    for (let node = 0; node < this.nodeCount; node++) {
      this.owners.fill(node, this.starts[node] ?? 0, this.starts[node + 1] ?? 0);
    }
    this.#relink();
    this.#relinkedDead = this.nodeCount - this.liveCount;
  }

  /** Takes a snapshot. Mutable arrays are copied; append-only arrays are restored by truncation. */
  save(): Restore {
    const { nodeCount, slotCount, liveCount, hiddenCount, classCount, epoch, removedAt } = this;
    const relinkedDead = this.#relinkedDead;
    const restoreClasses = this.classes.save();
    const symbols = this.symbols.slice(0, nodeCount);
    const members = this.members.slice(0, nodeCount);
    const parentTails = this.parentTails.slice(0, nodeCount);
    const parentCounts = this.parentCounts.slice(0, nodeCount);
    const children = this.children.slice(0, slotCount);
    const nextParents = this.nextParents.slice(0, slotCount);
    const keepsStamps = this.stamps.length > 0;
    const stamps = this.stamps.slice(0, nodeCount);
    return () => {
      restoreClasses();
      this.symbols.set(symbols);
      this.members.set(members);
      this.parentTails.set(parentTails);
      this.parentCounts.set(parentCounts);
      this.children.set(children);
      this.nextParents.set(nextParents);
      if (keepsStamps) this.stamps.set(stamps);
      else this.stamps = stamps;
      this.#relinkedDead = relinkedDead;
      Object.assign(this, {
        nodeCount,
        slotCount,
        liveCount,
        hiddenCount,
        classCount,
        epoch,
        removedAt,
      });
    };
  }

  #growNodes(length: number): void {
    this.symbols = grown(this.symbols, length);
    this.starts = grown(this.starts, this.symbols.length + 1);
    this.members = grown(this.members, length);
    this.parentTails = grown(this.parentTails, length);
    this.parentCounts = grown(this.parentCounts, length);
    if (this.stamps.length > 0) this.stamps = grown(this.stamps, length);
  }

  #growSlots(length: number): void {
    this.children = grown(this.children, length);
    this.owners = grown(this.owners, length);
    this.nextParents = grown(this.nextParents, length);
    if (this.keepsOriginals) this.originals = grown(this.originals, length);
  }
}
