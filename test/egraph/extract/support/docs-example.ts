/** The extraction example of docs/egraph.md. docs.test.ts keeps the two identical. */
// example: begin
import {
  EGraph,
  type ENode,
  extractOptimal,
  extractTree,
  printTerm,
} from '../../../../src/egraph/index.ts';

const prices: Readonly<Record<string, number>> = { '*': 3, square: 5 };
const priceOf = ({ op }: ENode<never>): number => prices[op] ?? 1;

export async function sharing(): Promise<readonly string[]> {
  const egraph = new EGraph<never>();
  const sum = egraph.add('+', [egraph.add('x'), egraph.add('y')]);
  const area = egraph.add('square', [sum]);
  egraph.union(area, egraph.add('*', [sum, sum]), 'axiom');
  egraph.rebuild();

  const tree = extractTree(egraph, (node, costs) =>
    costs.reduce((total, cost) => total + cost, priceOf(node)),
  );
  const graph = await extractOptimal(egraph, [area], priceOf);
  if (graph === undefined) return ['no finite term'];
  return [
    `${printTerm(tree.termOf(area))} costs ${tree.costOf(area)} as a tree`,
    `${printTerm(graph.termOf(area))} costs ${graph.cost} as a graph`,
    graph.isOptimal ? 'no graph costs less' : `none costs less than ${graph.bound}`,
  ];
}
// example: end
