/** Writes the sequence diagram of `sim --out` and `verify --out`. */

import { renderToString } from 'preact-render-to-string';
import type { RunRecord } from '../../../engine/sim/run-record.ts';
import { drawSequence } from '../../explorer/sequence-diagram.ts';
import type { ExitStatus } from '../exit-status.ts';
import { reportFailure } from '../failure.ts';
import { writeAtomically } from '../input/files.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** Returns an exit status if the file could not be written, and otherwise null. */
export function writeSequenceSvg(
  terminal: Terminal,
  file: string,
  run: RunRecord,
  title: string,
  violation: string | null,
): ExitStatus | null {
  // A string of the program may hold characters that XML does not allow.
  const text = renderToString(drawSequence(run, title, violation)).replace(
    /[\p{Cc}\p{Cs}\ufffe\uffff]/gu,
    '?',
  );
  const written = writeAtomically(file, `${text}\n`);
  if (written.kind === 'err') return reportFailure(terminal, written.error, false);
  terminal.err.write(`wrote the sequence diagram to ${file}\n`);
  return null;
}
