/**
 * A syntactic test that saturation terminates: weak acyclicity (Fagin et al., "Data Exchange:
 * Semantics and Query Answering", ICDT 2003; for e-graphs, Suciu et al., "Semantic Foundations of
 * Equality Saturation", ICDT 2025).
 *
 * An e-graph is a database with one relation per operator. The positions of a relation are the
 * operator's children and its result. In the dependency graph, a rule has an edge from each
 * position where its left side binds an e-class to each position where its right side uses it. A
 * nested e-node on the right side can create a fresh e-class for each choice of children, so edges
 * into its result are special. If no cycle contains a special edge, only finitely many e-nodes can
 * arise.
 */

import { groupBy } from '../../base/collections.ts';
import { componentsByNode } from '../../base/graph.ts';
import { compareStrings, sorted } from '../../base/order.ts';
import type { Atom, NodePattern, Pattern } from '../match/pattern.ts';
import type { Rule } from '../rule.ts';

export type Termination =
  /** Saturation terminates on every e-graph, unless an analysis adds e-nodes. */
  | { readonly kind: 'terminates' }
  /** Saturation may need a limit: the named rules may create e-nodes indefinitely. */
  | { readonly kind: 'unknown'; readonly rules: readonly string[] };

/** An edge of the dependency graph. `isSpecial` marks one that creates a fresh e-class. */
type Edge = {
  readonly rule: string;
  readonly from: string;
  readonly to: string;
  readonly isSpecial: boolean;
};

/**
 * Tests rules for weak acyclicity. Rules with a custom searcher or applier cannot be analyzed, and
 * are always reported.
 */
export function terminationOf<P>(rules: readonly Rule<P>[]): Termination {
  const patterns = rules.flatMap((rule) => {
    const sides = atomsOf(rule);
    return [...(sides?.left ?? []), ...(sides?.right ?? [])].map(({ pattern }) => pattern);
  });
  const positions = new Positions(patterns.flatMap(nodesOf));
  const edges = rules.flatMap((rule) => edgesOf(rule, positions));
  const outgoing = groupBy(edges, ({ from }) => from);
  const nodes = new Set(edges.flatMap(({ from, to }) => [from, to]));
  const componentOf = componentsByNode([...nodes], (position) =>
    (outgoing.get(position) ?? []).map(({ to }) => to),
  );
  const specialInCycle = edges.filter(
    ({ from, to, isSpecial }) => isSpecial && componentOf.get(from) === componentOf.get(to),
  );
  const opaque = rules.filter((rule) => atomsOf(rule) === undefined);
  const names = new Set([
    ...specialInCycle.map(({ rule }) => rule),
    ...opaque.map(({ name }) => name),
  ]);
  if (names.size === 0) return { kind: 'terminates' };
  return { kind: 'unknown', rules: sorted(names, compareStrings) };
}

type Sides<P> = { readonly left: readonly Atom<P>[]; readonly right: readonly Atom<P>[] };

/** Both sides as multi-patterns, or `undefined` if either is a function. */
function atomsOf<P>({ left, right }: Rule<P>): Sides<P> | undefined {
  if (left.kind === 'search' || right.kind === 'apply') return undefined;
  const list = (side: typeof left | typeof right): readonly Atom<P>[] =>
    side.kind === 'pattern' ? [{ variable: '', pattern: side.pattern }] : side.atoms;
  return { left: list(left), right: list(right) };
}

class Positions {
  /** The result positions of all operators. An unconstrained variable may come from any of them. */
  readonly results: readonly string[];
  /** The operators matched with a rest variable. All their children share one position. */
  readonly #lists: ReadonlySet<string>;

  constructor(nodes: readonly NodePattern<unknown>[]) {
    const lists = nodes.filter(({ children }) => children.some((child) => child.kind === 'rest'));
    this.results = [...new Set(nodes.map(({ op }) => resultOf(op)))];
    this.#lists = new Set(lists.map(({ op }) => op));
  }

  childOf(op: string, position: number): string {
    return this.#lists.has(op) ? `${op} *` : `${op} ${position}`;
  }
}

function resultOf(op: string): string {
  return `${op} =`;
}

function nodesOf<P>(pattern: Pattern<P>): readonly NodePattern<P>[] {
  if (pattern.kind === 'variable') return [];
  const below = pattern.children.flatMap((child) => (child.kind === 'rest' ? [] : nodesOf(child)));
  return [pattern, ...below];
}

function edgesOf<P>(rule: Rule<P>, positions: Positions): readonly Edge[] {
  const sides = atomsOf(rule);
  if (sides === undefined) return [];
  const sources = new Map<string, string[]>();
  const bind = (name: string, found: readonly string[]): void => {
    sources.set(name, [...(sources.get(name) ?? []), ...found]);
  };
  for (const { variable, pattern } of sides.left) {
    bind(variable, pattern.kind === 'node' ? [resultOf(pattern.op)] : positions.results);
    if (pattern.kind === 'variable') bind(pattern.name, positions.results);
    for (const { op, children } of nodesOf(pattern)) {
      for (const [position, child] of children.entries()) {
        if (child.kind !== 'node') bind(child.name, [positions.childOf(op, position)]);
      }
    }
  }
  const edges: Edge[] = [];
  const addEdges = (from: readonly string[], to: string, isSpecial: boolean): void => {
    for (const each of from) edges.push({ rule: rule.name, from: each, to, isSpecial });
  };
  /** Adds the edges into an e-node of the right side. Returns the positions that it depends on. */
  const visit = ({ op, children }: NodePattern<P>, isNew: boolean): readonly string[] => {
    const depends = children.flatMap((child, position) => {
      const isNode = child.kind === 'node';
      const below = isNode ? visit(child, true) : (sources.get(child.name) ?? []);
      addEdges(isNode ? [resultOf(child.op)] : below, positions.childOf(op, position), false);
      return below;
    });
    if (isNew) addEdges(depends, resultOf(op), true);
    return depends;
  };
  for (const { variable, pattern } of sides.right) {
    if (pattern.kind === 'variable') continue;
    addEdges(sources.get(variable) ?? [], resultOf(pattern.op), false);
    visit(pattern, false);
  }
  return edges;
}
