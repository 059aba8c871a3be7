/** Checks the history of a simulation for linearizability. */

import { grouped } from '../../../base/counted.ts';
import type { Atom } from '../../../language/ir/clause.ts';
import type { HistorySpecification, Program } from '../../../language/ir/program.ts';
import { sessionChannelNames } from '../../../language/ir/sessions.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { keyOfValue, type Value } from '../../exec/value.ts';
import type { ClientEvent, History } from '../../sim/history.ts';
import type { SimulationResult } from '../../sim/simulate.ts';
import { rejectionOf } from '../../sim/workload.ts';
import type { ClientOperation } from '../history/client-history.ts';
import { checkLinearizable } from '../history/linearizability.ts';
import { type Call, checkCalls, type HistoryCheck } from '../history/role-history.ts';
import { roleModelOf } from '../history/role-model.ts';

/**
 * The model is the program's `history` block, or else its sequential role. Returns null if it has
 * neither.
 */
export function checkSimulatedHistory(
  program: Program,
  {
    history,
    figures,
    executed,
  }: {
    history: History;
    figures: Pick<SimulationResult['figures'], 'restarts'>;
    executed?: readonly Value[];
  },
  functions: ExternalFunctions,
): HistoryCheck | null {
  if (program.history !== null) return checkRegisters(observedOperations(history, program.history));
  const model = roleModelOf(program);
  if (model === null) return null;
  if (model.kind === 'err') return { kind: 'unchecked', problem: model.error };
  const { role, isDurable } = model.value;
  if (!isDurable && figures.restarts > 0) {
    return { kind: 'unchecked', problem: `${role.name} has state that a restart loses` };
  }
  return checkCalls(model.value, observedCalls(program, history), functions, executed);
}

function checkRegisters(operations: readonly ClientOperation[]): HistoryCheck {
  const verdict = checkLinearizable(operations);
  if (verdict.kind === 'linearizable') return verdict;
  if (verdict.kind === 'unknown') {
    const problem = `key ${verdict.key} is not decided within ${grouped(verdict.workMax)} steps`;
    return { kind: 'unknown', problem };
  }
  const { f, value, process } = verdict.stuck;
  const problem = `the ${f} of ${value} at key ${verdict.key} (client and command ${process}) cannot be ordered`;
  return { kind: 'violated', problem, answer: verdict.stuck.returned };
}

function observedCalls(program: Program, history: History): readonly Call[] {
  const calls = new Map<number | null, Call>();
  for (const [at, { kind, client, command, channel, fact }] of history.entries()) {
    const call = calls.get(command);
    const message = { channel, fact };
    if (kind === 'send' && call === undefined) {
      calls.set(command, { client, request: message, reply: null, invoked: at, returned: null });
    } else if (kind === 'recv' && call !== undefined) {
      const reply = rejectionOf(program, call.request, channel, fact) ?? message;
      if (reply !== 'expired') calls.set(command, { ...call, reply, returned: at });
    }
  }
  return [...calls.values()];
}

/**
 * Extracts register operations according to the program's `history` block. Each command is one
 * operation, from its first attempt to its reply. A read that returns `""`, 0 or false counts as
 * reading an unwritten key.
 */
export function observedOperations(
  history: History,
  specification: HistorySpecification,
): readonly ClientOperation[] {
  const operations: ClientOperation[] = [];
  for (const [at, event] of history.entries()) {
    if (event.kind !== 'send' || event.attempt > 1) continue;
    const declared = specification.operations.find((each) => each.call.relation === event.channel);
    if (declared === undefined) continue;
    const answer = history.findIndex(
      (each) =>
        each.kind === 'recv' && each.client === event.client && each.command === event.command,
    );
    const received = history[answer];
    // A rejected command carries no result, and one that expired may have taken effect.
    const reply = received?.channel.startsWith(sessionChannelNames.error) ? undefined : received;
    if (reply === undefined && declared.kind === 'read') continue;
    const written = valueAt(declared.call, event, declared.value);
    const value = textOf(written ?? valueAt(declared.reply, reply, declared.value));
    // `keyOfValue` prints false as `f`.
    const isUnwritten =
      declared.kind === 'read' && (value === '' || value === '0' || value === 'f');
    operations.push({
      process: `${event.client} ${event.command}`,
      f: declared.kind,
      key: textOf(valueAt(declared.call, event, declared.key)) ?? '',
      value: isUnwritten ? null : value,
      invoked: at,
      returned: reply === undefined ? null : answer,
    });
  }
  return operations;
}

function valueAt(atom: Atom, event: ClientEvent | undefined, name: string): Value | null {
  const at = atom.args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  return at < 0 ? null : (event?.fact[at] ?? null);
}

function textOf(value: Value | null): string | null {
  if (value === null) return null;
  return typeof value === 'string' ? value : keyOfValue(value);
}
