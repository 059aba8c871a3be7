/**
 * Finds broadcasts and restricts them to a subset of the receivers, chosen round-robin by an
 * integer column of the message. After the sender retransmits, it falls back to all receivers for a
 * while, so that a stopped member does not delay every command (ADR 13).
 */

import { awaitedCounts } from '../../../src/language/ir/awaited-counts.ts';
import {
  binary,
  call,
  holds,
  is,
  lacks,
  next,
  now,
  volatile,
} from '../../../src/language/ir/build.ts';
import type { Clause, Literal } from '../../../src/language/ir/clause.ts';
import { parameterValues } from '../../../src/language/ir/constant.ts';
import { changeRole } from '../../../src/language/ir/edit.ts';
import { type Expression, int, variable } from '../../../src/language/ir/expression.ts';
import { freshName } from '../../../src/language/ir/names.ts';
import type { Channel, Program, Role } from '../../../src/language/ir/program.ts';
import { baseRole } from '../../../src/language/ir/schema.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import type { ClauseChange } from '../channel/channel-use.ts';
import {
  bodyWithoutDestination,
  columnArguments,
  internalChannels,
  isBroadcast,
  type LocatedClause,
} from '../channel/channel-use.ts';

import { findRetransmission } from './retransmission.ts';

/** A broadcast goes to `quorumSize` of `members` receivers, chosen round-robin. */
export interface QuorumChange extends ClauseChange {
  readonly quorumSize: number;
  readonly members: number;
  /** The position of the integer column whose value selects the receivers. */
  readonly rotationColumn: number;
  /** The id of the clause that retransmits on a timer, or null if there is none. */
  readonly retransmission: string | null;
}

/** The period, in milliseconds, of the timer that ends the fallback after a retransmission. */
const FALLBACK_MS = 10_000;

/** A clause that sends to all members of `receiver`, with an integer column to rotate by. */
export interface Broadcast extends LocatedClause {
  readonly channel: Channel;
  readonly receiver: string;
  readonly rotationColumn: number;
}

/** Yields each broadcast once per integer column. Clauses triggered by a timeout are skipped. */
export function* broadcasts(program: Program): Iterable<Broadcast> {
  for (const { channel, senders } of internalChannels(program)) {
    const receiver = baseRole(program, channel.to);
    for (const { role, clause } of senders) {
      const isRetransmission = clause.body.some(
        (each) => each.kind === 'expired' || isTimer(role, each),
      );
      if (!isBroadcast(program, clause, channel) || isRetransmission) continue;
      for (const rotationColumn of integerColumns(clause, channel))
        yield { role, clause, channel, receiver, rotationColumn };
    }
  }
}

/** Describes sending the broadcast to `quorumSize` of `members` receivers. */
export function roundRobinChange(
  program: Program,
  { role, clause, channel, rotationColumn }: Broadcast,
  quorumSize: number,
  members: number,
): QuorumChange {
  const retransmission = findRetransmission(program, role, clause)?.id ?? null;
  return {
    channel: channel.name,
    clause: clause.id,
    quorumSize,
    members,
    rotationColumn,
    retransmission,
  };
}

/** Broadcasts for which the program waits for replies from fewer than all receivers. */
export function* quorumBroadcasts(
  program: Program,
): Iterable<Broadcast & { readonly change: QuorumChange }> {
  const parameters = parameterValues(program);
  const awaited = program.roles.flatMap((role) => awaitedCounts(role, parameters));
  for (const broadcast of broadcasts(program)) {
    const { receiver } = broadcast;
    const members = membersOf(program, receiver);
    const counts = awaited.filter(({ roles }) => roles.has(receiver)).map(({ count }) => count);
    const quorumSize = Math.max(...counts);
    if (counts.length === 0 || quorumSize >= members) continue;
    yield { ...broadcast, change: roundRobinChange(program, broadcast, quorumSize, members) };
  }
}

function isTimer({ timers }: Role, literal: Literal): boolean {
  return literal.kind === 'atom' && timers.some(({ name }) => name === literal.atom.relation);
}

function integerColumns(clause: Clause, channel: Channel): readonly number[] {
  return columnArguments(clause, channel).flatMap((arg, at) =>
    arg.kind === 'plain' && channel.columns[at]?.type.kind === 'int' ? [at] : [],
  );
}

/** Makes the role broadcast only to the current quorum, or to all members during the fallback. */
export function sendToQuorum(program: Program, role: string, change: QuorumChange): Program {
  return changeRole(program, role, (before) => {
    const withOthers = sendToOthersInFallback(program, before, change, change.channel);
    const clauses = withOthers.clauses.map((clause) => {
      if (clause.id !== change.clause) return clause;
      return { ...clause, body: [...clause.body, destinationInQuorum(clause, change, '<')] };
    });
    return { ...withOthers, clauses };
  });
}

/** Builds the test of whether the clause's destination is in the quorum for its message. */
export function destinationInQuorum(
  { head }: Clause,
  change: QuorumChange,
  compared: Compared,
): Literal {
  const arg = head.args[change.rotationColumn];
  const value = arg?.kind === 'plain' ? arg.value : int(0);
  return memberInQuorum(head.destination ?? variable('_'), value, change, compared);
}

/** `<` selects the members in the quorum, and `>=` selects the others. */
type Compared = '<' | '>=';

/**
 * Builds the test `(ordinal(of) + value % members + value / members) % members < quorumSize`, which
 * cannot overflow. The term `value / members` shifts the rotation in each cycle. Without it,
 * members that are partitioned by the same column would have idle partitions.
 */
export function memberInQuorum(
  of: Expression,
  value: Expression,
  { quorumSize, members }: QuorumChange,
  compared: Compared,
): Literal {
  const shifted = binary(binary(value, '%', int(members)), '+', binary(value, '/', int(members)));
  const place = binary(binary(call('ordinal', of), '+', shifted), '%', int(members));
  return is(binary(place, compared, int(quorumSize)));
}

/**
 * Adds a clause that sends to the members outside the quorum, on `channel`, during the fallback.
 */
export function sendToOthersInFallback(
  program: Program,
  role: Role,
  change: QuorumChange,
  channel: string,
): Role {
  return withFallbackClause(program, role, change, (clause) => ({
    ...clause,
    head: { ...clause.head, relation: channel },
    body: [...clause.body, destinationInQuorum(clause, change, '>=')],
  }));
}

/**
 * Adds the clause `beside(changed clause)`, enabled only during the fallback. The fallback starts
 * with a retransmission and lasts until the fallback timer next fires. A role that never
 * retransmits is returned unchanged.
 */
export function withFallbackClause(
  program: Program,
  role: Role,
  change: QuorumChange,
  beside: (clause: Clause) => Clause,
): Role {
  const retransmission = role.clauses.find(({ id }) => id === change.retransmission);
  if (retransmission === undefined) return role;
  const flag = freshName(program, `${change.channel}Wary`);
  const timer = freshName(program, `${change.channel}Calm`);
  return {
    ...role,
    relations: [...role.relations, volatile(flag, [])],
    timers: [...role.timers, { name: timer, periodMs: int(FALLBACK_MS) }],
    clauses: role.clauses.flatMap((clause) => {
      if (clause.id !== change.clause) return [clause];
      const added = beside(clause);
      const others = { ...added, id: `${clause.id}Others`, body: [holds(flag, []), ...added.body] };
      return [clause, others, ...fallbackFlagClauses(clause.id, retransmission, flag, timer)];
    }),
  };
}

/** Builds the clauses that set the fallback flag on a retransmission and clear it on the timer. */
function fallbackFlagClauses(
  id: string,
  retransmission: Clause,
  flag: string,
  timer: string,
): readonly Clause[] {
  return [
    now(flag, [], bodyWithoutDestination(retransmission), `${id}Doubts`),
    next(flag, [], [holds(flag, []), lacks(timer, [])], `${id}Doubting`),
  ];
}
