/**
 * Live e-nodes that aren't subsumed, by operator, where searches start, and by class and operator,
 * where they go on. Classes of thousands of e-nodes are common, and most patterns want few of them.
 */
import { ints, noInts } from './ints.ts';
import type { NodeStore } from './node-store.ts';
import type { SymbolTable } from './symbol-table.ts';

export class OpIndex {
  /** Node numbers, an operator's side by side and in order. */
  nodes: Int32Array = noInts;
  /** Where each operator's nodes start; one entry more than operators. */
  starts: Int32Array = ints(1);

  /** Node numbers, a class's side by side, by operator and then in order. */
  members: Int32Array = noInts;
  /** By leader: the end of its members, where those of the next class start. */
  memberEnds: Int32Array = ints(1);
  #ops: Int32Array = noInts;
  #symbols: Int32Array = noInts;

  /** Counting sorts; every node must point straight at its leader. */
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
    // As much room as the store has, to be replaced when that is.
    const room = store.symbols.length;
    if (this.nodes.length < room) {
      this.nodes = ints(room);
      this.members = ints(room);
      this.memberEnds = ints(room + 1);
    }
    // Starts become those of the next operator as the nodes are put in their places.
    for (let node = 0; node < store.nodeCount; node++) {
      if (!store.isVisible(node)) continue;
      const symbol = store.symbols[node] ?? 0;
      const op = ops[symbol] ?? 0;
      const place = starts[op] ?? 0;
      this.nodes[place] = node;
      starts[op] = place + 1;
    }
    starts.copyWithin(1, 0, opCount);
    starts[0] = 0;
    this.starts = starts;
    this.#ops = ops;
    this.#symbols = store.symbols;
    this.#groupMembers(store, starts[opCount] ?? 0);
  }

  /** Where the members of a class that have an operator start, if it has any. */
  firstMember(leader: number, op: number): number {
    let low = leader === 0 ? 0 : (this.memberEnds[leader - 1] ?? 0);
    let high = this.memberEnds[leader] ?? 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#ops[this.#symbols[this.members[middle] ?? 0] ?? 0] ?? 0) < op) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Sorts the nodes by class and leaves them in order of operators otherwise. */
  #groupMembers(store: NodeStore, count: number): void {
    const leaders = store.classes.parents;
    const ends = this.memberEnds.fill(0, 0, store.nodeCount + 1);
    for (let place = 0; place < count; place++) {
      const leader = leaders[this.nodes[place] ?? 0] ?? 0;
      ends[leader + 1] = (ends[leader + 1] ?? 0) + 1;
    }
    for (let leader = 0; leader < store.nodeCount; leader++) {
      ends[leader + 1] = (ends[leader + 1] ?? 0) + (ends[leader] ?? 0);
    }
    // Starts become ends as the members are put in their places.
    for (let place = 0; place < count; place++) {
      const node = this.nodes[place] ?? 0;
      const leader = leaders[node] ?? 0;
      const next = ends[leader] ?? 0;
      this.members[next] = node;
      ends[leader] = next + 1;
    }
  }

  /** Operators that were interned after `refresh` have no nodes. */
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
