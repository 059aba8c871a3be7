/**
 * Draws a run as a sequence diagram. Each node has a lifeline, time runs downward, and a message is
 * an arrow in the row of its arrival. The page and the SVG files share this code.
 */

import { h, type VNode } from 'preact';
import type { RunRecord, RunStep } from '../../engine/sim/run-record.ts';

/** In pixels. */
export const rowHeight = 22;
const gutterWidth = 64;
const labelLengthMax = 44;
const fontSize = 12;
const characterWidth = 0.62 * fontSize;

/** Vermilion from the palette of Okabe and Ito. Faults also have a symbol and a word. */
const faultColour = '#d55e00';

const faultLabels: Partial<Record<RunStep['kind'], string>> = {
  crash: '✕ crash',
  restart: '↻ restart',
  isolate: '⊘ isolated',
  heal: '✓ reconnected',
};

const labelPrefixes: Partial<Record<RunStep['kind'], string>> = {
  lost: '✕ lost: ',
  send: 'in flight: ',
  timer: 'timer ',
  expiry: 'time-out of ',
};

/** The horizontal layout of a diagram, in pixels. */
export interface Lifelines {
  readonly positions: ReadonlyMap<string, number>;
  readonly width: number;
  readonly headerHeight: number;
  /** True if the names are slanted, because there is too little room between the lifelines. */
  readonly isSlanted: boolean;
}

/** Spreads the nodes over `widthWanted` pixels, or over more if labels would not fit. */
export function lifelinesOf(nodes: readonly string[], widthWanted: number): Lifelines {
  const nameWidth = characterWidth * Math.max(0, ...nodes.map(({ length }) => length));
  const margin = 96;
  const gap = Math.min(200, Math.max(40, (widthWanted - gutterWidth - margin) / nodes.length));
  const isSlanted = nameWidth + 8 > gap;
  return {
    positions: new Map(nodes.map((node, at) => [node, gutterWidth + (at + 0.5) * gap])),
    width: gutterWidth + nodes.length * gap + Math.max(margin, isSlanted ? 0.6 * nameWidth : 0),
    headerHeight: isSlanted ? 0.72 * nameWidth + 20 : 28,
    isSlanted,
  };
}

export function drawNames({ positions, headerHeight, isSlanted }: Lifelines): readonly VNode[] {
  const y = headerHeight - 8;
  return [...positions].map(([node, x]) => {
    const place = isSlanted ? { transform: `rotate(-45 ${x} ${y})` } : { 'text-anchor': 'middle' };
    return element('text', { x, y, 'font-weight': 600, ...place }, node);
  });
}

export function drawLifelines({ positions }: Lifelines, height: number): readonly VNode[] {
  return [...positions.values()].map((x) =>
    element('path', { d: `M${x} 0V${height}`, stroke: 'currentColor', opacity: 0.2 }),
  );
}

/** Draws step `number`, counted from 1, in a row. */
export function drawStep(lifelines: Lifelines, step: RunStep, number: number, row: number): VNode {
  const { kind, node, from = node, isDuplicate = false } = step;
  const start = lifelines.positions.get(from) ?? 0;
  const end = lifelines.positions.get(node) ?? 0;
  const y = (row + 1) * rowHeight - 6;
  const isFault = kind in faultLabels || kind === 'lost' || isDuplicate;
  const colour = isFault ? faultColour : 'currentColor';
  const arrives = kind === 'receive';
  const direction = Math.sign(end - start);
  const label = `${direction === 0 && arrives ? '↩ ' : ''}${labelOf(step)}`;
  // A row has one label. It starts at the sender, on the side that has room for it.
  const length = label.length * characterWidth;
  const fitsRight = start + 10 + length < lifelines.width;
  const isLeft = start - length > gutterWidth && (direction < 0 || !fitsRight);
  const place = { x: start + (isLeft ? -10 : 10), y: direction === 0 ? y : y - 4 };
  const text = element(
    'text',
    { ...place, 'text-anchor': isLeft ? 'end' : 'start', class: 'halo' },
    label,
  );
  // The arrow of a message that has not arrived is dashed, and stops short of the receiver.
  const tip = arrives ? end : end - 14 * direction;
  const line = { d: `M${start} ${y}H${tip}`, 'stroke-dasharray': arrives ? undefined : '4 3' };
  const dot = element('circle', { cx: end, cy: y - 4, r: isFault ? 6 : 3, fill: colour });
  const arrow = [
    element('path', { ...line, stroke: colour }),
    element('path', { d: `M${tip} ${y}l${-7 * direction} -3.5v7z`, fill: colour }),
    element('circle', { cx: start, cy: y, r: 2, fill: colour }),
  ];
  return element('g', { key: number }, [
    element('title', {}, describeStep(step)),
    element('text', { x: gutterWidth - 20, y, 'text-anchor': 'end', opacity: 0.75 }, `${number}`),
    ...(direction === 0 ? [dot] : arrow),
    text,
  ]);
}

function labelOf({ kind, name, fact = name, isDuplicate }: RunStep): string {
  const prefix = isDuplicate ? 'duplicate: ' : '';
  return faultLabels[kind] ?? `${labelPrefixes[kind] ?? prefix}${shortened(fact, labelLengthMax)}`;
}

function shortened(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

export function describeStep(step: RunStep): string {
  const { kind, node, from, name, fact = name, isDuplicate } = step;
  const sender = from === undefined ? '' : ` from ${from}`;
  return {
    receive: `${node} receives ${isDuplicate ? 'a duplicate of ' : ''}${fact}${sender}`,
    send: `${fact}${sender} is on its way to ${node}`,
    lost: `${fact}${sender} to ${node} is lost`,
    timer: `The timer ${name} of ${node} fires`,
    expiry: `The time-out of ${fact} expires at ${node}`,
    crash: `${node} crashes`,
    restart: `${node} restarts`,
    isolate: `${node} is cut off from the network`,
    heal: `${node} is reachable again`,
  }[kind];
}

/** Draws a whole run as the root element of an SVG file. `violation` is what the run ends in. */
export function drawSequence(run: RunRecord, title: string, violation: string | null): VNode {
  const { nodes, steps, omitted } = run;
  const footer = violation === null ? '' : `✕ ${shortened(violation, 180)}`;
  const lifelines = lifelinesOf(nodes, Math.min(1400, 200 + 200 * nodes.length));
  const captionWidth = 24 + Math.max(title.length, footer.length) * characterWidth;
  const width = Math.max(lifelines.width, captionWidth);
  const titleHeight = 36;
  const bodyHeight = (steps.length + 1) * rowHeight;
  const height = titleHeight + lifelines.headerHeight + bodyHeight + 2 * rowHeight;
  const below = (y: number, children: readonly VNode[]): VNode =>
    element('g', { transform: `translate(0 ${y})` }, children);
  const style = { 'font-family': 'sans-serif', 'font-size': fontSize, color: '#1f2328' };
  const frame = { xmlns: 'http://www.w3.org/2000/svg', width, height, fill: 'currentColor' };
  return element('svg', { ...frame, ...style }, [
    element('style', {}, '.halo { paint-order: stroke; stroke: white; stroke-width: 3px }'),
    element('rect', { width, height, fill: 'white' }),
    element('text', { x: 12, y: 22 }, title),
    below(titleHeight, drawNames(lifelines)),
    below(titleHeight + lifelines.headerHeight, [
      ...drawLifelines(lifelines, bodyHeight),
      ...steps.map((step, at) => drawStep(lifelines, step, omitted + at + 1, at)),
    ]),
    element('text', { x: 12, y: height - rowHeight }, footer),
  ]);
}

function element(tag: string, attributes: object, children?: string | readonly VNode[]): VNode {
  return h(tag, attributes, children) as VNode;
}
