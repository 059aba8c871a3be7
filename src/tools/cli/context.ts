/** The environment that every command receives. */

import type { Terminal } from './terminal/terminal.ts';

export interface Context {
  readonly terminal: Terminal;
  /** The command-line arguments, exactly as given. */
  readonly argv: readonly string[];
}
