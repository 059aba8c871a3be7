/** Shows the progress of `verify` as one repainted line on stderr, on terminals only. */

import { grouped } from '../../../base/counted.ts';
import type { VerifyProgress } from '../../api/verify-pool.ts';
import { truncate } from './layout.ts';
import type { Terminal } from './terminal.ts';

export interface VerifyProgressView {
  readonly show: (progress: VerifyProgress) => void;
  readonly end: () => void;
}

const REPAINT_MS = 100;

export function verifyProgressView({ err, clock }: Terminal): VerifyProgressView {
  let painted = Number.NEGATIVE_INFINITY;
  return {
    show: (progress) => {
      if (!err.isTerminal || clock() - painted < REPAINT_MS) return;
      painted = clock();
      err.write(`\r\x1b[2K${truncate(progressLine(progress), err.columns - 1)}`);
    },
    end: () => {
      if (err.isTerminal) err.write('\r\x1b[2K');
    },
  };
}

function progressLine({ search, runs, runsPlanned, isShrinking }: VerifyProgress): string {
  const parts = [
    ...(search === null
      ? []
      : [`${search.done} of ${search.planned} configurations`, `${grouped(search.states)} states`]),
    `${runs} of ${runsPlanned} random runs`,
    ...(isShrinking ? ['shrinking the counterexample'] : []),
  ];
  return `  ${parts.join(', ')}`;
}
