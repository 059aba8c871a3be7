/**
 * The inductive invariants of batch streams. They are hints: the solver proves them of the emitted
 * clauses, so an error here cannot certify a wrong plan.
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { subsetLemma } from '../execution.ts';
import { all, type Fact, type FactSet, some } from '../logic.ts';
import { isInOnePlace } from './barrier-invariants.ts';
import type { Bound, Hints } from './induction.ts';
import { credit, isPartition, type Member, type Statement, sortsIn } from './member.ts';
import { ONLY, type State, variableFor } from './state.ts';
import { forBatches, type Stream, streamVariable } from './stream.ts';

const { and, equal, equalAll, implies, less, or } = smt;

export function streamHints(member: Member, stream: Stream): Hints {
  const { keySorts, acknowledgements } = stream;
  const keyOf = (message: Fact): Fact => message.slice(0, keySorts.length);
  const precedes = (first: Fact, second: Fact): Formula =>
    and([
      equalAll(keyOf(first), keyOf(second)),
      less(at(first, keySorts.length), at(second, keySorts.length)),
    ]);
  return {
    orders: [
      {
        channel: stream.batch,
        side: stream.sender,
        senderOf: (header) => stream.ownerOf(keyOf(header)),
        precedes,
      },
      ...(acknowledgements === null
        ? []
        : [
            {
              channel: acknowledgements.taken,
              side: stream.receiver,
              senderOf: () => ONLY,
              precedes,
            },
          ]),
    ],
    name: 'the batch stream',
    bounds: (state) => bounds(member, stream, state),
    invariants: (state) => invariants(member, stream, state),
    lemmas: (transition) =>
      (transition.side === stream.receiver ? stream.crossings : []).map(
        ({ receivedCount, applied }, index) => {
          const sorts = transition.sorts(applied);
          const whole = transition.before.counted(streamVariable.content(index), sorts);
          const arrived = transition.counted(receivedCount, sorts);
          return subsetLemma([...stream.keySorts, intSort], arrived, whole);
        },
      ),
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
  const { crossings, keySorts, sender, receiver, acknowledgements, ownerOf } = stream;
  const batchSorts = [...keySorts, intSort];
  const isQueued = (batch: Fact): Formula => state.holds(streamVariable.queued, ...batch);
  const sizes = (batch: Fact): Fact =>
    crossings.map((_, index) => state.sizes(streamVariable.content(index))(batch));
  const header = (batch: Fact): Fact => [...batch, ...sizes(batch)];
  const isInFlight = (batch: Fact): Formula => state.inFlight(stream.batch, ...header(batch));
  const isStored = (batch: Fact): Formula =>
    state.keeps(receiver, ONLY, stream.size, ...header(batch));
  const valueSorts = (applied: string) => sortsIn(member, receiver, applied);
  const lacksFacts = (batch: Fact): Formula =>
    or(
      crossings.map(({ sent, applied }) =>
        some(valueSorts(applied), (fact) => state.inFlight(sent, ...batch, ...fact)),
      ),
    );

  const hasMessageComing = (key: Fact, number: Term): Formula => {
    const earlierLacksFacts = some([intSort], ([other = ONLY]) =>
      and([smt.atMost(other, number), lacksFacts([...key, other])]),
    );
    return or([state.inFlight(stream.wakeUp), earlierLacksFacts]);
  };

  const statements: (readonly [string, Formula])[] = [
    [
      'the header of a queued batch is in flight or has arrived',
      all(batchSorts, (batch) => isInOnePlace(isQueued(batch), isInFlight(batch), isStored(batch))),
    ],
    [
      'a queued batch is not empty',
      all(batchSorts, (batch) =>
        implies(isQueued(batch), or(sizes(batch).map((size) => less(ONLY, size)))),
      ),
    ],
    [
      'headers arrive in the order of their numbers',
      forBatches(stream, (key, one, other) =>
        implies(and([isStored([...key, one]), isInFlight([...key, other])]), less(one, other)),
      ),
    ],
    ...crossings.map(({ sent, received, applied }, index): readonly [string, Formula] => [
      `each fact of a queued batch is in flight on \`${sent}\` or has arrived`,
      all([...batchSorts, ...valueSorts(applied)], (fact) =>
        isInOnePlace(
          and([
            isQueued(fact.slice(0, batchSorts.length)),
            state.holds(streamVariable.content(index), ...fact),
          ]),
          state.inFlight(sent, ...fact),
          state.keeps(receiver, ONLY, received, ...fact),
        ),
      ),
    ]),
    [
      'the receiver has a message coming while a batch waits',
      all(keySorts, (key) =>
        all([intSort], ([number = ONLY]) =>
          implies(isStored([...key, number]), hasMessageComing(key, number)),
        ),
      ),
    ],
  ];
  if (acknowledgements === null) {
    const isLast = (batch: Fact): Formula => state.keeps(sender, ONLY, stream.last, ...batch);
    statements.push([
      'the sender keeps the highest batch number',
      forBatches(stream, (key, one, other) =>
        and([
          implies(
            isQueued([...key, one]),
            some([intSort], (last) => isLast([...key, ...last])),
          ),
          implies(
            isLast([...key, other]),
            and([
              implies(isQueued([...key, one]), smt.atMost(one, other)),
              implies(isLast([...key, one]), equal(one, other)),
            ]),
          ),
        ]),
      ),
    ]);
  } else {
    const { open, done, taken } = acknowledgements;
    const isDone = (batch: Fact): Formula => state.keeps(receiver, ONLY, done, ...batch);
    const isAcknowledged = (batch: Fact): Formula => state.inFlight(taken, ...batch);
    const isOpen = (batch: Fact): Formula =>
      state.keeps(sender, ownerOf(batch.slice(0, -1)), open, ...batch);
    statements.push(
      [
        'an open batch is queued or done, or its acknowledgement is in flight',
        all(batchSorts, (batch) =>
          and([
            smt.iff(isOpen(batch), or([isAcknowledged(batch), isDone(batch), isQueued(batch)])),
            implies(state.holds(streamVariable.awaited, ...batch), isOpen(batch)),
            implies(state.holds(streamVariable.applied, ONLY, ...batch), isDone(batch)),
            implies(
              isDone(batch),
              and([state.inFlight(stream.wakeUp), state.holds(credit(taken), ONLY)]),
            ),
          ]),
        ),
      ],
      [
        'batches are applied and acknowledged in the order of their numbers',
        forBatches(stream, (key, one, other) => {
          const [first, second] = [
            [...key, one],
            [...key, other],
          ];
          return and([
            implies(and([isAcknowledged(first), isDone(second)]), less(one, other)),
            implies(and([isAcknowledged(first), isQueued(second)]), less(one, other)),
            implies(and([isDone(first), isQueued(second)]), less(one, other)),
            implies(and([isDone(first), isDone(second)]), equal(one, other)),
          ]);
        }),
      ],
    );
  }
  return statements.map(([text, formula]) => ({ text, formula }));
}
