/**
 * Compiles the left-hand side of a rule to JavaScript functions: one that finds all matches, and for
 * each node of the pattern one that finds the matches in which that node is new (seminaive evaluation,
 * as in Zhang et al., "Better Together: Unifying Datalog and Equality Saturation", PLDI 2023).
 */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../congruence-closure.ts';
import type { OpIndex } from '../op-index.ts';
import {
  type CompiledAtom,
  type CompiledLeft,
  type CompiledNode,
  type CompiledPattern,
  isGround,
} from './compiled-pattern.ts';
import type { MatchTable } from './match-table.ts';
import { type Delta, SearchWriter } from './search-writer.ts';

/** What a search reads; `ground` holds the e-nodes of ground parts at their slots. */
export type SearchInput = {
  /** The numbers that the e-graph has for the rule's constants. */
  readonly constants: Int32Array;
  readonly closure: CongruenceClosure;
  readonly index: OpIndex;
  readonly ops: Int32Array;
  readonly payloadNumbers: Int32Array;
  readonly ground: Int32Array;
  /** Nodes with this stamp or a later one are new; for searches of new matches. */
  readonly since: number;
  /** The same for the root of the first atom. */
  readonly rootSince: number;
  /** The leader of the class that the first atom's root must be; for searches of a class. */
  readonly root: number;
};

/** Adds matches to the table until it has `matchesMax`. */
export type SearchFunction = (input: SearchInput, table: MatchTable, matchesMax: number) => void;

export type CompiledSearch = {
  readonly search: SearchFunction;
  /** The largest ground parts: without an e-node for each there is no match. */
  readonly grounds: readonly CompiledNode[];
};

/** Atoms among which partial matches choose; each order of them is code of its own. */
const choicesMax = 3;

/** Finds all matches from the first atom as written. */
export function compileSearch(left: CompiledLeft): CompiledSearch {
  const writer = new SearchWriter();
  const [first, ...others] = left.atoms;
  if (first !== undefined) writer.atom(first);
  joinAll(writer, others, left);
  return { search: compile(writer), grounds: [...writer.grounds] };
}

/** Finds the matches whose root is a given class. */
export function compileSearchInClass(left: CompiledLeft): SearchFunction {
  const writer = new SearchWriter();
  const [first, ...others] = left.atoms;
  if (first !== undefined) writer.atomIn(first);
  joinAll(writer, others, left);
  return compile(writer);
}

/** Registers whose stamps tell whether a match is new: a class has a stamp of its own as its leader. */
function changingSlots(left: CompiledLeft): readonly number[] {
  const variables = left.atoms.filter(({ pattern }) => pattern.kind === 'variable');
  return [...startsOf(left), ...variables].map((each) => ('slot' in each ? each.slot : each.root));
}

/** Where a search may start: every node that isn't ground, as written. */
export function startsOf({ atoms }: CompiledLeft): readonly CompiledNode[] {
  return atoms.flatMap(({ pattern }) => openNodes(pattern));
}

/**
 * Finds all matches from the e-nodes of one node of the pattern: up to the root of its atom, down to
 * the rest of it, then the other atoms. Best where that node's operator is rare.
 */
export function compileSearchFrom(
  left: CompiledLeft,
  start: CompiledNode,
  delta?: Delta,
): SearchFunction {
  const writer = new SearchWriter(delta);
  const first = left.atoms.find(({ pattern }) => openNodes(pattern).includes(start));
  if (first !== undefined) writer.atomFrom(first, start);
  joinAll(
    writer,
    left.atoms.filter((atom) => atom !== first),
    left,
  );
  return compile(writer);
}

/**
 * Joins the other atoms to what is bound, those first that share a class with it. Of several, each partial
 * match takes the one with the fewest candidates. That makes a join of three relations in a triangle take
 * no more than n^1.5 steps, where any fixed order can take n^2 (Ngo et al., "Worst-case optimal join
 * algorithms", PODS 2012).
 */
function joinAll(writer: SearchWriter, waiting: readonly CompiledAtom[], left: CompiledLeft): void {
  if (waiting.length === 0) {
    writer.row(left.layout.width, changingSlots(left));
    return;
  }
  const bind = (next: CompiledAtom): void => {
    writer.atom(next);
    joinAll(
      writer,
      waiting.filter((atom) => atom !== next),
      left,
    );
  };
  const joined = waiting.filter((atom) => writer.isJoined(atom));
  const single = joined.find(({ pattern }) => pattern.kind === 'variable' || isGround(pattern));
  if (single === undefined && joined.length > 1 && waiting.length <= choicesMax) {
    writer.choose(joined, bind);
  } else {
    const next = single ?? joined[0] ?? waiting[0];
    if (next !== undefined) bind(next);
  }
}

/**
 * Together these find each match with a new e-node once, provided that no ground part is new: function
 * i those in which node i is new and the nodes before it aren't. `undefined` for a pattern that is a mere
 * variable, which e-nodes' stamps say nothing about.
 */
export function compileNewSearches(left: CompiledLeft): readonly SearchFunction[] | undefined {
  if (left.atoms.some((atom) => atom.pattern.kind === 'variable')) return undefined;
  const nodes = startsOf(left);
  return nodes.map((fresh, index) => {
    const older = new Set(nodes.slice(0, index).map((node) => node.slot));
    return compileSearchFrom(left, fresh, { fresh, older });
  });
}

/** The nodes of a pattern that aren't ground, parents first. */
function openNodes(pattern: CompiledPattern): readonly CompiledNode[] {
  if (pattern.kind === 'variable' || isGround(pattern)) return [];
  const below = pattern.children.flatMap((child) =>
    child.kind === 'rest' ? [] : openNodes(child),
  );
  return [pattern, ...below];
}

/**
 * By their code. Operators are no part of it, so patterns of one shape share a function, and the engine has
 * fewer to optimize.
 */
const functions = new Map<string, SearchFunction>();

function compile(writer: SearchWriter): SearchFunction {
  const code = writer.finish();
  const known = functions.get(code);
  if (known !== undefined) return known;
  const made: unknown = new Function('input', 'table', 'matchesMax', code);
  invariant(isSearchFunction(made), 'the constructor Function makes functions');
  functions.set(code, made);
  return made;
}

function isSearchFunction(made: unknown): made is SearchFunction {
  return typeof made === 'function';
}
