/** The environment that every command receives. */

import type { PlanFlags } from './options/planning.ts';
import type { ReplicationFlags } from './options/replication.ts';
import type { Terminal } from './terminal/terminal.ts';

export interface Context {
  readonly terminal: Terminal;
  /** The command-line arguments, exactly as given. */
  readonly argv: readonly string[];
  /** `--tolerate` and `--log`, which change the program that a command reads. */
  readonly replication: ReplicationFlags;
  /** The flags with which a command optimizes its program first. Null if it has none. */
  readonly planning: PlanFlags | null;
}
