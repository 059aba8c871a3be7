/** Plots a benchmark as an SVG: latency against throughput, and the CPU time of each role. */

import * as Plot from '@observablehq/plot';
import { parseHTML } from 'linkedom';
import { type LoadPoint, roleTimes } from '../../measure/comparison.ts';
import { median } from '../../measure/statistics.ts';
import type { BenchDocument, BenchSide } from '../commands/bench/document.ts';
import { verdictSentence } from './bench-report.ts';

const [curveWidth, barsWidth] = [480, 420];
const [titleHeight, panelHeight] = [64, 320];

/** A colour-blind-safe pair. The curves and bars are also labelled. */
const color = { domain: ['original', 'plan'], range: ['#b35806', '#2166ac'] };

type NamedSides = readonly (readonly [string, BenchSide])[];

export function benchPlot(document: BenchDocument): string {
  const sides: NamedSides = [
    ['original', document.original],
    ['plan', document.optimized],
  ];
  const [width, height] = [curveWidth + barsWidth, titleHeight + panelHeight];
  const text = (x: number, y: number, style: string, content: string): string =>
    `<text x="${x}" y="${y}" font-family="system-ui, sans-serif" ${style}>${content.replace(/[<&]/g, (each) => `&#${each.charCodeAt(0)};`)}</text>`;
  const caption = 'font-size="12" fill="#555"';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    text(12, 24, 'font-size="15" font-weight="bold"', verdictSentence(document)),
    text(12, 52, caption, 'Rising load, scaled to one core per process. Rings are single rounds.'),
    text(curveWidth + 12, 52, caption, 'The busiest process of each role. Ticks are predictions.'),
    panel(0, curves(sides)),
    panel(curveWidth, bars(sides)),
    '</svg>',
    '',
  ].join('\n');
}

function panel(left: number, options: Plot.PlotOptions): string {
  const { document } = parseHTML('<!doctype html><html><body></body></html>');
  const shared = { document, height: panelHeight, marginBottom: 45, color };
  const plot = Plot.plot({ ...shared, style: { fontSize: '12px' }, ...options });
  return plot.outerHTML.replace('<svg ', `<svg x="${left}" y="${titleHeight}" `);
}

function curves(sides: NamedSides): Plot.PlotOptions {
  const pointOf = (side: string, { throughput, latencyMs }: LoadPoint) => {
    return { side, x: throughput / 1000, y: latencyMs.p50 };
  };
  const rounds = sides.flatMap(([side, { measured }]) =>
    measured.rounds.filter(({ throughput }) => throughput > 0).map((each) => pointOf(side, each)),
  );
  const peaks = sides.map(([side, { measured }]) => {
    const y = median(measured.rounds.map(({ latencyMs }) => latencyMs.p50));
    return { side, x: measured.capacity / 1000, y };
  });
  const sweeps = sides.flatMap(([side, { measured }]) =>
    measured.sweep.map((each) => pointOf(side, each)),
  );
  const place = { x: 'x', y: 'y', stroke: 'side' };
  return {
    width: curveWidth,
    marginLeft: 48,
    marginRight: 30,
    marginTop: 30,
    grid: true,
    x: { label: 'thousand commands per second', zero: true, nice: true },
    y: { label: 'median latency, ms', type: 'log', nice: true, tickFormat: String, ticks: 4 },
    marks: [
      Plot.dot(rounds, { ...place, strokeOpacity: 0.5 }),
      Plot.line([...sweeps, ...peaks], { ...place, z: 'side', marker: true }),
      Plot.text(peaks, { x: 'x', y: 'y', text: 'side', fill: 'side', dy: -16, fontWeight: 'bold' }),
    ],
  };
}

function bars(sides: NamedSides): Plot.PlotOptions {
  const rows = sides.flatMap(([side, { measured, predicted }]) =>
    [...roleTimes(measured)].map(([role, time]) => {
      return { side, label: `${side}: ${role}`, time, predicted: predicted.roles[role] ?? 0 };
    }),
  );
  return {
    width: barsWidth,
    marginLeft: 170,
    x: { label: 'CPU time per command, µs', grid: true, nice: true },
    y: { label: null, domain: rows.map(({ label }) => label), padding: 0.25 },
    marks: [
      Plot.barX(rows, { x: 'time', y: 'label', fill: 'side', fillOpacity: 0.8 }),
      Plot.tickX(rows, { x: 'predicted', y: 'label', strokeWidth: 2 }),
    ],
  };
}
