/**
 * The inductive invariants of batch streams. They are hints: the solver proves them of the emitted
 * clauses, so an error here cannot certify a wrong plan.
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { subsetLemma } from '../execution.ts';
import {
  all,
  allIntegers,
  type Fact,
  type FactSet,
  isSubset,
  some,
  someInteger,
} from '../logic.ts';
import type { Statement } from '../proof.ts';
import { isInOnePlace } from './barrier-invariants.ts';
import type { Bound, Hints } from './induction.ts';
import { credit, isPartition, type Member, sortsIn } from './member.ts';
import type { SendOrder } from './network.ts';
import { ONLY, type State, variableFor } from './state.ts';
import { type Acknowledgements, forBatches, type Stream, streamVariable } from './stream.ts';

const { and, equal, equalAll, implies, less, or } = smt;

export function streamHints(member: Member, stream: Stream): Hints {
  const { keySorts, acknowledgements } = stream;
  const keyOf = (message: Fact): Fact => message.slice(0, keySorts.length);
  const precedes = (first: Fact, second: Fact): Formula =>
    and([
      equalAll(keyOf(first), keyOf(second)),
      less(at(first, keySorts.length), at(second, keySorts.length)),
    ]);
  const senderOf = (header: Fact): Term => stream.ownerOf(keyOf(header));
  const orders: SendOrder[] = [{ channel: stream.batch, side: stream.sender, senderOf, precedes }];
  if (acknowledgements !== null) {
    const channel = acknowledgements.taken;
    orders.push({ channel, side: stream.receiver, senderOf: () => ONLY, precedes });
  }
  return {
    orders,
    name: 'the batch stream',
    bounds: (state) => bounds(member, stream, state),
    invariants: (state) => invariants(member, stream, state),
    lemmas: (transition) => {
      if (transition.side !== stream.receiver) return [];
      return stream.crossings.map(({ receivedCount, applied }, index) => {
        const sorts = transition.sorts(applied);
        const whole = transition.before.counted(streamVariable.content(index), sorts);
        const arrived = transition.counted(receivedCount, sorts);
        return subsetLemma([...keySorts, intSort], arrived, whole);
      });
    },
    unsettled: () => [],
  };
}

/** States that a partition has sent batches which are not yet acknowledged. */
export function hasOpenBatches(stream: Stream, state: State, partition: Term): Formula {
  const { acknowledgements, keySorts } = stream;
  if (acknowledgements === null) return smt.falsity;
  return some([...keySorts, intSort], (batch) =>
    state.keeps('moved', partition, acknowledgements.open, ...batch),
  );
}

function bounds(member: Member, stream: Stream, state: State): readonly Bound[] {
  const { crossings, keySorts, receiver, acknowledgements } = stream;
  const batchSorts = [...keySorts, intSort];
  /** Bounds a channel and the relation that buffers it, by what follows a queued batch in a fact. */
  const ofQueued = (
    channel: string,
    buffer: string,
    sorts: readonly Sort[],
    holds: (batch: Fact, rest: Fact) => Formula,
  ): readonly Bound[] => {
    const isOfQueued: FactSet = (fact) => {
      const batch = fact.slice(0, batchSorts.length);
      return and([
        state.holds(streamVariable.queued, ...batch),
        holds(batch, fact.slice(batchSorts.length)),
      ]);
    };
    return [
      {
        variable: variableFor.inFlight(channel),
        sorts: [...batchSorts, ...sorts],
        holds: isOfQueued,
      },
      {
        variable: variableFor.kept(receiver, buffer),
        sorts: [intSort, ...batchSorts, ...sorts],
        holds: ([only = ONLY, ...fact]) => and([equal(only, ONLY), isOfQueued(fact)]),
      },
    ];
  };
  const sizesOf = (batch: Fact): Fact =>
    crossings.map((_, index) => state.sizes(streamVariable.content(index))(batch));
  const sizeSorts = crossings.map(() => intSort);
  const found = [
    ...ofQueued(stream.batch, stream.size, sizeSorts, (batch, sizes) =>
      equalAll(sizes, sizesOf(batch)),
    ),
  ];
  for (const [index, { sent, received, applied }] of crossings.entries()) {
    const isContent = (batch: Fact, fact: Fact): Formula =>
      state.holds(streamVariable.content(index), ...batch, ...fact);
    found.push(...ofQueued(sent, received, sortsIn(member, receiver, applied), isContent));
  }
  if (acknowledgements !== null) {
    found.push({
      variable: variableFor.kept('moved', acknowledgements.open),
      sorts: [intSort, ...batchSorts],
      holds: ([partition = ONLY, ...batch]) =>
        and([equal(partition, stream.ownerOf(batch.slice(0, -1))), isPartition(partition)]),
    });
  }
  return found;
}

function invariants(member: Member, stream: Stream, state: State): readonly Statement[] {
  const { acknowledgements } = stream;
  const ofSender =
    acknowledgements === null
      ? numberingInvariants(stream, state)
      : acknowledgementInvariants(stream, acknowledgements, state);
  return [...queueInvariants(member, stream, state), ...ofSender];
}

/** Relates the queues of the specification to the messages in flight and the receiver's buffers. */
function queueInvariants(member: Member, stream: Stream, state: State): readonly Statement[] {
  const { crossings, keySorts, receiver } = stream;
  const batchSorts = [...keySorts, intSort];
  const isQueued = state.set(streamVariable.queued);
  const sizes = (batch: Fact): Fact =>
    crossings.map((_, index) => state.sizes(streamVariable.content(index))(batch));
  const hasFacts: FactSet = (batch) => or(sizes(batch).map((size) => less(smt.integer(0), size)));
  const header = (batch: Fact): Fact => [...batch, ...sizes(batch)];
  const isInFlight: FactSet = (batch) => state.inFlight(stream.batch, ...header(batch));
  const isStored: FactSet = (batch) => state.keeps(receiver, ONLY, stream.size, ...header(batch));
  const valueSorts = (applied: string) => sortsIn(member, receiver, applied);
  const lacksFacts = (batch: Fact): Formula =>
    or(
      crossings.map(({ sent, applied }) =>
        some(valueSorts(applied), (fact) => state.inFlight(sent, ...batch, ...fact)),
      ),
    );
  const hasMessageComing = (key: Fact, number: Term): Formula => {
    const earlierLacksFacts = someInteger((other) =>
      and([smt.atMost(other, number), lacksFacts([...key, other])]),
    );
    return or([state.inFlight(stream.wakeUp), earlierLacksFacts]);
  };
  return [
    {
      text: 'the header of a queued batch is in flight or has arrived',
      formula: all(batchSorts, (batch) =>
        isInOnePlace(isQueued(batch), isInFlight(batch), isStored(batch)),
      ),
    },
    { text: 'a queued batch is not empty', formula: isSubset(batchSorts, isQueued, hasFacts) },
    {
      text: 'headers arrive in the order of their numbers',
      formula: forBatches(stream, (key, one, other) =>
        implies(and([isStored([...key, one]), isInFlight([...key, other])]), less(one, other)),
      ),
    },
    ...crossings.map(({ sent, received, applied }, index) => ({
      text: `each fact of a queued batch is in flight on \`${sent}\` or has arrived`,
      formula: all([...batchSorts, ...valueSorts(applied)], (fact) => {
        const batch = fact.slice(0, batchSorts.length);
        const isDue = and([isQueued(batch), state.holds(streamVariable.content(index), ...fact)]);
        const isSent = state.inFlight(sent, ...fact);
        const isBuffered = state.keeps(receiver, ONLY, received, ...fact);
        return isInOnePlace(isDue, isSent, isBuffered);
      }),
    })),
    {
      text: 'the receiver has a message coming while a batch waits',
      formula: all(keySorts, (key) =>
        allIntegers((number) => implies(isStored([...key, number]), hasMessageComing(key, number))),
      ),
    },
  ];
}

/** Without acknowledgements, the sender numbers a batch after the last one that it has sent. */
function numberingInvariants(stream: Stream, state: State): readonly Statement[] {
  const formula = forBatches(stream, (key, one, other) => {
    const isLast = (number: Term) => state.keeps(stream.sender, ONLY, stream.last, ...key, number);
    const isQueued = (number: Term) => state.holds(streamVariable.queued, ...key, number);
    const hasLast = implies(isQueued(one), someInteger(isLast));
    const otherIsLast = isLast(other);
    const isHighest = implies(isQueued(one), smt.atMost(one, other));
    const isUnique = implies(isLast(one), equal(one, other));
    return and([hasLast, implies(otherIsLast, and([isHighest, isUnique]))]);
  });
  return [{ text: 'the sender keeps the highest batch number', formula }];
}

/** With acknowledgements, a batch stays open at the sender until its acknowledgement arrives. */
function acknowledgementInvariants(
  stream: Stream,
  { open, done, taken }: Acknowledgements,
  state: State,
): readonly Statement[] {
  const { keySorts, sender, receiver, ownerOf } = stream;
  const isQueued = state.set(streamVariable.queued);
  const isDone: FactSet = (batch) => state.keeps(receiver, ONLY, done, ...batch);
  const isAcknowledged: FactSet = (batch) => state.inFlight(taken, ...batch);
  const isOpen: FactSet = (batch) =>
    state.keeps(sender, ownerOf(batch.slice(0, -1)), open, ...batch);
  const willAcknowledge = (): Formula =>
    and([state.inFlight(stream.wakeUp), state.holds(credit(taken), ONLY)]);
  const tracksOpenBatches = all([...keySorts, intSort], (batch) =>
    and([
      smt.iff(isOpen(batch), or([isAcknowledged(batch), isDone(batch), isQueued(batch)])),
      implies(state.holds(streamVariable.awaited, ...batch), isOpen(batch)),
      implies(state.holds(streamVariable.applied, ONLY, ...batch), isDone(batch)),
      implies(isDone(batch), willAcknowledge()),
    ]),
  );
  const isInOrder = forBatches(stream, (key, one, other) => {
    const first = [...key, one];
    const second = [...key, other];
    return and([
      implies(and([isAcknowledged(first), isDone(second)]), less(one, other)),
      implies(and([isAcknowledged(first), isQueued(second)]), less(one, other)),
      implies(and([isDone(first), isQueued(second)]), less(one, other)),
      implies(and([isDone(first), isDone(second)]), equal(one, other)),
    ]);
  });
  return [
    {
      text: 'an open batch is queued or done, or its acknowledgement is in flight',
      formula: tracksOpenBatches,
    },
    {
      text: 'batches are applied and acknowledged in the order of their numbers',
      formula: isInOrder,
    },
  ];
}
