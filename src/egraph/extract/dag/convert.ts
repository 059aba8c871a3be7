/** Converts e-graphs, in memory or in the egraph-serialize format, to choice graphs. */

import { defined, invariant } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';
import { map, type Result } from '../../../base/result.ts';
import type { EGraph, ENode } from '../../egraph.ts';
import type { ClassId, NodeId } from '../../ids.ts';
import type { SerializedEGraph } from '../../serialize.ts';
import {
  type ChoiceGraph,
  type ChoiceNode,
  type ChoiceProblem,
  choiceGraph,
} from './choice-graph.ts';

/** A choice graph, with the original identifier of each class and node. */
export type Choices<Class, Node> = {
  readonly graph: ChoiceGraph;
  readonly classes: readonly Class[];
  readonly nodes: readonly Node[];
};

export type SerializedOptions = {
  /** Whether subsumed e-nodes may be selected. The default is `allowed`, as in extraction-gym. */
  readonly subsumed?: 'allowed' | 'forbidden';
};

/** Converts a serialized e-graph. Returns the problems of `choiceGraph` if it is invalid. */
export function choicesOfSerialized(
  { nodes, rootClasses }: SerializedEGraph,
  { subsumed = 'allowed' }: SerializedOptions = {},
): Result<Choices<string, string>, readonly ChoiceProblem[]> {
  const nodeOf = (id: string) => defined(nodes.get(id), 'members are nodes');
  const members = groupBy(nodes.keys(), (id) => nodeOf(id).eclass);
  const classes = [...members.keys()];
  const numbers = new Map(classes.map((name, number) => [name, number]));
  const numberOf = (name: string | undefined): number => numbers.get(name ?? '') ?? -1;
  const read = (id: string): ChoiceNode => {
    const { cost, children, isSubsumed } = nodeOf(id);
    return {
      cost: isSubsumed && subsumed === 'forbidden' ? Number.POSITIVE_INFINITY : cost,
      children: children.map((child) => numberOf(nodes.get(child)?.eclass)),
    };
  };
  const graph = choiceGraph(
    [...members.values()].map((ids) => ids.map(read)),
    rootClasses.map(numberOf),
  );
  return map(graph, (built) => ({ graph: built, classes, nodes: [...members.values()].flat() }));
}

/**
 * Converts a rebuilt e-graph. `costOf` excludes the children, and infinity forbids an e-node.
 * Throws if a cost is negative or NaN.
 */
export function choicesOfEGraph<P>(
  egraph: EGraph<P>,
  roots: readonly ClassId[],
  costOf: (node: ENode<P>) => number,
): Choices<ClassId, NodeId> {
  invariant(egraph.isRebuilt, 'extraction needs a rebuilt e-graph');
  const classes = egraph.classes();
  const numbers = new Map(classes.map((id, number) => [id, number]));
  const numberOf = (id: ClassId): number =>
    defined(numbers.get(egraph.find(id)), 'every e-class is numbered');
  const members = classes.map((id) => egraph.nodesOf(id));
  const graph = choiceGraph(
    members.map((ids) =>
      ids.map((id) => {
        const node = egraph.node(id);
        return { cost: costOf(node), children: node.children.map(numberOf) };
      }),
    ),
    roots.map(numberOf),
  );
  invariant(graph.kind === 'ok', 'the cost of an e-node is a non-negative number');
  return { graph: graph.value, classes, nodes: members.flat() };
}
