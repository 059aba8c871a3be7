/**
 * Lays out a graph with Graphviz. Graphviz gets only numbers and sizes, so no name from a program
 * can change the meaning of its input. All lengths are in pixels.
 */

import { Graphviz } from '@hpcc-js/wasm-graphviz';
import { defined } from '../../../base/assert.ts';
import { groupBy } from '../../../base/collections.ts';

export interface LayoutNode {
  readonly id: string;
  readonly width: number;
  readonly height: number;
  /** The nodes of one group get a common frame. */
  readonly group?: string | undefined;
  /** True if the node comes before all others. */
  readonly isSource?: boolean;
  /** The number of equally high rows at which edges can start. */
  readonly rows?: number;
}

export interface LayoutEdge {
  readonly from: string;
  readonly to: string;
  readonly row?: number;
  readonly labelWidth?: number;
  /** How important it is that the edge is short and straight. The default is 1. */
  readonly weight?: number;
  /** True if the edge should point against the direction of the layout. */
  readonly isBack?: boolean;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** The centre of each node, and the route of each edge, in the order of the input. */
  readonly nodes: readonly Point[];
  readonly edges: readonly { curve: readonly Point[]; tip: Point; label: Point | null }[];
  readonly groups: readonly { name: string; from: Point; to: Point }[];
}

/** The part of Graphviz's `json` output that is used. */
interface Output {
  readonly bb: string;
  readonly objects?: readonly { name: string; pos?: string; bb?: string }[];
  readonly edges?: readonly { id?: string; pos?: string; lp?: string }[];
}

let engine: Graphviz | undefined;

export async function loadLayoutEngine(): Promise<void> {
  engine = await Graphviz.load();
}

const margin = 14;

/** Prints a graph in the DOT language. Nodes, edges and groups are named by their positions. */
function printDot(
  nodes: readonly LayoutNode[],
  edges: readonly LayoutEdge[],
  groups: readonly { readonly members: readonly LayoutNode[] }[],
  direction: 'TB' | 'LR',
): string {
  const numbers = new Map(nodes.map(({ id }, at) => [id, at]));
  const source = nodes.findIndex(({ isSource }) => isSource);
  // A back edge is laid out in reverse, so it enters the node that it comes from.
  const withoutLoops = edges.filter(({ from, to }) => from !== to);
  const entered = new Set(withoutLoops.map(({ from, to, isBack }) => (isBack ? from : to)));
  const inches = (pixels: number): string => (pixels / 72).toFixed(3);
  const lines = [
    `digraph { newrank=true rankdir=${direction} nodesep=0.3 ranksep=${direction === 'LR' ? 0.55 : 0.36}`,
    // These limits keep the layout of a graph with hundreds of edges below a second.
    edges.length > 120 ? 'nslimit=2 mclimit=0.3 splines=polyline' : '',
    'node [shape=box fixedsize=true label=""]',
  ];
  for (const [at, { width, height, rows }] of nodes.entries()) {
    const ports = Array.from({ length: rows ?? 0 }, (_, row) => `<r${row}>`).join('|');
    const shape = rows === undefined ? '' : ` shape=record label="${ports}"`;
    lines.push(`n${at} [width=${inches(width)} height=${inches(height)}${shape}]`);
  }
  // Without these edges, a node that only has back edges could move up beside the source.
  for (const [at, { id, isSource }] of nodes.entries()) {
    if (source < 0 || isSource || entered.has(id)) continue;
    lines.push(`n${source} -> n${at} [style=invis weight=0]`);
  }
  for (const [at, { members }] of groups.entries()) {
    const names = members.map(({ id }) => `n${numbers.get(id)}`).join(' ');
    lines.push(`subgraph cluster${at} { label=" " margin=14 ${names} }`);
  }
  for (const [at, { from, to, row, labelWidth, weight = 1, isBack }] of edges.entries()) {
    const ports = row === undefined ? '' : ` tailport="r${row}:e" headport="r0:w"`;
    const cell = `<tr><td width="${labelWidth}" height="16"></td></tr>`;
    const label = labelWidth === undefined ? '' : ` label=<<table border="0">${cell}</table>>`;
    const ends = (isBack ? [to, from] : [from, to]).map((id) => `n${numbers.get(id)}`);
    const arrow = isBack ? ' dir=back' : '';
    lines.push(`${ends.join(' -> ')} [id=${at} weight=${weight}${arrow}${ports}${label}]`);
  }
  return [...lines, '}'].join('\n');
}

export function layOut(
  nodes: readonly LayoutNode[],
  edges: readonly LayoutEdge[],
  direction: 'TB' | 'LR',
): Layout {
  const groups = [...groupBy(nodes, ({ group }) => group)].flatMap(([name, members]) =>
    name === undefined ? [] : [{ name, members }],
  );
  const dot = printDot(nodes, edges, groups, direction);
  const text = defined(engine, 'the engine is loaded').layout(dot, 'json');
  const output: Output = JSON.parse(text);
  const [, , width = 0, height = 0] = output.bb.split(',').map(Number);
  // Graphviz writes a point as `x,y`, or `e,x,y` for an arrow's tip, and its y axis points up.
  const pointOf = (pair = ''): Point => {
    const [x = 0, y = 0] = pair.split(',').slice(-2).map(Number);
    return { x: margin + x, y: margin + height - y };
  };
  const objects = new Map(output.objects?.map((each) => [each.name, each]));
  const routes = new Map(output.edges?.map((each) => [Number(each.id), each]));
  return {
    width: width + 2 * margin,
    height: height + 2 * margin,
    nodes: nodes.map((_, at) => pointOf(objects.get(`n${at}`)?.pos)),
    edges: edges.map(({ isBack }, at) => {
      const { pos = '', lp } = routes.get(at) ?? {};
      const [tip = pointOf(), ...curve] = pos.split(' ').map(pointOf);
      if (isBack) curve.reverse();
      return { tip, curve, label: lp === undefined ? null : pointOf(lp) };
    }),
    groups: groups.map(({ name }, at) => {
      const [left, bottom, right, top] = (objects.get(`cluster${at}`)?.bb ?? '').split(',');
      return { name, from: pointOf(`${left},${top}`), to: pointOf(`${right},${bottom}`) };
    }),
  };
}
