/**
 * Bounded SMT models of `partition/partial` and `partition/sealing`: two partitions are locked
 * while the coordinator applies a replicated input ("the order" in the SMT symbols) and sums their
 * shares.
 */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Hypothesis, type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  flag,
  hypothesis,
  inOrder,
  seen,
  sends,
  shown,
  someOrder,
  someTicks,
  three,
  tick,
  ticksOfOrder,
  withinBound,
} from './runs.ts';

const [m1, m2] = [tick('m1 is taken'), tick('m2 is taken')];
/** The ticks in which the coordinator and each partition apply the replicated input. */
const [turn, turn1, turn2] = [
  tick('the coordinator takes the order'),
  tick('the process of m1 takes the order'),
  tick('the process of m2 takes the order'),
];
const [one, two, home, sum] = [
  tick('one is sent'),
  tick('two is sent'),
  tick('home is sent'),
  tick('sum is sent'),
];
const [count1, count2] = [tick('ticks of the process of m1'), tick('ticks of the process of m2')];
const got = {
  one: flag('one is received'),
  two: flag('two is received'),
  home: flag('home is received'),
  sum: flag('sum is received'),
};
const after = {
  two: flag('m1 is sent after two is received'),
  home: flag('m1 is sent after home is received'),
  order: flag('the order is sent after two is received'),
};
const [meet, counts, byItself] = [
  flag('m1 and m2 meet'),
  flag('ticks are counted'),
  flag('a process takes what is replicated by itself'),
];
const sealed = flag('the sum has the share of the process of m2');
const [ordered, oneFirst, same, twice] = [
  flag('one and two share an ordered channel'),
  flag('one arrives before two'),
  flag('one and two are one counted message'),
  flag('the message arrives twice'),
];
const TICKS = 5;
const NEVER = TICKS + 1;
const none = smt.integer(0);
const [never, WHOLE] = [smt.integer(NEVER), ticksOfOrder(3)];

const process = (output: string, count: Term, views: readonly [Term, Term, Term]): Formula => {
  const [own, met, replicated] = views;
  return sends(output, [smt.ite(counts, count, none), own, smt.ite(meet, met, none), replicated]);
};
const coordinator = (order: Term): Formula => sends('home', [order]);
/** The sum of the shares that the partitions held in the round. */
const total = (shares: readonly [Term, Term]): Formula => sends('sum', shares);
const both = smt.and([ordered, got.one, got.two]);
const inRound = (formula: Formula): Formula => smt.implies(smt.not(byItself), formula);
const isTaken = (order: Term, last: Term): Formula => smt.not(smt.equal(order, last));

/**
 * Hypotheses that describe the generated protocol. Each is necessary, but no program can violate
 * it.
 */
export const barrierSteps: readonly string[] = ['locked', 'handed-on', 'alone'];
export const sealing: readonly string[] = [...barrierSteps, 'sealed'];

export function boundedPartial(): readonly Obligation[] {
  const noSum = hypothesis('nothing-summed', 'no message needs what all processes have', [
    smt.not(got.sum),
  ]);
  return [refinesWhole('partition/partial', [noSum])];
}

export function boundedSealing(): readonly Obligation[] {
  const sealedWhole = hypothesis('sealed', 'a sum has the shares of all processes', [sealed]);
  return [refinesWhole('partition/sealing', [addedUp, sealedWhole])];
}

const addedUp = hypothesis('added-up', 'a sum is sent when the coordinator has shares', [
  smt.implies(
    got.sum,
    smt.and([
      ...[turn1, turn2].flatMap((each) => [isTaken(each, never), smt.atMost(each, sum)]),
      total([seen(m1, turn1), smt.ite(sealed, seen(m2, turn2), none)]),
    ]),
  ),
]);

/**
 * m1 and m2 go to two partitions, which send `one` and `two`. The replicated input goes to the
 * coordinator, which sends `home` and, from both shares, `sum`. m1 is sent after `two` or `home`
 * was received, or the replicated input after `two`. All processes of a member restart together,
 * which ends a run. `restored-alike`, `may-be-lost` and `sums-add-up` are left to the model
 * checker.
 */
function refinesWhole(rule: string, ofSums: readonly Hypothesis[]): Obligation {
  const locked = (own: Term, at: Term): Formula =>
    inRound(smt.or([smt.less(own, turn), smt.atMost(at, own)]));
  return obligation({
    rule,
    lemma: 'refines-the-whole',
    kind: 'bounded',
    title:
      'within 5 ticks and 3 messages, every history with barrier rounds is a history of the original',
    hypotheses: [
      withinBound([m1, m2, turn, turn1, turn2], [one, two, home, sum, count1, count2], TICKS),
      hypothesis('sent', 'what is received was sent', [
        smt.implies(got.one, process('one', count1, [seen(m1, one), none, seen(turn1, one)])),
        smt.implies(got.two, process('two', count2, [seen(m2, two), none, seen(turn2, two)])),
        smt.implies(got.home, coordinator(seen(turn, home))),
        smt.implies(after.two, smt.and([got.two, smt.less(two, m1)])),
        smt.implies(after.home, smt.and([got.home, smt.less(home, m1)])),
        smt.implies(after.order, smt.and([got.two, smt.less(two, turn)])),
        smt.implies(twice, smt.and([same, got.one, got.two])),
      ]),
      ...ofSums,
      hypothesis(
        'locked',
        'a partition receives nothing between the lock and its part of the round',
        [locked(m1, turn1), locked(m2, turn2)],
      ),
      hypothesis('handed-on', 'partitions apply a replicated input after the coordinator', [
        inRound(smt.atMost(turn, turn1)),
        inRound(smt.atMost(turn, turn2)),
      ]),
      hypothesis('alone', 'a partition applies a replicated input in a tick of its own', [
        inRound(smt.or([smt.not(smt.equal(m1, turn1)), smt.equal(m1, never)])),
        inRound(smt.or([smt.not(smt.equal(m2, turn2)), smt.equal(m2, never)])),
      ]),
      hypothesis('replicated-alike', 'replicated state changes only in barrier rounds', [
        smt.not(byItself),
      ]),
      hypothesis('co-hashing', 'facts that meet have the same key', [smt.not(meet)]),
      hypothesis('stutter-insensitive', 'the number of ticks is unobservable', [smt.not(counts)]),
      hypothesis('keeps-order', 'no ordered channel is partitioned', [smt.not(ordered)]),
      hypothesis('messages-carry-key', 'two processes never send one counted message', [
        smt.not(same),
      ]),
    ],
    goal: someOrder(3, isRunOfWhole),
    show: [
      ...[m1, m2, turn, turn1, turn2, one, two, home, sum],
      ...[after.two, after.home, after.order, oneFirst, twice],
    ].map(shown),
    conditions: [
      'replicated-alike',
      'co-hashing',
      'stutter-insensitive',
      'keeps-order',
      'messages-carry-key',
    ],
  });
}

function isRunOfWhole(run: readonly Term[]): Formula {
  const [t1, t2, order] = three(run);
  return smt.and([
    someTicks(
      2,
      ([first = one, second = two]) =>
        smt.and([
          smt.implies(
            got.one,
            process('one', first, [seen(t1, first), seen(t2, first), seen(order, first)]),
          ),
          smt.implies(
            got.two,
            process('two', second, [seen(t2, second), seen(t1, second), seen(order, second)]),
          ),
          smt.implies(after.two, smt.less(second, t1)),
          smt.implies(after.order, smt.less(second, order)),
          smt.implies(both, inOrder(oneFirst, first, second)),
        ]),
      WHOLE.last,
    ),
    someTicks(
      1,
      ([sent = home]) =>
        smt.and([
          smt.implies(got.home, coordinator(seen(order, sent))),
          smt.implies(after.home, smt.less(sent, t1)),
        ]),
      WHOLE.last,
    ),
    smt.implies(
      got.sum,
      smt.and([
        isTaken(order, smt.integer(WHOLE.never)),
        total([seen(t1, order), seen(t2, order)]),
      ]),
    ),
    smt.not(twice),
  ]);
}
