/** The scope of a search as flags ask for it, and as reports say it. */

import type { Diagnostic } from '../base/diagnostic.ts';
import { ok, type Result } from '../base/result.ts';
import type { Program } from '../ir/program.ts';
import { memberCount } from '../sim/deployment.ts';
import { namesIn } from '../sim/faults.ts';
import type { NamedCommand } from '../verify/model/client-pool.ts';
import { cutProgram } from '../verify/model/cut-program.ts';
import { defaultScope, type Scope } from '../verify/model/scope.ts';
import { badValue, readInteger, unknownName } from './flags.ts';
import { counted } from './terminal/figures.ts';

export interface ScopeFlags {
  readonly commands: string;
  readonly faults: string;
  readonly retries: string;
  readonly batch: string;
}

/** Of each, a run has one at most, which the scope counts; a crash is a stop, or a restart with what is on disk. */
const counts = { loss: 'losses', duplicate: 'duplicates', crash: 'crashes' } as const;

type SearchedFault = keyof typeof counts;

const searchedFaults = ['loss', 'duplicate', 'crash'] as const satisfies readonly SearchedFault[];

/** Pools grow with the power of their size, and sends are bits of a number. */
const commandsMax = 6;

/** All sets of what waits at a process up to that size are tried. */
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

/** `put@0,get`: commands of the program's workload, each to that member or to any. */
export function withSends(
  scope: Scope,
  program: Program,
  text: string | undefined,
): Result<Scope, readonly Diagnostic[]> {
  if (text === undefined) return ok(scope);
  const sent = program.workload?.commands.map(({ send }) => send.relation) ?? [];
  const sends: NamedCommand[] = [];
  for (const item of text.split(',')) {
    const [, channel, digits] = /^\s*(\w+)(?:@(\d+))?\s*$/.exec(item) ?? [];
    if (channel === undefined || sends.length === commandsMax) {
      return badValue('--send', text, `up to ${commandsMax} commands, such as \`put@0,get\``);
    }
    const to = program.channels.find(({ name }) => name === channel)?.to;
    if (to === undefined || !sent.includes(channel)) return unknownName('command', channel, sent);
    const members = memberCount(cutProgram(program, scope), to, scope.clients);
    const member = digits === undefined ? null : Number(digits);
    if (member !== null && member >= members) {
      return badValue('--send', item, `a member of \`${to}\` from 0 to ${members - 1}`);
    }
    sends.push({ channel, member });
  }
  return ok({ ...scope, commands: sends.length, sends });
}

function readSearchedFaults(text: string): Result<readonly SearchedFault[], readonly Diagnostic[]> {
  const faults = namesIn(text, searchedFaults);
  if (faults.kind === 'ok') return faults;
  return unknownName('fault', faults.error, [...searchedFaults, 'all', 'none']);
}

/** `2 commands, one of them sent again, one loss, duplicate or crash`; and what a tick takes, if that isn't the usual. */
export function describeScope(scope: Scope, commands: number): string {
  const { retries } = scope;
  const faults: string[] = searchedFaults.filter((fault) => scope[counts[fault]] > 0);
  const last = faults.pop();
  const first = faults.length === 0 ? '' : `${faults.join(', ')} or `;
  const again = commands === 1 ? 'sent again' : 'one of them sent again';
  const batch = scope.batchMax === defaultScope.batchMax ? [] : [`${scope.batchMax} a tick`];
  const named = scope.sends?.map(({ channel, member }) =>
    member === null ? channel : `${channel}@${member}`,
  );
  return [
    `${counted(commands, 'command')}${named === undefined ? '' : ` (${named.join(', ')})`}`,
    retries === 0 ? 'none sent again' : again,
    last === undefined ? 'no faults' : `one ${first}${last}`,
    ...batch,
  ].join(', ');
}
