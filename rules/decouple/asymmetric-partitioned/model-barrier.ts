/**
 * Bounded SMT model of `decouple/asymmetric-partitioned`: a barrier round during which no batch is
 * in flight. In the SMT symbols, "the order" is the replicated input.
 */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  flag,
  hypothesis,
  later,
  m1,
  m3,
  one,
  order,
  seen,
  sends,
  shown,
  someOrder,
  someTicks,
  three,
  tick,
  ticksOfOrder,
  two,
  withinBound,
} from '../../shared/model/runs.ts';
import { got, home } from '../../shared/model/two-components.ts';
import { news, waited } from './model-keyed-streams.ts';

const rule = 'decouple/asymmetric-partitioned';
const TICKS = 5;
const never = smt.integer(TICKS + 1);
/** Of the whole only the order matters in which it takes its messages. */
const WHOLE = ticksOfOrder(3);
const absent = smt.integer(WHOLE.never);

const batch1 = tick('the batch of m1 is taken');
const made1 = tick('one is derived');
const crosses1 = flag('m1 makes news');
const [turn, turn1, turn2] = [
  tick('the coordinator takes the order'),
  tick('the process of m1 takes the order'),
  tick('the other process takes the order'),
];
/**
 * Whether the replicated input produces deltas, and whether a partition applies it outside a round.
 */
const [tells, byItself] = [
  flag('the order makes news'),
  flag('a process takes what is replicated by itself'),
];
const [told1, told2] = [
  tick('what the process of m1 tells of the order is taken'),
  tick('what the other process tells of the order is taken'),
];
const seesOrder = {
  home: flag('m3 is sent after two is received'),
  own: flag('m1 is sent after two is received'),
  order: flag('the order is sent after one is received'),
};

/** The process of m1, which has a copy of what is replicated. */
const besides = (views: readonly [Term, Term], now: Term): Formula => {
  const [own, replicated] = views;
  return sends('one', [seen(own, now), seen(replicated, now), order(own, replicated, now)]);
};
const copy = (replicated: Term, now: Term): Formula => sends('two', [seen(replicated, now)]);
/**
 * The staying component sees the delta of m1, each partition's delta of the replicated input, and
 * m3.
 */
const stayingOutput = (views: readonly [Term, Term, Term, Term], now: Term): Formula => {
  const [batch, first, second, own] = views;
  const pairs = [order(batch, own, now), order(first, own, now), order(second, own, now)];
  return sends('home', [...views.map((each) => seen(each, now)), ...pairs]);
};
const inRound = (formula: Formula): Formula => smt.implies(smt.not(byItself), formula);

/** Hypotheses that describe the generated barrier protocol; see `streams`. */
export const drainedRoundSteps: readonly string[] = ['at-rest', 'locked', 'handed-on', 'alone'];

/**
 * m1 goes to one of two partitions, which send `one` and `two`. The replicated input goes to both,
 * and m3 to the staying component.
 */
export function ordersAtRest(): Obligation {
  return obligation({
    rule,
    lemma: 'refines-the-whole-with-turns',
    kind: 'bounded',
    title:
      'within 5 ticks and 3 messages, every history with a drained barrier round is a history of the original',
    hypotheses: [
      withinBound(
        [m1, m3, turn, turn1, turn2, batch1, told1, told2],
        [made1, one, two, home],
        TICKS,
      ),
      hypothesis('sent', 'what is received was sent', [
        smt.implies(got.one, besides([m1, turn1], made1)),
        smt.implies(got.two, copy(turn2, two)),
        smt.implies(
          got.home,
          stayingOutput(
            [
              news(crosses1, batch1, never),
              news(tells, told1, never),
              news(tells, told2, never),
              m3,
            ],
            home,
          ),
        ),
        smt.implies(seesOrder.home, smt.and([got.two, smt.less(two, m3)])),
        smt.implies(seesOrder.own, smt.and([got.two, smt.less(two, m1)])),
        smt.implies(seesOrder.order, smt.and([got.one, smt.less(one, turn)])),
      ]),
      hypothesis('batched', 'a batch is taken after the tick that it is of', [
        later(m1, batch1, TICKS),
        later(turn1, told1, TICKS),
        later(turn2, told2, TICKS),
      ]),
      hypothesis('held-back', 'nothing of a key leaves before its batches were taken', [
        smt.implies(got.one, waited(crosses1, [m1, batch1], made1, one)),
        smt.implies(got.one, waited(tells, [turn1, told1], made1, one)),
        smt.implies(got.two, waited(tells, [turn2, told2], turn2, two)),
      ]),
      hypothesis('at-rest', 'batches sent before the round are applied before it', [
        inRound(smt.implies(smt.and([crosses1, smt.less(m1, turn1)]), smt.less(batch1, turn))),
      ]),
      hypothesis(
        'locked',
        'a partition receives nothing between the lock and its part of the round',
        [inRound(smt.or([smt.less(m1, turn), smt.atMost(turn1, m1)]))],
      ),
      hypothesis('handed-on', 'partitions apply a replicated input after the coordinator', [
        inRound(smt.atMost(turn, turn1)),
        inRound(smt.atMost(turn, turn2)),
      ]),
      hypothesis('alone', 'a partition applies a replicated input in a tick of its own', [
        inRound(smt.or([smt.not(smt.equal(m1, turn1)), smt.equal(m1, never)])),
      ]),
      hypothesis('replicated-alike', 'replicated state changes only in barrier rounds', [
        smt.not(byItself),
      ]),
      hypothesis('news-of-one-key', 'a replicated input produces no delta', [smt.not(tells)]),
    ],
    goal: someOrder(3, isTurnOfWhole),
    show: [
      ...[m1, m3, turn, turn1, turn2, batch1, told1, told2, made1, one, two, home],
      ...Object.values(seesOrder),
    ].map(shown),
    conditions: ['replicated-alike', 'news-of-one-key'],
  });
}

function isTurnOfWhole(run: readonly Term[]): Formula {
  const [t1, t3, ordered] = three(run);
  const told = news(tells, ordered, absent);
  const some = (output: Term, isSent: (sent: Term) => Formula): Formula =>
    someTicks(1, ([sent = output]) => isSent(sent), WHOLE.last);
  return smt.and([
    some(one, (sent) =>
      smt.and([
        smt.implies(got.one, besides([t1, ordered], sent)),
        smt.implies(seesOrder.order, smt.less(sent, ordered)),
      ]),
    ),
    some(two, (sent) =>
      smt.and([
        smt.implies(got.two, copy(ordered, sent)),
        smt.implies(seesOrder.home, smt.less(sent, t3)),
        smt.implies(seesOrder.own, smt.less(sent, t1)),
      ]),
    ),
    some(home, (sent) =>
      smt.implies(got.home, stayingOutput([news(crosses1, t1, absent), told, told, t3], sent)),
    ),
  ]);
}
