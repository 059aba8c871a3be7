/**
 * A finite model of the most general client. A *command set* is a few commands drawn from the
 * declared workload over a small domain. Clients may send each command once, at any time and to any
 * member, and may retry one of them.
 */
import { defined } from '../../base/assert.ts';
import { multisets } from '../../base/collections.ts';
import { type Fact, keyOfFact, type Value } from '../../exec/value.ts';
import { evaluateInteger } from '../../ir/constant.ts';
import type { Expression } from '../../ir/expression.ts';
import type { Program, WorkloadCommand } from '../../ir/program.ts';
import type { Type } from '../../ir/type.ts';

export interface ClientCommand {
  readonly client: number;
  readonly channel: string;
  readonly fact: Fact;
  /** The receiving member. Null allows any member. */
  readonly member: number | null;
}

export interface CommandSet {
  readonly commands: readonly ClientCommand[];
  /** If positive, one of the commands may be sent a second time. */
  readonly retries: number;
}

/** A command of the workload, identified by its channel. */
export type NamedCommand = Pick<ClientCommand, 'channel' | 'member'>;

export interface CommandSetOptions {
  /** The number of commands in the largest sets. */
  readonly commands: number;
  /** The number of clients that send commands. */
  readonly clients: number;
  readonly keys: number;
  readonly retries: number;
  /** The commands of a single set, all on one key. Null enumerates all sets. */
  readonly sends: readonly NamedCommand[] | null;
}

/**
 * Enumerates every multiset of the workload's templates up to the given size, on one key and on
 * different keys. Smaller sets come first, so that the first counterexample is small. Returns no
 * sets if the program has no workload.
 */
export function commandSetsOf(program: Program, options: CommandSetOptions): readonly CommandSet[] {
  const { workload } = program;
  if (workload === null) return [];
  const drawn = (template: WorkloadCommand, id: number, key: number): ClientCommand =>
    commandOf(program, template, {
      client: id % Math.min(options.clients, workload.clients),
      id,
      key,
    });
  if (options.sends !== null) {
    const commands = options.sends.map(({ channel, member }, at) => {
      const template = workload.commands.find(({ send }) => send.relation === channel);
      return { ...drawn(defined(template, 'a command of the workload'), at, 0), member };
    });
    return [{ commands, retries: options.retries }];
  }
  const commandSets = new Map<string, CommandSet>();
  for (let size = 1; size <= options.commands; size++) {
    for (const templates of multisets(workload.commands, size)) {
      for (const keys of keyChoices(size, Math.min(options.keys, workload.keys))) {
        const commands = templates.map((template, at) =>
          drawn(template, at, defined(keys[at], 'a key for each command')),
        );
        const commandSet = { commands, retries: options.retries };
        const name = commands.map(
          (each) => `${each.client} ${each.channel} ${keyOfFact(each.fact)}`,
        );
        commandSets.set(name.join('\n'), commandSet);
      }
    }
  }
  return [...commandSets.values()];
}

interface Draw {
  readonly client: number;
  readonly id: number;
  readonly key: number;
}

function commandOf(program: Program, template: WorkloadCommand, draw: Draw): ClientCommand {
  const channel = defined(
    program.channels.find((each) => each.name === template.send.relation),
    'the type checker ensures that the workload names channels',
  );
  const fact = template.send.args.map((arg, at) =>
    argument(program, arg, defined(channel.columns[at], 'arity was checked').type, draw),
  );
  return { client: draw.client, channel: channel.name, fact, member: null };
}

/**
 * Instantiates one argument. Ids and payloads are fresh for each command, and `below(n)` yields 0,
 * 1, ... modulo n.
 */
function argument(program: Program, arg: Expression, type: Type, draw: Draw): Value {
  switch (arg.kind) {
    case 'me':
      return draw.client;
    case 'variable':
      return arg.name === 'key' ? ofType(type, draw.key, 'k') : ofType(type, draw.id + 1, 'i');
    case 'call': {
      if (arg.function !== 'below') return ofType(type, draw.id + 1, 'x');
      const bound = arg.args[0] === undefined ? 1 : constant(program, arg.args[0]);
      return ofType(type, draw.id % Math.max(bound, 1), 'n');
    }
    case 'string':
    case 'bool':
      return arg.value;
    default:
      return constant(program, arg);
  }
}

function ofType(type: Type, number: number, prefix: string): Value {
  return type.kind === 'int' || type.kind === 'id' ? number : `${prefix}${number}`;
}

function constant(program: Program, expression: Expression): number {
  const values = new Map(program.parameters.map((each) => [each.name, each.value]));
  const value = evaluateInteger(expression, values);
  return value.kind === 'ok' ? value.value : 0;
}

/**
 * Returns the key assignments: all commands on one key and, if there are several keys, round-robin
 * over them.
 */
function keyChoices(size: number, keys: number): readonly (readonly number[])[] {
  const same = Array.from({ length: size }, () => 0);
  if (size === 1 || keys < 2) return [same];
  return [same, same.map((_, at) => at % keys)];
}
