/** Connects a capacity measurement to this machine, its signals and the progress display. */

import { availableParallelism, cpus } from 'node:os';
import { sum } from '../../../base/collections.ts';
import type { Host } from '../../../service/measure/capacity.ts';
import type { Terminal } from './terminal.ts';

/** Shows each step on stderr with the time that remains. A terminal shows a single line. */
export class Countdown {
  readonly #terminal: Terminal;
  readonly #timer: ReturnType<typeof setInterval> | null;
  #text = '';
  #endsAt = 0;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
    this.#timer = terminal.err.isTerminal ? setInterval(() => this.#paint(), 1000).unref() : null;
  }

  readonly step = (text: string, remainingMs: number): void => {
    this.#text = text;
    this.#endsAt = performance.now() + remainingMs;
    this.#paint();
  };

  end(): void {
    if (this.#timer === null) return;
    clearInterval(this.#timer);
    this.#terminal.err.write('\r\x1b[2K');
  }

  #paint(): void {
    const seconds = Math.max(1, Math.round((this.#endsAt - performance.now()) / 1000));
    const left = `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
    const line = `  ${left} left   ${this.#text}`;
    this.#terminal.err.write(this.#timer === null ? `${line}\n` : `\r\x1b[2K${line}`);
  }
}

export function localHost(signal: AbortSignal, onStep: Host['onStep']): Host {
  const machineBusyMs = (): number =>
    sum(cpus().map(({ times }) => times.user + times.nice + times.sys + times.irq));
  return { cores: availableParallelism(), machineBusyMs, signal, onStep };
}
