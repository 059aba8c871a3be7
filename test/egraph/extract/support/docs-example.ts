/** The extraction example of docs/reference/egraph.md. docs.test.ts keeps the two identical. */
// example: begin
import { EGraph, type ENode, extractTree, printTerm } from '../../../../src/egraph/index.ts';

const prices: Readonly<Record<string, number>> = { '*': 3, square: 5 };
const priceOf = ({ op }: ENode<never>): number => prices[op] ?? 1;

export function sharing(): readonly string[] {
  const egraph = new EGraph<never>();
  const sum = egraph.add('+', [egraph.add('x'), egraph.add('y')]);
  const area = egraph.add('square', [sum]);
  egraph.union(area, egraph.add('*', [sum, sum]));
  egraph.rebuild();

  const tree = extractTree(egraph, (node, costs) =>
    costs.reduce((total, cost) => total + cost, priceOf(node)),
  );
  return [`${printTerm(tree.termOf(area))} costs ${tree.costOf(area)}`];
}
// example: end
