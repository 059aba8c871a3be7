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
import { CongruenceClosure, noApplication } from './core/congruence-closure.ts';
import type { NodeStore } from './core/node-store.ts';
import { OpIndex } from './core/op-index.ts';
import { SymbolTable } from './core/symbol-table.ts';
import { UnionLog } from './core/union-log.ts';
import {
  type ApplicationId,
  applicationId,
  type ClassId,
  classId,
  type NodeId,
  nodeId,
  type OpId,
  type SymbolId,
  symbolId,
} from './ids.ts';
import type { Restore } from './scope.ts';
import { childrenFirst, type PayloadKey, type Term } from './term.ts';
import { at } from './typed-arrays.ts';

export type EGraphOptions<P> = {
  /**
   * Maps a payload to a string that identifies it. The default, canonical JSON, suits all plain
   * data.
   */
  readonly payloadKey?: PayloadKey<P>;
  /**
   * Records what `explain` and `originOf` need, at about 20 bytes per e-node and 30 per union. The
   * default is true.
   */
  readonly explanations?: boolean;
};

/** An e-node as plain data. Its children are canonical if the e-graph is rebuilt. */
export type ENode<P> = {
  readonly op: string;
  readonly payload: P | undefined;
  readonly children: readonly ClassId[];
};

/** An e-class analysis with facts of type `T`, for e-graphs with payloads of type `P`. */
export type Analysis<P, T> = AnalysisOver<EGraph<P>, T>;

/** The default label of a union made outside any rule or analysis. */
const defaultUnionLabel = 'given';

/** An e-graph whose e-nodes may carry payloads of type `P`. */
export class EGraph<P = never> {
  /** Internal to the library, as are `symbols`, `log`, `scopes` and `searchIndex`. */
  readonly closure: CongruenceClosure;
  readonly symbols: SymbolTable<P>;
  /** The union log, or `undefined` when explanations are off. */
  readonly log: UnionLog | undefined;
  /** The snapshots of the open scopes (see `push`), outermost first. */
  readonly scopes: Restore[] = [];
  readonly #store: NodeStore;
  #index: OpIndex = new OpIndex();
  readonly #analyses: Analyses<EGraph<P>> = new Analyses<EGraph<P>>(this);
  #unionLabel = defaultUnionLabel;
  #indexedVersion = -1;

  constructor(options: EGraphOptions<P> = {}) {
    this.symbols = new SymbolTable(options.payloadKey ?? canonicalJson);
    this.log = (options.explanations ?? true) ? new UnionLog() : undefined;
    this.closure = new CongruenceClosure(this.log, this.#analyses);
    this.#store = this.closure.store;
  }

  /** The number of live e-nodes that are not hidden. After `rebuild`, congruent ones count once. */
  get nodeCount(): number {
    return this.#store.liveCount - this.#store.hiddenCount;
  }

  get classCount(): number {
    return this.#store.classCount;
  }

  /**
   * A counter that increases on every change, including `pop`. Two equal readings mean that the
   * e-graph has not changed.
   */
  get version(): number {
    return this.closure.version;
  }

  /** False while congruence or an analysis has work pending for `rebuild`. */
  get isRebuilt(): boolean {
    return this.closure.isClosed && this.#analyses.isPropagated;
  }

  /** Interns an operator name. */
  operator(name: string): OpId {
    return this.symbols.op(name);
  }

  operatorName(op: OpId): string {
    return this.symbols.opName(op);
  }

  /**
   * Adds an e-node, or returns the existing one. The result also identifies the e-class, but need
   * not be its leader, so compare e-classes with `same`.
   */
  add(op: OpId | string, children: readonly ClassId[] = [], payload?: P): NodeId {
    const number = typeof op === 'string' ? this.symbols.op(op) : op;
    this.#expand();
    this.#setArguments(children);
    return nodeId(this.closure.intern(this.symbols.symbol(number, payload), children.length));
  }

  /** Returns the e-node if it exists, without adding it. */
  lookup(op: OpId | string, children: readonly ClassId[] = [], payload?: P): NodeId | undefined {
    const number = typeof op === 'string' ? this.symbols.findOp(op) : op;
    const symbol = number === undefined ? undefined : this.symbols.findSymbol(number, payload);
    if (symbol === undefined) return undefined;
    this.#expand();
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

  /**
   * Merges two e-classes, and returns false if they were already equal. `label` is the reason shown
   * in proofs. Without one, a union inside an applier or an analysis is attributed to that rule or
   * analysis.
   */
  union(left: ClassId, right: ClassId, label?: string): boolean {
    const { application } = this.closure;
    const isApplied = label === undefined && application !== noApplication;
    const reason = isApplied
      ? application
      : (this.log?.labelReason(label ?? this.#unionLabel) ?? 0);
    this.#expand();
    return this.closure.unite(left, right, reason);
  }

  /**
   * Restores congruence and propagates the facts of analyses. Returns the number of e-nodes that
   * were removed as duplicates of a congruent one.
   */
  rebuild(): number {
    const before = this.closure.deadCount;
    for (;;) {
      if (!this.closure.isClosed) this.closure.restore();
      else if (!this.#analyses.isPropagated) this.#analyses.propagate();
      else return this.closure.deadCount - before;
    }
  }

  /**
   * Hides an e-node from e-matching and extraction, typically because its e-class has a better one.
   * The e-node stays in the hashcons, so adding it again returns the same e-class.
   */
  subsume(id: NodeId): void {
    this.closure.hide(id, 'subsumed');
  }

  /**
   * Removes an e-node from a rebuilt e-graph. Adding it again starts a new e-class. Returns false
   * and does nothing if the e-node is not visible, or is the last one of its e-class, which may
   * still have parents.
   */
  remove(id: NodeId): boolean {
    invariant(this.isRebuilt, 'removing needs a rebuilt e-graph');
    const nodes = this.nodesOf(id);
    if (!nodes.includes(id) || nodes.length === 1) return false;
    this.#expand();
    this.closure.remove(id);
    return true;
  }

  /**
   * Opens a scope: takes a snapshot of the rebuilt e-graph, with its analyses and union log, for
   * the matching `pop`. It copies about 60 to 100 bytes per e-node, which is far cheaper than
   * building the e-graph again.
   */
  push(): void {
    invariant(this.isRebuilt, 'pushing needs a rebuilt e-graph');
    this.#expand();
    const parts = [this.closure, this.#analyses, this.symbols, ...(this.log ? [this.log] : [])];
    const restores = parts.map((part) => part.save());
    this.scopes.push(() => {
      for (const restore of restores) restore();
    });
  }

  /**
   * Restores the snapshot of the last `push`. A `Saturation` created before the `push` resumes from
   * its state at that time. Ids and saturation runs created inside the scope become invalid.
   */
  pop(): void {
    const restore = this.scopes.pop();
    invariant(restore !== undefined, 'every `pop` has a matching `push`');
    this.#expand();
    restore();
  }

  /**
   * Frees spare capacity and derived indexes, which are over half of the memory. It is meant for a
   * rebuilt e-graph that is kept for extraction and explanations. The first call that needs the
   * indexes recreates them, in about the time of a `push`. Later unions may choose other leaders
   * than they would have without compaction.
   */
  compact(): void {
    invariant(this.isRebuilt, 'compacting needs a rebuilt e-graph');
    if (this.closure.isCompact) return;
    this.closure.compact();
    this.log?.trim();
    this.#index = new OpIndex();
    this.#indexedVersion = -1;
  }

  #expand(): void {
    if (this.closure.isCompact) this.closure.expand();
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
   * first e-node of each e-class gives a finite term, unless e-nodes were subsumed or removed.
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

  /** The distinct visible e-nodes that have the e-class as a child, oldest first. */
  parentsOf(id: ClassId): readonly NodeId[] {
    this.#expand();
    const parents = this.#store.parentsOf(this.#store.find(id));
    const visible = parents.filter((parent) => this.#store.isVisible(parent));
    return [...new Set(visible)].sort((left, right) => left - right).map(nodeId);
  }

  /** The visible e-nodes of an operator, oldest first. The e-graph must be rebuilt. */
  nodesWith(op: OpId | string): readonly NodeId[] {
    const number = typeof op === 'string' ? this.symbols.findOp(op) : op;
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
    return this.find(classId(store.children[(store.starts[id] ?? 0) + position] ?? 0));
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
    this.#expand();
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

  /** The rule application that created the e-node, or `undefined` if there is none on record. */
  applicationOf(id: NodeId): ApplicationId | undefined {
    const application = this.closure.originOf(id);
    return application === noApplication ? undefined : applicationId(application);
  }

  /** Runs `body` with `label` as the default label of its unions. */
  withUnionLabel<R>(label: string, body: () => R): R {
    this.#unionLabel = label;
    try {
      return body();
    } finally {
      this.#unionLabel = defaultUnionLabel;
    }
  }

  /** The index of visible e-nodes for e-matching. Refreshing it also flattens the union-find. */
  searchIndex(): OpIndex {
    invariant(this.isRebuilt, 'searching needs a rebuilt e-graph');
    this.#expand();
    if (this.#indexedVersion !== this.version) {
      this.#store.flatten();
      this.#index.refresh(this.#store, this.symbols);
      this.#indexedVersion = this.version;
    }
    return this.#index;
  }

  /**
   * The size in bytes of the e-nodes, the hashcons and the union log. Payloads and spare capacity
   * are excluded.
   */
  get liveBytes(): number {
    return 4 * (this.closure.integerCount + (this.log?.integerCount ?? 0));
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
