/**
 * The specification of batch streams (ADR 8, ADR 10). Each key has a queue of batches. The sender
 * appends the facts of a tick, and the receiver applies the oldest batch of one queue
 * (docs/correctness.md#batch-streams).
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { all, type Fact, type FactSet, some } from '../logic.ts';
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

const { and, iff, implies, not, or } = smt;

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
  const { before, partition } = transition;
  const { keySorts, crossings, acknowledgements } = stream;
  const { queued, awaited } = streamVariable;
  const opens = transition.run.facts(stream.opens);
  const valueSorts = (delta: string) => transition.sorts(delta).slice(keySorts.length);
  const hasDelta: FactSet = (key) =>
    or(
      crossings.map(({ delta }) =>
        some(valueSorts(delta), (fact) => transition.holds(delta, ...key, ...fact)),
      ),
    );
  const contents = crossings.map(({ delta, size }, index): Effect => {
    const counted = transition.counted(size, valueSorts(delta));
    const ofBatch = {
      ...counted,
      holds: (batch: Fact, fact: Fact) => counted.holds(batch.slice(0, -1), fact),
      size: (batch: Fact) => counted.size(batch.slice(0, -1)),
    };
    const formula = all(keySorts, (key) =>
      all(counted.sorts, (fact) =>
        iff(counted.holds(key, fact), transition.holds(delta, ...key, ...fact)),
      ),
    );
    return {
      ...transition.assign(streamVariable.content(index), [...keySorts, intSort], opens, ofBatch),
      requirements: [{ text: `\`${size}\` counts \`${delta}\``, formula }],
    };
  });
  const appends: Effect = {
    sets: [[queued, (batch) => or([before.holds(queued, ...batch), opens(batch)])]],
    permits: [stream.batch, ...crossings.map(({ sent }) => sent)].map((name) => [
      name,
      transition.any(stream.opens),
    ]),
    established: [
      {
        text: 'a process derives facts for the receiver only for its own keys, and from an input',
        formula: all(keySorts, (key) =>
          implies(hasDelta(key), and([smt.equal(stream.ownerOf(key), partition), mayHaveDelta])),
        ),
      },
    ],
    requirements: [
      {
        text: 'the facts of a key become one batch, which is the newest of its queue',
        formula: and([
          all(keySorts, (key) =>
            iff(
              hasDelta(key),
              some([intSort], (number) => opens([...key, ...number])),
            ),
          ),
          forBatches(stream, (key, number, other) =>
            implies(
              opens([...key, number]),
              and([
                implies(opens([...key, other]), smt.equal(other, number)),
                implies(before.holds(queued, ...key, other), smt.less(other, number)),
              ]),
            ),
          ),
        ]),
      },
    ],
  };
  if (acknowledgements === null) return together([...contents, appends]);
  const waits = transition.run.facts(acknowledgements.waits);
  const closed = transition.run.facts(acknowledgements.closed);
  const isOwn = (key: Fact): Formula => smt.equal(stream.ownerOf(key), partition);
  const wasUnfinished: FactSet = (batch) =>
    or([before.holds(queued, ...batch), before.holds(streamVariable.applied, ONLY, ...batch)]);
  const isUnfinished: FactSet = (batch) => or([wasUnfinished(batch), opens(batch)]);
  const holdsBack: Effect = {
    sets: [
      [
        awaited,
        (batch) => or([waits(batch), and([before.holds(awaited, ...batch), not(closed(batch))])]),
      ],
    ],
    requirements: [
      {
        text: 'outputs wait for one batch, which is no older than any batch of their queue',
        formula: forBatches(stream, (key, number, other) =>
          and([
            implies(
              and([isOwn(key), isUnfinished([...key, other])]),
              some([intSort], (last) => waits([...key, ...last])),
            ),
            implies(
              waits([...key, number]),
              and([
                isOwn(key),
                implies(waits([...key, other]), smt.equal(other, number)),
                implies(isUnfinished([...key, other]), smt.atMost(other, number)),
              ]),
            ),
          ]),
        ),
      },
      {
        text: 'outputs are released only after their batch has been applied and has settled',
        formula: forBatches(stream, (key, number, other) =>
          implies(
            closed([...key, number]),
            and([isOwn(key), implies(wasUnfinished([...key, other]), smt.less(number, other))]),
          ),
        ),
      },
    ],
  };
  return together([...contents, appends, holdsBack]);
}

function receiverEffect(transition: Transition, stream: Stream): Effect {
  const { before, hasInput } = transition;
  const { queued } = streamVariable;
  const sorts = [...stream.keySorts, intSort];
  const taking = transition.run.facts(stream.taking);
  const applies: Effect = {
    sets: [[queued, (batch) => and([before.holds(queued, ...batch), not(taking(batch))])]],
    permits: [[stream.wakeUp, transition.any(stream.taking)]],
    requirements: [
      {
        text: 'at most one batch is applied, and it is the oldest of its queue',
        formula: forBatches(stream, (key, number, other) =>
          implies(
            taking([...key, number]),
            and([
              hasInput,
              before.holds(queued, ...key, number),
              implies(before.holds(queued, ...key, other), smt.atMost(number, other)),
              all(sorts, (batch) => implies(taking(batch), smt.equalAll(batch, [...key, number]))),
            ]),
          ),
        ),
      },
      ...stream.crossings.map(({ applied }, index) => ({
        text: `\`${applied}\` holds exactly the facts of the batch that is applied`,
        formula: all(transition.sorts(applied), (fact) =>
          iff(
            transition.holds(applied, ...fact),
            some(sorts, (batch) =>
              and([taking(batch), before.holds(streamVariable.content(index), ...batch, ...fact)]),
            ),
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
