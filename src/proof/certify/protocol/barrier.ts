/**
 * The specification of barrier rounds. The original takes a round's inputs when the
 * coordinator applies them. Each partition is then behind, and does nothing else before it has
 * applied the same inputs (docs/explanations/arguments.md#barrier-rounds).
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { type CountedSet, nothing } from '../execution.ts';
import { all, allIntegers, arbitrary, type Fact, type FactSet, some } from '../logic.ts';
import { Tick, union } from '../tick.ts';
import type { BarrierNames } from '../witness.ts';
import {
  buffer,
  type Effect,
  isPartition,
  type Member,
  oncePer,
  pendingInputs,
  type Specification,
  settles,
  settling,
  sortsIn,
  type Transition,
  together,
} from './member.ts';
import { ONLY, type Side, type State } from './state.ts';

const { and, iff, implies, not, or } = smt;

/** The variables of the specification. */
export const barrierVariable = {
  /** The coordinator has run its first tick. */
  begun: 'coordinator has begun',
  /** A round has begun and not ended. */
  inRound: 'in a round',
  /** The partitions that have not applied the last round. */
  behind: 'behind',
  /** The partitions that have not reported their shares of the last round. */
  unreported: 'unreported',
  /** The partitions that have applied a round. */
  started: 'started',
  /** The facts of a payload in the last round. */
  payload: (index: number): string => `payload ${index}`,
  /** The shares of a sum that each partition has reported. */
  shares: (index: number): string => `shares ${index}`,
};

/**
 * Returns the specification. `isDrained` states that no batch of a stream is waiting, because a
 * round must follow all earlier ticks.
 */
export function barrierSpecification(
  member: Member,
  names: BarrierNames,
  isDrained: (state: State) => Formula,
): Specification {
  const { each } = names.coordinator;
  enumeratesPartitions(member, each);
  const replicatedInputs = names.payloads.filter(({ kind }) => kind === 'input');
  const hasNoPending = (state: State, side: Side, input: string): Formula =>
    not(some([intSort, ...sortsIn(member, side, input)], state.set(pendingInputs(input))));
  return {
    name: 'the barrier',
    effect: (transition) =>
      transition.side === 'staying'
        ? coordinatorEffect(transition, names, isDrained)
        : partitionEffect(transition, names),
    isFinished: (state) =>
      and([
        state.holds(barrierVariable.begun),
        not(state.holds(barrierVariable.inRound)),
        ...names.gates.map(({ of }) => hasNoPending(state, 'moved', of)),
        ...replicatedInputs.map(({ of }) => hasNoPending(state, 'staying', of)),
      ]),
    closedForm: (side, relation, run) => {
      if (side !== 'staying' || relation !== each) return null;
      return (fact) => and([isSeeded(run().tick, each), isPartition(at(fact, 0))]);
    },
  };
}

/** States that the clauses of `relation` derive 0 from the other relations of the tick. */
function isSeeded(tick: Tick, relation: string): Formula {
  return derivedFrom(tick, relation, nothing)([ONLY]);
}

/** Returns what the clauses of a recursive relation derive in one step from its facts `known`. */
function derivedFrom(tick: Tick, relation: string, known: FactSet): FactSet {
  const cut = new Tick(tick.program, tick.role, (source) =>
    source.kind === 'atom' && source.relation === relation ? known : tick.read(source),
  );
  return union(cut.derivations('now', relation));
}

/**
 * Shows that a recursive relation derives 0 or nothing by itself, and each next partition number
 * from the previous one. Its least fixpoint is then all partition numbers, or empty.
 */
function enumeratesPartitions(member: Member, relation: string): void {
  const { after, proof } = member.step;
  const tick = new Tick(after, member.roles.staying, (source) => arbitrary(JSON.stringify(source)));
  const known = tick.facts(relation);
  proof.claim({
    lemma: 'protocol',
    title: `\`${relation}\` enumerates the partitions`,
    goal: allIntegers((number) => {
      const isDerived = derivedFrom(tick, relation, known)([number]);
      const isFirst = and([smt.equal(number, ONLY), isSeeded(tick, relation)]);
      const previous = smt.subtract(number, smt.integer(1));
      const isSuccessor = and([known([previous]), smt.less(number, member.partitions)]);
      const isKept = union(tick.derivations('next', relation))([number]);
      return and([iff(isDerived, or([isFirst, isSuccessor])), not(isKept)]);
    }),
  });
}

function coordinatorEffect(
  transition: Transition,
  { coordinator, channel, payloads, sums }: BarrierNames,
  isDrained: (state: State) => Formula,
): Effect {
  const { before, hasInput } = transition;
  const { begun, inRound, behind, unreported } = barrierVariable;
  const isFirst = not(before.holds(begun));
  const begins = transition.holds(coordinator.round);
  const ends = transition.holds(coordinator.ends);
  const withAllPartitions =
    (name: string): FactSet =>
    (fact) =>
      or([before.set(name)(fact), and([begins, isPartition(at(fact, 0))])]);
  const wasEmpty = (name: string): Formula => not(some([intSort], before.set(name)));
  const broadcasts = broadcastsPayloads(transition, payloads, begins, isFirst);
  const inputs = payloads.filter(({ kind }) => kind === 'input');
  const appliesInput = or(inputs.map(({ taken }) => transition.any(taken)));
  const hasCause = or([isFirst, and([hasInput, appliesInput])]);
  const hasCaughtUp = [not(before.holds(inRound)), wasEmpty(settling('moved')), isDrained(before)];
  const collected = sums.map(({ received }, index) => {
    const isReported: FactSet = (share) =>
      and([isPartition(at(share, 0)), before.holds(barrierVariable.shares(index), ...share)]);
    const formula = all(transition.sorts(received), (share) =>
      implies(ends, iff(transition.holds(received, ...share), isReported(share))),
    );
    return { text: `a round ends with exactly the reported shares in \`${received}\``, formula };
  });
  return together([
    ...broadcasts,
    oncePer(transition, channel.lock, ends),
    oncePer(transition, channel.unlock, begins),
    settles(transition, () => begins),
    {
      permits: [channel.settled, ...payloads.map(({ sent }) => sent)].map((name) => [name, begins]),
      sets: [
        [begun, () => smt.truth],
        [inRound, () => or([begins, and([before.holds(inRound), not(ends)])])],
        [behind, withAllPartitions(behind)],
        [unreported, withAllPartitions(unreported)],
      ],
      established: [
        { text: 'the first tick has no input', formula: not(and([isFirst, hasInput])) },
      ],
      requirements: [
        {
          text: 'a round begins at the start, and otherwise only when the member has caught up',
          formula: and([
            implies(isFirst, begins),
            implies(begins, and([hasCause, ...hasCaughtUp])),
          ]),
        },
        {
          text: 'a round ends only after every partition has applied it',
          formula: implies(ends, and([hasInput, before.holds(inRound), wasEmpty(unreported)])),
        },
        ...collected,
      ],
    },
  ]);
}

/** The first round carries the initial state, and each later round carries buffered inputs. */
function broadcastsPayloads(
  transition: Transition,
  payloads: BarrierNames['payloads'],
  begins: Formula,
  isFirst: Formula,
): readonly Effect[] {
  return payloads.map(({ kind, of, taken, size, fresh }, index) => {
    const sorts = transition.sorts(taken);
    const counted = transition.counted(size, sorts);
    const source = kind === 'disk' ? 'stable' : 'atom';
    const seed = transition.run.tick.read({ kind: source, relation: of, delayMs: 0 });
    const formula = all(sorts, (fact) => {
      const isTaken = transition.holds(taken, ...fact);
      return and([
        iff(isTaken, and([begins, counted.holds([], fact)])),
        kind === 'input' ? not(and([isTaken, isFirst])) : iff(isTaken, and([isFirst, seed(fact)])),
      ]);
    });
    return together([
      transition.assign(barrierVariable.payload(index), [], () => begins, counted),
      kind === 'input' ? buffer(transition, of, taken, fresh) : {},
      { requirements: [{ text: `\`${taken}\` holds exactly the facts of a round`, formula }] },
    ]);
  });
}

/** A partition records its shares of the sums in the tick in which it `opens` after a round. */
function reportsShares(
  transition: Transition,
  sums: BarrierNames['sums'],
  opens: Formula,
): readonly Effect[] {
  const isOwn: FactSet = (group) => and([opens, smt.equalAll(group, [transition.partition])]);
  return sums.map(({ shares, size }, index) => {
    const sorts = transition.sorts(shares);
    const counted = transition.counted(size, sorts);
    const ofPartition: CountedSet = {
      sorts: counted.sorts,
      holds: (_, share) => counted.holds([], share),
      size: () => counted.size([]),
    };
    const formula = all(sorts, (share) =>
      iff(counted.holds([], share), transition.holds(shares, ...share)),
    );
    return {
      ...transition.assign(barrierVariable.shares(index), [intSort], isOwn, ofPartition),
      requirements: [{ text: `\`${size}\` counts \`${shares}\``, formula }],
    };
  });
}

function partitionEffect(
  transition: Transition,
  { process, channel, payloads, gates, sums }: BarrierNames,
): Effect {
  const { before, hasInput, partition } = transition;
  const { begun, behind, unreported, started } = barrierVariable;
  const takes = transition.holds(process.takes);
  const opens = transition.holds(process.opens);
  const isBehind = before.holds(behind, partition);
  const isStarted = or([before.holds(started, partition), takes]);
  const isFree = (): Formula => and([before.holds(begun), not(isBehind), hasInput]);
  const isApplied = (payload: number, fact: Fact): Formula =>
    and([takes, before.holds(barrierVariable.payload(payload), ...fact)]);
  const reports = reportsShares(transition, sums, opens);
  return together([
    ...gates.map(({ of, now }) => buffer(transition, of, now)),
    ...reports,
    settles(transition, () => or(gates.map(({ now }) => transition.any(now)))),
    oncePer(transition, channel.locked, transition.any(channel.lock)),
    {
      permits: [
        [channel.turn, takes],
        ...[channel.taken, ...sums.map(({ sent }) => sent)].map((name) => [name, opens] as const),
      ],
      sets: [
        transition.local(behind, () => and([isBehind, not(takes)])),
        transition.local(unreported, () => and([before.holds(unreported, partition), not(opens)])),
        transition.local(started, () => isStarted),
      ],
      requirements: [
        {
          text: 'a round is applied once and reported once, each after it has settled',
          formula: and([
            implies(takes, and([isBehind, hasInput, not(before.holds(settling('staying'), ONLY))])),
            implies(opens, and([not(isBehind), before.holds(unreported, partition), hasInput])),
            iff(transition.holds(process.started), isStarted),
          ]),
        },
        ...payloads.map(({ now }, index) => ({
          text: `\`${now}\` holds exactly the facts of the round that is applied`,
          formula: all(transition.sorts(now), (fact) =>
            iff(transition.holds(now, ...fact), isApplied(index, fact)),
          ),
        })),
        ...gates.map(({ now }) => ({
          text: `\`${now}\` is empty while a round is waiting to be applied`,
          formula: implies(transition.any(now), isFree()),
        })),
      ],
    },
  ]);
}
