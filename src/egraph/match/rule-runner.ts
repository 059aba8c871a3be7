/** One rule made ready for one e-graph: searches, keeps what the condition accepts, applies. */
import { defined, invariant } from '../../base/assert.ts';
import { noApplication } from '../congruence-closure.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId } from '../ids.ts';
import { at, ints, noInts } from '../ints.ts';
import type { OpIndex } from '../op-index.ts';
import type { Applier, Match, Rule } from '../rule.ts';
import type { UnionLog } from '../union-log.ts';
import type { CompiledNode, CompiledPattern, Constant, Layout } from './compiled-pattern.ts';
import { type Construction, construct, lookUp } from './construction.ts';
import { genericJoin } from './generic-join.ts';
import { MatchTable } from './match-table.ts';
import { RegisterSubstitution } from './register-substitution.ts';
import { type JoinMethod, paysToJoin } from './relational-query.ts';
import { codeOf, type RuleCode } from './rule-code.ts';
import type { SearchFunction, SearchInput } from './search-code.ts';
import type { Substitution } from './substitution.ts';

/** A search starts elsewhere than written only where it has this many times fewer e-nodes to look at. */
const rareness = 4;

/** Matches whose results are looked up together. For fewer the code isn't worth being optimized. */
const blockSize = 1 << 16;

const emptyLayout: Layout = { variables: new Map(), width: 0 };

export class RuleRunner<P> {
  readonly rule: Rule<P>;
  /** Matches without an e-node of this stamp or later were acted on before; none were while it is 0. */
  since = 0;
  /** Matches at hand that changed the e-graph. */
  changes = 0;
  readonly #egraph: EGraph<P>;
  readonly #code: RuleCode<P>;
  /** The numbers that the e-graph has for the rule's constants. */
  readonly #constants: Int32Array;
  #newSearches: readonly SearchFunction[] | undefined;
  readonly #join: JoinMethod;
  readonly #table: MatchTable;
  /** Otherwise a condition or an applier may answer differently though nothing of the match changed. */
  readonly #asksMatchOnly: boolean;
  /** That the class of the matched e-node is another or has other facts makes no difference. */
  readonly #isAboutParts: boolean;
  /** Whether the results of the block at hand were looked up, which pays where most are there already. */
  #looksAhead = false;
  /** Of a searcher of the host's own; the table is used otherwise. */
  #found: readonly Match<P>[] = [];

  constructor(egraph: EGraph<P>, rule: Rule<P>, join: JoinMethod = 'estimated') {
    this.#join = join;
    const code = codeOf(rule);
    const { when, right, reads } = rule;
    this.rule = rule;
    this.#egraph = egraph;
    this.#code = code;
    this.#constants = numbersOf(egraph, code.constants);
    this.#asksMatchOnly = reads === 'match' || (when === undefined && right.kind !== 'apply');
    this.#isAboutParts = when === undefined && right.kind === 'pattern';
    const width = code.compiled.left?.layout.width ?? 0;
    this.#table = new MatchTable(width + (code.construction?.steps.length ?? 0));
  }

  /** Number of matches to act on. */
  get count(): number {
    return this.#code.search === undefined ? this.#found.length : this.#table.count;
  }

  /**
   * Searches the rebuilt e-graph, or one class of it, for at most `matchesMax` matches, and returns how many it
   * found. Those that were acted on before count, but aren't kept: acting on them again would change nothing.
   */
  search(matchesMax: number, root?: ClassId): number {
    const { left } = this.rule;
    this.clear();
    const index = this.#egraph.searchIndex();
    if (left.kind === 'search') {
      this.#found = left.search(this.#egraph, matchesMax).slice(0, matchesMax);
      return this.#found.length;
    }
    const { search } = this.#code;
    if (search === undefined) return 0;
    const searchOfAll = this.#searchOfAll(index, search.search);
    if (searchOfAll === undefined) return 0;
    const { closure, symbols } = this.#egraph;
    const { store } = closure;
    const ground = search.grounds.length === 0 ? noInts : ints(this.#table.width);
    let groundStamp = 0;
    for (const part of search.grounds) {
      if (resolveGround(this.#egraph, this.#constants, part, ground) < 0) return 0;
      groundStamp = Math.max(groundStamp, newestStamp(store.stamps, part, ground));
    }
    const isAllNew = Math.max(groundStamp, store.removedAt) >= this.since;
    const since = isAllNew || !this.#asksMatchOnly ? 0 : this.since;
    const input: SearchInput = {
      constants: this.#constants,
      closure,
      index,
      ops: symbols.ops.data,
      payloadNumbers: symbols.payloadNumbers.data,
      ground,
      since,
      rootSince: since > 0 && this.#isAboutParts ? since + 1 : since,
      root: root === undefined ? -1 : this.#egraph.find(root),
    };
    if (root === undefined) this.#searchAll(input, searchOfAll, matchesMax);
    else this.#code.searchInClass?.(input, this.#table, matchesMax);
    return this.#table.found;
  }

  #searchAll(input: SearchInput, searchOfAll: SearchFunction, matchesMax: number): void {
    const table = this.#table;
    const news = input.since === 0 ? undefined : this.#newSearches;
    const query = this.#join === 'backtracking' ? undefined : this.#code.query;
    if (query !== undefined && (this.#join === 'generic' || paysToJoin(query, input))) {
      genericJoin(query, input, news === undefined ? 'all' : 'new', table, matchesMax);
    } else if (news === undefined) {
      searchOfAll(input, table, matchesMax);
    } else {
      for (const each of news) if (table.found < matchesMax) each(input, table, matchesMax);
    }
  }

  /**
   * The search that starts from the rarest operator of the left side, if that has far fewer e-nodes than
   * the one where the search as written starts; `undefined` if an operator has none, so that nothing matches.
   */
  #searchOfAll(index: OpIndex, asWritten: SearchFunction): SearchFunction | undefined {
    let rarest: CompiledNode | undefined;
    let least = 0;
    let written = 0;
    for (const start of this.#code.starts) {
      const size = index.countOf(at(this.#constants, start.op));
      if (size === 0) return undefined;
      if (rarest === undefined) written = size;
      if (rarest !== undefined && size >= least) continue;
      rarest = start;
      least = size;
    }
    if (rarest === undefined || least * rareness > written) return asWritten;
    return this.#code.searchFrom(rarest);
  }

  /** Searches from what is new, where that finds all matches to act on. */
  searchNewOnly(): void {
    if (this.#asksMatchOnly) this.#newSearches = this.#code.newSearches;
  }

  /** Drops the matches that the rule's condition rejects. */
  keepAccepted(): void {
    const { when } = this.rule;
    if (when === undefined || this.count === 0) return;
    this.#found = this.#found.filter(({ root, substitution }) =>
      when(this.#egraph, substitution, root),
    );
    this.#table.filter((offset) =>
      when(this.#egraph, this.#substitutionAt(offset), this.#rootAt(offset)),
    );
  }

  /** All matches at hand, read out. */
  matches(): readonly Match<P>[] {
    if (this.#code.search === undefined) return this.#found;
    // The table is used again by the next search.
    const registers = this.#table.data.slice(0, this.#table.count * this.#table.width);
    const layout = this.#code.compiled.left?.layout ?? emptyLayout;
    return Array.from({ length: this.#table.count }, (_, row) => {
      const offset = row * this.#table.width;
      const substitution = new RegisterSubstitution(this.#egraph, layout, registers, offset);
      return { root: this.#rootAt(offset), substitution };
    });
  }

  /** Applies the matches at hand; false if it stopped because there are more than `nodesMax` e-nodes. */
  apply(nodesMax: number): boolean {
    const egraph = this.#egraph;
    const { closure, log } = egraph;
    const { right } = this.rule;
    const { construction } = this.#code;
    for (let row = 0, { count } = this; row < count; row++) {
      const before = closure.version;
      const application = log?.applicationCount ?? 0;
      closure.application = application;
      if (construction !== undefined) this.#construct(construction, row, application);
      else if (right.kind === 'apply') this.#applyOwn(right.apply, row, application);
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
   * Of the first `matchesMax` matches in a class, the registers of those for which all that the right side
   * makes is there already, if not equal yet.
   */
  knownIn(root: ClassId, matchesMax: number): readonly Int32Array[] {
    const { construction } = this.#code;
    if (construction === undefined) return [];
    this.search(matchesMax, root);
    this.keepAccepted();
    const { closure, symbols } = this.#egraph;
    const { data, width, count } = this.#table;
    const { steps } = construction;
    const end = count * width;
    lookUp(steps, closure, symbols, this.#constants, data, width, 0, end);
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
    if (this.#found.length > 0) this.#found = [];
  }

  #construct({ steps, results }: Construction, row: number, application: number): void {
    const { closure, symbols } = this.#egraph;
    const { width, data, count } = this.#table;
    const offset = row * width;
    if (row % blockSize === 0) this.#looksAhead = this.changes < row / 2;
    if (row % blockSize === 0 && this.#looksAhead) {
      const end = Math.min(row + blockSize, count) * width;
      lookUp(steps, closure, symbols, this.#constants, data, width, offset, end);
    }
    if (this.#looksAhead && this.#isKnown(results, offset)) return;
    construct(steps, closure, symbols, this.#constants, data, offset);
    for (let index = 0; index < results.length; index++) {
      const left = at(data, offset + (this.#code.leftSlots[index] ?? 0));
      closure.unite(left, at(data, offset + (results[index] ?? 0)), application);
    }
  }

  /** Whether the results that were looked up are there, and equal to the left side. */
  #isKnown(results: readonly number[], offset: number): boolean {
    const { store } = this.#egraph.closure;
    const { data } = this.#table;
    for (let index = 0; index < results.length; index++) {
      const result = data[offset + (results[index] ?? 0)] ?? 0;
      const left = data[offset + (this.#code.leftSlots[index] ?? 0)] ?? 0;
      if (result < 0 || store.find(left) !== store.find(result)) return false;
    }
    return true;
  }

  #applyOwn(apply: Applier<P>, row: number, application: number): void {
    const { root, substitution } = this.#matchAt(row);
    const result = apply(this.#egraph, substitution, root);
    if (result === null) return;
    const slot = this.#code.leftSlots[0];
    const left =
      slot === undefined ? root : classId(at(this.#table.data, row * this.#table.width + slot));
    this.#egraph.closure.unite(left, result, application);
  }

  #record(log: UnionLog<P>, row: number): void {
    const { width, data } = this.#table;
    const application = log.recordApplication(this.#code.compiled, data, row * width, width);
    const own = this.#found[row];
    if (own !== undefined) log.attachMatch(application, own);
  }

  #matchAt(row: number): Match<P> {
    if (this.#code.search === undefined)
      return defined(this.#found[row], 'rows are below the count');
    const offset = row * this.#table.width;
    return { root: this.#rootAt(offset), substitution: this.#substitutionAt(offset) };
  }

  #rootAt(offset: number): ClassId {
    return classId(at(this.#table.data, offset));
  }

  /** A match read in place: gone with the next search. */
  #substitutionAt(offset: number): Substitution<P> {
    const layout = this.#code.compiled.left?.layout ?? emptyLayout;
    return new RegisterSubstitution(this.#egraph, layout, this.#table.data, offset);
  }
}

function numbersOf<P>({ symbols }: EGraph<P>, constants: readonly Constant<P>[]): Int32Array {
  const numbers = ints(constants.length);
  let position = 0;
  for (const constant of constants) {
    const op = symbols.op(constant.op);
    numbers[position++] = constant.kind === 'operator' ? op : symbols.symbol(op, constant.payload);
  }
  return numbers;
}

/** Looks up a ground pattern and all its parts; -1 if one is missing. */
function resolveGround<P>(
  egraph: EGraph<P>,
  constants: Int32Array,
  pattern: CompiledPattern,
  registers: Int32Array,
): number {
  invariant(
    pattern.kind === 'node' && pattern.payload.kind === 'symbol',
    'ground has no variables',
  );
  const { children } = pattern;
  for (const child of children) {
    if (child.kind === 'rest' || resolveGround(egraph, constants, child, registers) < 0) return -1;
  }
  const room = egraph.closure.reserveArguments(children.length);
  let position = 0;
  for (const child of children)
    if (child.kind === 'node') room[position++] = at(registers, child.slot);
  const found = egraph.closure.probe(at(constants, pattern.payload.symbol), children.length);
  registers[pattern.slot] = found;
  return found;
}

function newestStamp(stamps: Int32Array, pattern: CompiledPattern, registers: Int32Array): number {
  if (pattern.kind === 'variable') return 0;
  const own = stamps[at(registers, pattern.slot)] ?? 0;
  return pattern.children.reduce(
    (newest, child) =>
      child.kind === 'rest' ? newest : Math.max(newest, newestStamp(stamps, child, registers)),
    own,
  );
}
