/** The charts of a benchmark, which the page and the SVG file of `bench` share. */

import * as Plot from '@observablehq/plot';
import type { BenchDocument, BenchSide } from '../../service/measure/bench-document.ts';
import { type LoadPoint, roleTimes } from '../../service/measure/comparison.ts';
import { median } from '../../service/measure/statistics.ts';

/** A colour-blind-safe pair for light and dark backgrounds. Curves and bars are also labelled. */
const color = { domain: ['original', 'plan'], range: ['#7a828e', '#2f81d8'] };

export function sidesOf(document: BenchDocument): readonly (readonly [string, BenchSide])[] {
  return [
    ['original', document.original],
    ['plan', document.optimized],
  ];
}

/** Latency against throughput, under rising load. */
export function latencyChart(document: BenchDocument): Plot.PlotOptions {
  const sides = sidesOf(document);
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
    color,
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

/** The measured CPU time of each role as a bar, and the predicted one as a tick. */
export function roleChart(document: BenchDocument): Plot.PlotOptions {
  const rows = sidesOf(document).flatMap(([side, { measured, predicted }]) =>
    [...roleTimes(measured)].map(([role, time]) => {
      return { side, label: `${side}: ${role}`, time, predicted: predicted.roles[role] ?? 0 };
    }),
  );
  return {
    color,
    marginLeft: 16 + 7 * Math.max(0, ...rows.map(({ label }) => label.length)),
    x: { label: 'CPU time per command, µs', grid: true, nice: true },
    y: { label: null, domain: rows.map(({ label }) => label), padding: 0.25 },
    marks: [
      Plot.barX(rows, { x: 'time', y: 'label', fill: 'side', fillOpacity: 0.8 }),
      Plot.tickX(rows, { x: 'predicted', y: 'label', strokeWidth: 2 }),
    ],
  };
}
