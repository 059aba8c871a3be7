/**
 * The plots of measured against predicted gains: of each plan, and of each workload of the matrix.
 */

import * as Plot from '@observablehq/plot';
import { parseHTML } from 'linkedom';
import { times } from '../markdown-table.ts';
import { defaultPlans, type Gain, latestGain, plansWithFlags } from './gains.ts';
import { matrixRows } from './matrix.ts';

const measuredColor = '#1f5fa8';
const predictedColor = '#b45309';
const rivalColor = '#57606a';

/** By their paths from the repository root. */
export const plots: Readonly<Record<string, () => string>> = {
  'docs/images/gains.svg': gainsPlot,
  'docs/images/matrix.svg': matrixPlot,
};

type Row = Pick<Gain, 'label' | 'median' | 'min' | 'max' | 'predicted'> & {
  readonly runs: readonly unknown[];
};

const y = 'label';

const isPaxos = ({ command }: Gain): boolean => command.startsWith('paxos.ir');

function gainsPlot(): string {
  const gains = [...defaultPlans, ...plansWithFlags]
    .map((command) => latestGain(command))
    .toSorted((a, b) => Number(isPaxos(b)) - Number(isPaxos(a)) || a.median - b.median);
  return plotOf(gains, 310, []);
}

function matrixPlot(): string {
  const rows = matrixRows().flatMap(({ title: label, chosen, rival }) => {
    if (chosen === null) return [];
    const { ratios: runs } = chosen;
    const range = { min: Math.min(...runs), max: Math.max(...runs) };
    return { ...chosen, ...range, label, runs, rival: rival?.median };
  });
  return plotOf(rows, 160, [
    Plot.dot(rows, { y, x: 'rival', symbol: 'times', r: 5, stroke: rivalColor }),
    legend('× next in the ranking, measured', rivalColor, 500),
  ]);
}

function legend(text: string, fill: string, dx: number): Plot.Markish {
  return Plot.text([text], { frameAnchor: 'top-left', fill, dx, dy: -26 });
}

function plotOf(gains: readonly Row[], marginLeft: number, marks: readonly Plot.Markish[]): string {
  const largest = Math.max(...gains.flatMap(({ max, predicted }) => [max, predicted]));
  const plot = Plot.plot({
    document: parseHTML('<!doctype html><html><body></body></html>').document,
    width: 900,
    height: 90 + 23 * gains.length,
    marginLeft,
    marginRight: 70,
    marginTop: 40,
    marginBottom: 50,
    x: {
      type: 'log',
      inset: 15,
      grid: true,
      ticks: [1, 2, 3, 5, 10, 20].filter((tick) => tick <= largest),
      tickFormat: (ratio) => `${ratio}x`,
      label: "The plan's capacity over the original's (logarithmic)",
      labelAnchor: 'center',
      labelArrow: false,
      labelOffset: 40,
    },
    y: { domain: gains.map(({ label }) => label), label: null, tickSize: 0, grid: true },
    marks: [
      Plot.ruleX([1]),
      Plot.ruleY(gains, {
        y,
        x1: 'median',
        x2: 'predicted',
        stroke: predictedColor,
        strokeDasharray: '2 3',
      }),
      Plot.ruleY(gains, { y, x1: 'min', x2: 'max', stroke: measuredColor, strokeWidth: 3 }),
      Plot.dot(gains, { y, x: 'predicted', symbol: 'diamond2', r: 5, stroke: predictedColor }),
      Plot.dot(gains, {
        y,
        x: 'median',
        r: 4,
        stroke: measuredColor,
        fill: ({ runs }: Row) => (runs.length > 1 ? measuredColor : 'white'),
      }),
      Plot.text(gains, {
        y,
        text: ({ median }: Row) => times(median),
        frameAnchor: 'right',
        dx: 55,
        fill: measuredColor,
      }),
      legend('● measured: median and range', measuredColor, 0),
      legend('○ measured once', measuredColor, 240),
      legend('◇ predicted', predictedColor, 390),
      ...marks,
    ],
  });
  plot.setAttribute('xmlns', 'http://www.w3.org/2000/svg');
  // The plot has its own background, because the page around it may be dark.
  plot.setAttribute('style', 'background: white; color: #1f2328; font-size: 13px');
  // The last digits of a logarithm may differ between versions of Node.
  return `${plot.outerHTML.replace(/(\.\d{2})\d+/g, '$1')}\n`;
}
