/** Plots a benchmark as an SVG: latency against throughput, and the CPU time of each role. */

import * as Plot from '@observablehq/plot';
import { parseHTML } from 'linkedom';
import { type BenchDocument, verdictSentence } from '../../../service/measure/bench-document.ts';
import { latencyChart, roleChart } from '../../explorer/bench-charts.ts';

const curveWidth = 480;
const barsWidth = 420;
const titleHeight = 64;
const panelHeight = 320;

export function benchPlot(document: BenchDocument): string {
  const width = curveWidth + barsWidth;
  const height = titleHeight + panelHeight;
  const caption = 'font-size="12" fill="#555"';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<rect width="${width}" height="${height}" fill="white"/>`,
    text(12, 24, 'font-size="15" font-weight="bold"', verdictSentence(document)),
    text(12, 52, caption, 'Rising load, scaled to one core per process. Rings are single rounds.'),
    text(curveWidth + 12, 52, caption, 'The busiest process of each role. Ticks are predictions.'),
    panel(0, { ...latencyChart(document), width: curveWidth }),
    panel(curveWidth, { ...roleChart(document), width: barsWidth }),
    '</svg>',
    '',
  ].join('\n');
}

function text(x: number, y: number, style: string, content: string): string {
  const escaped = content.replace(/[<&]/g, (each) => `&#${each.charCodeAt(0)};`);
  return `<text x="${x}" y="${y}" font-family="system-ui, sans-serif" ${style}>${escaped}</text>`;
}

function panel(left: number, options: Plot.PlotOptions): string {
  const { document } = parseHTML('<!doctype html><html><body></body></html>');
  const shared = { document, height: panelHeight, marginBottom: 45 };
  const plot = Plot.plot({ ...shared, style: { fontSize: '12px' }, ...options });
  return plot.outerHTML.replace('<svg ', `<svg x="${left}" y="${titleHeight}" `);
}
