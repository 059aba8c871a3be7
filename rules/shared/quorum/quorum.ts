/** Broadcasts to members of whom only some have to answer: a quorum is asked, the others when something must be told again. */

import { binary, call, holds, is, lacks, next, now, volatile } from '../../../src/ir/build.ts';
import { atomOf, type Clause, type Literal } from '../../../src/ir/clause.ts';
import { parameterValues } from '../../../src/ir/constant.ts';
import { type Expression, int, variable } from '../../../src/ir/expression.ts';
import type { Channel, Program, Role } from '../../../src/ir/program.ts';
import { baseRole } from '../../../src/ir/schema.ts';
import { membersOf } from '../../../src/ir/size.ts';
import { awaitedCounts } from '../../../src/rewrite/awaited.ts';
import type { ProgramChange, ProgramProposal } from '../../../src/rewrite/program-change.ts';
import {
  changeRole,
  columnArguments,
  freshName,
  innerChannels,
  isBroadcast,
  type Place,
  unaddressed,
} from '../channel/channel-use.ts';

export type QuorumChange = Extract<ProgramChange, { kind: 'quorum' }>;

/** How long everybody is asked after something had to be told again, in milliseconds. */
const WARY_MS = 10_000;

/** A clause that sends to all members of `receiver`, and a column of its messages by which turns could be taken. */
export interface Broadcast extends Place {
  readonly channel: Channel;
  readonly receiver: string;
  readonly turn: number;
}

/** Not those by which something is told again. */
export function* broadcasts(program: Program): Iterable<Broadcast> {
  for (const { channel, senders } of innerChannels(program)) {
    const receiver = baseRole(program, channel.to);
    for (const { role, clause } of senders) {
      const isAgain = clause.body.some((each) => each.kind === 'expired' || isTimer(role, each));
      if (!isBroadcast(program, clause, channel) || isAgain) continue;
      for (const turn of integerColumns(clause, channel))
        yield { role, clause, channel, receiver, turn };
    }
  }
}

export function takingTurns(
  { role, clause, channel, turn }: Broadcast,
  enough: number,
  members: number,
): QuorumChange {
  const again = tellsAgain(role, clause)?.id ?? null;
  return { kind: 'quorum', channel: channel.name, clause: clause.id, enough, members, turn, again };
}

export function* quorums(program: Program): Iterable<ProgramProposal> {
  const parameters = parameterValues(program);
  const awaited = program.roles.flatMap((role) => awaitedCounts(role, parameters));
  for (const broadcast of broadcasts(program)) {
    const { role, channel, receiver, turn } = broadcast;
    const members = membersOf(program, receiver);
    const counts = awaited.filter(({ roles }) => roles.has(receiver)).map(({ count }) => count);
    const enough = Math.max(...counts);
    if (counts.length === 0 || enough >= members) continue;
    const change = takingTurns(broadcast, enough, members);
    yield {
      at: role.name,
      change,
      after: asking(program, role.name, change),
      summary: `sends \`${channel.name}\` to ${enough} of ${members} in turn by \`${channel.columns[turn]?.name}\`, and to all while something must be told again`,
    };
  }
}

function isTimer({ timers }: Role, literal: Literal): boolean {
  return literal.kind === 'atom' && timers.some(({ name }) => name === literal.atom.relation);
}

/**
 * The clause by which the role tells again, with a timer, what it keeps of what this one has sent: it sends on the same
 * channel, or derives what this one sends. A role with a timer isn't spread by a key; one that has delays of facts may be, and what
 * is added here would stand in the way.
 */
function tellsAgain(role: Role, clause: Clause): Clause | null {
  const said = new Set(positive(clause));
  const isKept = (name: string): boolean =>
    said.has(name) ||
    role.clauses.some(
      ({ kind, head, body }) =>
        kind !== 'send' &&
        head.relation === name &&
        body.length === 1 &&
        body.every((each) => each.kind === 'atom' && said.has(each.atom.relation)),
    );
  const relations = new Set(role.relations.map(({ name }) => name));
  const found = role.clauses.find((each) => {
    const isSame = each.kind === 'send' && each.head.relation === clause.head.relation;
    const isSource = each.kind === 'now' && said.has(each.head.relation);
    if (each === clause || !(isSame || isSource)) return false;
    const kept = positive(each).filter((name) => relations.has(name) && isKept(name));
    return each.body.some((literal) => isTimer(role, literal)) && kept.length > 0;
  });
  return found ?? null;
}

function positive({ body }: Clause): readonly string[] {
  return body.flatMap((each) => (each.kind === 'negated' ? [] : (atomOf(each)?.relation ?? [])));
}

function integerColumns(clause: Clause, channel: Channel): readonly number[] {
  return columnArguments(clause, channel).flatMap((arg, at) =>
    arg.kind === 'plain' && channel.columns[at]?.type.kind === 'int' ? [at] : [],
  );
}

/** The program in which the role asks those whose turn it is, and everybody while something must be told again. */
export function asking(program: Program, role: string, change: QuorumChange): Program {
  return changeRole(program, role, (before) => {
    const telling = tellingAgain(program, before, change, change.channel);
    const clauses = telling.clauses.map((clause) => {
      if (clause.id !== change.clause) return clause;
      return { ...clause, body: [...clause.body, isAsked(clause, change, '<')] };
    });
    return { ...telling, clauses };
  });
}

/** Whether it is the turn of the one to whom the clause sends. */
export function isAsked({ head }: Clause, change: QuorumChange, compared: Compared): Literal {
  const arg = head.args[change.turn];
  const value = arg?.kind === 'plain' ? arg.value : int(0);
  return isInTurn(head.destination ?? variable('_'), value, change, compared);
}

/** `<` for those whose turn it is, `>=` for the others. */
type Compared = '<' | '>=';

/**
 * Whether it is the member's turn at the value. Of as many values in a row as there are members each begins with
 * another one, and the next row is shifted: else members that are spread by the same column would have idle processes.
 */
export function isInTurn(
  of: Expression,
  value: Expression,
  { enough, members }: QuorumChange,
  compared: Compared,
): Literal {
  const shifted = binary(value, '+', binary(value, '/', int(members)));
  const place = binary(binary(call('ordinal', of), '+', shifted), '%', int(members));
  return is(binary(place, compared, int(enough)));
}

/** The role telling the others as well, over the channel, from when something is told again until it has been calm. */
export function tellingAgain(
  program: Program,
  role: Role,
  change: QuorumChange,
  channel: string,
): Role {
  return whileWary(program, role, change, (clause) => ({
    ...clause,
    head: { ...clause.head, relation: channel },
    body: [...clause.body, isAsked(clause, change, '>=')],
  }));
}

/** The role with a clause beside the one that changes, which sends from when something is told again until it has been calm. */
export function whileWary(
  program: Program,
  role: Role,
  change: QuorumChange,
  beside: (clause: Clause) => Clause,
): Role {
  const again = role.clauses.find(({ id }) => id === change.again);
  if (again === undefined) return role;
  const wary = freshName(program, `${change.channel}Wary`);
  const calm = freshName(program, `${change.channel}Calm`);
  return {
    ...role,
    relations: [...role.relations, volatile(wary, [])],
    timers: [...role.timers, { name: calm, periodMs: int(WARY_MS) }],
    clauses: role.clauses.flatMap((clause) => {
      if (clause.id !== change.clause) return [clause];
      const made = beside(clause);
      const others = { ...made, id: `${clause.id}Others`, body: [holds(wary, []), ...made.body] };
      return [clause, others, ...doubts(clause.id, again, wary, calm)];
    }),
  };
}

/** `wary` holds from when something is told again until `calm`. */
function doubts(id: string, again: Clause, wary: string, calm: string): readonly Clause[] {
  return [
    now(wary, [], unaddressed(again), `${id}Doubts`),
    next(wary, [], [holds(wary, []), lacks(calm, [])], `${id}Doubting`),
  ];
}
