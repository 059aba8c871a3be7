/**
 * The specification of barrier rounds (ADR 9). The original takes a round's inputs when the
 * coordinator applies them. Each partition is then behind, and does nothing else before it has
 * applied the same inputs (docs/correctness.md#barrier-rounds).
 */

import { at } from '../../../base/assert.ts';
import * as smt from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { nothing } from '../execution.ts';
import { all, arbitrary, type FactSet } from '../logic.ts';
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
import { ONLY, type State } from './state.ts';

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
  const buffers = [
    ...names.gates.map(({ of }) => ['moved', of] as const),
    ...names.payloads.flatMap(({ kind, of }) =>
      kind === 'input' ? [['staying', of] as const] : [],
    ),
  ];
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
        ...buffers.map(([side, of]) =>
          all([intSort, ...sortsIn(member, side, of)], (fact) =>
            not(state.holds(pendingInputs(of), ...fact)),
          ),
        ),
      ]),
    closedForm: (side, relation, run) => {
      if (side !== 'staying' || relation !== each) return null;
      return (fact) => and([isSeeded(run().tick, each), isPartition(at(fact, 0))]);
    },
  };
}

/** States that the clauses of `relation` derive 0 from the other relations of the tick. */
function isSeeded(tick: Tick, relation: string, own: FactSet = nothing): Formula {
  return derivedFrom(tick, relation, own)([ONLY]);
}

function derivedFrom(tick: Tick, relation: string, own: FactSet): FactSet {
  const cut = new Tick(tick.program, tick.role, (source) =>
    source.kind === 'atom' && source.relation === relation ? own : tick.read(source),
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
  const own = tick.facts(relation);
  proof.claim({
    lemma: 'protocol',
    title: `\`${relation}\` enumerates the partitions`,
    goal: all([intSort], ([number = ONLY]) =>
      and([
        iff(
          derivedFrom(tick, relation, own)([number]),
          or([
            and([smt.equal(number, ONLY), isSeeded(tick, relation)]),
            and([own([smt.subtract(number, smt.integer(1))]), smt.less(number, member.partitions)]),
          ]),
        ),
        not(union(tick.derivations('next', relation))([number])),
      ]),
    ),
  });
}

function coordinatorEffect(
  transition: Transition,
  { coordinator, channel, payloads, sums }: BarrierNames,
  isDrained: (state: State) => Formula,
): Effect {
  const { before, hasInput, run } = transition;
  const { begun, inRound, behind, unreported } = barrierVariable;
  const isFirst = not(before.holds(begun));
  const [round, ends] = [transition.holds(coordinator.round), transition.holds(coordinator.ends)];
  const everyPartition = (name: string): readonly [string, FactSet] => [
    name,
    (fact) => or([before.set(name)(fact), and([round, isPartition(at(fact, 0))])]),
  ];
  const none = (name: string): Formula => all([intSort], (fact) => not(before.set(name)(fact)));
  const broadcasts = payloads.map(({ kind, of, taken, size, fresh }, index): Effect => {
    const sorts = transition.sorts(taken);
    const counted = transition.counted(size, sorts);
    const seed = run.tick.read({
      kind: kind === 'disk' ? 'stable' : 'atom',
      relation: of,
      delayMs: 0,
    });
    const formula = all(sorts, (fact) => {
      const isTaken = transition.holds(taken, ...fact);
      return and([
        iff(isTaken, and([round, counted.holds([], fact)])),
        kind === 'input' ? not(and([isTaken, isFirst])) : iff(isTaken, and([isFirst, seed(fact)])),
      ]);
    });
    return together([
      transition.assign(barrierVariable.payload(index), [], () => round, counted),
      kind === 'input' ? buffer(transition, of, taken, fresh) : {},
      { requirements: [{ text: `\`${taken}\` holds exactly the facts of a round`, formula }] },
    ]);
  });
  const appliesInput = or(
    payloads.filter(({ kind }) => kind === 'input').map(({ taken }) => transition.any(taken)),
  );
  const collected = sums.map(({ received }, index) => ({
    text: `a round ends with exactly the reported shares in \`${received}\``,
    formula: all(transition.sorts(received), (share) =>
      implies(
        ends,
        iff(
          transition.holds(received, ...share),
          and([isPartition(at(share, 0)), before.holds(barrierVariable.shares(index), ...share)]),
        ),
      ),
    ),
  }));
  return together([
    ...broadcasts,
    oncePer(transition, channel.lock, ends),
    oncePer(transition, channel.unlock, round),
    settles(transition, () => round),
    {
      permits: [channel.settled, ...payloads.map(({ sent }) => sent)].map((name) => [name, round]),
      sets: [
        [begun, () => smt.truth],
        [inRound, () => or([round, and([before.holds(inRound), not(ends)])])],
        everyPartition(behind),
        everyPartition(unreported),
      ],
      established: [
        { text: 'the first tick has no input', formula: not(and([isFirst, hasInput])) },
      ],
      requirements: [
        {
          text: 'a round begins at the start, and otherwise only when the member has caught up',
          formula: and([
            implies(isFirst, round),
            implies(
              round,
              and([
                or([isFirst, and([hasInput, appliesInput])]),
                not(before.holds(inRound)),
                none(settling('moved')),
                isDrained(before),
              ]),
            ),
          ]),
        },
        {
          text: 'a round ends only after every partition has applied it',
          formula: implies(ends, and([hasInput, before.holds(inRound), none(unreported)])),
        },
        ...collected,
      ],
    },
  ]);
}

function partitionEffect(
  transition: Transition,
  { process, channel, payloads, gates, sums }: BarrierNames,
): Effect {
  const { before, hasInput, partition } = transition;
  const { begun, behind, unreported, started } = barrierVariable;
  const [takes, opens] = [transition.holds(process.takes), transition.holds(process.opens)];
  const isBehind = before.holds(behind, partition);
  const isStarted = or([before.holds(started, partition), takes]);
  const reports = sums.map(({ shares, size }, index): Effect => {
    const sorts = transition.sorts(shares);
    const counted = transition.counted(size, sorts);
    const own = {
      ...counted,
      holds: (_: unknown, share: Parameters<FactSet>[0]) => counted.holds([], share),
      size: () => counted.size([]),
    };
    const isOwn: FactSet = (group) => and([opens, smt.equalAll(group, [partition])]);
    const formula = all(sorts, (share) =>
      iff(counted.holds([], share), transition.holds(shares, ...share)),
    );
    return {
      ...transition.assign(barrierVariable.shares(index), [intSort], isOwn, own),
      requirements: [{ text: `\`${size}\` counts \`${shares}\``, formula }],
    };
  });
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
            iff(
              transition.holds(now, ...fact),
              and([takes, before.holds(barrierVariable.payload(index), ...fact)]),
            ),
          ),
        })),
        ...gates.map(({ now }) => ({
          text: `\`${now}\` is empty while a round is waiting to be applied`,
          formula: implies(
            transition.any(now),
            and([before.holds(begun), not(isBehind), hasInput]),
          ),
        })),
      ],
    },
  ]);
}
