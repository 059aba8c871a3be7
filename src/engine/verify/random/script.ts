/**
 * Draws the commands and the scheduling policy of one scheduled run (scheduler.ts).
 *
 * This is swarm testing (Groce et al., "Swarm Testing", ISSTA 2012). Each run omits a random part
 * of the channels, values and faults, and so uses the rest much more often than a uniform mix does.
 */
import { defined } from '../../../base/assert.ts';
import type { Prng } from '../../../base/prng.ts';
import type { Channel, Program } from '../../../language/ir/program.ts';
import { idempotentIdMin, issuedIdMin } from '../../../language/ir/sessions.ts';
import { memberCount } from '../../exec/topology.ts';
import type { Fact } from '../../exec/value.ts';
import { commandOn, drawKey } from '../../sim/workload.ts';
import {
  type BoundaryValues,
  clientChannels,
  conflicts,
  extremeInts,
  generatedFact,
  numbered,
  type ValueSource,
  valueOfType,
} from '../model/client-values.ts';
import type { ClientCommand } from '../model/command-set.ts';

/** The number of clients in a scheduled run, unless the program fixes another. */
export const scriptClients = 3;

/** The number of keys is small, so that commands conflict. */
const scriptKeys = 3;

export interface ScriptedCommand extends ClientCommand {
  readonly member: number;
  /** Recognizes the response. Null if the workload declares none. */
  readonly isAnswer: ((channel: string, fact: Fact) => boolean) | null;
  /** A restart follows this many steps after the command is consumed. Null for none. */
  readonly restartAfter: number | null;
}

/** The probabilities with which the scheduler deviates from prompt delivery. */
export interface Policy {
  /** If true, a command is sent only when no message can be delivered. */
  readonly isSequential: boolean;
  /** The probability that a message is delayed. `loss` and `duplicate` are also per message. */
  readonly delay: number;
  readonly loss: number;
  readonly duplicate: number;
  /** The probability that a broadcast reaches only a bare majority promptly. */
  readonly bareMajority: number;
  /** The probability that a message to the minority waits for nearly all others. */
  readonly starve: number;
  /** If false, messages within a member are never delayed. */
  readonly delaysInternal: boolean;
  /** The probability that a tick also consumes another pending message. */
  readonly batch: number;
  /** Where a restart happens: between two steps, also within one, or within a write to disk. */
  readonly restarts: 'between steps' | 'anywhere' | 'at a flush';
  /** The probability per step that a timer fires although messages are pending. */
  readonly timer: number;
}

export interface Script {
  readonly commands: readonly ScriptedCommand[];
  readonly policy: Policy;
  /** The seed of the scheduler. */
  readonly seed: number;
  /**
   * True if the clients behave as the workload declares, or there is no workload. Only then do the
   * declared invariants apply.
   */
  readonly followsWorkload: boolean;
}

/**
 * - `long` is sequential and has no faults.
 * - `recovery` is sequential, uses the channels in turn, and restarts a process while it flushes.
 * - `mixed` draws every feature.
 * - `race` follows the workload and only reorders messages, so nearly all its steps are cached.
 * - `faulty race` adds batches, losses, duplicates and restarts between steps.
 */
export type ScriptKind = 'long' | 'recovery' | 'mixed' | 'race' | 'faulty race';

const restartChances: Readonly<Record<ScriptKind, number>> = {
  long: 0,
  recovery: 1,
  mixed: 0.3,
  race: 0,
  'faulty race': 0.6,
};

export interface ScriptRequest {
  readonly commands: number;
  readonly kind: ScriptKind;
  /** If true, the values may include `extremeInts`. */
  readonly allowsExtremes: boolean;
  /**
   * True if the plan assumes that no client takes an id before it is handed out. With several
   * groups or partitions it must, because all but the first hear late which ids exist.
   */
  readonly avoidsIdsAhead?: boolean;
}

/** Draws a script. Its commands respect the declared dependencies of their channels. */
export function drawScript(
  program: Program,
  values: BoundaryValues,
  request: ScriptRequest,
  prng: Prng,
): Script {
  const { workload } = program;
  const { kind } = request;
  const isRace = kind === 'race' || kind === 'faulty race';
  const followsWorkload = workload === null || isRace || prng.chance(0.2);
  const isDeclared = followsWorkload && workload !== null;
  const issued = new Set(workload?.commands.map(({ send }) => send.relation));
  const all = clientChannels(program).filter(({ name }) => !isDeclared || issued.has(name));
  const usesAllChannels = kind === 'recovery' || prng.chance(0.6);
  const channels = usesAllChannels ? all : prng.shuffle(all).slice(0, 1 + prng.below(2));
  const clientsMax = Math.min(scriptClients, isDeclared ? workload.clients : scriptClients);
  const clients = prng.between(1, Math.min(clientsMax, request.commands));
  const keysMax = Math.min(scriptKeys, isDeclared ? Math.max(workload.keys, 1) : scriptKeys);
  const keys = prng.between(1, Math.min(keysMax, request.commands));
  const boundary = isDeclared || isRace ? 0 : prng.pick([0, 0.2, 0.5, 0.9]);
  const source = boundarySource(values, request.allowsExtremes && prng.chance(0.2), prng);
  const drawnId = prng.chance(boundary / 2) ? prng.pick(values.ints) : 0;
  const isAhead = drawnId + request.commands > issuedIdMin && drawnId < idempotentIdMin;
  const firstId = isAhead && request.avoidsIdsAhead ? issuedIdMin - request.commands : drawnId;
  const draw: CommandDraw = { program, prng, clients, keys, boundary, source };
  const commands = drawCommands(draw, request, channels, firstId);
  const policy = drawPolicy(kind, prng);
  return { commands, policy, seed: prng.below(2 ** 32), followsWorkload };
}

/** Draws the commands of a script on these channels, with the restarts that follow them. */
function drawCommands(
  draw: CommandDraw,
  request: ScriptRequest,
  channels: readonly Channel[],
  firstId: number,
): readonly ScriptedCommand[] {
  const { program, prng } = draw;
  const { kind } = request;
  const spreads = prng.chance(0.5);
  const restarts = prng.chance(restartChances[kind]) ? prng.pick([1, 1, 1, 2]) : 0;
  const restarting = Array.from({ length: restarts }, () =>
    prng.below(prng.between(1, request.commands)),
  );
  // A cycle uses each channel once, so that every kind of state is observed around a restart.
  const cycles = kind === 'recovery' || prng.chance(0.3);
  let order: Channel[] = [];
  const commands: ScriptedCommand[] = [];
  for (let at = 0; at < request.commands && channels.length > 0; at++) {
    if (order.length === 0) order = cycles ? [...prng.shuffle(channels)] : [prng.pick(channels)];
    const channel = defined(order.pop(), 'the order has been refilled');
    const command = drawCommand(draw, channel, Math.min(firstId, 2 ** 52) + at);
    const clashes = (other: ScriptedCommand): boolean =>
      other.channel === channel.name && conflicts(channel, other.fact, command.fact);
    if (commands.some(clashes)) continue;
    const members = memberCount(program, channel.to, scriptClients);
    const member = command.member ?? (spreads ? prng.below(members) : 0);
    const restartAfter = restarting.includes(at) ? prng.below(prng.pick([4, 24])) : null;
    commands.push({ ...command, member, restartAfter });
  }
  return commands;
}

/** One command at a time, and every message arrives promptly. */
export const promptPolicy: Policy = {
  isSequential: true,
  delay: 0,
  loss: 0,
  duplicate: 0,
  bareMajority: 0,
  starve: 0,
  delaysInternal: false,
  batch: 0,
  restarts: 'anywhere',
  timer: 0,
};

function drawPolicy(kind: ScriptKind, prng: Prng): Policy {
  if (kind === 'recovery') return { ...promptPolicy, restarts: 'at a flush' };
  if (kind === 'long' || (kind === 'mixed' && prng.chance(0.4))) return promptPolicy;
  const sometimes = (rate: number): number => (kind !== 'race' && prng.chance(0.3) ? rate : 0);
  const bareMajorityChance = kind === 'mixed' ? 0.3 : 0.9;
  return {
    isSequential: false,
    delay: prng.pick([0.1, 0.1, 1]),
    loss: sometimes(0.1),
    duplicate: sometimes(0.1),
    batch: sometimes(0.5),
    bareMajority: prng.chance(bareMajorityChance) ? 1 : 0,
    starve: prng.pick([0.6, 0.8]),
    delaysInternal: prng.chance(0.5),
    restarts: kind === 'mixed' ? 'anywhere' : 'between steps',
    timer: prng.pick([0, 0.03, 0.2]),
  };
}

/** Half of the integers come from a palette of two, so that columns are often equal. */
function boundarySource(values: BoundaryValues, hasExtremes: boolean, prng: Prng): ValueSource {
  const any = (): number => prng.pick(hasExtremes && prng.chance(0.5) ? extremeInts : values.ints);
  const palette = [any(), any()];
  return {
    int: () => (prng.chance(0.5) ? prng.pick(palette) : any()),
    string: () => prng.pick(values.strings),
    below: (bound) => prng.below(bound),
  };
}

interface CommandDraw {
  readonly program: Program;
  readonly prng: Prng;
  readonly clients: number;
  readonly keys: number;
  /** The probability that a column gets its value from `source`. */
  readonly boundary: number;
  readonly source: ValueSource;
}

function drawCommand(
  { program, prng, clients, keys, boundary, source }: CommandDraw,
  channel: Channel,
  id: number,
): Omit<ScriptedCommand, 'member' | 'restartAfter'> & Pick<ClientCommand, 'member'> {
  const members = (role: string): number => memberCount(program, role, scriptClients);
  const client = prng.below(Math.min(clients, members(channel.from)));
  const { workload } = program;
  const templates = workload?.commands.filter(({ send }) => send.relation === channel.name) ?? [];
  if (workload === null || templates.length === 0) {
    const sourceOfColumn = (): ValueSource => {
      if (prng.chance(boundary)) return source;
      const isKey = prng.chance(0.7);
      return numbered(isKey ? prng.below(keys) : id);
    };
    const sender = { client, clients: scriptClients, id };
    const fact = generatedFact(program, channel, sender, sourceOfColumn);
    return { client, channel: channel.name, fact, isAnswer: null, member: null };
  }
  const template = prng.pick(templates);
  const only = { ...program, workload: { ...workload, commands: [template] } };
  const drawn = commandOn(only, channel.name, drawKey(keys, workload.zipf, prng), {
    client,
    id,
    prng,
    members,
  });
  const { fact: declared, isAnswer, member } = defined(drawn, 'the template is for this channel');
  const fact = declared.map((value, at) => {
    const arg = template.send.args[at];
    // The response is recognized by the sender and the id, so they stay.
    const stays = arg?.kind === 'me' || (arg?.kind === 'variable' && arg.name === 'id');
    if (stays || !prng.chance(boundary)) return value;
    const { type } = defined(channel.columns[at], 'the arity was checked');
    return valueOfType(program, type, source, scriptClients);
  });
  return { client, channel: channel.name, fact, isAnswer, member };
}
