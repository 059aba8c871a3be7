/** Parses the flags that bound the model check of `verify`. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { ok, type Result } from '../../../base/result.ts';
import { memberCount } from '../../../engine/exec/topology.ts';
import { parseNameList } from '../../../engine/sim/faults.ts';
import { clientChannels } from '../../../engine/verify/model/client-values.ts';
import type { NamedCommand } from '../../../engine/verify/model/command-set.ts';
import { scaleDown } from '../../../engine/verify/model/scale-down.ts';
import { defaultScope, type Scope } from '../../../engine/verify/model/scope.ts';
import type { Program } from '../../../language/ir/program.ts';
import { badValue, readInteger, unknownName } from './values.ts';

export interface ScopeFlags {
  readonly commands: string;
  readonly faults: string;
  readonly retries: string;
  readonly batch: string;
}

/** The faults of the model checker. A crash is a permanent stop or a restart from durable state. */
const searchedFaults = ['loss', 'duplicate', 'crash'] as const;

type SearchedFault = (typeof searchedFaults)[number];

/** The number of command sets grows exponentially, and sent commands are stored in a bit mask. */
const commandsMax = 6;

/** The model checker tries every subset of a process's pending inputs up to this size. */
const batchLimit = 6;

export function readScope(flags: ScopeFlags): Result<Scope, readonly Diagnostic[]> {
  const commands = readInteger('--commands', flags.commands, 1, commandsMax);
  const retries = readInteger('--retries', flags.retries, 0, commandsMax);
  const batch = readInteger('--batch', flags.batch, 1, batchLimit);
  const faults = readSearchedFaults(flags.faults);
  if (commands.kind === 'err') return commands;
  if (retries.kind === 'err') return retries;
  if (batch.kind === 'err') return batch;
  if (faults.kind === 'err') return faults;
  const count = (fault: SearchedFault): number => Number(faults.value.includes(fault));
  return ok({
    ...defaultScope,
    commands: commands.value,
    retries: retries.value,
    batchMax: batch.value,
    losses: count('loss'),
    duplicates: count('duplicate'),
    crashes: count('crash'),
  });
}

/** Restricts the scope to commands such as `put@0,get`, each sent to one member or to any. */
export function withSends(
  scope: Scope,
  program: Program,
  text: string | undefined,
): Result<Scope, readonly Diagnostic[]> {
  if (text === undefined) return ok(scope);
  const sent = clientChannels(program).map(({ name }) => name);
  const sends: NamedCommand[] = [];
  for (const item of text.split(',')) {
    const [, channel, digits] = /^\s*(\w+)(?:@(\d+))?\s*$/.exec(item) ?? [];
    if (channel === undefined || sends.length === commandsMax) {
      return badValue('--send', text, `up to ${commandsMax} commands, such as \`put@0,get\``);
    }
    const to = program.channels.find(({ name }) => name === channel)?.to;
    if (to === undefined || !sent.includes(channel)) return unknownName('command', channel, sent);
    const members = memberCount(scaleDown(program, scope), to, scope.clients);
    const member = digits === undefined ? null : Number(digits);
    if (member !== null && member >= members) {
      return badValue('--send', item, `a member of \`${to}\` from 0 to ${members - 1}`);
    }
    sends.push({ channel, member });
  }
  return ok({ ...scope, commands: sends.length, sends });
}

function readSearchedFaults(text: string): Result<readonly SearchedFault[], readonly Diagnostic[]> {
  const faults = parseNameList(text, searchedFaults);
  if (faults.kind === 'ok') return faults;
  return unknownName('fault', faults.error, [...searchedFaults, 'all', 'none']);
}
