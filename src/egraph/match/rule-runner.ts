/**
 * Runs one rule on one e-graph: searches, filters the matches by the condition, and applies them.
 */
import { defined, invariant } from '../../base/assert.ts';
import { noApplication } from '../core/congruence-closure.ts';
import type { OpIndex } from '../core/op-index.ts';
import type { UnionLog } from '../core/union-log.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId } from '../ids.ts';
import type { Applier, Match, Rule } from '../rule.ts';
import { at, ints, noInts } from '../typed-arrays.ts';
import type { CompiledNode, CompiledPattern, Constant, Layout } from './compiled-pattern.ts';
import { genericJoin } from './generic-join.ts';
import { type Instantiation, instantiate, lookUpInstances } from './instantiate.ts';
import { MatchTable } from './match-table.ts';
import { RegisterSubstitution } from './register-substitution.ts';
import { isJoinCheaper, type JoinMethod } from './relational-query.ts';
import { codeOf, type RuleCode } from './rule-code.ts';
import type { SearchFunction, SearchInput } from './search-code.ts';
import type { Substitution } from './substitution.ts';

/** A search starts from an inner node only if its operator is this many times rarer. */
const rarityFactor = 4;

/**
 * The number of matches whose results are looked up in one batch. With smaller batches, V8's
 * optimization of that code does not pay off.
 */
const batchSize = 1 << 16;

const emptyLayout: Layout = { variables: new Map(), width: 0 };

export class RuleRunner<P> {
  readonly rule: Rule<P>;
  /**
   * A match is old, and was already applied, if all its timestamps are below this. 0 means that no
   * match is old.
   */
  since = 0;
  /** The number of current matches that changed the e-graph. */
  changes = 0;
  readonly #egraph: EGraph<P>;
  readonly #code: RuleCode<P>;
  /** The e-graph's ids for the rule's constants. */
  readonly #constants: Int32Array;
  #deltaSearches: readonly SearchFunction[] | undefined;
  readonly #join: JoinMethod;
  readonly #table: MatchTable;
  /** If false, the condition or applier may give a new result for an unchanged match. */
  readonly #readsMatchOnly: boolean;
  /** True if a change to the root's e-class or to its facts cannot affect the rule's result. */
  readonly #ignoresRootClass: boolean;
  /**
   * True if the results of the current batch were looked up, which pays when most already exist.
   */
  #isBatchLookedUp = false;
  /** The matches of a custom searcher. Patterns use `#table` instead. */
  #customMatches: readonly Match<P>[] = [];

  constructor(egraph: EGraph<P>, rule: Rule<P>, join: JoinMethod = 'estimated') {
    this.#join = join;
    const code = codeOf(rule);
    const { when, right, reads } = rule;
    this.rule = rule;
    this.#egraph = egraph;
    this.#code = code;
    this.#constants = internConstants(egraph, code.constants);
    this.#readsMatchOnly = reads === 'match' || (when === undefined && right.kind !== 'apply');
    this.#ignoresRootClass = when === undefined && right.kind === 'pattern';
    const width = code.compiled.left?.layout.width ?? 0;
    this.#table = new MatchTable(width + (code.instantiation?.steps.length ?? 0));
  }

  /** The number of matches to apply. */
  get count(): number {
    return this.#code.search === undefined ? this.#customMatches.length : this.#table.count;
  }

  /**
   * Searches the rebuilt e-graph, or only the e-class `root`, and returns the number of matches, at
   * most `matchesMax`. Old matches are not stored, since applying them again would change nothing.
   * They are counted unless matching is semi-naive.
   */
  search(matchesMax: number, root?: ClassId): number {
    const { left } = this.rule;
    this.clear();
    const index = this.#egraph.searchIndex();
    if (left.kind === 'search') {
      this.#customMatches = left.search(this.#egraph, matchesMax).slice(0, matchesMax);
      return this.#customMatches.length;
    }
    const { search } = this.#code;
    if (search === undefined) return 0;
    const fullSearch = this.#chooseFullSearch(index, search.search);
    if (fullSearch === undefined) return 0;
    const { closure, symbols } = this.#egraph;
    const { store } = closure;
    const ground = search.grounds.length === 0 ? noInts : ints(this.#table.width);
    let groundStamp = 0;
    for (const subpattern of search.grounds) {
      if (resolveGround(this.#egraph, this.#constants, subpattern, ground) < 0) return 0;
      groundStamp = Math.max(groundStamp, newestStamp(store.stamps, subpattern, ground));
    }
    const isAllNew = Math.max(groundStamp, store.removedAt) >= this.since;
    const since = isAllNew || !this.#readsMatchOnly ? 0 : this.since;
    const input: SearchInput = {
      constants: this.#constants,
      closure,
      index,
      ops: symbols.ops.data,
      payloadNumbers: symbols.payloadNumbers.data,
      ground,
      since,
      rootSince: since > 0 && this.#ignoresRootClass ? since + 1 : since,
      root: root === undefined ? -1 : this.#egraph.find(root),
    };
    if (root === undefined) this.#searchAll(input, fullSearch, matchesMax);
    else this.#code.searchInClass?.(input, this.#table, matchesMax);
    return this.#table.found;
  }

  #searchAll(input: SearchInput, fullSearch: SearchFunction, matchesMax: number): void {
    const table = this.#table;
    const deltaSearches = input.since === 0 ? undefined : this.#deltaSearches;
    const query = this.#join === 'backtracking' ? undefined : this.#code.query;
    if (query !== undefined && (this.#join === 'generic' || isJoinCheaper(query, input))) {
      genericJoin(query, input, deltaSearches === undefined ? 'all' : 'new', table, matchesMax);
    } else if (deltaSearches === undefined) {
      fullSearch(input, table, matchesMax);
    } else {
      for (const each of deltaSearches)
        if (table.found < matchesMax) each(input, table, matchesMax);
    }
  }

  /**
   * Chooses the search that starts from the rarest operator of the left side, if that is much rarer
   * than the root's. Returns `undefined` if some operator has no e-nodes, so nothing can match.
   */
  #chooseFullSearch(index: OpIndex, fromRoot: SearchFunction): SearchFunction | undefined {
    let rarest: CompiledNode | undefined;
    let least = 0;
    let rootCount = 0;
    for (const start of this.#code.starts) {
      const size = index.countOf(at(this.#constants, start.op));
      if (size === 0) return undefined;
      if (rarest === undefined) rootCount = size;
      if (rarest !== undefined && size >= least) continue;
      rarest = start;
      least = size;
    }
    if (rarest === undefined || least * rarityFactor > rootCount) return fromRoot;
    return this.#code.searchFrom(rarest);
  }

  /** Enables semi-naive matching, if that is sound for this rule. */
  enableSemiNaive(): void {
    if (this.#readsMatchOnly) this.#deltaSearches = this.#code.deltaSearches;
  }

  /** Drops the matches that the rule's condition rejects. */
  filterByCondition(): void {
    const { when } = this.rule;
    if (when === undefined || this.count === 0) return;
    this.#customMatches = this.#customMatches.filter(({ root, substitution }) =>
      when(this.#egraph, substitution, root),
    );
    this.#table.filter((offset) =>
      when(this.#egraph, this.#substitutionAt(offset), this.#rootAt(offset)),
    );
  }

  /** Returns the current matches as objects. */
  matches(): readonly Match<P>[] {
    if (this.#code.search === undefined) return this.#customMatches;
    // Copy the registers, because the next search reuses the table.
    const registers = this.#table.data.slice(0, this.#table.count * this.#table.width);
    const layout = this.#code.compiled.left?.layout ?? emptyLayout;
    return Array.from({ length: this.#table.count }, (_, row) => {
      const offset = row * this.#table.width;
      const substitution = new RegisterSubstitution(this.#egraph, layout, registers, offset);
      return { root: this.#rootAt(offset), substitution };
    });
  }

  /** Applies the current matches. Returns false if it stopped above `nodesMax` e-nodes. */
  apply(nodesMax: number): boolean {
    const egraph = this.#egraph;
    const { closure, log } = egraph;
    const { right } = this.rule;
    const { instantiation: construction } = this.#code;
    for (let row = 0, { count } = this; row < count; row++) {
      const before = closure.version;
      const application = log?.applicationCount ?? 0;
      closure.application = application;
      if (construction !== undefined) this.#instantiate(construction, row, application);
      else if (right.kind === 'apply') this.#applyCustom(right.apply, row, application);
      closure.application = noApplication;
      if (closure.version !== before) {
        this.changes++;
        if (log !== undefined) this.#record(log, row);
      }
      if (egraph.nodeCount > nodesMax) return false;
    }
    return true;
  }

  /**
   * Returns the registers of the matches in an e-class whose instantiated right side already
   * exists, in any e-class. Only the first `matchesMax` matches are considered.
   */
  existingInstancesIn(root: ClassId, matchesMax: number): readonly Int32Array[] {
    const { instantiation: construction } = this.#code;
    if (construction === undefined) return [];
    this.search(matchesMax, root);
    this.filterByCondition();
    const { closure, symbols } = this.#egraph;
    const { data, width, count } = this.#table;
    const { steps } = construction;
    const end = count * width;
    lookUpInstances(steps, closure, symbols, this.#constants, data, width, 0, end);
    const known: Int32Array[] = [];
    for (let offset = 0; offset < end; offset += width) {
      if (steps.every(({ slot }) => at(data, offset + slot) >= 0)) {
        known.push(data.slice(offset, offset + width));
      }
    }
    this.clear();
    return known;
  }

  clear(): void {
    this.changes = 0;
    this.#table.clear();
    if (this.#customMatches.length > 0) this.#customMatches = [];
  }

  #instantiate({ steps, results }: Instantiation, row: number, application: number): void {
    const { closure, symbols } = this.#egraph;
    const { width, data, count } = this.#table;
    const offset = row * width;
    if (row % batchSize === 0) this.#isBatchLookedUp = this.changes < row / 2;
    if (row % batchSize === 0 && this.#isBatchLookedUp) {
      const end = Math.min(row + batchSize, count) * width;
      lookUpInstances(steps, closure, symbols, this.#constants, data, width, offset, end);
    }
    if (this.#isBatchLookedUp && this.#isAlreadyEqual(results, offset)) return;
    instantiate(steps, closure, symbols, this.#constants, data, offset);
    for (let index = 0; index < results.length; index++) {
      const left = at(data, offset + (this.#code.leftSlots[index] ?? 0));
      closure.unite(left, at(data, offset + (results[index] ?? 0)), application);
    }
  }

  /** Tests whether the looked-up results exist and already equal the left side. */
  #isAlreadyEqual(results: readonly number[], offset: number): boolean {
    const { store } = this.#egraph.closure;
    const { data } = this.#table;
    for (let index = 0; index < results.length; index++) {
      const result = data[offset + (results[index] ?? 0)] ?? 0;
      const left = data[offset + (this.#code.leftSlots[index] ?? 0)] ?? 0;
      if (result < 0 || store.find(left) !== store.find(result)) return false;
    }
    return true;
  }

  #applyCustom(apply: Applier<P>, row: number, application: number): void {
    const { root, substitution } = this.#matchAt(row);
    const result = apply(this.#egraph, substitution, root);
    if (result === null) return;
    const slot = this.#code.leftSlots[0];
    const left =
      slot === undefined ? root : classId(at(this.#table.data, row * this.#table.width + slot));
    this.#egraph.closure.unite(left, result, application);
  }

  #record(log: UnionLog, row: number): void {
    const { width, data } = this.#table;
    const application = log.recordApplication(this.#code.compiled, data, row * width, width);
    const customMatch = this.#customMatches[row];
    if (customMatch !== undefined) log.attachMatch(application, customMatch);
  }

  #matchAt(row: number): Match<P> {
    if (this.#code.search === undefined)
      return defined(this.#customMatches[row], 'rows are below the count');
    const offset = row * this.#table.width;
    return { root: this.#rootAt(offset), substitution: this.#substitutionAt(offset) };
  }

  #rootAt(offset: number): ClassId {
    return classId(at(this.#table.data, offset));
  }

  /** A view into the table, valid until the next search. */
  #substitutionAt(offset: number): Substitution<P> {
    const layout = this.#code.compiled.left?.layout ?? emptyLayout;
    return new RegisterSubstitution(this.#egraph, layout, this.#table.data, offset);
  }
}

function internConstants<P>({ symbols }: EGraph<P>, constants: readonly Constant<P>[]): Int32Array {
  const numbers = ints(constants.length);
  let position = 0;
  for (const constant of constants) {
    const op = symbols.op(constant.op);
    numbers[position++] = constant.kind === 'operator' ? op : symbols.symbol(op, constant.payload);
  }
  return numbers;
}

/** Looks up a ground pattern and fills the registers of its nodes. Returns -1 if it is absent. */
function resolveGround<P>(
  egraph: EGraph<P>,
  constants: Int32Array,
  pattern: CompiledPattern,
  registers: Int32Array,
): number {
  invariant(
    pattern.kind === 'node' && pattern.payload.kind === 'symbol',
    'a ground pattern has no variables',
  );
  const { children } = pattern;
  for (const child of children) {
    if (child.kind === 'rest' || resolveGround(egraph, constants, child, registers) < 0) return -1;
  }
  const buffer = egraph.closure.reserveArguments(children.length);
  let position = 0;
  for (const child of children)
    if (child.kind === 'node') buffer[position++] = at(registers, child.slot);
  const found = egraph.closure.probe(at(constants, pattern.payload.symbol), children.length);
  registers[pattern.slot] = found;
  return found;
}

function newestStamp(stamps: Int32Array, pattern: CompiledPattern, registers: Int32Array): number {
  if (pattern.kind === 'variable') return 0;
  const customMatch = stamps[at(registers, pattern.slot)] ?? 0;
  return pattern.children.reduce(
    (newest, child) =>
      child.kind === 'rest' ? newest : Math.max(newest, newestStamp(stamps, child, registers)),
    customMatch,
  );
}
