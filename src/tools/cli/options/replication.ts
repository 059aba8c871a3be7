/** `--tolerate` and `--log`, which every command that loads a program has. */

import { dirname, relative, sep } from 'node:path';
import type { Command } from 'commander';
import { ok } from '../../../base/result.ts';
import type { ReplicationOptions } from '../../../language/syntax/services.ts';
import { allParsed, badValue, optional, type Parsed, readInteger } from './values.ts';

export interface ReplicationFlags {
  readonly tolerate?: string | undefined;
  readonly log?: string | undefined;
}

/** A group of 2 * 15 + 1 replicas is far beyond any practical one. */
const toleratedMax = 15;

export function addReplicationOptions(command: Command): void {
  command
    .optionsGroup('Replication:')
    .option('--tolerate <f>', 'replicate each role that has state, so that f members may fail')
    .option('--log <name>', 'the log: paxos (the default), raft, vr, or a .ir file');
}

/** Spells the flags that were given, for a command line that a report suggests. */
export function replicationWords({ tolerate, log }: ReplicationFlags): readonly string[] {
  return [
    ...(tolerate === undefined ? [] : [`--tolerate ${tolerate}`]),
    ...(log === undefined ? [] : [`--log ${log}`]),
  ];
}

/** Parses the flags for the program at `programPath`. A log's path becomes relative to it. */
export function readReplication(
  { tolerate, log }: ReplicationFlags,
  programPath: string,
): Parsed<Required<ReplicationOptions>> {
  const readLog = (text: string): Parsed<string> => {
    if (/^[A-Za-z_]\w*$/.test(text)) return ok(text);
    if (!/^[^\n]+\.ir$/.test(text)) return badValue('--log', text, "a log's name, or a .ir file");
    return ok(relative(dirname(programPath), text).replaceAll(sep, '/'));
  };
  return allParsed({
    tolerate: optional(tolerate, (text) => readInteger('--tolerate', text, 1, toleratedMax)),
    log: optional(log, readLog),
  });
}
