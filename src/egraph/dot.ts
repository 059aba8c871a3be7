/** Prints an e-graph in Graphviz's DOT language, with a dashed box around each e-class. */
import type { EGraph, ENode } from './egraph.ts';
import type { ClassId } from './ids.ts';
import { defaultOpText } from './serialize.ts';

export type DotOptions<P> = {
  /** Returns the label of an e-node. The default is `op` or `op[payload key]`. */
  readonly label?: (node: ENode<P>) => string;
};

/** Prints a rebuilt e-graph as a `digraph`. */
export function printDot<P>(egraph: EGraph<P>, options: DotOptions<P> = {}): string {
  const label = options.label ?? ((node) => defaultOpText(egraph, node));
  const boxes: string[] = [];
  const edges: string[] = [];
  const anchor = (id: ClassId): string => `n${egraph.nodesOf(id)[0]}`;
  for (const id of egraph.classes()) {
    const lines = egraph.nodesOf(id).map((member) => {
      const node = egraph.node(member);
      for (const [position, child] of node.children.entries()) {
        edges.push(edge(`n${member}`, id, position, egraph.find(child), anchor(child)));
      }
      return `    n${member} [label=${quoted(label(node))}];`;
    });
    boxes.push([`  subgraph cluster_${id} {`, '    style=dashed;', ...lines, '  }'].join('\n'));
  }
  const head = ['digraph egraph {', '  compound=true;', '  clusterrank=local;'];
  return [...head, ...boxes, ...edges, '}', ''].join('\n');
}

/** An edge ends at the box of the child's e-class, or at an e-node if it stays in one box. */
function edge(from: string, source: ClassId, position: number, child: ClassId, to: string): string {
  const head = child === source ? '' : `, lhead=cluster_${child}`;
  return `  ${from} -> ${to} [label="${position}"${head}];`;
}

function quoted(text: string): string {
  return `"${text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')}"`;
}
