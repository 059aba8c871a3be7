/** Compiles the left side of a rule to JavaScript e-matching functions. */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../core/congruence-closure.ts';
import type { OpIndex } from '../core/op-index.ts';
import { type CompiledNode, type CompiledPattern, isGround } from './compiled-pattern.ts';
import type { MatchTable } from './match-table.ts';
import { SearchWriter } from './search-writer.ts';

/** The input of a search. Generated code refers to these fields by name (see search-writer.ts). */
export type SearchInput = {
  /** The e-graph's ids for the rule's constants. */
  readonly constants: Int32Array;
  readonly closure: CongruenceClosure;
  readonly index: OpIndex;
  readonly ops: Int32Array;
  readonly payloadNumbers: Int32Array;
  /** The e-nodes of ground subpatterns, by register. */
  readonly ground: Int32Array;
  /** For a search within one e-class, its leader. */
  readonly root: number;
};

/** Fills an empty table with up to `matchesMax` matches. */
export type SearchFunction = (input: SearchInput, table: MatchTable, matchesMax: number) => void;

/**
 * Where a search starts: in the e-class `input.root`, in every e-class, or at every e-node with the
 * operator of one pattern node. The last is fastest if that operator is rare.
 */
export type SearchStart = 'one class' | 'all classes' | CompiledNode;

/** The searches for one left side. Each is compiled on first use. */
export class Searches {
  /** The nodes from which a search can start: all that are not ground, in pre-order. */
  readonly starts: readonly CompiledNode[];
  /** The maximal ground subpatterns. There is no match unless all of them exist. */
  readonly grounds: readonly CompiledNode[];
  readonly #left: CompiledPattern;
  readonly #matchWidth: number;
  readonly #compiled = new Map<SearchStart, SearchFunction>();

  constructor(left: CompiledPattern, matchWidth: number) {
    this.starts = nonGroundNodes(left);
    this.grounds = maximalGroundNodes(left);
    this.#left = left;
    this.#matchWidth = matchWidth;
  }

  from(start: SearchStart): SearchFunction {
    const known = this.#compiled.get(start);
    if (known !== undefined) return known;
    const writer = new SearchWriter();
    if (start === 'one class') writer.matchInClass(this.#left);
    else if (start === 'all classes') writer.matchInAllClasses(this.#left);
    else writer.matchFrom(this.#left, start);
    const search = functionOf(writer.finish(this.#matchWidth));
    this.#compiled.set(start, search);
    return search;
  }
}

function nonGroundNodes(pattern: CompiledPattern): readonly CompiledNode[] {
  if (pattern.kind === 'variable' || isGround(pattern)) return [];
  return [pattern, ...pattern.children.flatMap(nonGroundNodes)];
}

function maximalGroundNodes(pattern: CompiledPattern): readonly CompiledNode[] {
  if (pattern.kind === 'variable') return [];
  return isGround(pattern) ? [pattern] : pattern.children.flatMap(maximalGroundNodes);
}

/**
 * Compiled functions by source text. The text contains no operators, so patterns of the same shape
 * share a function and V8 has fewer to optimize.
 */
const functions = new Map<string, SearchFunction>();

function functionOf(code: string): SearchFunction {
  const known = functions.get(code);
  if (known !== undefined) return known;
  const compiled: unknown = new Function('input', 'table', 'matchesMax', code);
  invariant(isSearchFunction(compiled), '`new Function` returns a function');
  functions.set(code, compiled);
  return compiled;
}

function isSearchFunction(compiled: unknown): compiled is SearchFunction {
  return typeof compiled === 'function';
}
