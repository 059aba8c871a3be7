/** Converts the history of a simulation into the input of the linearizability checker. */
import { defined } from '../../../base/assert.ts';
import type { Atom } from '../../../language/ir/clause.ts';
import type { HistoryOperation, HistorySpecification } from '../../../language/ir/program.ts';
import { keyOfValue, type Value } from '../../exec/value.ts';
import type { ClientEvent, History } from '../../sim/history.ts';
import type { ClientOperation } from '../history/client-history.ts';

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
    const kind = specification.operations.find((each) => each.call.relation === event.channel);
    if (kind === undefined) continue;
    const answer = history.findIndex(
      (each) =>
        each.kind === 'recv' && each.client === event.client && each.command === event.command,
    );
    const reply = answer < 0 ? null : defined(history[answer], 'an index of the list');
    if (reply === null && kind.kind === 'read') continue;
    operations.push(operationOf(kind, event, { at, reply, answer }));
  }
  return operations;
}

function operationOf(
  kind: HistoryOperation,
  call: ClientEvent,
  seen: {
    readonly at: number;
    readonly reply: ClientEvent | null;
    readonly answer: number;
  },
): ClientOperation {
  const { reply } = seen;
  const value = textOf(
    valueAt(kind.call, call, kind.value) ??
      (reply === null ? null : valueAt(kind.reply, reply, kind.value)),
  );
  return {
    process: `${call.client} ${call.command}`,
    f: kind.kind,
    key: textOf(valueAt(kind.call, call, kind.key)) ?? '',
    value: kind.kind === 'read' && (value === '' || value === '0' || value === 'f') ? null : value,
    invoked: seen.at,
    returned: reply === null ? null : seen.answer,
  };
}

function valueAt(atom: Atom, event: ClientEvent, name: string): Value | null {
  const at = atom.args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  return at < 0 ? null : (event.fact[at] ?? null);
}

function textOf(value: Value | null): string | null {
  if (value === null) return null;
  return typeof value === 'string' ? value : keyOfValue(value);
}
