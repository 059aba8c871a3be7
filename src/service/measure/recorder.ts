/** Records the client history of a load generator. */
import { at, defined } from '../../base/assert.ts';
import { type Fact, keyOfValue, type Value } from '../../engine/exec/value.ts';
import type { Command } from '../../engine/sim/workload.ts';
import type { ClientEvent } from '../../engine/verify/history/client-history.ts';
import type { Call } from '../../engine/verify/history/role-history.ts';
import type { RoleModel } from '../../engine/verify/history/role-model.ts';
import type { HistoryOperation, Program } from '../../language/ir/program.ts';

export type OutcomeType = 'ok' | 'fail' | 'info';

/** Records the commands to a sequential role, up to the one that would exceed `callsMax`. */
export class CallRecorder {
  readonly calls: Call[] = [];
  readonly model: RoleModel;
  isFull = false;
  readonly #callsMax: number;
  /** The index in `calls` of each client's latest command. */
  readonly #latest = new Map<number, number>();
  #position = 0;

  constructor(model: RoleModel, callsMax: number) {
    this.model = model;
    this.#callsMax = callsMax;
  }

  invoked({ client, channel, fact }: Command): void {
    this.isFull = this.calls.length >= this.#callsMax;
    if (this.isFull) return;
    const request = { channel, fact };
    this.#latest.set(client, this.calls.length);
    this.calls.push({ client, request, reply: null, invoked: this.#position++, returned: null });
  }

  closed({ client, isAnswer }: Command, type: OutcomeType, fact: Fact | null): void {
    // A reply may depend on a command that is no longer recorded.
    if (this.isFull || type === 'info') return;
    const index = defined(this.#latest.get(client), 'the command was invoked');
    const channel = fact && this.model.program.channels.find(({ name }) => isAnswer(name, fact));
    const reply = fact && channel ? { channel: channel.name, fact } : 'fault';
    this.calls[index] = { ...at(this.calls, index), reply, returned: this.#position++ };
  }
}

/**
 * Records reads and writes in event order, for programs with a `history` block. An event has
 * `process` (the logical client), `type` (invoke, ok, fail or info), `f` (the operation), `key`,
 * `value` and `time` (in microseconds), as in Jepsen's histories.
 */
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
