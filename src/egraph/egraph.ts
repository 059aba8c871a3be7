/**
 * The e-graph: a set of e-nodes, partitioned into e-classes and closed under congruence. It follows
 * Willsey et al., "egg: Fast and Extensible Equality Saturation", POPL 2021. Operators are
 * uninterpreted.
 *
 * A union is visible to `find` at once. Congruence and the facts of analyses are restored only by
 * `rebuild`. E-matching and extraction need a rebuilt e-graph.
 */
import { defined, invariant } from '../base/assert.ts';
import { canonicalJson } from '../base/digest.ts';
import type { AnalysisFacts, AnalysisOver } from './analysis.ts';
import { Analyses } from './analysis.ts';
import { CongruenceClosure } from './core/congruence-closure.ts';
import type { NodeStore } from './core/node-store.ts';
import { OpIndex } from './core/op-index.ts';
import { SymbolTable } from './core/symbol-table.ts';
import {
  type ClassId,
  classId,
  type NodeId,
  nodeId,
  type OpId,
  type SymbolId,
  symbolId,
} from './ids.ts';
import { childrenFirst, type PayloadKey, type Term } from './term.ts';
import { at } from './typed-arrays.ts';

export type EGraphOptions<P> = {
  /**
   * Maps a payload to a string that identifies it. The default, canonical JSON, suits all plain
   * data.
   */
  readonly payloadKey?: PayloadKey<P>;
};

/** An e-node as plain data. Its children are canonical if the e-graph is rebuilt. */
export type ENode<P> = {
  readonly op: string;
  readonly payload: P | undefined;
  readonly children: readonly ClassId[];
};

/** An e-class analysis with facts of type `T`, for e-graphs with payloads of type `P`. */
export type Analysis<P, T> = AnalysisOver<EGraph<P>, T>;

/** An e-graph whose e-nodes may carry payloads of type `P`. */
export class EGraph<P = never> {
  /** Internal to the library, as are `symbols` and `searchIndex`. */
  readonly closure: CongruenceClosure;
  readonly symbols: SymbolTable<P>;
  readonly #store: NodeStore;
  readonly #index: OpIndex = new OpIndex();
  readonly #analyses: Analyses<EGraph<P>> = new Analyses<EGraph<P>>(this);
  #indexedVersion = -1;

  constructor(options: EGraphOptions<P> = {}) {
    this.symbols = new SymbolTable(options.payloadKey ?? canonicalJson);
    this.closure = new CongruenceClosure(this.#analyses);
    this.#store = this.closure.store;
  }

  /** The number of visible e-nodes. After `rebuild`, congruent ones count once. */
  get nodeCount(): number {
    return this.#store.liveCount - this.#store.subsumedCount;
  }

  get classCount(): number {
    return this.#store.classCount;
  }

  /** False while congruence or an analysis has work pending for `rebuild`. */
  get isRebuilt(): boolean {
    return this.closure.isClosed && this.#analyses.isPropagated;
  }

  operatorName(op: OpId): string {
    return this.symbols.opName(op);
  }

  /**
   * Adds an e-node, or returns the existing one. The result also identifies the e-class, but need
   * not be its leader, so compare e-classes with `same`.
   */
  add(op: string, children: readonly ClassId[] = [], payload?: P): NodeId {
    this.#setArguments(children);
    const symbol = this.symbols.symbol(this.symbols.op(op), payload);
    return nodeId(this.closure.intern(symbol, children.length));
  }

  /** Returns the e-node if it exists, without adding it. */
  lookup(op: string, children: readonly ClassId[] = [], payload?: P): NodeId | undefined {
    const number = this.symbols.findOp(op);
    const symbol = number === undefined ? undefined : this.symbols.findSymbol(number, payload);
    if (symbol === undefined) return undefined;
    this.#setArguments(children);
    const found = this.closure.probe(symbol, children.length);
    return found < 0 ? undefined : nodeId(found);
  }

  /** Adds a term with all its subterms, and returns the e-node of its root. */
  addTerm(term: Term<P>): NodeId {
    const nodes = new Map<Term<P>, NodeId>();
    for (const part of childrenFirst(term)) {
      const children = part.children.map((child) => defined(nodes.get(child), 'children first'));
      nodes.set(part, this.add(part.op, children, part.payload));
    }
    return defined(nodes.get(term), 'the term itself comes last');
  }

  /** Returns the e-node that represents a term, or `undefined` if a subterm is absent. */
  lookupTerm(term: Term<P>): NodeId | undefined {
    const nodes = new Map<Term<P>, NodeId>();
    for (const part of childrenFirst(term)) {
      const children = part.children.map((child) => defined(nodes.get(child), 'children first'));
      const found = this.lookup(part.op, children, part.payload);
      if (found === undefined) return undefined;
      nodes.set(part, found);
    }
    return nodes.get(term);
  }

  /** Returns the leader (the canonical id) of an e-class. Throws if the id is out of range. */
  find(id: ClassId): ClassId {
    invariant(id >= 0 && id < this.#store.nodeCount, 'the e-class belongs to this e-graph');
    return classId(this.#store.find(id));
  }

  /** Tests whether two ids belong to the same e-class. */
  same(left: ClassId, right: ClassId): boolean {
    return this.#store.find(left) === this.#store.find(right);
  }

  /** Merges two e-classes, and returns false if they were already equal. */
  union(left: ClassId, right: ClassId): boolean {
    return this.closure.unite(left, right);
  }

  /** Restores congruence and propagates the facts of analyses. */
  rebuild(): void {
    while (!this.isRebuilt) {
      if (this.closure.isClosed) this.#analyses.propagate();
      else this.closure.restore();
    }
  }

  /**
   * Hides an e-node from e-matching and extraction, typically because its e-class has a better one.
   * The e-node stays in the hashcons, so adding it again returns the same e-class.
   */
  subsume(id: NodeId): void {
    this.closure.subsume(id);
  }

  /** The leaders of all e-classes, in increasing order. */
  classes(): readonly ClassId[] {
    const leaders: ClassId[] = [];
    for (let id = 0; id < this.#store.nodeCount; id++) {
      if (this.#store.find(id) === id) leaders.push(classId(id));
    }
    return leaders;
  }

  /**
   * The visible e-nodes of an e-class, oldest first. After `rebuild`, recursively choosing the
   * first e-node of each e-class gives a finite term, unless e-nodes were subsumed.
   */
  nodesOf(id: ClassId): readonly NodeId[] {
    const nodes: NodeId[] = [];
    const first = this.#store.find(id);
    let member = first;
    do {
      if (this.#store.isVisible(member)) nodes.push(nodeId(member));
      member = at(this.#store.members, member);
    } while (member !== first);
    return nodes.sort((left, right) => left - right);
  }

  /** The visible e-nodes of an operator, oldest first. The e-graph must be rebuilt. */
  nodesWith(op: string): readonly NodeId[] {
    const number = this.symbols.findOp(op);
    if (number === undefined) return [];
    const index = this.searchIndex();
    const nodes = index.nodes.subarray(index.startOf(number), index.endOf(number));
    return Array.from(nodes, nodeId);
  }

  node(id: NodeId): ENode<P> {
    return {
      op: this.operatorName(this.opOf(id)),
      payload: this.payloadOf(id),
      children: this.childrenOf(id),
    };
  }

  opOf(id: NodeId): OpId {
    return this.symbols.opOf(this.symbolOf(id));
  }

  payloadOf(id: NodeId): P | undefined {
    return this.symbols.payloadOf(this.symbolOf(id));
  }

  arityOf(id: NodeId): number {
    return this.#store.arity(id);
  }

  childOf(id: NodeId, position: number): ClassId {
    const store = this.#store;
    const slot = at(store.starts, id) + position;
    return this.find(classId(at(store.children, slot)));
  }

  childrenOf(id: NodeId): readonly ClassId[] {
    const children: ClassId[] = [];
    while (children.length < this.arityOf(id)) children.push(this.childOf(id, children.length));
    return children;
  }

  symbolOf(id: NodeId): SymbolId {
    return symbolId(this.#store.symbolOf(id));
  }

  /** Attaches an analysis. Its facts about existing e-classes are complete after `rebuild`. */
  attach<T>(analysis: Analysis<P, T>): AnalysisFacts<T> {
    const nodes = Array.from({ length: this.#store.nodeCount }, (_, node) => nodeId(node));
    return this.#analyses.attach(
      analysis,
      nodes.filter((node) => this.#store.isLive(node)),
    );
  }

  /**
   * The facts of an analysis, or `undefined` if it is not attached. This lets one rule serve many
   * e-graphs.
   */
  factsOf<T>(analysis: Analysis<P, T>): AnalysisFacts<T> | undefined {
    return this.#analyses.factsOf(analysis);
  }

  /** The index of visible e-nodes for e-matching. Refreshing it also flattens the union-find. */
  searchIndex(): OpIndex {
    invariant(this.isRebuilt, 'searching needs a rebuilt e-graph');
    if (this.#indexedVersion !== this.closure.version) {
      this.#store.flatten();
      this.#index.refresh(this.#store, this.symbols);
      this.#indexedVersion = this.closure.version;
    }
    return this.#index;
  }

  #setArguments(children: readonly ClassId[]): void {
    const buffer = this.closure.reserveArguments(children.length);
    let position = 0;
    for (const child of children) {
      invariant(
        child >= 0 && child < this.#store.nodeCount,
        'the children are e-classes of this e-graph',
      );
      buffer[position++] = child;
    }
  }
}
