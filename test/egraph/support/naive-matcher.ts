/** A naive e-matcher that tries every assignment of e-nodes to patterns, as a test oracle. */
import type { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId, NodeId } from '../../../src/egraph/ids.ts';
import type {
  Atom,
  ChildPattern,
  NodePattern,
  Pattern,
} from '../../../src/egraph/match/pattern.ts';
import type { Binding } from '../../../src/egraph/match/substitution.ts';

type Bindings = ReadonlyMap<string, Binding<number>>;

/** Returns each match as text: its root e-class and its bindings. */
export function naiveMatches(
  egraph: EGraph<number>,
  atoms: readonly Atom<number>[],
): readonly string[] {
  const matches: string[] = [];
  const first = atoms[0]?.variable ?? '';
  const search = (index: number, bindings: Bindings): void => {
    const atom = atoms[index];
    if (atom === undefined) {
      const root = bindings.get(first);
      const entries = [...bindings].map(([name, binding]) => `${name}=${JSON.stringify(binding)}`);
      matches.push([root?.kind === 'class' ? root.id : -1, ...entries.sort()].join(' '));
      return;
    }
    for (const id of egraph.classes()) {
      for (const bound of bind(bindings, atom.variable, { kind: 'class', id })) {
        for (const found of matchClass(egraph, atom.pattern, id, bound)) search(index + 1, found);
      }
    }
  };
  search(0, new Map());
  return matches;
}

function matchClass(
  egraph: EGraph<number>,
  pattern: Pattern<number>,
  id: ClassId,
  bindings: Bindings,
): readonly Bindings[] {
  if (pattern.kind === 'variable') return bind(bindings, pattern.name, { kind: 'class', id });
  return egraph.nodesOf(id).flatMap((member) => matchNode(egraph, pattern, member, bindings));
}

function matchNode(
  egraph: EGraph<number>,
  pattern: NodePattern<number>,
  member: NodeId,
  bindings: Bindings,
): readonly Bindings[] {
  const { op, payload, children } = egraph.node(member);
  if (op !== pattern.op) return [];
  const wanted = pattern.payload;
  if (wanted.kind === 'none' && payload !== undefined) return [];
  if (wanted.kind === 'literal' && payload !== wanted.value) return [];
  if (wanted.kind === 'variable' && payload === undefined) return [];
  const states =
    wanted.kind === 'variable' && payload !== undefined
      ? bind(bindings, wanted.name, { kind: 'payload', value: payload })
      : [bindings];
  return states.flatMap((state) => matchChildren(egraph, pattern.children, children, state));
}

/** A rest variable tries every prefix of the remaining children. */
function matchChildren(
  egraph: EGraph<number>,
  [pattern, ...others]: readonly ChildPattern<number>[],
  children: readonly ClassId[],
  bindings: Bindings,
): readonly Bindings[] {
  if (pattern === undefined) return children.length === 0 ? [bindings] : [];
  const [child, ...remaining] = children;
  if (pattern.kind !== 'rest') {
    const states = child === undefined ? [] : matchClass(egraph, pattern, child, bindings);
    return states.flatMap((state) => matchChildren(egraph, others, remaining, state));
  }
  return [...children, undefined].flatMap((_, length) => {
    const states = bind(bindings, pattern.name, { kind: 'rest', ids: children.slice(0, length) });
    return states.flatMap((state) => matchChildren(egraph, others, children.slice(length), state));
  });
}

function bind(bindings: Bindings, name: string, binding: Binding<number>): readonly Bindings[] {
  const known = bindings.get(name);
  if (known === undefined) return [new Map([...bindings, [name, binding]])];
  return JSON.stringify(known) === JSON.stringify(binding) ? [bindings] : [];
}
