/** Converts the history of a simulation into the input of the linearizability checker. */
import type { Atom } from '../../../language/ir/clause.ts';
import type { HistorySpecification } from '../../../language/ir/program.ts';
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
    const declared = specification.operations.find((each) => each.call.relation === event.channel);
    if (declared === undefined) continue;
    const answer = history.findIndex(
      (each) =>
        each.kind === 'recv' && each.client === event.client && each.command === event.command,
    );
    const reply = history[answer];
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
