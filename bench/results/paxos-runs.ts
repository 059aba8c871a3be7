/**
 * Presents the recorded runs of `optimize bench paxos.ir`. They disagree, so every document shows
 * all of them. Add each new run to `paxos-runs.json`, whatever its result.
 */

import { readFileSync } from 'node:fs';
import { at } from '../../src/base/assert.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

interface Run {
  /** The capacity of the plan over that of the original. */
  readonly ratio: number;
  /** The 95 % confidence interval of the ratio, if it was recorded. */
  readonly interval?: readonly number[];
  readonly note: string;
}

interface Runs {
  /** The ratio that the default cost model predicted for the default plan. */
  readonly predicted: number;
  /** Runs on the development machine. */
  readonly ours: readonly Run[];
  /** Runs on another idle machine of the same kind. */
  readonly elsewhere: readonly Run[];
}

const runs: Runs = JSON.parse(readFileSync(new URL('paxos-runs.json', import.meta.url), 'utf8'));

const times = (ratio: number): string => `${ratio.toFixed(2)}x`;

/** The figures in two sentences, for the README. */
export function paxosSummary(): string {
  const elsewhere = runs.elsewhere.map(({ ratio }) => times(ratio)).join(' and ');
  const ours = runs.ours.map(({ ratio }) => ratio).sort((a, b) => a - b);
  const range = `${times(Math.min(...ours))} to ${times(Math.max(...ours))}`;
  return [
    `On another idle machine of the same kind as ours, the plan measured **${elsewhere}** the`,
    `original's capacity, against a prediction of ${times(runs.predicted)}.`,
    `Our own ${ours.length} runs, mostly of earlier plans, gave ${range}, with a median of ${times(median(ours))}.`,
  ].join('\n');
}

/** One row per run, and the prediction. */
export function paxosTable(): string {
  const header = ['Machine', 'Measured', '95 % interval', 'Note'];
  return [
    headerLines(header),
    ...runs.elsewhere.map((run) => rowOf('Another of the same kind, idle', run)),
    ...runs.ours.map((run) => rowOf('Ours', run)),
    '',
    `The prediction for the default plan was ${times(runs.predicted)}.`,
  ].join('\n');
}

function rowOf(machine: string, { ratio, interval = [], note }: Run): string {
  const bounds = interval.map((bound) => bound.toFixed(2)).join(' to ');
  return tableLine([machine, times(ratio), bounds, note]);
}

function median(sorted: readonly number[]): number {
  const middle = (sorted.length - 1) / 2;
  return (at(sorted, Math.floor(middle)) + at(sorted, Math.ceil(middle))) / 2;
}
