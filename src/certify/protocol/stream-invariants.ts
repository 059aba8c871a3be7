/**
 * The inductive invariants of batch streams. They are hints: the solver proves them of the emitted
 * clauses, so an error here cannot certify a wrong plan.
 */

import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { subsetLemma } from '../execution.ts';
import { all, type Fact, some } from '../logic.ts';
import { isInOnePlace } from './barrier-invariants.ts';
import { type Hints, isPartition, type Member, type Statement, sortsIn } from './member.ts';
import { ONLY, type Side, type State, variableFor } from './state.ts';
import { forBatches, type Stream, streamVariable } from './stream.ts';

const { and, equal, equalAll, implies, less, or } = smt;

export function streamHints(member: Member, stream: Stream): Hints {
  return {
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
  const inOrder = (
    channel: string,
    side: Side,
    from: (key: Fact) => Term,
    message: (batch: Fact) => Fact,
  ) =>
    forBatches(stream, (key, one, other) => {
      const [first, second] = [message([...key, one]), message([...key, other])];
      return implies(
        state.inFlight(channel, ...first),
        and([
          state.holds(variableFor.sender(side, channel), ...first, from(key)),
          implies(
            and([state.inFlight(channel, ...second), less(one, other)]),
            state.holds(variableFor.precedes(channel), ...first, ...second),
          ),
        ]),
      );
    });
  const lacksFacts = (batch: Fact): Formula =>
    or(
      crossings.map(({ sent, applied }) =>
        some(valueSorts(applied), (fact) => state.inFlight(sent, ...batch, ...fact)),
      ),
    );

  const statements: (readonly [string, Formula])[] = [
    [
      'a header carries the sizes of its batch',
      all(batchSorts, (batch) =>
        all(
          crossings.map(() => intSort),
          (n) =>
            implies(
              or([
                state.inFlight(stream.batch, ...batch, ...n),
                state.keeps(receiver, ONLY, stream.size, ...batch, ...n),
              ]),
              equalAll(n, sizes(batch)),
            ),
        ),
      ),
    ],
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
    [
      'headers are sent in the order of their numbers',
      inOrder(stream.batch, sender, ownerOf, header),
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
          implies(
            isStored([...key, number]),
            or([
              state.inFlight(stream.wakeUp),
              some([intSort], ([other = ONLY]) =>
                and([smt.atMost(other, number), lacksFacts([...key, other])]),
              ),
            ]),
          ),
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
    const { open, taken } = acknowledgements;
    const isOpen = (batch: Fact): Formula =>
      state.keeps(sender, ownerOf(batch.slice(0, -1)), open, ...batch);
    statements.push(
      [
        'a partition has only batches of its own keys',
        all([intSort, ...batchSorts], ([partition = ONLY, ...batch]) =>
          implies(
            state.keeps(sender, partition, open, ...batch),
            and([equal(partition, ownerOf(batch.slice(0, -1))), isPartition(member, partition)]),
          ),
        ),
      ],
      [
        'an open batch is queued, or its acknowledgement is in flight',
        all(batchSorts, (batch) =>
          and([
            isInOnePlace(isOpen(batch), state.inFlight(taken, ...batch), isQueued(batch)),
            implies(state.holds(streamVariable.awaited, ...batch), isOpen(batch)),
          ]),
        ),
      ],
      [
        'applied batches are older than queued ones',
        forBatches(stream, (key, one, other) =>
          implies(
            and([state.inFlight(taken, ...key, one), isQueued([...key, other])]),
            less(one, other),
          ),
        ),
      ],
      [
        'acknowledgements are sent in the order of their numbers',
        inOrder(
          taken,
          receiver,
          () => ONLY,
          (batch) => batch,
        ),
      ],
    );
  }
  return statements.map(([text, formula]) => ({ text, formula }));
}
