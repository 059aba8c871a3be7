/**
 * The inductive invariants of barrier rounds. They are hints: the solver proves them of the emitted
 * clauses, so an error here cannot certify a wrong plan.
 *
 * During a round, each partition is in exactly one phase, which is a message in flight or a fact:
 *
 *     lock -> locking -> locked -> lockedBy -> settled -> unlock -> unlocked -> turn -> taken -> takenBy
 */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { type CountedSet, subsetLemma } from '../execution.ts';
import { all, allIntegers, type Fact, type FactSet, some, someInteger } from '../logic.ts';
import type { Statement } from '../proof.ts';
import type { BarrierNames } from '../witness.ts';
import { barrierVariable } from './barrier.ts';
import type { Bound, Hints } from './induction.ts';
import {
  credit,
  isPartition,
  type Member,
  pendingInputs,
  settling,
  sortsIn,
  type Transition,
} from './member.ts';
import { ONLY, type State, variableFor } from './state.ts';

const { and, equal, equalAll, iff, implies, not, or } = smt;

/** `hasBatches` states that a partition has sent batches which are not yet acknowledged. */
export function barrierHints(
  member: Member,
  names: BarrierNames,
  hasBatches: (state: State, partition: Term) => Formula,
): Hints {
  return {
    name: 'the barrier',
    bounds: (state) => bounds(member, names, state),
    invariants: (state) => invariants(member, names, state, hasBatches),
    orders: [],
    lemmas: (transition) => lemmas(transition, names),
    unsettled: (state, side, partition) => {
      const { coordinator, process } = names;
      if (side === 'moved') {
        const isLocking = state.keeps(side, partition, process.locking, partition);
        return [and([isLocking, not(hasBatches(state, partition))])];
      }
      const isWanted = hasHeldInput(member, names, state);
      return [
        and([isWanted, not(state.keeps(side, ONLY, coordinator.busy))]),
        not(state.holds(barrierVariable.begun)),
      ];
    },
  };
}

function hasHeldInput(member: Member, { payloads }: BarrierNames, state: State): Formula {
  const buffers = payloads.filter(({ kind }) => kind === 'input').map(({ held }) => held);
  return or(
    buffers.map((held) =>
      some(sortsIn(member, 'staying', held), (fact) => state.keeps('staying', ONLY, held, ...fact)),
    ),
  );
}

function bounds(member: Member, names: BarrierNames, state: State): readonly Bound[] {
  const { coordinator, process, channel, payloads, sums } = names;
  const { inFlight, kept } = variableFor;
  const { payload, shares: reported, behind } = barrierVariable;
  const sizes = payloads.map((_, index) => state.sizes(payload(index))([]));
  const shareSizes = (p: Term) => sums.map((_, index) => state.sizes(reported(index))([p]));
  /** The variable holds at most the fact `only(p)` of each partition, whose number is in `column`. */
  const oneFact = (variable: string, column: number, only: (p: Term) => Fact): Bound => ({
    variable,
    sorts: only(ONLY).map(() => intSort),
    holds: (fact) => and([isPartition(at(fact, column)), equalAll(fact, only(at(fact, column)))]),
  });
  return [
    ...[channel.lock, channel.locked, channel.turn].map((name) =>
      oneFact(inFlight(name), 0, (p) => [p]),
    ),
    oneFact(inFlight(channel.unlock), 0, (p) => [p, ...sizes]),
    oneFact(inFlight(channel.taken), 0, (p) => [p, ...shareSizes(p)]),
    oneFact(kept('moved', process.locking), 0, (p) => [p, p]),
    oneFact(kept('moved', process.unlocked), 0, (p) => [p, p, ...sizes]),
    oneFact(kept('staying', coordinator.lockedBy), 1, (p) => [ONLY, p]),
    oneFact(kept('staying', coordinator.takenBy), 1, (p) => [ONLY, p, ...shareSizes(p)]),
    {
      variable: inFlight(channel.settled),
      sorts: sizes.map(() => intSort),
      holds: (fact) => equalAll(fact, sizes),
    },
    ...payloads.flatMap(({ sent, received, now }, index) =>
      [inFlight(sent), kept('moved', received)].map(
        (variable): Bound => ({
          variable,
          sorts: [intSort, ...sortsIn(member, 'moved', now)],
          holds: ([p = ONLY, ...fact]) =>
            and([isPartition(p), state.holds(behind, p), state.holds(payload(index), ...fact)]),
        }),
      ),
    ),
    ...sums.flatMap(({ sent, received, shares }, index): readonly Bound[] => {
      const sorts = [intSort, ...sortsIn(member, 'moved', shares)];
      const isReported: FactSet = (share) =>
        and([isPartition(at(share, 0)), state.holds(reported(index), ...share)]);
      return [
        { variable: inFlight(sent), sorts, holds: isReported },
        {
          variable: kept('staying', received),
          sorts: [intSort, ...sorts],
          holds: ([only = ONLY, ...share]) => and([equal(only, ONLY), isReported(share)]),
        },
      ];
    }),
  ];
}

/** `p` is the number of a partition. */
function invariants(
  member: Member,
  names: BarrierNames,
  state: State,
  hasBatches: (state: State, partition: Term) => Formula,
): readonly Statement[] {
  const { coordinator, process, channel, payloads, gates, sums } = names;
  const variable = barrierVariable;
  const stays = (relation: string, ...fact: Fact) =>
    state.keeps('staying', ONLY, relation, ...fact);
  const keeps = (p: Term, relation: string, ...fact: Fact) =>
    state.keeps('moved', p, relation, ...fact);
  const somePartition = (body: (p: Term) => Formula) =>
    someInteger((p) => and([isPartition(p), body(p)]));

  const sizes = payloads.map((_, index) => state.sizes(variable.payload(index))([]));
  const shareSizes = (p: Term) => sums.map((_, index) => state.sizes(variable.shares(index))([p]));
  const isUnlocking = state.inFlight(channel.settled, ...sizes);
  const phasesOf = memoized((p: Term) => ({
    lock: state.inFlight(channel.lock, p),
    locking: keeps(p, process.locking, p),
    locked: state.inFlight(channel.locked, p),
    lockedBy: stays(coordinator.lockedBy, p),
    settled: and([isUnlocking, isPartition(p)]),
    unlock: state.inFlight(channel.unlock, p, ...sizes),
    unlocked: keeps(p, process.unlocked, p, ...sizes),
    turn: state.inFlight(channel.turn, p),
    taken: state.inFlight(channel.taken, p, ...shareSizes(p)),
    takenBy: stays(coordinator.takenBy, p, ...shareSizes(p)),
  }));
  type Phase = keyof ReturnType<typeof phasesOf>;
  /** States that a partition is in one of the phases from `first` to `last`. */
  const isIn = (p: Term, first: Phase, last: Phase): Formula => {
    const order = Object.keys(phasesOf(p));
    return or(Object.values(phasesOf(p)).slice(order.indexOf(first), order.indexOf(last) + 1));
  };
  const begun = state.holds(variable.begun);
  const inRound = state.holds(variable.inRound);
  const busy = stays(coordinator.busy);
  const inFlightTo = (p: Term, sent: string, sorts: readonly Sort[]): Formula =>
    some(sorts, (fact) => state.inFlight(sent, p, ...fact));
  const shareSorts = (shares: string) => sortsIn(member, 'moved', shares);

  const invariants: Statement[] = [];
  const claim = (text: string, ...conjuncts: Formula[]): void => {
    invariants.push({ text, formula: and(conjuncts) });
  };
  const claimOfEach = (text: string, body: (p: Term) => Formula): void =>
    claim(text, allIntegers(body));
  const isLocking = and([busy, not(inRound)]);

  claim(
    'the flags of the coordinator follow the rounds',
    iff(stays(coordinator.begun), begun),
    implies(inRound, busy),
    implies(busy, begun),
    implies(isUnlocking, inRound),
    implies(state.holds(settling('staying'), ONLY), isUnlocking),
  );
  claimOfEach('a partition is in at most one phase', (p) => {
    const phases = Object.values(phasesOf(p));
    return and(phases.map((phase, index) => implies(phase, not(or(phases.slice(index + 1))))));
  });
  claimOfEach('every partition takes part in locking', (p) =>
    iff(isIn(p, 'lock', 'lockedBy'), and([isPartition(p), busy, not(inRound)])),
  );
  claimOfEach('every partition takes part in a round', (p) =>
    iff(isIn(p, 'settled', 'takenBy'), and([isPartition(p), inRound])),
  );
  claimOfEach('the phase tells whether a partition is behind', (p) =>
    and([
      iff(state.holds(variable.behind, p), isIn(p, 'settled', 'unlocked')),
      iff(state.holds(variable.unreported, p), isIn(p, 'settled', 'turn')),
      iff(state.holds(variable.started, p), keeps(p, process.started)),
    ]),
  );
  claimOfEach('a partition is free unless it is locked', (p) =>
    and([
      iff(keeps(p, process.free), and([isPartition(p), begun, not(isIn(p, 'locking', 'turn'))])),
      implies(state.holds(settling('moved'), p), keeps(p, process.free)),
    ]),
  );
  claimOfEach('a locked partition has no batch in flight', (p) =>
    implies(hasBatches(state, p), and([begun, not(isIn(p, 'locked', 'turn'))])),
  );
  const sentInRound = [channel.settled, ...payloads.map(({ sent }) => sent)];
  claim(
    'no message of a round is mistaken for one of the previous tick',
    implies(state.remembers('staying', ONLY, channel.lock), isLocking),
    not(state.remembers('staying', ONLY, channel.unlock)),
    ...sentInRound.map((name) => implies(state.remembers('staying', ONLY, name), isUnlocking)),
    allIntegers((p) =>
      implies(state.remembers('moved', p, channel.locked), not(phasesOf(p).locking)),
    ),
  );
  claim(
    'each message of a round that is still to come has a cause',
    implies(and([begun, not(busy)]), state.holds(credit(channel.lock), ONLY)),
    implies(isUnlocking, state.holds(credit(channel.unlock), ONLY)),
    allIntegers((p) => implies(phasesOf(p).locking, state.holds(credit(channel.locked), p))),
    implies(isLocking, hasHeldInput(member, names, state)),
  );
  const someYetToLock = somePartition((p) => not(phasesOf(p).lockedBy));
  claim(
    'the coordinator waits only for a partition that has yet to lock',
    implies(isLocking, someYetToLock),
  );
  const someYetToReport = somePartition((p) => {
    const isUnreported = not(phasesOf(p).takenBy);
    const sharesInFlight = sums.map(({ sent, shares }) => inFlightTo(p, sent, shareSorts(shares)));
    return or([isUnreported, ...sharesInFlight]);
  });
  claim(
    'the coordinator waits only for a partition that has yet to report',
    implies(inRound, someYetToReport),
  );
  claimOfEach('a partition waits only for facts in flight', (p) =>
    implies(
      phasesOf(p).unlocked,
      or(payloads.map(({ sent, now }) => inFlightTo(p, sent, sortsIn(member, 'moved', now)))),
    ),
  );
  for (const [index, { sent, received, now }] of payloads.entries()) {
    claimOfEach(`each fact of a round is in flight on \`${sent}\` or has arrived`, (p) =>
      all(sortsIn(member, 'moved', now), (fact) => {
        const isPayload = state.holds(variable.payload(index), ...fact);
        const isDue = and([state.holds(variable.behind, p), isPayload]);
        return isInOnePlace(isDue, state.inFlight(sent, p, ...fact), keeps(p, received, ...fact));
      }),
    );
  }
  for (const [index, { sent, received, shares }] of sums.entries()) {
    claimOfEach(`each reported share is in flight on \`${sent}\` or has arrived`, (p) =>
      all(shareSorts(shares), (share) => {
        const isShare = state.holds(variable.shares(index), p, ...share);
        const isDue = and([isIn(p, 'taken', 'takenBy'), isShare]);
        return isInOnePlace(isDue, state.inFlight(sent, p, ...share), stays(received, p, ...share));
      }),
    );
  }
  for (const { of, held } of gates) {
    claimOfEach(`\`${held}\` holds the waiting inputs of a locked partition`, (p) =>
      all(sortsIn(member, 'moved', of), (fact) =>
        and([
          iff(state.holds(pendingInputs(of), p, ...fact), keeps(p, held, ...fact)),
          implies(keeps(p, held, ...fact), and([isPartition(p), not(keeps(p, process.free))])),
        ]),
      ),
    );
  }
  for (const { of, held } of payloads.filter(({ kind }) => kind === 'input')) {
    claimOfEach(`\`${held}\` holds the waiting inputs`, (p) =>
      all(sortsIn(member, 'staying', of), (fact) => {
        const isPending = state.holds(pendingInputs(of), p, ...fact);
        const isHeld = stays(held, ...fact);
        return and([iff(isPending, and([equal(p, ONLY), isHeld])), implies(isHeld, begun)]);
      }),
    );
  }
  return invariants;
}

/** States that a fact that is `due` is either in flight or buffered, and that no other fact is. */
export function isInOnePlace(due: Formula, inFlight: Formula, buffered: Formula): Formula {
  return and([iff(due, or([inFlight, buffered])), not(and([inFlight, buffered]))]);
}

function lemmas(transition: Transition, names: BarrierNames): readonly Formula[] {
  const { member, before, side } = transition;
  const { coordinator, payloads, sums } = names;
  if (side === 'moved') {
    return payloads.map(({ receivedCount, now }, index) => {
      const sorts = transition.sorts(now);
      const whole = before.counted(barrierVariable.payload(index), sorts);
      return subsetLemma([], transition.counted(receivedCount, sorts), whole);
    });
  }
  const partitions: CountedSet = {
    sorts: [intSort],
    holds: (_, value) => isPartition(at(value, 0)),
    size: () => member.partitions,
  };
  return [
    ...[coordinator.lockedCount, coordinator.takenCount].map((name) =>
      subsetLemma([], transition.counted(name, [intSort]), partitions),
    ),
    ...sums.map(({ receivedCount, shares }, index) => {
      const sorts = sortsIn(member, 'moved', shares);
      const whole = before.counted(barrierVariable.shares(index), sorts);
      return subsetLemma([intSort], transition.counted(receivedCount, sorts), whole);
    }),
  ];
}
