/** Draws a graph. Its nodes are HTML, so that they can be real buttons, above an SVG of the edges. */

import type { ComponentChildren, RefObject } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { at } from '../../../base/assert.ts';
import { type Layout, type LayoutEdge, type LayoutNode, layOut } from './layout.ts';
import { textWidth } from './text.tsx';

export interface GraphNode extends LayoutNode {
  readonly content: ComponentChildren;
}

export interface GraphEdge extends Omit<LayoutEdge, 'labelWidth'> {
  readonly label?: string | undefined;
  readonly title?: string;
  /** In pixels. */
  readonly thickness?: number;
  readonly style?: string;
}

interface GraphProps {
  readonly label: string;
  readonly nodes: readonly GraphNode[];
  readonly edges: readonly GraphEdge[];
  readonly direction: 'TB' | 'LR';
  /** True if the whole graph must be visible at first, however small that makes it. */
  readonly isWhole?: boolean;
}

/** A graph is scaled down to fit, but not so far that its text becomes unreadable. */
const fittedScaleMin = 0.7;

export function Graph({ label, nodes, edges, direction, isWhole = false }: GraphProps) {
  // Only what affects the layout is kept, because every change of `key` runs Graphviz again.
  const sizes = nodes.map(({ content: _, ...node }) => node);
  const links = edges.map(
    ({ label: text, title: _title, thickness: _thickness, style: _style, ...link }) =>
      text === undefined ? link : { ...link, labelWidth: textWidth(text, '12px') + 14 },
  );
  const key = JSON.stringify([sizes, links, direction]);
  const layout = useMemo(() => layOut(sizes, links, direction), [key]);
  const frame = useRef<HTMLElement>(null);
  const room = useWidth(frame);
  // A new layout may move the node that the user has just selected out of view.
  useLayoutEffect(() => {
    const focused = frame.current?.querySelector(':focus');
    focused?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [key]);
  const [zoom, setZoom] = useState<number | null>(null);
  const { width, height } = layout;
  const scale = zoom ?? Math.max(isWhole ? 0 : fittedScaleMin, Math.min(1, room / width));
  const zoomBy = (factor: number) => () => setZoom(Math.min(2, Math.max(0.1, scale * factor)));
  return (
    <div class="graph">
      <div class="zoom">
        <button type="button" aria-label={`Zoom out of ${label}`} onClick={zoomBy(0.8)}>
          −
        </button>
        <button type="button" aria-label={`Zoom into ${label}`} onClick={zoomBy(1.25)}>
          +
        </button>
      </div>
      <section
        class="viewport"
        style={{ containIntrinsicWidth: `${width * fittedScaleMin}px` }}
        ref={frame}
        aria-label={label}
        tabIndex={0}
      >
        <div class="canvas" style={{ width: `${width * scale}px`, height: `${height * scale}px` }}>
          <div style={{ transform: `scale(${scale})` }}>
            <svg width={width} height={height} aria-hidden="true">
              {layout.groups.map(({ name, from, to }) => (
                <g key={name} class="group">
                  <rect {...from} width={to.x - from.x} height={to.y - from.y} rx="10" />
                  <text x={from.x + 10} y={from.y + 17}>
                    {name}
                  </text>
                </g>
              ))}
              {edges.map((edge, index) => (
                <Edge edge={edge} route={at(layout.edges, index)} />
              ))}
            </svg>
            {nodes.map(({ id, width: w, height: h, content }, index) => {
              const { x, y } = at(layout.nodes, index);
              const place = { left: `${x - w / 2}px`, top: `${y - h / 2}px` };
              return (
                <div key={id} class="node" style={{ ...place, width: `${w}px`, height: `${h}px` }}>
                  {content}
                </div>
              );
            })}
          </div>
        </div>
      </section>
    </div>
  );
}

function Edge({ edge, route }: { edge: GraphEdge; route: Layout['edges'][number] }) {
  const { label, title, thickness = 1.2, style = '' } = edge;
  const [start, ...rest] = route.curve.map(({ x, y }) => `${x} ${y}`);
  // The arrowhead is a triangle. Its base crosses the end of the curve at a right angle.
  const { x, y } = route.curve.at(-1) ?? route.tip;
  const [dx, dy] = [route.tip.x - x, route.tip.y - y];
  const spread = (3 + 0.7 * thickness) / (Math.hypot(dx, dy) || 1);
  const corner = (sign: number): string => `${x + sign * spread * dy} ${y - sign * spread * dx}`;
  if (start === undefined) return null;
  return (
    <g class={`edge ${style}`}>
      {title !== undefined && <title>{title}</title>}
      <path class="line" d={`M${start}C${rest.join(' ')}`} stroke-width={thickness} />
      <path d={`M${route.tip.x} ${route.tip.y}L${corner(1)} ${corner(-1)}z`} />
      {route.label !== null && (
        <text class="halo" x={route.label.x} y={route.label.y + 4}>
          {label}
        </text>
      )}
    </g>
  );
}

/** Returns the inner width of an element in pixels, and keeps it up to date. */
export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const update = (): void => setWidth(element.current?.clientWidth ?? 0);
    update();
    const observer = new ResizeObserver(update);
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return width;
}
