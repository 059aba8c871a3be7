/** The messages between the processes of a member: reliable, and on some channels in order. */

import { at } from '../../../base/assert.ts';
import type { Channel } from '../../../language/ir/program.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { messageSorts } from '../clause.ts';
import { nothing } from '../execution.ts';
import { all, arbitrary, type Fact, type FactSet, isSubset, sortsOf } from '../logic.ts';
import { demand } from '../proof.ts';
import { type Effect, receiverOf, sends, type Transition } from './member.ts';
import { type Side, variableFor } from './state.ts';

/** The order in which the messages of an ordered channel are sent, while both are in flight. */
export interface SendOrder {
  readonly channel: string;
  readonly side: Side;
  readonly senderOf: (message: Fact) => Term;
  readonly precedes: (first: Fact, second: Fact) => Formula;
}

/** Returns a tick's effect on a channel. `isRepeating` allows equal messages in flight. */
export function network(transition: Transition, channel: Channel, isRepeating: boolean): Effect {
  const { side, before, run } = transition;
  const { name, flags } = channel;
  demand(!flags.lossy && !flags.duplicating, `the protocol's channel \`${name}\` is not reliable`);
  const { derived, sent, remembers } = sends(transition, name);
  // If equal messages may be in flight, a copy may remain after one has arrived.
  const hasCopy = isRepeating ? arbitrary(`a copy of ${name} remains`) : nothing;
  const received = receivedOn(transition, channel);
  const remains: FactSet = (message) =>
    smt.and([
      before.inFlight(name, ...message),
      smt.or([smt.not(received(message)), hasCopy(message)]),
    ]);
  const isNew = all(sortsOf(channel.columns), (message) =>
    smt.not(smt.and([sent(message), remains(message)])),
  );
  const isInternal = all(messageSorts(run.tick, name), (message) =>
    smt.implies(derived(message), smt.equal(at(message, 0), run.tick.me)),
  );
  return {
    sets: [
      [variableFor.inFlight(name), (message) => smt.or([remains(message), sent(message)])],
      transition.local(variableFor.remembers(side, name), () => remembers),
    ],
    requirements: [
      { text: `\`${name}\` stays within the member`, formula: isInternal },
      ...(isRepeating
        ? []
        : [{ text: `no \`${name}\` message is in flight twice`, formula: isNew }]),
    ],
  };
}

function receivedOn({ member, side, run }: Transition, { name, to }: Channel): FactSet {
  return to === member.roles[side].name ? run.facts(name) : nothing;
}

/**
 * Requires that messages are sent in the claimed order, and so lets them arrive in that order. The
 * channel must have no equal messages in flight.
 */
export function fifo(transition: Transition, channel: Channel, order: SendOrder): Effect {
  const { member, side, partition, before } = transition;
  const { name, flags } = channel;
  demand(flags.ordered, `the protocol's channel \`${name}\` is not ordered`);
  const sorts = sortsOf(channel.columns);
  const { sent } = sends(transition, name);
  const [received, receiver] = [receivedOn(transition, channel), receiverOf(member, channel)];
  const pairs = (claim: (first: Fact, second: Fact) => Formula): Formula =>
    all(sorts, (first) =>
      all(sorts, (second) => smt.implies(order.precedes(first, second), claim(first, second))),
    );
  const remains: FactSet = (message) =>
    smt.and([before.inFlight(name, ...message), smt.not(received(message))]);
  const isOwn: FactSet = (message) =>
    smt.and([smt.boolean(side === order.side), smt.equal(order.senderOf(message), partition)]);
  const arrivesInOrder = pairs((first, second) =>
    smt.not(
      smt.and([received(second), remains(first), smt.equal(receiver(first), receiver(second))]),
    ),
  );
  const isSentInOrder = smt.and([
    isSubset(sorts, sent, isOwn),
    pairs((first, second) =>
      smt.and([
        smt.equal(order.senderOf(first), order.senderOf(second)),
        smt.not(smt.and([sent(first), smt.or([remains(second), sent(second)])])),
      ]),
    ),
  ]);
  return {
    established: [{ text: `\`${name}\` arrives in order`, formula: arrivesInOrder }],
    requirements: [{ text: `\`${name}\` is sent in order`, formula: isSentInOrder }],
  };
}
