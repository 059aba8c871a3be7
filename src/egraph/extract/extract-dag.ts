/**
 * Extraction by the cost of a graph: what several terms share is paid once. Finding the best is hard in general, so
 * there is a search that says how far from it the answer may be, and one that proves it.
 */
import { at } from '../../base/assert.ts';
import type { EGraph, ENode } from '../egraph.ts';
import type { ClassId, NodeId } from '../ids.ts';
import {
  type Answer,
  type ChooseOptions,
  choose,
  chooseBest,
  type ProveOptions,
} from './choose.ts';
import { type Extraction, extraction } from './extraction.ts';
import { type Choices, choicesOfEGraph } from './sources.ts';

export type DagExtraction<P> = Extraction<P> & {
  /** The sum over the e-nodes chosen for the roots and all they need, each once. */
  readonly cost: number;
  /** No extraction costs less. */
  readonly bound: number;
  readonly isOptimal: boolean;
};

/** The cost of an e-node without its children: a number, 0 or more; infinity forbids it. */
export type NodeCost<P> = (node: ENode<P>) => number;

const one = (): number => 1;

/** `undefined` if a root has no finite term. */
export function extractDag<P>(
  egraph: EGraph<P>,
  roots: readonly ClassId[],
  costOf: NodeCost<P> = one,
  options: ChooseOptions = {},
): DagExtraction<P> | undefined {
  const choices = choicesOfEGraph(egraph, roots, costOf);
  return extractionOf(egraph, choices, choose(choices.graph, options));
}

/** With proof, unless a limit ends the work first; `undefined` if a root has no finite term. */
export async function extractOptimal<P>(
  egraph: EGraph<P>,
  roots: readonly ClassId[],
  costOf: NodeCost<P> = one,
  options: ProveOptions = {},
): Promise<DagExtraction<P> | undefined> {
  const choices = choicesOfEGraph(egraph, roots, costOf);
  return extractionOf(egraph, choices, await chooseBest(choices.graph, options));
}

function extractionOf<P>(
  egraph: EGraph<P>,
  { classes, nodes }: Choices<ClassId, NodeId>,
  answer: Answer,
): DagExtraction<P> | undefined {
  if (answer.kind === 'none') return undefined;
  const choice = new Map<ClassId, NodeId>();
  for (const [id, node] of answer.selection.entries()) {
    if (node >= 0) choice.set(at(classes, id), at(nodes, node));
  }
  const { cost, bound, isOptimal } = answer;
  return { ...extraction(egraph, choice), cost, bound, isOptimal };
}
