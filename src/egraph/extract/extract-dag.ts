/**
 * Extraction by DAG cost, in which a shared subterm is paid for once. The problem is NP-hard.
 * `extractDag` is a heuristic that reports a lower bound, and `extractOptimal` is exact. The
 * solvers are in the `dag` folder.
 */
import { at } from '../../base/assert.ts';
import type { EGraph, ENode } from '../egraph.ts';
import type { ClassId, NodeId } from '../ids.ts';
import { type Choices, choicesOfEGraph } from './dag/convert.ts';
import {
  type ExactOptions,
  type Solution,
  type SolveOptions,
  solveExact,
  solveHeuristic,
} from './dag/solve.ts';
import { type Extraction, extraction } from './extraction.ts';

export type DagExtraction<P> = Extraction<P> & {
  /** The total cost of the distinct e-nodes selected for the roots and their descendants. */
  readonly cost: number;
  /** A lower bound on the optimal cost. */
  readonly bound: number;
  readonly isOptimal: boolean;
};

/** The non-negative cost of an e-node, excluding its children. Infinity forbids the e-node. */
export type NodeCost<P> = (node: ENode<P>) => number;

const unitCost = (): number => 1;

/**
 * Extracts heuristically from a rebuilt e-graph. By default each e-node costs 1. Returns
 * `undefined` if a root has no finite term.
 */
export function extractDag<P>(
  egraph: EGraph<P>,
  roots: readonly ClassId[],
  costOf: NodeCost<P> = unitCost,
  options: SolveOptions = {},
): DagExtraction<P> | undefined {
  const choices = choicesOfEGraph(egraph, roots, costOf);
  return extractionOf(egraph, choices, solveHeuristic(choices.graph, options));
}

/** Like `extractDag`, but the result is optimal unless a limit is reached; see `isOptimal`. */
export async function extractOptimal<P>(
  egraph: EGraph<P>,
  roots: readonly ClassId[],
  costOf: NodeCost<P> = unitCost,
  options: ExactOptions = {},
): Promise<DagExtraction<P> | undefined> {
  const choices = choicesOfEGraph(egraph, roots, costOf);
  return extractionOf(egraph, choices, await solveExact(choices.graph, options));
}

function extractionOf<P>(
  egraph: EGraph<P>,
  { classes, nodes }: Choices<ClassId, NodeId>,
  solution: Solution,
): DagExtraction<P> | undefined {
  if (solution.kind === 'none') return undefined;
  const choice = new Map<ClassId, NodeId>();
  for (const [id, node] of solution.selection.entries()) {
    if (node >= 0) choice.set(at(classes, id), at(nodes, node));
  }
  const { cost, bound, isOptimal } = solution;
  return { ...extraction(egraph, choice), cost, bound, isOptimal };
}
