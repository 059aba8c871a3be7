/** The output streams and their styles. Results go to stdout and everything else to stderr. */

import pc from 'picocolors';
import type { Palette } from '../../../base/snippet.ts';
import { EXIT } from '../exit-status.ts';
import { describeSystemError } from '../system-error.ts';

/** Colours by meaning. Colour always accompanies a mark or a word and never replaces it. */
export interface Style {
  readonly added: (text: string) => string;
  readonly changed: (text: string) => string;
  readonly removed: (text: string) => string;
  readonly strong: (text: string) => string;
  readonly faint: (text: string) => string;
  readonly error: (text: string) => string;
  readonly warning: (text: string) => string;
}

export interface Stream {
  readonly write: (text: string) => void;
  readonly style: Style;
  /** The width for layout: that of the terminal, or 100. */
  readonly columns: number;
  readonly isTerminal: boolean;
  /** True if non-ASCII symbols can be displayed. */
  readonly unicode: boolean;
}

export interface Terminal {
  readonly out: Stream;
  readonly err: Stream;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
}

const DEFAULT_COLUMNS = 100;
const COLUMNS_MIN = 40;

export function processTerminal(): Terminal {
  process.stdout.on('error', (error) => exitOnWriteError(error));
  // Ignore other errors on stderr, so that the result still reaches stdout.
  process.stderr.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') exitOnWriteError(error);
  });
  return {
    out: streamOf(process.stdout),
    err: streamOf(process.stderr),
    clock: () => performance.now(),
  };
}

export function styleOf(hasColor: boolean): Style {
  const colors = pc.createColors(hasColor);
  return {
    added: colors.green,
    changed: colors.yellow,
    removed: colors.red,
    strong: colors.bold,
    faint: colors.dim,
    error: colors.red,
    warning: colors.yellow,
  };
}

export function paletteOf(style: Style): Palette {
  return {
    error: (text) => style.error(style.strong(text)),
    warning: (text) => style.warning(style.strong(text)),
    note: style.strong,
    frame: style.faint,
    strong: style.strong,
  };
}

function streamOf(stream: NodeJS.WriteStream & { readonly fd: number }): Stream {
  // The playground shows the progress line that is otherwise painted only on a terminal.
  const { COMPART_PROGRESS } = process.env;
  const isTerminal = stream.isTTY === true || (stream.fd === 2 && COMPART_PROGRESS === '1');
  return {
    write: (text) => {
      stream.write(text);
    },
    style: styleOf(hasColor(isTerminal)),
    columns: stream.isTTY ? Math.max(COLUMNS_MIN, stream.columns) : DEFAULT_COLUMNS,
    isTerminal,
    unicode: !isTerminal || isUtf8(),
  };
}

/** Any non-empty `NO_COLOR` disables colour (https://no-color.org). */
function hasColor(isTerminal: boolean): boolean {
  const { NO_COLOR, FORCE_COLOR, TERM } = process.env;
  if (NO_COLOR !== undefined && NO_COLOR !== '') return false;
  if (FORCE_COLOR !== undefined && FORCE_COLOR !== '') return FORCE_COLOR !== '0';
  return isTerminal && TERM !== 'dumb';
}

function isUtf8(): boolean {
  const { LC_ALL, LC_CTYPE, LANG } = process.env;
  const locale = [LC_ALL, LC_CTYPE, LANG].find((each) => each !== undefined && each !== '');
  return locale === undefined || /utf-?8/i.test(locale);
}

/** Exits after a write error. A closed pipe, as with `| head`, is not a failure. */
function exitOnWriteError(error: NodeJS.ErrnoException): void {
  if (error.code === 'EPIPE') process.exit(process.exitCode ?? EXIT.yes);
  process.stderr.write(`error: stdout cannot be written: ${describeSystemError(error)}\n`);
  process.exit(EXIT.environment);
}
