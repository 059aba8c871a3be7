/**
 * A finite model of the most general client. A *command set* is a few commands over a small domain,
 * drawn from the workload or, for the other client channels, from the column types. Clients may
 * send each command once, at any time and to any member, and may retry one of them.
 */

import { at, defined } from '../../../base/assert.ts';
import { multisets } from '../../../base/collections.ts';
import { evaluateInteger, parameterValues } from '../../../language/ir/constant.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { LIST } from '../../../language/ir/notation.ts';
import type { Channel, Program, WorkloadCommand } from '../../../language/ir/program.ts';
import { sessionOf } from '../../../language/ir/sessions.ts';
import type { Type } from '../../../language/ir/type.ts';
import { memberCount } from '../../exec/topology.ts';
import { type Fact, keyOfFact, type Value } from '../../exec/value.ts';
import { clientChannels, conflicts, generatedFact, numbered } from './client-values.ts';

export interface ClientCommand {
  readonly client: number;
  readonly channel: string;
  readonly fact: Fact;
  /** The receiving member. Null allows any member. */
  readonly member: number | null;
  /** Set if the program has a workload that does not issue the command. */
  readonly isUndeclared?: true;
}

export interface CommandSet {
  readonly commands: readonly ClientCommand[];
  /** If positive, one of the commands may be sent a second time. */
  readonly retries: number;
}

/** A command, identified by its channel. */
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

/** A kind of command. `declared` is null if the workload does not issue the channel. */
interface Template {
  readonly channel: Channel;
  readonly declared: WorkloadCommand | null;
}

/**
 * Enumerates every multiset of templates up to the given size, on one key and on different keys.
 * Smaller sets come first, so that the first counterexample is small. A set is omitted if its
 * generated commands break a dependency of their channel. `session_open` is only sent alone,
 * because it does not affect the small request ids of the other commands.
 */
export function commandSetsOf(program: Program, options: CommandSetOptions): readonly CommandSet[] {
  const { workload } = program;
  const { sends, retries, clients } = options;
  const all = templatesOf(program);
  if (all.length === 0) return [{ commands: [], retries: 0 }];
  const drawn = (template: Template, id: number, key: number): ClientCommand => {
    const members = memberCount(program, template.channel.from, clients);
    const client = id % Math.min(clients, members, workload?.clients ?? clients);
    return commandOf(program, template, { client, clients, id, key });
  };
  if (sends !== null) {
    const templates = sends.map((send) => {
      const template = all.find(({ channel }) => channel.name === send.channel);
      return defined(template, 'a client channel');
    });
    const setOn = (key: (id: number) => number): readonly ClientCommand[] =>
      templates.map((each, id) => ({ ...drawn(each, id, key(id)), member: at(sends, id).member }));
    const onOneKey = setOn(() => 0);
    if (isLegal(templates, onOneKey)) return [{ commands: onOneKey, retries }];
    const onDistinctKeys = setOn((id) => id);
    return [{ commands: onDistinctKeys, retries }];
  }
  const commandSets = new Map<string, CommandSet>();
  const requests = all.filter(({ channel }) => sessionOf(program, channel)?.open !== channel);
  for (let size = 1; size <= options.commands; size++) {
    for (const templates of multisets(size === 1 ? all : requests, size)) {
      for (const keys of keyChoices(size, Math.min(options.keys, workload?.keys ?? options.keys))) {
        const commands = templates.map((template, id) => drawn(template, id, at(keys, id)));
        const name = commands.map(
          (each) => `${each.client} ${each.channel} ${keyOfFact(each.fact)}`,
        );
        if (isLegal(templates, commands)) commandSets.set(name.join('\n'), { commands, retries });
      }
    }
  }
  return [...commandSets.values()];
}

/** Returns whether no generated command breaks a dependency together with another command. */
function isLegal(templates: readonly Template[], commands: readonly ClientCommand[]): boolean {
  return templates.every(({ channel, declared }, index) => {
    if (declared !== null) return true;
    const { fact } = at(commands, index);
    const onChannel = commands.filter((other) => other.channel === channel.name);
    return !onChannel.some((other) => conflicts(channel, other.fact, fact));
  });
}

/** Returns the commands of the workload, and then one template for each other client channel. */
function templatesOf(program: Program): readonly Template[] {
  const channels = clientChannels(program);
  const issued = (program.workload?.commands ?? []).flatMap((declared) => {
    const channel = channels.find(({ name }) => name === declared.send.relation);
    return channel === undefined ? [] : [{ channel, declared }];
  });
  const others = channels.filter((channel) => issued.every((each) => each.channel !== channel));
  return [...issued, ...others.map((channel) => ({ channel, declared: null }))];
}

interface Draw {
  readonly client: number;
  readonly clients: number;
  readonly id: number;
  readonly key: number;
}

function commandOf(program: Program, { channel, declared }: Template, draw: Draw): ClientCommand {
  const command = { client: draw.client, channel: channel.name, member: null };
  if (declared !== null) {
    const fact = declared.send.args.map((arg, column) =>
      argument(program, arg, at(channel.columns, column).type, draw),
    );
    return { ...command, fact };
  }
  // The first free column stands for the key, and the others for a payload.
  const id = draw.id + 1;
  const fact = generatedFact(program, channel, { ...draw, id }, (column) =>
    numbered(column === 0 ? draw.key : id),
  );
  return { ...command, fact, ...(program.workload === null ? {} : { isUndeclared: true }) };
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
      if (arg.function === LIST && type.kind === 'list') {
        return arg.args.map((item) => argument(program, item, type.item, draw));
      }
      if (arg.function === 'oneOf') {
        return argument(program, at(arg.args, draw.id % arg.args.length), type, draw);
      }
      if (arg.function !== 'below') return ofType(type, draw.id + 1, 'x');
      const bound = arg.args[0] === undefined ? 1 : constant(program, arg.args[0]);
      return ofType(type, draw.id % Math.max(bound, 1), 'n');
    }
    case 'string':
    case 'bool':
      return arg.value;
    case 'tuple':
      return arg.items.map((item, index) =>
        argument(program, item, type.kind === 'tuple' ? at(type.items, index) : type, draw),
      );
    default:
      return constant(program, arg);
  }
}

function ofType(type: Type, number: number, prefix: string): Value {
  return type.kind === 'int' || type.kind === 'id' ? number : `${prefix}${number}`;
}

function constant(program: Program, expression: Expression): number {
  const value = evaluateInteger(expression, parameterValues(program));
  return value.kind === 'ok' ? value.value : 0;
}

/**
 * Returns the key assignments: all commands on one key and, if there are several keys, round-robin
 * over them.
 */
function keyChoices(size: number, keys: number): readonly (readonly number[])[] {
  const same = Array.from({ length: size }, () => 0);
  if (size === 1 || keys < 2) return [same];
  return [same, same.map((_, index) => index % keys)];
}
