/**
 * Keeps the promises of channels while their roles move (ADR 64).
 *
 * A move drops what reaches a role between its release and its adoption. A group with several members
 * therefore closes to outside inputs, finishes the messages within it, and moves as a whole.
 */

import { at } from '../../base/assert.ts';
import {
  drainChannelName,
  gateStates,
  isStrict,
  type MovableRole,
  OPERATOR,
} from '../ir/buckets.ts';
import {
  binary,
  call,
  holds,
  is,
  lacks,
  next,
  now,
  send,
  unreliable,
  variables,
} from '../ir/build.ts';
import type { Clause, Literal } from '../ir/clause.ts';
import { int, variable, WILDCARD } from '../ir/expression.ts';
import type { Channel } from '../ir/program.ts';
import { isExternal, outboundChannels } from '../ir/schema.ts';
import { type Column, INT } from '../ir/type.ts';
import type { Expansion, Instance } from './expansion.ts';
import { boxLattices, divertSends, unboxLattices } from './messages.ts';
import { addressedColumns, namesOf } from './rows.ts';
import { gateInputs } from './trial.ts';

export interface Closing {
  /** `()`: the role takes no input, except on the strict channels within its group. */
  readonly closed: string;
  /** `()`: it is closed, and keeps the messages of its loops in its outboxes. */
  readonly held: string;
  readonly channels: Pick<MovableRole['channels'], 'turn' | 'drain'>;
  /** The reply to `turn`, which promises that the change will last. */
  readonly acknowledgement: string;
}

const [o, id, n, m] = [variable('o'), variable('id'), variable('n'), variable('m')];

/**
 * The move `e` gives a role the turn `3e` plus the index of one of `gateStates`. The highest turn counts.
 * `inner` are its channels from nodes.
 */
export function addClosing(
  expansion: Expansion,
  role: string,
  handover: Instance,
  inner: readonly Channel[],
): Closing {
  const columns = [{ name: 'n', type: INT }];
  const { request: turn, reply } = addQuestion(expansion, role, 'turnGate', columns);
  const latest = expansion.addRelation(role, 'gate_turn', columns);
  const closed = expansion.addRelation(role, 'gate_closed', []);
  const held = expansion.addRelation(role, 'gate_held', []);
  expansion.change(role, ({ relations, initial }) => ({
    relations: relations.map((each) => (each.name === latest ? { ...each, durable: true } : each)),
    initial: [...initial, { relation: latest, args: [int(gateStates.indexOf('open'))] }],
  }));
  const isAt = holds(latest, [m]);
  const state = binary(m, '%', int(gateStates.length));
  expansion.addClauses(role, [
    next(latest, [call('max', n, m)], [holds(turn, [WILDCARD, WILDCARD, n]), isAt]),
    next(latest, [m], [isAt, lacks(turn, [WILDCARD, WILDCARD, WILDCARD])]),
    now(closed, [], [isAt, is(binary(state, '!=', int(gateStates.indexOf('open'))))]),
    now(held, [], [isAt, is(binary(state, '==', int(gateStates.indexOf('held'))))]),
    now(handover('foreign'), [], [holds(handover('routed'), [WILDCARD]), holds(closed, [])]),
  ]);
  const droppable = namesOf(inner.filter((each) => !isStrict(each)));
  gateInputs(expansion, role, droppable, { faulty: closed, error: '' });
  const { program } = expansion;
  const drains = outboundChannels(program, role).some(
    (each) => isStrict(each) && !isExternal(program, each.to),
  );
  // Reading the gate keeps this request at the gate's node in every plan, where the messages set out.
  const drain = drains && {
    drain: addQuestion(expansion, role, drainChannelName, [], [isAt]).request,
  };
  return { closed, held, channels: { turn, ...drain }, acknowledgement: reply };
}

/** Declares a request of the operator, which the role answers with the request's id. */
function addQuestion(
  expansion: Expansion,
  role: string,
  hint: string,
  more: readonly Column[],
  guards: readonly Literal[] = [],
) {
  const [request, reply] = [expansion.claim(hint), expansion.claim(`${hint}Done`)];
  const ofId = { name: 'id', type: INT };
  const columns = [{ name: 'o', type: { kind: 'id', role: OPERATOR } } as const, ofId, ...more];
  const { program } = expansion;
  const channels = [
    ...program.channels,
    unreliable(request, columns, { from: OPERATOR, to: role }),
    unreliable(reply, [ofId], { from: role, to: OPERATOR }),
  ];
  expansion.program = { ...program, channels };
  expansion.addClauses(role, [
    send(reply, o, [id], [holds(request, variables(namesOf(columns))), ...guards]),
  ]);
  return { request, reply };
}

/** Returns the relation `()` that holds while the role's facts are not its own doing. */
export function addSilence(
  expansion: Expansion,
  role: string,
  handover: Instance,
  closing: Closing | null,
): string {
  const silent = expansion.addRelation(role, 'gate_silent', []);
  const servesNothing = lacks(handover('isOwner'), []);
  const adopts = holds(handover('takesOver'), [WILDCARD, WILDCARD, WILDCARD]);
  // A member without buckets still works for the others at the first start, and in a cancelled move.
  const whileEmpty =
    closing === null
      ? [now(silent, [], [servesNothing])]
      : [
          now(silent, [], [holds(closing.closed, []), holds(handover('receiving'), [WILDCARD])]),
          next(silent, [], [holds(handover('discards'), [WILDCARD, WILDCARD])]),
          next(silent, [], [holds(silent, []), servesNothing]),
        ];
  expansion.addClauses(role, [next(silent, [], [adopts]), ...whileEmpty]);
  return silent;
}

/**
 * A clause without an event sends when its body becomes true, so it would repeat its messages when its
 * facts arrive. This mutes each message that holds while `silent` does, until it ceases to hold.
 */
export function muteWhile(
  expansion: Expansion,
  role: string,
  channel: Channel,
  isSelected: (clause: Clause) => boolean,
  silent: string,
): void {
  const { name } = channel;
  const selected = (): readonly Clause[] =>
    expansion.role(role).clauses.filter((each) => each.head.relation === name && isSelected(each));
  if (selected().length === 0) return;
  const columns = addressedColumns({ columns: boxLattices(expansion, role, channel) }, channel.to);
  const message = variables(namesOf(columns));
  for (const clause of selected()) {
    const due = expansion.addStandIn(role, 'onState', name, columns);
    const muted = expansion.addRelation(role, `muted_${name}`, columns);
    divertSends(expansion, role, name, due, (each) => each === clause);
    const isDue = holds(due, message);
    const clauses = [
      now(muted, message, [holds(silent, []), isDue]),
      next(muted, message, [holds(muted, message), isDue]),
      send(name, at(message, 0), message.slice(1), [isDue, lacks(muted, message)]),
    ];
    expansion.addClauses(role, clauses, clause.id);
  }
  unboxLattices(expansion, role, channel);
}
