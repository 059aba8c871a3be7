/**
 * E-nodes as parallel integer arrays. A node's number is also the number of the class it was born
 * in, so the union-find over nodes is the map from node to class. Children stand in one arena
 * of slots, a node's slots side by side; the members of a class form a ring, and so do the
 * slots that refer to a class, so that uniting two classes splices two rings in constant time.
 */
import { grown, ints, noInts } from './ints.ts';
import type { Restore } from './scope.ts';
import { UnionFind } from './union-find.ts';

/** Marks the ring of a class without parents. */
const none = -1;
/** Set in the symbol of a node that is hidden, so that it equals no symbol of a pattern. */
const subsumed = 1 << 30;
const redundant = 1 << 29;
const hidden = subsumed | redundant;
/** E-nodes and slots that there is room for at first: growing costs more than the room. */
const firstNodes = 128;
const firstSlots = 256;

export class NodeStore {
  readonly classes: UnionFind = new UnionFind(firstNodes);
  /**
   * Symbol of each node, with a bit more while it is hidden; the complement of that once the node is
   * dead (merged into a congruent twin).
   */
  symbols: Int32Array = ints(firstNodes);
  /** First slot of each node; the entry after the last node ends the last one's slots. */
  starts: Int32Array = ints(firstNodes + 1);
  /** The next member of the class's ring. */
  members: Int32Array = ints(firstNodes);
  /** By leader: the last slot of its ring of parents, or -1. */
  parentTails: Int32Array = ints(firstNodes);
  /** By leader: the number of slots in that ring, the dead ones too. */
  parentCounts: Int32Array = ints(firstNodes);
  /** The child in each slot, as of the last time the node was made canonical. */
  children: Int32Array = ints(firstSlots);
  /** The node that a slot belongs to. */
  owners: Int32Array = ints(firstSlots);
  /** The next slot of the ring of parents that the slot is in. */
  nextParents: Int32Array = ints(firstSlots);
  /** The children as first given, for explanations; empty when they aren't kept. */
  originals: Int32Array;
  /**
   * When each node last changed; empty unless stamps are kept. A node that is new or has other children gets
   * `epoch + 1`, one whose class changed `epoch` if it has no later stamp.
   */
  stamps: Int32Array = noInts;
  /** The stamp of changes made now: an even number. */
  epoch = 0;
  /** The stamp of the last removal, after which rules may have to make again what they made before. */
  removedAt = -1;
  readonly keepsOriginals: boolean;
  /** Dead nodes when the rings were last made anew. */
  #relinkedDead = 0;
  nodeCount = 0;
  slotCount = 0;
  liveCount = 0;
  /** Of the live nodes. */
  hiddenCount = 0;
  classCount = 0;

  constructor(keepsOriginals: boolean) {
    this.keepsOriginals = keepsOriginals;
    this.originals = ints(keepsOriginals ? firstSlots : 0);
  }

  /** Keeps stamps from now on; what is there has stamp 0. */
  keepStamps(): void {
    if (this.stamps.length === 0) this.stamps = ints(this.symbols.length);
  }

  /** Says that a node is new or has other children. */
  stamp(node: number): void {
    if (this.stamps.length > 0) this.stamps[node] = this.epoch + 1;
  }

  find(id: number): number {
    return this.classes.find(id);
  }

  isLive(node: number): boolean {
    return (this.symbols[node] ?? 0) >= 0;
  }

  /** The symbol of a node, dead or alive. */
  symbolOf(node: number): number {
    const symbol = this.symbols[node] ?? 0;
    return (symbol < 0 ? ~symbol : symbol) & ~hidden;
  }

  /** Alive and not hidden. */
  isVisible(node: number): boolean {
    const symbol = this.symbols[node] ?? 0;
    return symbol >= 0 && symbol < redundant;
  }

  /** Whether a live node was hidden for good. */
  isSubsumed(node: number): boolean {
    return ((this.symbols[node] ?? 0) & subsumed) !== 0;
  }

  /**
   * Hides a live node from searches; it is found by its children as before. A subsumed one hides what turns
   * out congruent to it. A redundant one doesn't: it says the same as another node, which may be hidden
   * later for the sake of what is congruent to this one.
   */
  hide(node: number, why: 'subsumed' | 'redundant'): void {
    this.#setHidden(node, this.#hiddenOf(node) | (why === 'subsumed' ? subsumed : redundant));
  }

  /** What becomes of a node when a congruent one dies: subsumed if either is, redundant if both are. */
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

  /** Whether two ranges of slots hold the same children. */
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
   * Appends a node in a class of its own. `canonical` holds its children's leaders, `given` the
   * children as the caller named them; both from `offset` on.
   */
  append(symbol: number, arity: number, canonical: Int32Array, given: Int32Array): number {
    const node = this.classes.make();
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

  /** Joins two classes given by their leaders. */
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

  /** Takes a live node out of the live ones; its slots stay for explanations. */
  kill(node: number): void {
    if (!this.isVisible(node)) this.hiddenCount--;
    this.symbols[node] = ~(this.symbols[node] ?? 0);
    this.liveCount--;
  }

  /** Points every node straight at its leader; rings lose their dead nodes once they have many. */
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
   * Drops dead nodes and their slots from all rings. Leaders stay in their rings, dead or not, as the
   * way in.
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

  /** The live nodes that have a class, given by its leader, among their children; some repeatedly. */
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

  /** Says that the class of these nodes changed, given by its leader. */
  stampMembers(leader: number): void {
    if (this.stamps.length === 0) return;
    let member = leader;
    do {
      if ((this.stamps[member] ?? 0) < this.epoch) this.stamps[member] = this.epoch;
      member = this.members[member] ?? 0;
    } while (member !== leader);
  }

  /**
   * Gives back spare room, and the rings of parents, which `expand` makes anew before anything is added,
   * united or looked up from below.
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

  /** Copies what changes about nodes that are there; the rest is cut off where it ends now. */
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
