/** Patterns with repeated variables, and e-graphs with about `size` e-nodes per operator. */
import { at } from '../../../src/base/assert.ts';
import { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import { type Atom, atom } from '../../../src/egraph/match/pattern.ts';
import { pattern } from './read.ts';

export type JoinCase = {
  readonly name: string;
  readonly atoms: readonly Atom<number>[];
  readonly graph: (size: number) => EGraph<number>;
  readonly matches: (size: number) => number;
};

function joinCase(
  name: string,
  patterns: readonly string[],
  matches: JoinCase['matches'],
  fill: (egraph: EGraph<number>, leaves: readonly ClassId[]) => void,
): JoinCase {
  const graph = (size: number): EGraph<number> => {
    const egraph = new EGraph<number>({ explanations: false });
    fill(
      egraph,
      Array.from({ length: size }, (_, leaf) => egraph.add('leaf', [], leaf)),
    );
    egraph.rebuild();
    return egraph;
  };
  const atoms = patterns.map((text, index) => atom(`root${index}`, pattern(text)));
  return { name, atoms, graph, matches };
}

export const largeClasses: JoinCase = joinCase(
  'two large classes',
  ['(f (g ?x) (h ?x))'],
  (size) => size,
  (egraph, leaves) => {
    const classes = ['g', 'h'].map((op) => {
      const nodes = leaves.map((leaf) => egraph.add(op, [leaf]));
      for (const node of nodes) egraph.union(node, at(nodes, 0));
      return at(nodes, 0);
    });
    egraph.add('f', classes);
  },
);

export const smallClasses: JoinCase = joinCase(
  'many small classes',
  ['(f (g ?x) (h ?x))'],
  (size) => size,
  (egraph, leaves) => {
    for (const leaf of leaves.toReversed())
      egraph.add('f', [egraph.add('g', [leaf]), egraph.add('h', [leaf])]);
  },
);

export const joinCases: readonly JoinCase[] = [
  largeClasses,
  smallClasses,
  joinCase(
    'two patterns that meet deep inside',
    ['(f (g ?x))', '(h (k ?x))'],
    (size) => size,
    (egraph, leaves) => {
      for (const leaf of leaves) {
        egraph.add('f', [egraph.add('g', [leaf])]);
        egraph.add('h', [egraph.add('k', [leaf])]);
      }
    },
  ),
  joinCase(
    'triangles in a star',
    ['(e ?a ?b)', '(e ?b ?c)', '(e ?c ?a)'],
    (size) => 3 * size - 2,
    (egraph, leaves) => {
      for (const leaf of leaves) {
        egraph.add('e', [at(leaves, 0), leaf]);
        egraph.add('e', [leaf, at(leaves, 0)]);
      }
    },
  ),
];
