/**
 * Compiles the left side of a rule to JavaScript e-matching functions. A full search finds all
 * matches. A delta search finds the matches in which one given pattern node is new. Together, the
 * delta searches implement semi-naive evaluation, as in egglog (Zhang et al., "Better Together:
 * Unifying Datalog and Equality Saturation", PLDI 2023).
 */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../core/congruence-closure.ts';
import type { OpIndex } from '../core/op-index.ts';
import {
  type CompiledAtom,
  type CompiledLeft,
  type CompiledNode,
  type CompiledPattern,
  isGround,
} from './compiled-pattern.ts';
import type { MatchTable } from './match-table.ts';
import { type Delta, SearchWriter } from './search-writer.ts';

/**
 * The input of a search. `ground` holds the e-nodes of ground subpatterns, by register. Generated
 * code refers to these fields by name (see search-writer.ts).
 */
export type SearchInput = {
  /** The e-graph's ids for the rule's constants. */
  readonly constants: Int32Array;
  readonly closure: CongruenceClosure;
  readonly index: OpIndex;
  readonly ops: Int32Array;
  readonly payloadNumbers: Int32Array;
  readonly ground: Int32Array;
  /** Nodes with at least this timestamp are new. 0 means that all are. */
  readonly since: number;
  /** Replaces `since` for the root e-node of the first atom. */
  readonly rootSince: number;
  /** For a search within one e-class, its leader. */
  readonly root: number;
};

/** Adds matches to the table until `matchesMax` have been found. */
export type SearchFunction = (input: SearchInput, table: MatchTable, matchesMax: number) => void;

export type CompiledSearch = {
  readonly search: SearchFunction;
  /** The maximal ground subpatterns. There is no match unless all of them exist. */
  readonly grounds: readonly CompiledNode[];
};

/** The maximum number of atoms ordered at run time. Each order needs its own copy of the code. */
const choicesMax = 3;

/** Compiles a full search that starts from the root of the first atom. */
export function compileSearch(left: CompiledLeft): CompiledSearch {
  const writer = new SearchWriter();
  const [first, ...others] = left.atoms;
  if (first !== undefined) writer.atom(first);
  joinAll(writer, others, left);
  return { search: compile(writer), grounds: [...writer.grounds] };
}

/** Compiles a search for the matches whose root is a given e-class. */
export function compileSearchInClass(left: CompiledLeft): SearchFunction {
  const writer = new SearchWriter();
  const [first, ...others] = left.atoms;
  if (first !== undefined) writer.atomIn(first);
  joinAll(writer, others, left);
  return compile(writer);
}

/**
 * The registers whose timestamps determine whether a match is new. An e-class has the timestamp of
 * its leader.
 */
function changingSlots(left: CompiledLeft): readonly number[] {
  const variables = left.atoms.filter(({ pattern }) => pattern.kind === 'variable');
  return [...startsOf(left), ...variables].map((each) => ('slot' in each ? each.slot : each.root));
}

/** The nodes from which a search can start: all that are not ground, in pre-order. */
export function startsOf({ atoms }: CompiledLeft): readonly CompiledNode[] {
  return atoms.flatMap(({ pattern }) => nonGroundNodes(pattern));
}

/**
 * Compiles a search that starts from one pattern node, ascends to the root of its atom, descends
 * into the rest of that atom, and then joins the other atoms. It is fastest if the node's operator
 * is rare.
 */
export function compileSearchFrom(
  left: CompiledLeft,
  start: CompiledNode,
  delta?: Delta,
): SearchFunction {
  const writer = new SearchWriter(delta);
  const first = left.atoms.find(({ pattern }) => nonGroundNodes(pattern).includes(start));
  if (first !== undefined) writer.atomFrom(first, start);
  joinAll(
    writer,
    left.atoms.filter((atom) => atom !== first),
    left,
  );
  return compile(writer);
}

/**
 * Emits the join with the remaining atoms, starting with those that share a bound variable. Among
 * several, each partial match picks the one with the fewest candidates. A triangle query then takes
 * O(n^1.5) steps, whereas any fixed order can take n^2 (Ngo et al., "Worst-Case Optimal Join
 * Algorithms", PODS 2012).
 */
function joinAll(
  writer: SearchWriter,
  remaining: readonly CompiledAtom[],
  left: CompiledLeft,
): void {
  if (remaining.length === 0) {
    writer.row(left.layout.width, changingSlots(left));
    return;
  }
  const bind = (next: CompiledAtom): void => {
    writer.atom(next);
    joinAll(
      writer,
      remaining.filter((atom) => atom !== next),
      left,
    );
  };
  const joined = remaining.filter((atom) => writer.isJoined(atom));
  const single = joined.find(({ pattern }) => pattern.kind === 'variable' || isGround(pattern));
  if (single === undefined && joined.length > 1 && remaining.length <= choicesMax) {
    writer.choose(joined, bind);
  } else {
    const next = single ?? joined[0] ?? remaining[0];
    if (next !== undefined) bind(next);
  }
}

/**
 * Compiles the delta searches. Search i finds the matches in which node i is new and all earlier
 * nodes are old. Together they find each new match once, provided that no ground subpattern is new.
 * Returns `undefined` if an atom is a bare variable, which has no pattern node to test.
 */
export function compileDeltaSearches(left: CompiledLeft): readonly SearchFunction[] | undefined {
  if (left.atoms.some((atom) => atom.pattern.kind === 'variable')) return undefined;
  const nodes = startsOf(left);
  return nodes.map((fresh, index) => {
    const older = new Set(nodes.slice(0, index).map((node) => node.slot));
    return compileSearchFrom(left, fresh, { fresh, older });
  });
}

/** The non-ground nodes of a pattern, in pre-order. */
function nonGroundNodes(pattern: CompiledPattern): readonly CompiledNode[] {
  if (pattern.kind === 'variable' || isGround(pattern)) return [];
  const below = pattern.children.flatMap((child) =>
    child.kind === 'rest' ? [] : nonGroundNodes(child),
  );
  return [pattern, ...below];
}

/**
 * Compiled functions by source text. The text contains no operators, so patterns of the same shape
 * share a function and V8 has fewer to optimize.
 */
const functions = new Map<string, SearchFunction>();

function compile(writer: SearchWriter): SearchFunction {
  const code = writer.finish();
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
