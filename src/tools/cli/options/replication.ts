/** `--tolerate`, `--log` and `--consistency`, which every command that loads a program has. */

import { dirname, relative, sep } from 'node:path';
import { ok } from '../../../base/result.ts';
import type { ReplicationOptions } from '../../../language/syntax/services.ts';
import {
  allParsed,
  badValue,
  oneOf,
  optional,
  type Parsed,
  readInteger,
  readSettings,
} from './values.ts';

export interface ReplicationFlags {
  readonly tolerate?: string | undefined;
  readonly log?: string | undefined;
  readonly consistency?: string | undefined;
  /** The consistency of a program can depend on its parameters. */
  readonly set?: readonly string[] | undefined;
}

export interface Replication extends Required<ReplicationOptions> {
  readonly consistency: 'linearizable' | 'convergent' | null;
  readonly set: Readonly<Record<string, number>>;
}

/** A group of 2 * 15 + 1 replicas is far beyond any practical one. */
const toleratedMax = 15;

/** Spells the flags that were given, for a command line that a report suggests. */
export function replicationWords({
  tolerate,
  log,
  consistency,
}: ReplicationFlags): readonly string[] {
  return [
    ...(tolerate === undefined ? [] : [`--tolerate ${tolerate}`]),
    ...(log === undefined ? [] : [`--log ${log}`]),
    ...(consistency === undefined ? [] : [`--consistency ${consistency}`]),
  ];
}

/** Parses the flags for the program at `programPath`. A log's path becomes relative to it. */
export function readReplication(
  { tolerate, log, consistency, set = [] }: ReplicationFlags,
  programPath: string,
): Parsed<Replication> {
  const readLog = (text: string): Parsed<string> => {
    if (/^[A-Za-z_]\w*$/.test(text)) return ok(text);
    if (!/^[^\n]+\.ir$/.test(text)) return badValue('--log', text, "a log's name, or a .ir file");
    return ok(relative(dirname(programPath), text).replaceAll(sep, '/'));
  };
  return allParsed({
    tolerate: optional(tolerate, (text) => readInteger('--tolerate', text, 0, toleratedMax)),
    log: optional(log, readLog),
    set: readSettings(set),
    consistency: optional(consistency, (text) =>
      oneOf('consistency', text, ['linearizable', 'convergent'] as const),
    ),
  });
}
