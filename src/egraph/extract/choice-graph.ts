/**
 * What extraction works on: classes, of which each offers some nodes; nodes, which cost something and need
 * other classes; and the classes that are wanted. E-graphs of any engine can be put this way.
 */
import { err, ok, type Result } from '../../base/result.ts';
import { at, IntVector } from '../ints.ts';

export type ChoiceGraph = {
  readonly classCount: number;
  /** The classes wanted, each once, in increasing order. */
  readonly roots: Int32Array;
  /** The nodes of class `c` are numbered from `nodeStart[c]` up to `nodeStart[c + 1]`. */
  readonly nodeStart: Int32Array;
  /** By node, its class. */
  readonly classOf: Int32Array;
  /** By node, at least 0; infinite for a node that can't be chosen. */
  readonly costs: Float64Array;
  /** The children of node `n` stand in `children` from `childStart[n]` up to `childStart[n + 1]`. */
  readonly childStart: Int32Array;
  /** Classes; one that is used twice stands twice. */
  readonly children: Int32Array;
};

export type ChoiceNode = { readonly cost: number; readonly children: readonly number[] };

/** What keeps data from being a graph of choices. */
export type ChoiceProblem = {
  readonly kind: 'no such root' | 'no such child' | 'cost';
  readonly message: string;
};

/** At most so many problems are listed. */
const problemsMax = 20;

/**
 * Makes a graph of the nodes of each class. A class without nodes is no problem, nor are cycles: what needs
 * them has no answer.
 */
export function choiceGraph(
  classes: readonly (readonly ChoiceNode[])[],
  roots: readonly number[],
): Result<ChoiceGraph, readonly ChoiceProblem[]> {
  const problems = [...problemsOf(classes, roots)];
  return problems.length > 0 ? err(problems) : ok(pack(classes, roots));
}

function* problemsOf(
  classes: readonly (readonly ChoiceNode[])[],
  roots: readonly number[],
): Iterable<ChoiceProblem> {
  let left = problemsMax;
  const exists = (id: number): boolean => Number.isInteger(id) && id >= 0 && id < classes.length;
  for (const root of roots) {
    if (exists(root)) continue;
    yield { kind: 'no such root', message: `root ${root} is none of ${classes.length} classes` };
    if (--left === 0) return;
  }
  for (const [id, nodes] of classes.entries()) {
    for (const [position, { cost, children }] of nodes.entries()) {
      const name = `node ${position} of class ${id}`;
      const missing = children.find((child) => !exists(child));
      if (missing !== undefined) {
        const message = `${name} needs class ${missing}, which is none of ${classes.length}`;
        yield { kind: 'no such child', message };
        if (--left === 0) return;
      }
      if (!(cost >= 0)) {
        yield { kind: 'cost', message: `${name} costs ${cost}; a cost is 0 or more` };
        if (--left === 0) return;
      }
    }
  }
}

function pack(classes: readonly (readonly ChoiceNode[])[], roots: readonly number[]): ChoiceGraph {
  const nodeStart = new Int32Array(classes.length + 1);
  const classOf = new IntVector();
  const costs: number[] = [];
  const childStart = new IntVector();
  const children = new IntVector();
  for (const [id, nodes] of classes.entries()) {
    for (const node of nodes) {
      classOf.push(id);
      costs.push(node.cost);
      childStart.push(children.length);
      for (const child of node.children) children.push(child);
    }
    nodeStart[id + 1] = classOf.length;
  }
  childStart.push(children.length);
  return {
    classCount: classes.length,
    roots: Int32Array.from(new Set(roots)).sort(),
    nodeStart,
    classOf: classOf.data.slice(0, classOf.length),
    costs: Float64Array.from(costs),
    childStart: childStart.data.slice(0, childStart.length),
    children: children.data.slice(0, children.length),
  };
}

export function nodeCountOf({ classOf }: ChoiceGraph): number {
  return classOf.length;
}

/** By class, the nodes that need it, once for each use: those of `c` from `start[c]` up to `start[c + 1]`. */
export type Users = { readonly start: Int32Array; readonly nodes: Int32Array };

export function usersOf({ classCount, childStart, children }: ChoiceGraph): Users {
  const start = new Int32Array(classCount + 1);
  for (const child of children) start[child + 1] = at(start, child + 1) + 1;
  for (let id = 0; id < classCount; id++) start[id + 1] = at(start, id + 1) + at(start, id);
  const next = start.slice();
  const nodes = new Int32Array(children.length);
  for (let node = 0; node + 1 < childStart.length; node++) {
    for (let edge = at(childStart, node); edge < at(childStart, node + 1); edge++) {
      const child = at(children, edge);
      const place = at(next, child);
      nodes[place] = node;
      next[child] = place + 1;
    }
  }
  return { start, nodes };
}
