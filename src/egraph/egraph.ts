/**
 * The e-graph: a set of e-nodes, an equivalence over them, and their closure under congruence,
 * restored on demand (`rebuild`) as in Willsey et al., "egg: Fast and Extensible Equality
 * Saturation", POPL 2021. It knows nothing about what its operators mean.
 *
 * Unions take effect in `find` at once; what follows from them by congruence, and the facts of
 * analyses, only after `rebuild`. Searching needs a rebuilt e-graph.
 */
import { defined, invariant } from '../base/assert.ts';
import { canonicalJson } from '../base/order.ts';
import { Analyses } from './analyses.ts';
import type { Analysis, AnalysisFacts } from './class-analysis.ts';
import { CongruenceClosure, noApplication } from './congruence-closure.ts';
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
import { at } from './ints.ts';
import type { NodeStore } from './node-store.ts';
import { OpIndex } from './op-index.ts';
import type { Restore } from './scope.ts';
import { SymbolTable } from './symbol-table.ts';
import { childrenFirst, type PayloadKey, type Term } from './term.ts';
import { UnionLog } from './union-log.ts';

export type EGraphOptions<P> = {
  /** Tells payloads apart; canonical JSON unless given, which is right for all plain data. */
  readonly payloadKey?: PayloadKey<P>;
  /**
   * Keep what `explain` and `originOf` need (about 20 bytes a node and 30 a union). On unless given.
   */
  readonly explanations?: boolean;
};

/** An e-node read out; children are canonical when the e-graph is rebuilt. */
export type ENode<P> = {
  readonly op: string;
  readonly payload: P | undefined;
  readonly children: readonly ClassId[];
};

/** The label of unions that the host makes without one. */
const host = 'given';

export class EGraph<P = never> {
  /** For the files of this folder, as are `symbols`, `log`, `scopes` and `searchIndex`. */
  readonly closure: CongruenceClosure;
  readonly symbols: SymbolTable<P>;
  /** Absent when explanations are switched off. */
  readonly log: UnionLog<P> | undefined;
  /** What was pushed and not popped yet, outermost first. */
  readonly scopes: Restore[] = [];
  readonly #store: NodeStore;
  #index: OpIndex = new OpIndex();
  readonly #analyses: Analyses<P> = new Analyses(this);
  #maker = host;
  #indexedVersion = -1;

  constructor(options: EGraphOptions<P> = {}) {
    this.symbols = new SymbolTable(options.payloadKey ?? canonicalJson);
    this.log = (options.explanations ?? true) ? new UnionLog() : undefined;
    this.closure = new CongruenceClosure(this.log, this.#analyses);
    this.#store = this.closure.store;
  }

  /** E-nodes that are alive and not subsumed: congruent ones count once after `rebuild`. */
  get nodeCount(): number {
    return this.#store.liveCount - this.#store.hiddenCount;
  }

  get classCount(): number {
    return this.#store.classCount;
  }

  /** Changes whenever an e-node or a union is added or `pop` takes them back: two equal readings mean an unchanged e-graph. */
  get version(): number {
    return this.closure.version;
  }

  /** False while unions wait for `rebuild`. */
  get isRebuilt(): boolean {
    return this.closure.isClosed && this.#analyses.areSettled;
  }

  /** Interns an operator name. */
  operator(name: string): OpId {
    return this.symbols.op(name);
  }

  operatorName(op: OpId): string {
    return this.symbols.opName(op);
  }

  /**
   * Adds an e-node, or finds the one that is there, and returns it. The result names its class; that
   * of an e-node that was found may have another leader, so compare by `same`.
   */
  add(op: OpId | string, children: readonly ClassId[] = [], payload?: P): NodeId {
    const number = typeof op === 'string' ? this.symbols.op(op) : op;
    this.#expand();
    this.#setArguments(children);
    return nodeId(this.closure.intern(this.symbols.symbol(number, payload), children.length));
  }

  /** The e-node, if it is there; adds nothing. */
  lookup(op: OpId | string, children: readonly ClassId[] = [], payload?: P): NodeId | undefined {
    const number = typeof op === 'string' ? this.symbols.findOp(op) : op;
    const symbol = number === undefined ? undefined : this.symbols.findSymbol(number, payload);
    if (symbol === undefined) return undefined;
    this.#expand();
    this.#setArguments(children);
    const found = this.closure.probe(symbol, children.length);
    return found < 0 ? undefined : nodeId(found);
  }

  addTerm(term: Term<P>): NodeId {
    const nodes = new Map<Term<P>, NodeId>();
    for (const part of childrenFirst(term)) {
      const children = part.children.map((child) => defined(nodes.get(child), 'children first'));
      nodes.set(part, this.add(part.op, children, part.payload));
    }
    return defined(nodes.get(term), 'the term itself comes last');
  }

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

  /** The leader of the class. */
  find(id: ClassId): ClassId {
    invariant(id >= 0 && id < this.#store.nodeCount, 'the class is one of this e-graph');
    return classId(this.#store.find(id));
  }

  same(left: ClassId, right: ClassId): boolean {
    return this.#store.find(left) === this.#store.find(right);
  }

  /**
   * Makes two classes one; true if they weren't. `label` is the reason that explanations give; a union
   * made inside an applier or by an analysis gets the name of its maker when the label is left out.
   */
  union(left: ClassId, right: ClassId, label?: string): boolean {
    const { application } = this.closure;
    const isApplied = label === undefined && application !== noApplication;
    const reason = isApplied ? application : (this.log?.labelReason(label ?? this.#maker) ?? 0);
    this.#expand();
    return this.closure.unite(left, right, reason);
  }

  /** Restores congruence and the facts of analyses; returns how many e-nodes turned out congruent. */
  rebuild(): number {
    const before = this.closure.deadCount;
    for (;;) {
      if (!this.closure.isClosed) this.closure.restore();
      else if (!this.#analyses.areSettled) this.#analyses.propagate();
      else return this.closure.deadCount - before;
    }
  }

  /**
   * Hides an e-node: no rule matches it and nothing extracts it any more, but it is still found by its
   * children, so the class stays equal to it. For e-nodes that a better one of their class replaces.
   */
  subsume(id: NodeId): void {
    this.closure.hide(id, 'subsumed');
  }

  /**
   * Forgets an e-node of a rebuilt e-graph: added again it starts a class of its own. False if it is the
   * last one of its class, which others may have as a child.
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
   * Remembers the rebuilt e-graph, with facts and explanations, until the `pop` that belongs to it. For
   * tries: it copies some 60 to 100 bytes an e-node, far less work than making the e-graph again.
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
   * Goes back to the last `push`: all is as if nothing had happened since, and runs that were made before
   * continue from where they were then. Whatever was made since, numbers too, means nothing any more.
   */
  pop(): void {
    const restore = this.scopes.pop();
    invariant(restore !== undefined, 'every `pop` has a `push` of its own');
    this.#expand();
    restore();
  }

  /**
   * Gives back the room of all that can be made again from the rest, a good half, and spare room: for a
   * rebuilt e-graph that is kept to be read, as extraction and `explain` do. The first call that needs more
   * makes it again, in about the time of a `push`; classes that are united later may have other leaders.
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

  /** Leaders of all classes in order of their numbers. */
  classes(): readonly ClassId[] {
    const leaders: ClassId[] = [];
    for (let id = 0; id < this.#store.nodeCount; id++) {
      if (this.#store.find(id) === id) leaders.push(classId(id));
    }
    return leaders;
  }

  /**
   * The e-nodes of a class but subsumed ones, oldest first. After `rebuild`, taking the first e-node of a
   * class, of its children, and so on gives a finite term, unless e-nodes were subsumed or removed.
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

  /** The e-nodes but subsumed ones that have the class among their children, each once, in order. */
  parentsOf(id: ClassId): readonly NodeId[] {
    this.#expand();
    const parents = this.#store.parentsOf(this.#store.find(id));
    const visible = parents.filter((parent) => this.#store.isVisible(parent));
    return [...new Set(visible)].sort((left, right) => left - right).map(nodeId);
  }

  /** The e-nodes of an operator but subsumed ones in order of their numbers; the e-graph must be rebuilt. */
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

  /** Keeps an analysis from now on; facts about what is there already are complete after `rebuild`. */
  attach<T>(analysis: Analysis<P, T>): AnalysisFacts<T> {
    this.#expand();
    const nodes = Array.from({ length: this.#store.nodeCount }, (_, node) => nodeId(node));
    return this.#analyses.attach(
      analysis,
      nodes.filter((node) => this.#store.isLive(node)),
    );
  }

  /** The facts of an attached analysis, for rules that are written once for many e-graphs. */
  factsOf<T>(analysis: Analysis<P, T>): AnalysisFacts<T> | undefined {
    return this.#analyses.factsOf(analysis);
  }

  /** The application of a rule that created the e-node; `undefined` if a rule didn't. */
  applicationOf(id: NodeId): ApplicationId | undefined {
    const application = this.closure.originOf(id);
    return application === noApplication ? undefined : applicationId(application);
  }

  /** Runs `body` under a name that is the label of the unions it makes without one. */
  madeBy<R>(maker: string, body: () => R): R {
    this.#maker = maker;
    try {
      return body();
    } finally {
      this.#maker = host;
    }
  }

  /** The live nodes by operator, after making every node point straight at its leader. */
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

  /** Bytes of live data: e-nodes, hashcons and what explanations keep; not payloads, not spare room. */
  get liveBytes(): number {
    return 4 * (this.closure.integerCount + (this.log?.integerCount ?? 0));
  }

  #setArguments(children: readonly ClassId[]): void {
    const room = this.closure.reserveArguments(children.length);
    let position = 0;
    for (const child of children) {
      invariant(
        child >= 0 && child < this.#store.nodeCount,
        'children are classes of this e-graph',
      );
      room[position++] = child;
    }
  }
}
