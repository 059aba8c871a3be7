/** Shows the optimizer's phases on stderr, one line each. A terminal repaints the current line. */

import { counted, grouped } from '../../../base/counted.ts';
import { seconds } from '../../../base/figures.ts';
import type { OptimizeEvent, Phase } from '../../../optimizer/search/request.ts';
import { truncate } from './layout.ts';
import type { Stream, Terminal } from './terminal.ts';

export interface ProgressView {
  readonly onEvent: (event: OptimizeEvent) => void;
  /** Finishes the last line. `isStopped` marks its phase as interrupted. */
  readonly end: (isStopped: boolean) => void;
}

interface Running {
  readonly phase: Phase;
  readonly text: string;
  readonly since: number;
  detail: string;
}

const REPAINT_MS = 100;

export function progressView({ err, clock }: Terminal): ProgressView {
  let running: Running | null = null;
  let painted = 0;
  const lineNow = (mark: string, { phase, text, detail, since }: Running): string =>
    lineOf(err, mark, phase, detail === '' ? text : `${text}: ${detail}`, clock() - since);
  const finish = (mark: string): void => {
    if (running === null) return;
    erase(err);
    err.write(`${lineNow(mark, running)}\n`);
    running = null;
  };
  const marks = err.unicode
    ? { done: '✔', stopped: '✘', busy: '…' }
    : { done: '*', stopped: 'x', busy: '.' };
  const paint = (): void => {
    if (!err.isTerminal || running === null) return;
    erase(err);
    err.write(lineNow(marks.busy, running));
    painted = clock();
  };
  return {
    onEvent: (event) => {
      if (event.kind === 'phase') {
        finish(marks.done);
        running = { phase: event.phase, text: event.text, since: clock(), detail: '' };
        paint();
        return;
      }
      if (running === null) return;
      const { iteration, enodes, components } = event.progress;
      running.detail = [
        counted(iteration, 'iteration'),
        `${grouped(enodes)} e-nodes`,
        counted(components, 'component'),
      ].join(', ');
      if (clock() - painted >= REPAINT_MS) paint();
    },
    end: (isStopped) => finish(isStopped ? marks.stopped : marks.done),
  };
}

function erase({ isTerminal, write }: Stream): void {
  if (isTerminal) write('\r\x1b[2K');
}

function lineOf(
  { columns, style }: Stream,
  mark: string,
  phase: Phase,
  text: string,
  ms: number,
): string {
  const time = seconds(ms);
  const room = Math.max(10, columns - 16 - time.length - 1);
  const shown = truncate(text, room).padEnd(room);
  return `  ${style.added(mark)} ${phase.padEnd(10)} ${shown} ${style.faint(time)}`;
}
