/**
 * Records the reads and writes of a load generator in event order, for programs with a `history`
 * block. An event has `process` (the logical client), `type` (invoke, ok, fail or info), `f` (the
 * operation), `key`, `value` and `time` (in microseconds), as in Jepsen's histories.
 */
import { type Fact, keyOfValue, type Value } from '../../engine/exec/value.ts';
import type { Command } from '../../engine/sim/workload.ts';
import type { ClientEvent } from '../../engine/verify/history/client-history.ts';
import type { HistoryOperation, Program } from '../../language/ir/program.ts';

export type OutcomeType = 'ok' | 'fail' | 'info';

export class Recorder {
  readonly events: (ClientEvent & { readonly time: number })[] = [];
  readonly #operations: ReadonlyMap<string, Operation>;

  constructor({ history }: Program) {
    this.#operations = new Map(
      (history?.operations ?? []).map((each) => [each.call.relation, operationOf(each)]),
    );
  }

  invoked(command: Command, atMs: number): void {
    this.#record(command, 'invoke', null, atMs);
  }

  /** Records the end of a command. The type `info` means that its outcome is unknown. */
  closed(command: Command, type: OutcomeType, answer: Fact | null, atMs: number): void {
    this.#record(command, type, answer, atMs);
  }

  #record(command: Command, type: ClientEvent['type'], answer: Fact | null, atMs: number): void {
    const operation = this.#operations.get(command.channel);
    if (operation === undefined) return;
    const { f, key, callValue, replyValue } = operation;
    const { client, fact } = command;
    this.events.push({
      process: client,
      type,
      f,
      key: textOf(fact[key]) ?? '',
      value:
        f === 'write' ? textOf(fact[callValue]) : nullIfZeroValue(textOf(answer?.[replyValue])),
      time: Math.round(atMs * 1000),
    });
  }
}

interface Operation {
  readonly f: HistoryOperation['kind'];
  /** Column indices in the call or the reply; -1 if there is no such column. */
  readonly key: number;
  readonly callValue: number;
  readonly replyValue: number;
}

function operationOf({ kind, call, reply, key, value }: HistoryOperation): Operation {
  const columnOf = (atom: HistoryOperation['call'], name: string): number =>
    atom.args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
  return {
    f: kind,
    key: columnOf(call, key),
    callValue: columnOf(call, value),
    replyValue: columnOf(reply, value),
  };
}

function textOf(value: Value | undefined): string | null {
  if (value === undefined) return null;
  return typeof value === 'string' ? value : keyOfValue(value);
}

/**
 * Maps `""`, 0 and false to null, because a read of an unwritten key may return the zero value of
 * its type. `f` is the text of false.
 */
function nullIfZeroValue(value: string | null): string | null {
  return value === '' || value === '0' || value === 'f' ? null : value;
}
