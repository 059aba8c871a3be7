/**
 * An index of the visible e-nodes for e-matching. A search starts from the list by operator, and
 * descends through the list by e-class and operator. The second matters because e-classes often
 * have thousands of e-nodes, of which a pattern matches few.
 *
 * Generated search code refers to the members of this class by name (see match/search-writer.ts).
 */
import { ints, noInts } from '../typed-arrays.ts';
import type { NodeStore } from './node-store.ts';
import type { SymbolTable } from './symbol-table.ts';

export class OpIndex {
  /** Node ids, sorted by operator and then by id. */
  nodes: Int32Array = noInts;
  /** The offset in `nodes` at which each operator starts, followed by the total count. */
  starts: Int32Array = ints(1);

  /** Node ids, sorted by e-class, then by operator, then by id. */
  members: Int32Array = noInts;
  /** For each leader, the offset in `members` at which its e-class ends and the next starts. */
  memberEnds: Int32Array = ints(1);
  #ops: Int32Array = noInts;
  #symbols: Int32Array = noInts;

  /** Recomputes the index by counting sort. The union-find must be flattened. */
  refresh<P>(store: NodeStore, symbols: SymbolTable<P>): void {
    const opCount = symbols.opCount;
    const ops = symbols.ops.data;
    const isSameSize = this.starts.length === opCount + 1;
    const starts = isSameSize ? this.starts.fill(0) : ints(opCount + 1);
    for (let node = 0; node < store.nodeCount; node++) {
      if (!store.isVisible(node)) continue;
      const symbol = store.symbols[node] ?? 0;
      const op = ops[symbol] ?? 0;
      starts[op + 1] = (starts[op + 1] ?? 0) + 1;
    }
    for (let op = 0; op < opCount; op++) starts[op + 1] = (starts[op + 1] ?? 0) + (starts[op] ?? 0);
    // Match the store's capacity, so that these arrays grow only when the store does.
    const capacity = store.symbols.length;
    if (this.nodes.length < capacity) {
      this.nodes = ints(capacity);
      this.members = ints(capacity);
      this.memberEnds = ints(capacity + 1);
    }
    // Filling advances each start to that of the next operator; the shift below undoes this.
    for (let node = 0; node < store.nodeCount; node++) {
      if (!store.isVisible(node)) continue;
      const symbol = store.symbols[node] ?? 0;
      const op = ops[symbol] ?? 0;
      const offset = starts[op] ?? 0;
      this.nodes[offset] = node;
      starts[op] = offset + 1;
    }
    starts.copyWithin(1, 0, opCount);
    starts[0] = 0;
    this.starts = starts;
    this.#ops = ops;
    this.#symbols = store.symbols;
    this.#groupMembers(store, starts[opCount] ?? 0);
  }

  /** Binary search for the offset of the first member of an e-class whose operator is >= `op`. */
  firstMember(leader: number, op: number): number {
    let low = leader === 0 ? 0 : (this.memberEnds[leader - 1] ?? 0);
    let high = this.memberEnds[leader] ?? 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const node = this.members[middle] ?? 0;
      const symbol = this.#symbols[node] ?? 0;
      if ((this.#ops[symbol] ?? 0) < op) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Fills `members` by a stable counting sort of `nodes` by e-class. */
  #groupMembers(store: NodeStore, count: number): void {
    const leaders = store.classes.parents;
    const ends = this.memberEnds.fill(0, 0, store.nodeCount + 1);
    for (let offset = 0; offset < count; offset++) {
      const leader = leaders[this.nodes[offset] ?? 0] ?? 0;
      ends[leader + 1] = (ends[leader + 1] ?? 0) + 1;
    }
    for (let leader = 0; leader < store.nodeCount; leader++) {
      ends[leader + 1] = (ends[leader + 1] ?? 0) + (ends[leader] ?? 0);
    }
    // Filling advances each start offset to the end offset.
    for (let offset = 0; offset < count; offset++) {
      const node = this.nodes[offset] ?? 0;
      const leader = leaders[node] ?? 0;
      const next = ends[leader] ?? 0;
      this.members[next] = node;
      ends[leader] = next + 1;
    }
  }

  /** The offset of an operator in `nodes`. Operators interned after `refresh` have no nodes. */
  startOf(op: number): number {
    return op + 1 < this.starts.length ? (this.starts[op] ?? 0) : 0;
  }

  endOf(op: number): number {
    return op + 1 < this.starts.length ? (this.starts[op + 1] ?? 0) : 0;
  }

  countOf(op: number): number {
    return this.endOf(op) - this.startOf(op);
  }
}
