/** A naive e-matcher that tries every assignment of e-nodes to patterns, as a test oracle. */
import { at } from '../../../src/base/assert.ts';
import type { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';
import type { NodePattern, Pattern } from '../../../src/egraph/match/pattern.ts';

/** The e-class or the payload of each variable. */
export type Bindings = ReadonlyMap<string, number>;

/** Returns the bindings of each match in an e-class that extends `bindings`. */
export function naiveMatches(
  egraph: EGraph<number>,
  pattern: Pattern<number>,
  id: ClassId,
  bindings: Bindings = new Map(),
): readonly Bindings[] {
  if (pattern.kind === 'variable') return bind(bindings, pattern.name, id);
  return egraph.nodesOf(id).flatMap((member) => matchNode(egraph, pattern, member, bindings));
}

function matchNode(
  egraph: EGraph<number>,
  pattern: NodePattern<number>,
  member: NodeId,
  bindings: Bindings,
): readonly Bindings[] {
  const { op, payload, children } = egraph.node(member);
  if (op !== pattern.op || children.length !== pattern.children.length) return [];
  let matches = matchPayload(pattern, payload, bindings);
  for (const [position, child] of pattern.children.entries()) {
    matches = matches.flatMap((soFar) =>
      naiveMatches(egraph, child, at(children, position), soFar),
    );
  }
  return matches;
}

function matchPayload(
  { payload: wanted }: NodePattern<number>,
  payload: number | undefined,
  bindings: Bindings,
): readonly Bindings[] {
  switch (wanted.kind) {
    case 'any':
      return [bindings];
    case 'none':
      return payload === undefined ? [bindings] : [];
    case 'literal':
      return payload === wanted.value ? [bindings] : [];
    case 'variable':
      return payload === undefined ? [] : bind(bindings, wanted.name, payload);
  }
}

function bind(bindings: Bindings, name: string, value: number): readonly Bindings[] {
  const known = bindings.get(name);
  if (known === undefined) return [new Map([...bindings, [name, value]])];
  return known === value ? [bindings] : [];
}
