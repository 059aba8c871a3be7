/**
 * Records the history of a load generator as JSON lines, in event order. Each line has `process`
 * (the logical client), `type` (invoke, ok or info), `f` (the operation), `key`, `value` and `time`
 * (in microseconds), as in Jepsen's histories.
 *
 * A program with a `history` block is recorded as reads and writes of keys, the input of the
 * linearizability checker. For any other program the operation is the channel, the key is the
 * command's id, and the value is the whole fact.
 *
 * Events are buffered until `drain`, which keeps serialization out of the measured windows.
 */
import { type Fact, keyOfValue, type Value } from '../exec/value.ts';
import type { HistoryOperation, Program } from '../ir/program.ts';
import type { Command } from '../sim/workload.ts';

export type OutcomeType = 'ok' | 'info';

type BufferedEvent =
  | { readonly type: 'invoke'; readonly command: Command; readonly atMs: number }
  | {
      readonly type: OutcomeType;
      readonly command: Command;
      readonly atMs: number;
      readonly answer: Fact | null;
    };

export class Recorder {
  readonly #operations: ReadonlyMap<string, Operation>;
  #buffer: BufferedEvent[] = [];

  constructor({ history }: Program) {
    this.#operations = new Map(
      (history?.operations ?? []).map((each) => [each.call.relation, operationOf(each)]),
    );
  }

  get buffered(): number {
    return this.#buffer.length;
  }

  invoked(command: Command, atMs: number): void {
    this.#buffer.push({ type: 'invoke', command, atMs });
  }

  /** Records the end of a command. The type `info` means that its outcome is unknown. */
  closed(command: Command, type: OutcomeType, answer: Fact | null, atMs: number): void {
    this.#buffer.push({ type, command, atMs, answer });
  }

  /** Returns the lines for the buffered events and clears the buffer. */
  drain(): string {
    const lines = this.#buffer.map((event) => `${JSON.stringify(this.#event(event))}\n`);
    this.#buffer = [];
    return lines.join('');
  }

  #event(event: BufferedEvent): object {
    const { command, type, atMs } = event;
    const time = Math.round(atMs * 1000);
    const answer = event.type === 'invoke' ? null : event.answer;
    const operation = this.#operations.get(command.channel);
    if (operation === undefined) {
      const value = type === 'ok' ? answer : command.fact;
      return { process: command.client, type, f: command.channel, key: command.id, value, time };
    }
    const { f, key, callValue, replyValue } = operation;
    const written = f === 'write' ? command.fact[callValue] : undefined;
    const read = answer === null ? undefined : answer[replyValue];
    return {
      process: command.client,
      type,
      f,
      key: textOf(command.fact[key]) ?? '',
      value: f === 'write' ? textOf(written) : nullIfZeroValue(textOf(read)),
      time,
    };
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
 * its type.
 */
function nullIfZeroValue(value: string | null): string | null {
  return value === '' || value === '0' || value === 'f' ? null : value;
}
