/** Shows the progress of `bench` on stderr, with one line per step and measurement window. */

import type { BenchMode, Predicted } from '../../../measure/mode-result.ts';
import type { BothSides, Side } from '../../../measure/sides.ts';
import type { WindowMetrics } from '../../../measure/window.ts';
import type { DeploymentEvent } from '../../../runtime/supervisor/deployment-options.ts';
import { milliseconds, rate, ratio } from '../../terminal/figures.ts';
import type { Terminal } from '../../terminal/terminal.ts';

export class BenchProgress {
  readonly #terminal: Terminal;
  #isPainted = false;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  readonly onEvent = ({ node, kind, text }: DeploymentEvent): void => {
    this.#line([node, kind].join(' ').trim().concat(`: ${text}`));
  };

  /** Shows the current step. On a terminal, the next line replaces it. */
  step(mode: BenchMode, text: string): void {
    const { err } = this.#terminal;
    this.#erase();
    err.write(`  ${mode.padEnd(6)} ${text}${err.isTerminal ? '' : '\n'}`);
    this.#isPainted = err.isTerminal;
  }

  predicted(mode: BenchMode, { original, optimized }: BothSides<Predicted>, by: string): void {
    const gain = ratio(original.throughput, optimized.throughput);
    const rates = `${rate(original.throughput)} and ${rate(optimized.throughput)}`;
    this.#line(`  ${mode.padEnd(6)} predicted ${by}: ${rates}, ${gain}`);
  }

  window(
    mode: BenchMode,
    {
      side,
      round,
      repeats,
    }: { readonly side: Side; readonly round: number; readonly repeats: number },
    figures: WindowMetrics,
  ): void {
    const { throughput, latencyMs, cores } = figures;
    const latency = latencyMs === null ? '' : `p50 ${milliseconds(latencyMs.p50)}`;
    const place = `${round + 1} of ${repeats}`;
    const used = `${cores.toFixed(2)} cores`;
    this.#line(
      `  ${mode.padEnd(6)} ${side.padEnd(9)} ${place.padEnd(8)} ${rate(throughput).padStart(9)}   ${latency}   ${used}`,
    );
  }

  end(): void {
    this.#erase();
  }

  #line(text: string): void {
    this.#erase();
    this.#terminal.err.write(`${text}\n`);
  }

  #erase(): void {
    if (this.#isPainted) this.#terminal.err.write('\r\x1b[2K');
    this.#isPainted = false;
  }
}
