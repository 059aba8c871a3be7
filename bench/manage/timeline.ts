/** Throughput and latency second by second, with the events of a run. */

import * as Plot from '@observablehq/plot';
import { parseHTML } from 'linkedom';
import type { Row } from '../results/data.ts';

export class Timeline {
  readonly #startedAt = performance.now();
  /** The latencies of the calls that ended in each second, in milliseconds. */
  readonly #seconds: number[][] = [];
  readonly #events: { second: number; label: string }[] = [];

  get second(): number {
    return Math.floor((performance.now() - this.#startedAt) / 1000);
  }

  async time(call: Promise<unknown>): Promise<void> {
    const began = performance.now();
    await call;
    const { second } = this;
    while (this.#seconds.length <= second) this.#seconds.push([]);
    this.#seconds[second]?.push(performance.now() - began);
  }

  /** Runs one phase, and describes its throughput and its longest call. */
  async phase(label: string, job: () => Promise<unknown>): Promise<Row> {
    const { second } = this;
    this.#events.push({ second, label });
    await job();
    const calls = this.#seconds.slice(second, this.second).flat();
    const [seconds, longest] = [this.second - second, calls.reduce((a, b) => Math.max(a, b), 0)];
    return {
      Phase: label || 'steady',
      Seconds: seconds,
      'Commands/s': Math.round(calls.length / seconds),
      'Longest wait in ms': Math.round(longest),
    };
  }

  svg(): string {
    const { document } = parseHTML('<!doctype html><html><body></body></html>');
    const points = this.#seconds.slice(0, -1).map((calls, second) => {
      const sorted = calls.toSorted((a, b) => a - b);
      return {
        second,
        rate: calls.length,
        median: sorted[calls.length >> 1],
        longest: sorted.at(-1),
      };
    });
    const panel = (top: number, y: Plot.ScaleOptions, marks: Plot.Markish[]): string => {
      const rules = Plot.ruleX(this.#events, {
        x: 'second',
        stroke: '#999',
        strokeDasharray: '3 3',
      });
      const size = { width: 900, height: 240, marginLeft: 55, marginTop: 40, marginBottom: 35 };
      const plot = Plot.plot({
        document,
        ...size,
        x: { label: 'seconds' },
        y: { grid: true, ...y },
        marks: [rules, ...marks],
      });
      return plot.outerHTML.replace('<svg ', `<svg y="${top}" `);
    };
    const line = (y: string, stroke: string) =>
      Plot.lineY(points, { x: 'second', y, stroke, strokeWidth: 1 });
    const labels = Plot.text(this.#events, {
      x: 'second',
      text: 'label',
      frameAnchor: 'top',
      textAnchor: 'start',
      dy: -14,
    });
    return [
      '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 900 480"><rect width="900" height="480" fill="white"/>',
      panel(0, { label: 'commands per second', zero: true }, [line('rate', '#1f5fa8'), labels]),
      panel(240, { label: 'latency in ms: median (blue) and longest (red)', type: 'log' }, [
        line('median', '#1f5fa8'),
        line('longest', '#c0392b'),
      ]),
      '</svg>\n',
    ].join('\n');
  }
}
