/**
 * Whether saturation must end, told from the rules alone. An e-graph is a database with a relation for
 * each operator, from children to class, and a rule adds rows, some with a new class. Where the rules
 * are weakly acyclic (Fagin et al., "Data exchange", ICDT 2003; for e-graphs Suciu et al., ICDT 2025),
 * only finitely many rows can arise.
 *
 * The places of that database are the children and the result of each operator. A rule carries classes
 * from the places where its left side has them to those where its right side puts them. An e-node it
 * makes is new, and there is a different one for each choice of children: a cycle of places through the
 * result of such an e-node can make new ones for ever.
 */
import { componentsByNode } from '../../base/graph.ts';
import { compareStrings, groupBy, sorted } from '../../base/order.ts';
import type { Atom, NodePattern, Pattern } from '../match/pattern.ts';
import type { Rule } from '../rule.ts';

export type Termination =
  /** Every run ends, whatever the terms, unless an analysis makes e-nodes of its own. */
  | { readonly kind: 'terminates' }
  /** Runs may need a limit; each of these rules, by name, can make new e-nodes for ever. */
  | { readonly kind: 'unknown'; readonly rules: readonly string[] };

type Flow = {
  readonly rule: string;
  readonly from: string;
  readonly to: string;
  readonly makesNew: boolean;
};

/** Rules with a searcher or an applier of the host's may do anything, and are always named. */
export function terminationOf<P>(rules: readonly Rule<P>[]): Termination {
  const patterns = rules.flatMap((rule) => {
    const sides = atomsOf(rule);
    return [...(sides?.left ?? []), ...(sides?.right ?? [])].map(({ pattern }) => pattern);
  });
  const places = new Places(patterns.flatMap(nodesOf));
  const flows = rules.flatMap((rule) => flowsOf(rule, places));
  const leaving = groupBy(flows, ({ from }) => from);
  const nodes = new Set(flows.flatMap(({ from, to }) => [from, to]));
  const componentOf = componentsByNode([...nodes], (place) =>
    (leaving.get(place) ?? []).map(({ to }) => to),
  );
  const endless = flows.filter(
    ({ from, to, makesNew }) => makesNew && componentOf.get(from) === componentOf.get(to),
  );
  const opaque = rules.filter((rule) => atomsOf(rule) === undefined);
  const names = new Set([...endless.map(({ rule }) => rule), ...opaque.map(({ name }) => name)]);
  if (names.size === 0) return { kind: 'terminates' };
  return { kind: 'unknown', rules: sorted(names, compareStrings) };
}

type Sides<P> = { readonly left: readonly Atom<P>[]; readonly right: readonly Atom<P>[] };

/** Both sides as multi-patterns; `undefined` if one is a function. */
function atomsOf<P>({ left, right }: Rule<P>): Sides<P> | undefined {
  if (left.kind === 'search' || right.kind === 'apply') return undefined;
  const list = (side: typeof left | typeof right): readonly Atom<P>[] =>
    side.kind === 'pattern' ? [{ variable: '', pattern: side.pattern }] : side.atoms;
  return { left: list(left), right: list(right) };
}

class Places {
  /** Where a class without a pattern may come from: the result of any operator of the rules. */
  readonly results: readonly string[];
  /** Operators whose children a rest stands for: their children are one place. */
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

function flowsOf<P>(rule: Rule<P>, places: Places): readonly Flow[] {
  const sides = atomsOf(rule);
  if (sides === undefined) return [];
  const sources = new Map<string, string[]>();
  const bind = (name: string, found: readonly string[]): void => {
    sources.set(name, [...(sources.get(name) ?? []), ...found]);
  };
  for (const { variable, pattern } of sides.left) {
    bind(variable, pattern.kind === 'node' ? [resultOf(pattern.op)] : places.results);
    if (pattern.kind === 'variable') bind(pattern.name, places.results);
    for (const { op, children } of nodesOf(pattern)) {
      for (const [position, child] of children.entries()) {
        if (child.kind !== 'node') bind(child.name, [places.childOf(op, position)]);
      }
    }
  }
  const flows: Flow[] = [];
  const flow = (from: readonly string[], to: string, makesNew: boolean): void => {
    for (const each of from) flows.push({ rule: rule.name, from: each, to, makesNew });
  };
  /** Adds the flows into a made e-node; returns the places of all classes that it depends on. */
  const make = ({ op, children }: NodePattern<P>, isNew: boolean): readonly string[] => {
    const depends = children.flatMap((child, position) => {
      const isNode = child.kind === 'node';
      const below = isNode ? make(child, true) : (sources.get(child.name) ?? []);
      flow(isNode ? [resultOf(child.op)] : below, places.childOf(op, position), false);
      return below;
    });
    if (isNew) flow(depends, resultOf(op), true);
    return depends;
  };
  for (const { variable, pattern } of sides.right) {
    if (pattern.kind === 'variable') continue;
    flow(sources.get(variable) ?? [], resultOf(pattern.op), false);
    make(pattern, false);
  }
  return flows;
}
