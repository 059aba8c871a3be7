/**
 * Lets roles move whose strict messages may cause each other forever, as in a token ring (ADR 64).
 *
 * Such a group never drains. The senders of its loops then store their messages instead. These
 * outboxes move like any other relation, and the group that opens sends them in their order.
 */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { stronglyConnected } from '../../base/graph.ts';
import { unusedName } from '../../base/unused-name.ts';
import { isStrict } from '../ir/buckets.ts';
import {
  binary,
  holds,
  lacks,
  maxAggregate,
  minAggregate,
  next,
  now,
  send,
  variables,
  wildcardsFor,
} from '../ir/build.ts';
import { type Clause, type Literal, namesReadBy } from '../ir/clause.ts';
import { eventRelations, isEventClause } from '../ir/events.ts';
import { int, variable, WILDCARD } from '../ir/expression.ts';
import type { Channel, Program, Role } from '../ir/program.ts';
import { channelNamed, innerChannels } from '../ir/schema.ts';
import { INT } from '../ir/type.ts';
import type { Expansion } from './expansion.ts';
import { boxLattices, divertSends, unboxLattices } from './messages.ts';
import { addressedColumns, namesOf } from './rows.ts';

/** Returns the strict channels whose messages may cause more of their kind, unless `isStopped` on the way. */
export function loopingChannels(
  program: Program,
  isStopped: (sender: Role, channel: Channel) => boolean,
): readonly string[] {
  const edges = program.roles.flatMap((role) => {
    const events = eventRelations(program, role);
    const qualified = (name: string): string =>
      channelNamed(program, name) === undefined ? `${role.name}.${name}` : name;
    const goesOn = ({ head, body }: Clause): boolean => {
      const channel = channelNamed(program, head.relation);
      // Delays stop while their role is closed.
      const isTimed = body.some(({ kind }) => kind === 'expired');
      return !isTimed && (channel === undefined || !isStopped(role, channel));
    };
    return role.clauses.filter(goesOn).flatMap((clause) =>
      namesReadBy(clause)
        .filter((name) => events.has(name) || !isEventClause(clause, events))
        .map((name) => ({ cause: qualified(name), effect: qualified(clause.head.relation) })),
    );
  });
  const byCause = groupBy(edges, ({ cause }) => cause);
  const effectsOf = (cause: string) => (byCause.get(cause) ?? []).map(({ effect }) => effect);
  const looping = stronglyConnected([...byCause.keys()], effectsOf)
    .filter(({ cyclic }) => cyclic)
    .flatMap(({ nodes }) => nodes);
  return namesOf(innerChannels(program).filter(isStrict)).filter((name) => looping.includes(name));
}

export interface OutboxOptions {
  /** Selects the clauses that send only when their body becomes true. */
  readonly isOnState: (clause: Clause) => boolean;
  /** The relations `()` that hold while those send nothing, and while the role stores its messages. */
  readonly silent: string;
  readonly held: string;
  /** The condition under which the stored messages leave. */
  readonly isServing: readonly Literal[];
}

/** Returns the relation of the stored messages. Its first column numbers their ticks. */
export function addOutbox(
  expansion: Expansion,
  role: string,
  channel: Channel,
  { isOnState, silent, held, isServing }: OutboxOptions,
): string {
  const { name } = channel;
  const columns = addressedColumns({ columns: boxLattices(expansion, role, channel) }, channel.to);
  const tick = { name: unusedName('tick', new Set(namesOf(columns))), type: INT };
  const add = (hint: string, some = columns) =>
    expansion.addRelation(role, `${hint}_${name}`, some);
  const [unsent, deferred, leaving] = [
    add('unsent', [tick, ...columns]),
    add('deferred'),
    add('resent'),
  ];
  const [oldest, latest, resumes] = [
    add('oldest', [tick]),
    add('latest', [tick]),
    add('resumes', [tick]),
  ];
  const waits = add('waits', []);
  const [message, n] = [variables(namesOf(columns)), variable(tick.name)];
  const sendIf = (body: readonly Literal[]) => send(name, at(message, 0), message.slice(1), body);

  for (const clause of expansion.role(role).clauses.filter(({ head }) => head.relation === name)) {
    const due = expansion.addStandIn(role, 'due', name, columns);
    divertSends(expansion, role, name, due, (each) => each === clause);
    const isSent = [holds(due, message)];
    if (isOnState(clause)) {
      const wasDue = add('wasDue');
      expansion.addClauses(role, [next(wasDue, message, [holds(due, message)])], clause.id);
      isSent.push(lacks(wasDue, message), lacks(silent, []));
    }
    const choice = [
      sendIf([...isSent, lacks(waits, [])]),
      now(deferred, message, [...isSent, holds(waits, [])]),
    ];
    expansion.addClauses(role, choice, clause.id);
  }

  const [isStored, any] = [holds(unsent, [n, ...message]), wildcardsFor(columns)];
  const clauses = [
    now(oldest, [minAggregate([n])], [holds(unsent, [n, ...any])]),
    now(latest, [maxAggregate([n])], [holds(unsent, [n, ...any])]),
    now(waits, [], [holds(held, [])]),
    now(waits, [], [holds(latest, [n])]),
    next(unsent, [int(0), ...message], [holds(deferred, message), lacks(latest, [WILDCARD])]),
    next(
      unsent,
      [binary(n, '+', int(1)), ...message],
      [holds(deferred, message), holds(latest, [n])],
    ),
    next(unsent, [n, ...message], [isStored, lacks(resumes, [n])]),
    // A tick without messages lies between any two, so that equal messages stay two.
    now(resumes, [n], [holds(oldest, [n]), lacks(leaving, any), ...isServing]),
    next(leaving, message, [holds(resumes, [n]), isStored]),
    sendIf([holds(leaving, message)]),
  ];
  expansion.addClauses(role, clauses, name);
  unboxLattices(expansion, role, channel);
  return unsent;
}
