/**
 * Generates commands of the declared workload from a seeded random stream. Payloads contain the
 * command's id, so they are unique.
 */

import { defined, invariant } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import type { Prng } from '../../base/prng.ts';
import type { Atom } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import type { Expression } from '../../language/ir/expression.ts';
import { LIST } from '../../language/ir/notation.ts';
import type { Program, WorkloadCommand } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import {
  type Rejection,
  type SessionChannels,
  sessionChannelNames,
  sessionOf,
  sessionRetryMs,
} from '../../language/ir/sessions.ts';
import type { Type } from '../../language/ir/type.ts';
import { equalValues, type Fact, type Value } from '../exec/value.ts';

export interface Command {
  readonly client: number;
  /** Unique within the run. */
  readonly id: number;
  readonly channel: string;
  readonly fact: Fact;
  /** The number of members of the receiving role. */
  readonly members: number;
  /** The member that gets the first attempt, or null for the one that the client uses anyway. */
  readonly member: number | null;
  /** Recognizes the declared reply, and the `session_error` that rejects the command. */
  readonly isAnswer: (channel: string, fact: Fact) => boolean;
}

export interface DrawContext {
  readonly client: number;
  readonly id: number;
  readonly prng: Prng;
  /** Returns the time in milliseconds. A run without time uses 0. */
  readonly nowMs?: () => number;
  /** Returns the number of members of a role. */
  readonly members: (role: string) => number;
  /** A running number that decides the kind of command, so that even a short run has the declared mix. */
  readonly stratum?: number | undefined;
}

/** Limits the workload to `keysMax` keys, so that commands are more likely to conflict. */
export function withFewerKeys(program: Program, keysMax: number): Program {
  const { workload } = program;
  if (workload === null) return program;
  return { ...program, workload: { ...workload, keys: Math.min(workload.keys, keysMax) } };
}

/**
 * Draws one of `keys` keys, uniformly or from a Zipf distribution in which key 0 is the most frequent.
 * The latter uses rejection-inversion, which needs no table (Hörmann and Derflinger, 1996).
 */
export function drawKey(keys: number, zipf: number | undefined, prng: Prng): number {
  if (zipf === undefined) return prng.below(keys);
  const q = 1 - zipf;
  // The integral of x^-zipf from 1, and its inverse.
  const area = (x: number): number => (q === 0 ? Math.log(x) : Math.expm1(q * Math.log(x)) / q);
  const inverse = (y: number): number => Math.exp(q === 0 ? y : Math.log1p(q * y) / q);
  const [low, high] = [area(1.5) - 1, area(keys + 0.5)];
  for (;;) {
    const y = low + (prng.below(2 ** 48) / 2 ** 48) * (high - low);
    const rank = Math.min(Math.max(Math.round(inverse(y)), 1), keys);
    if (y >= area(rank + 0.5) - rank ** -zipf) return rank - 1;
  }
}

/** Returns the retry interval of the workload's clients. They always retry `once` requests. */
export function retryMsOf(program: Program): number | null {
  const { workload } = program;
  if (workload === null) return null;
  const isOnce = ({ send }: WorkloadCommand) => sessionOfRequest(program, send.relation) !== null;
  return workload.retryMs ?? (workload.commands.every(isOnce) ? sessionRetryMs : null);
}

/** Like `sessionOf`, for the name of a channel. */
export function sessionOfRequest(program: Program, request: string): SessionChannels | null {
  return sessionOf(program, defined(channelNamed(program, request), 'a declared channel'));
}

/** Returns the reason if the reply is a `session_error` for this request, and null otherwise. */
export function rejectionOf(
  program: Program,
  request: Pick<Command, 'channel' | 'fact'>,
  channel: string,
  reply: Fact,
): Rejection | null {
  // The first test spares most replies the search for the session.
  if (!channel.startsWith(sessionChannelNames.error)) return null;
  if (sessionOfRequest(program, request.channel)?.error.name !== channel) return null;
  const [, requestId] = request.fact;
  const [id, reason] = reply;
  return id === requestId ? (reason as Rejection) : null;
}

/** What a command does, apart from who sends it and when. */
export interface Choice {
  readonly kind: WorkloadCommand;
  readonly key: number;
}

/** Draws a command by weight, with its key. Returns null if the workload has no commands. */
export function drawCommand(program: Program, draw: DrawContext): Command | null {
  const choice = drawChoice(program, draw.prng, draw.stratum);
  return choice === null ? null : commandOf(program, choice, draw);
}

/** The fractional parts of its multiples cover the unit interval more evenly than those of any other number. */
const goldenRatio = (1 + Math.sqrt(5)) / 2;

/** The first half of `drawCommand`, for a client whose request id depends on the channel. */
export function drawChoice({ workload }: Program, prng: Prng, stratum?: number): Choice | null {
  if (workload === null) return null;
  const total = sum(workload.commands.map(({ weight }) => weight));
  if (total === 0) return null;
  // The number is drawn in any case, so that a stratum changes no key.
  const drawn = prng.below(total);
  const position = stratum === undefined ? drawn : total * ((stratum * goldenRatio) % 1);
  const kind = commandAt(workload.commands, position);
  const key = drawKey(Math.max(workload.keys, 1), workload.zipf, prng);
  return { kind, key };
}

/** Returns the command that covers `position` when the weights are laid end to end. */
function commandAt(commands: readonly WorkloadCommand[], position: number): WorkloadCommand {
  let end = 0;
  for (const command of commands) {
    end += command.weight;
    if (position < end) return command;
  }
  invariant(false, 'the weights add up to the total');
}

/**
 * Builds the workload's command on `channel` for `key`. Returns null if there is no such command.
 */
export function commandOn(
  program: Program,
  channel: string,
  key: number,
  draw: DrawContext,
): Command | null {
  const kind = program.workload?.commands.find(({ send }) => send.relation === channel);
  return kind === undefined ? null : commandOf(program, { kind, key }, draw);
}

export function commandOf(program: Program, { kind, key }: Choice, draw: DrawContext): Command {
  const { send, until } = kind;
  const types = columnTypes(program, send);
  const fact = send.args.map((arg, index) =>
    evaluateArgument(program, arg, types[index], draw, key),
  );
  const expected = until.args.map((arg, index) =>
    arg.kind === 'wildcard'
      ? null
      : evaluateArgument(program, arg, columnTypes(program, until)[index], draw, key),
  );
  const members = draw.members(kind.to);
  return {
    client: draw.client,
    id: draw.id,
    channel: send.relation,
    fact,
    members,
    member: kind.toAny === true ? draw.prng.below(members) : null,
    isAnswer: (channel, answer) =>
      channel === until.relation
        ? expected.every(
            (value, index) => value === null || equalValues(value, answer[index] as Value),
          )
        : rejectionOf(program, { channel: send.relation, fact }, channel, answer) !== null,
  };
}

function columnTypes(program: Program, atom: Atom): readonly Type[] {
  const channel = channelNamed(program, atom.relation);
  const { columns } = defined(channel, 'a checked workload names only declared channels');
  return columns.map(({ type }) => type);
}

function evaluateArgument(
  program: Program,
  arg: Expression,
  type: Type | undefined,
  draw: DrawContext,
  key: number,
): Value {
  switch (arg.kind) {
    case 'me':
      return draw.client;
    case 'variable':
      if (arg.name === 'now') return Math.floor(draw.nowMs?.() ?? 0);
      return arg.name === 'key' ? valueOfType(key, type, 'k') : valueOfType(draw.id, type, '');
    case 'call': {
      if (arg.function === LIST && type?.kind === 'list') {
        return arg.args.map((item) => evaluateArgument(program, item, type.item, draw, key));
      }
      if (arg.function === 'oneOf') {
        return evaluateArgument(program, draw.prng.pick(arg.args), type, draw, key);
      }
      const bound = arg.args[0] === undefined ? 1 : Math.max(constantIn(program, arg.args[0]), 1);
      if (arg.function === 'below') return valueOfType(draw.prng.below(bound), type, 'n');
      return payload(draw.id, bound);
    }
    case 'string':
    case 'bool':
      return arg.value;
    case 'tuple': {
      const items = type?.kind === 'tuple' ? type.items : [];
      return arg.items.map((item, index) =>
        evaluateArgument(program, item, items[index], draw, key),
      );
    }
    default:
      return constantIn(program, arg);
  }
}

/** Converts a number to a column's type. String and opaque columns get it as prefixed text. */
function valueOfType(number: number, type: Type | undefined, prefix: string): Value {
  return type?.kind === 'string' || type?.kind === 'opaque' ? `${prefix}${number}` : number;
}

/** Returns a unique payload of `length` characters, or more if the id needs them. */
function payload(id: number, length: number): string {
  return `v${id}`.padEnd(length, '.');
}
