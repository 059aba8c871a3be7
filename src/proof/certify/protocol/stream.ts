/**
 * The specification of batch streams. Each key has a queue of batches. The sender
 * appends the facts of a tick, and the receiver applies the oldest batch of one queue
 * (docs/explanations/arguments.md#batch-streams).
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import type { CountedSet } from '../execution.ts';
import { all, type Fact, type FactSet, isSameSet, isSubset, some, someInteger } from '../logic.ts';
import { partitionOf } from '../product.ts';
import type { StreamNames } from '../witness.ts';
import {
  type Effect,
  type Member,
  oncePer,
  type Specification,
  settles,
  settling,
  sortsIn,
  type Transition,
  together,
} from './member.ts';
import { ONLY, type Side, type State } from './state.ts';

const { and, atMost, equal, iff, implies, less, not, or } = smt;

export type Acknowledgements = NonNullable<StreamNames['acknowledgements']>;

/** The variables of the specification. A batch is identified by its key and its number. */
export const streamVariable = {
  /** The batches that were sent and not applied. Within a key, older ones have lower numbers. */
  queued: 'queued',
  /** The batch that the staying component has applied, while it may not have settled. */
  applied: settling('staying', 'a batch') as string,
  /** The batches that some output waits for. */
  awaited: 'awaited',
  /** The facts of one crossing in each batch. */
  content: (index: number): string => `content ${index}`,
};

/** A stream, with the ends and the keys that follow from its names. */
export interface Stream extends StreamNames {
  readonly sender: Side;
  readonly receiver: Side;
  readonly keySorts: readonly Sort[];
  /** Returns the process that sends the batches of a key. */
  readonly ownerOf: (key: Fact) => Term;
}

export function streamOf(member: Member, names: StreamNames): Stream {
  const isUpstream = names.acknowledgements !== null;
  const sender = isUpstream ? 'moved' : 'staying';
  const isPartitioned = isUpstream && member.roles.moved.parts !== null;
  return {
    ...names,
    sender,
    receiver: isUpstream ? 'staying' : 'moved',
    keySorts: sortsIn(member, sender, names.opens).slice(0, -1),
    ownerOf: isPartitioned ? partitionOf : () => ONLY,
  };
}

/** States that a variable holds no batch. */
export function hasNone(state: State, { keySorts }: Stream, name: string): Formula {
  return all([...keySorts, intSort], (batch) => not(state.holds(name, ...batch)));
}

/**
 * Returns the specification. `mayHaveDelta` states what other obligations have shown to be true of
 * every tick of the sender that has facts for the receiver.
 */
export function streamSpecification(
  stream: Stream,
  mayHaveDelta: (transition: Transition) => Formula,
): Specification {
  return {
    name: 'the batch stream',
    effect: (transition) =>
      transition.side === stream.sender
        ? senderEffect(transition, stream, mayHaveDelta(transition))
        : receiverEffect(transition, stream),
    isFinished: (state) =>
      and([
        hasNone(state, stream, streamVariable.queued),
        stream.acknowledgements === null
          ? smt.truth
          : hasNone(state, stream, streamVariable.awaited),
      ]),
    repeating: [stream.wakeUp],
  };
}

/** States that `body` holds for every key and two batch numbers. */
export function forBatches(
  { keySorts }: Stream,
  body: (key: Fact, one: Term, other: Term) => Formula,
): Formula {
  return all(keySorts, (key) =>
    all([intSort, intSort], (numbers) => body(key, at(numbers, 0), at(numbers, 1))),
  );
}

function senderEffect(transition: Transition, stream: Stream, mayHaveDelta: Formula): Effect {
  const { acknowledgements } = stream;
  const opens = transition.run.facts(stream.opens);
  return together([
    ...recordsContents(transition, stream, opens),
    appendsBatches(transition, stream, opens, mayHaveDelta),
    acknowledgements === null ? {} : holdsOutputsBack(transition, stream, opens, acknowledgements),
  ]);
}

/** The facts of each crossing become the content of the batch that `opens` for their key. */
function recordsContents(
  transition: Transition,
  { keySorts, crossings }: Stream,
  opens: FactSet,
): readonly Effect[] {
  return crossings.map(({ delta, size }, index) => {
    const ofKey = transition.counted(size, transition.sorts(delta).slice(keySorts.length));
    const ofBatch: CountedSet = {
      sorts: ofKey.sorts,
      holds: (batch, fact) => ofKey.holds(batch.slice(0, -1), fact),
      size: (batch) => ofKey.size(batch.slice(0, -1)),
    };
    const formula = all(keySorts, (key) =>
      all(ofKey.sorts, (fact) =>
        iff(ofKey.holds(key, fact), transition.holds(delta, ...key, ...fact)),
      ),
    );
    return {
      ...transition.assign(streamVariable.content(index), [...keySorts, intSort], opens, ofBatch),
      requirements: [{ text: `\`${size}\` counts \`${delta}\``, formula }],
    };
  });
}

/** Each key that has facts for the receiver gets one new batch at the end of its queue. */
function appendsBatches(
  transition: Transition,
  stream: Stream,
  opens: FactSet,
  mayHaveDelta: Formula,
): Effect {
  const { before, partition } = transition;
  const { keySorts, crossings } = stream;
  const wasQueued = before.set(streamVariable.queued);
  const valueSorts = (delta: string) => transition.sorts(delta).slice(keySorts.length);
  const hasFacts = (delta: string, key: Fact): Formula =>
    some(valueSorts(delta), (fact) => transition.holds(delta, ...key, ...fact));
  const hasDelta: FactSet = (key) => or(crossings.map(({ delta }) => hasFacts(delta, key)));
  const mayDerive: FactSet = (key) => and([equal(stream.ownerOf(key), partition), mayHaveDelta]);
  const opensBatch: FactSet = (key) => someInteger((number) => opens([...key, number]));
  const isNewest = (key: Fact, number: Term, other: Term): Formula => {
    const isOnlyNew = implies(opens([...key, other]), equal(other, number));
    const followsQueue = implies(wasQueued([...key, other]), less(other, number));
    return implies(opens([...key, number]), and([isOnlyNew, followsQueue]));
  };
  const channels = [stream.batch, ...crossings.map(({ sent }) => sent)];
  return {
    sets: [[streamVariable.queued, (batch) => or([wasQueued(batch), opens(batch)])]],
    permits: channels.map((name) => [name, transition.any(stream.opens)]),
    established: [
      {
        text: 'a process derives facts for the receiver only for its own keys, and from an input',
        formula: isSubset(keySorts, hasDelta, mayDerive),
      },
    ],
    requirements: [
      {
        text: 'the facts of a key become one batch, which is the newest of its queue',
        formula: and([isSameSet(keySorts, hasDelta, opensBatch), forBatches(stream, isNewest)]),
      },
    ],
  };
}

/** The outputs of a key wait until the receiver has finished all batches of that key. */
function holdsOutputsBack(
  { before, partition, run }: Transition,
  stream: Stream,
  opens: FactSet,
  acknowledgements: Acknowledgements,
): Effect {
  const { queued, applied, awaited } = streamVariable;
  const waits = run.facts(acknowledgements.waits);
  const closed = run.facts(acknowledgements.closed);
  const isOwn = (key: Fact): Formula => equal(stream.ownerOf(key), partition);
  const wasUnfinished: FactSet = (batch) =>
    or([before.holds(queued, ...batch), before.holds(applied, ONLY, ...batch)]);
  const isUnfinished: FactSet = (batch) => or([wasUnfinished(batch), opens(batch)]);
  const staysAwaited: FactSet = (batch) =>
    and([before.holds(awaited, ...batch), not(closed(batch))]);
  const waitsForNewest = forBatches(stream, (key, number, other) => {
    const waitsForSome = someInteger((last) => waits([...key, last]));
    const isOnlyAwaited = implies(waits([...key, other]), equal(other, number));
    const isNewest = implies(isUnfinished([...key, other]), atMost(other, number));
    return and([
      implies(and([isOwn(key), isUnfinished([...key, other])]), waitsForSome),
      implies(waits([...key, number]), and([isOwn(key), isOnlyAwaited, isNewest])),
    ]);
  });
  const closesOnlyFinished = forBatches(stream, (key, number, other) => {
    const precedesUnfinished = implies(wasUnfinished([...key, other]), less(number, other));
    return implies(closed([...key, number]), and([isOwn(key), precedesUnfinished]));
  });
  return {
    sets: [[awaited, (batch) => or([waits(batch), staysAwaited(batch)])]],
    requirements: [
      {
        text: 'outputs wait for one batch, which is no older than any batch of their queue',
        formula: waitsForNewest,
      },
      {
        text: 'outputs are released only after their batch has been applied and has settled',
        formula: closesOnlyFinished,
      },
    ],
  };
}

function receiverEffect(transition: Transition, stream: Stream): Effect {
  const { before, hasInput } = transition;
  const { queued } = streamVariable;
  const sorts = [...stream.keySorts, intSort];
  const taking = transition.run.facts(stream.taking);
  const takesOldest = (key: Fact, number: Term, other: Term): Formula => {
    const batch = [...key, number];
    const isOldest = implies(before.holds(queued, ...key, other), atMost(number, other));
    const isOnlyTaken = isSubset(sorts, taking, (each) => smt.equalAll(each, batch));
    return implies(
      taking(batch),
      and([hasInput, before.holds(queued, ...batch), isOldest, isOnlyTaken]),
    );
  };
  const isInTakenBatch = (content: string, fact: Fact): Formula =>
    some(sorts, (batch) => and([taking(batch), before.holds(content, ...batch, ...fact)]));
  const applies: Effect = {
    sets: [[queued, (batch) => and([before.holds(queued, ...batch), not(taking(batch))])]],
    permits: [[stream.wakeUp, transition.any(stream.taking)]],
    requirements: [
      {
        text: 'at most one batch is applied, and it is the oldest of its queue',
        formula: forBatches(stream, takesOldest),
      },
      ...stream.crossings.map(({ applied }, index) => ({
        text: `\`${applied}\` holds exactly the facts of the batch that is applied`,
        formula: all(transition.sorts(applied), (fact) =>
          iff(
            transition.holds(applied, ...fact),
            isInTakenBatch(streamVariable.content(index), fact),
          ),
        ),
      })),
    ],
  };
  if (stream.acknowledgements === null) return applies;
  return together([
    applies,
    settles(transition, taking, 'a batch'),
    oncePer(transition, stream.acknowledgements.taken, transition.any(stream.taking)),
  ]);
}
