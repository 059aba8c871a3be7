/**
 * Runs one rule on one e-graph: searches, filters the matches by the condition, and applies them.
 */
import { invariant } from '../../base/assert.ts';
import type { OpIndex } from '../core/op-index.ts';
import type { EGraph } from '../egraph.ts';
import { type ClassId, classId } from '../ids.ts';
import type { Rule } from '../rule.ts';
import { at, ints } from '../typed-arrays.ts';
import {
  type CompiledNode,
  type CompiledRule,
  type Constant,
  compileRule,
  rootSlot,
} from './compiled-pattern.ts';
import { Instantiator } from './instantiate.ts';
import { MatchTable } from './match-table.ts';
import { Searches, type SearchInput, type SearchStart } from './search-code.ts';
import { RegisterSubstitution, type Substitution } from './substitution.ts';

export type Match<P> = { readonly root: ClassId; readonly substitution: Substitution<P> };

/** A search starts from an inner node only if its operator is this many times rarer. */
const rarityFactor = 4;

export class RuleRunner<P> {
  readonly rule: Rule<P>;
  /** The number of current matches that changed the e-graph. */
  changes = 0;
  readonly #compiled: CompiledRule<P>;
  readonly #egraph: EGraph<P>;
  readonly #searches: Searches;
  /** The e-graph's ids for the rule's constants. */
  readonly #constants: Int32Array;
  readonly #table: MatchTable;
  /** The ground subpatterns of the left side, and the registers that their e-nodes are put in. */
  readonly #grounds: readonly Instantiator<P>[];
  readonly #groundRegisters: Int32Array;
  /** `undefined` if the right side is a function. */
  readonly #right: Instantiator<P> | undefined;

  /** Throws if the rule is malformed. */
  constructor(egraph: EGraph<P>, rule: Rule<P>) {
    const { compiled, searches } = codeOf(rule);
    const constants = internConstants(egraph, compiled.constants);
    this.rule = rule;
    this.#compiled = compiled;
    this.#egraph = egraph;
    this.#searches = searches;
    this.#constants = constants;
    this.#table = new MatchTable(compiled.width);
    this.#grounds = searches.grounds.map((ground) => new Instantiator(egraph, constants, ground));
    this.#groundRegisters = ints(compiled.matchWidth);
    this.#right = compiled.right && new Instantiator(egraph, constants, compiled.right);
  }

  /**
   * Searches the rebuilt e-graph, or only the e-class `root`, and returns the number of matches, at
   * most `matchesMax`.
   */
  search(matchesMax: number, root?: ClassId): number {
    this.clear();
    const index = this.#egraph.searchIndex();
    if (!this.#grounds.every((ground) => ground.lookUp(this.#groundRegisters, 0))) return 0;
    const { closure, symbols } = this.#egraph;
    const input: SearchInput = {
      constants: this.#constants,
      closure,
      index,
      ops: symbols.ops.data,
      payloadNumbers: symbols.payloadNumbers.data,
      ground: this.#groundRegisters,
      root: root === undefined ? -1 : this.#egraph.find(root),
    };
    const start = root === undefined ? this.#chooseStart(index) : 'one class';
    const search = this.#searches.from(start);
    search(input, this.#table, matchesMax);
    return this.#table.count;
  }

  /** Chooses the node with the rarest operator, if that is much rarer than the root's. */
  #chooseStart(index: OpIndex): SearchStart {
    const { starts } = this.#searches;
    const [root] = starts;
    if (root === undefined) return 'all classes';
    const countOf = (node: CompiledNode): number => index.countOf(at(this.#constants, node.op));
    let rarest = root;
    for (const start of starts) if (countOf(start) < countOf(rarest)) rarest = start;
    return countOf(rarest) * rarityFactor > countOf(root) ? root : rarest;
  }

  /** Drops the matches that the rule's condition rejects. */
  filterByCondition(): void {
    const { when } = this.rule;
    if (when === undefined) return;
    this.#table.filter((offset) => {
      const { root, substitution } = this.#matchAt(offset);
      return when(this.#egraph, substitution, root);
    });
  }

  /** Returns the current matches. They are valid until the next search. */
  matches(): readonly Match<P>[] {
    const { count, width } = this.#table;
    return Array.from({ length: count }, (_, row) => this.#matchAt(row * width));
  }

  /** Applies the current matches. Returns false if it stopped above `nodesMax` e-nodes. */
  apply(nodesMax: number): boolean {
    const egraph = this.#egraph;
    const { closure } = egraph;
    const { data, count, width } = this.#table;
    for (let offset = 0; offset < count * width; offset += width) {
      const before = closure.version;
      const result = this.#addRightSide(offset);
      if (result !== null) closure.unite(at(data, offset + rootSlot), result);
      if (closure.version !== before) this.changes++;
      if (egraph.nodeCount > nodesMax) return false;
    }
    return true;
  }

  clear(): void {
    this.changes = 0;
    this.#table.count = 0;
  }

  /** Adds the right side for the match at `offset`. Returns null if an applier skips the match. */
  #addRightSide(offset: number): number | null {
    const { right } = this.rule;
    if (typeof right === 'function') {
      const { root, substitution } = this.#matchAt(offset);
      return right(this.#egraph, substitution, root);
    }
    invariant(this.#right !== undefined, 'a right side is a function or a pattern');
    return this.#right.add(this.#table.data, offset);
  }

  #matchAt(offset: number): Match<P> {
    const { data } = this.#table;
    const { symbols } = this.#egraph;
    return {
      root: classId(at(data, offset + rootSlot)),
      substitution: new RegisterSubstitution(symbols, this.#compiled.variables, data, offset),
    };
  }
}

/** The part of a runner that is independent of the e-graph. */
type RuleCode<P> = { readonly compiled: CompiledRule<P>; readonly searches: Searches };

/** Compiled code by rule. The map is weak, so the code is garbage-collected with its rule. */
const codes = new WeakMap<object, unknown>();

function codeOf<P>(rule: Rule<P>): RuleCode<P> {
  // The cast is safe because only this function fills the map.
  const known = codes.get(rule) as RuleCode<P> | undefined;
  if (known !== undefined) return known;
  const compiled = compileRule(rule);
  const code = { compiled, searches: new Searches(compiled.left, compiled.matchWidth) };
  codes.set(rule, code);
  return code;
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
