/**
 * Bounded SMT model of `decouple/state-machine`: one component receives all messages, and the other
 * follows it batch by batch.
 */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  flag,
  hypothesis,
  later,
  order,
  sends,
  shown,
  someOrder,
  someTicks,
  tick,
  ticksOfOrder,
  withinBound,
} from '../../shared/model/runs.ts';

const [m1, m2] = [tick('m1 is taken'), tick('m2 is taken')];
/** The moved part takes the batches of m1, in two facts, and of m2. */
const [batch1, rest1, batch2] = [
  tick('the batch of m1 is taken'),
  tick('the rest of the batch of m1 is taken'),
  tick('the batch of m2 is taken'),
];
const [home, away] = [tick('home is sent'), tick('away is sent')];
const got = { home: flag('home is received'), away: flag('away is received') };
const [afterHome, afterAway] = [
  flag('m2 is sent after home is received'),
  flag('m2 is sent after away is received'),
];
const [hears, late, direct] = [
  flag('the staying part reads the moved one'),
  flag('m1 is told in the tick after it, too'),
  flag('m2 is sent to the moved part'),
];
/** Two messages, a tick to settle after each, and a batch behind. */
const TICKS = 6;
const NEVER = smt.integer(TICKS + 1);
/**
 * Ticks per message in a run of the original: its own, the next, and one in which it has settled.
 */
const APART = 3;

/** Of a message's tick: not yet (0), in this tick (1), in the one before (2), settled since (3). */
function age(taken: Term, now: Term): Term {
  const settling = smt.equal(smt.add([taken, smt.integer(1)]), now);
  const since = smt.ite(settling, smt.integer(2), smt.integer(3));
  const then = smt.ite(smt.equal(taken, now), smt.integer(1), since);
  return smt.ite(smt.less(now, taken), smt.integer(0), then);
}

const staying = (t1: Term, t2: Term, heard: Term, now: Term): Formula =>
  sends('home', [
    age(t1, now),
    smt.ite(direct, smt.integer(0), age(t2, now)),
    smt.ite(direct, smt.integer(0), order(t1, t2, now)),
    smt.ite(hears, age(heard, now), smt.integer(0)),
  ]);

const moved = (t1: Term, rest: Term, t2: Term, now: Term): Formula =>
  sends('away', [...[t1, rest, t2].map((each) => age(each, now)), order(t1, t2, now)]);

/** The first has settled before the second. */
const settled = (one: Term, other: Term): Formula =>
  smt.less(smt.add([one, smt.integer(1)]), other);

/**
 * Hypotheses that describe the generated protocol. Each is necessary, but no program can violate
 * it.
 */
export const sequencing: readonly string[] = [
  'whole-batches',
  'one-at-a-time',
  'in-order',
  'all-through-one',
];

/**
 * The staying component receives m1 and m2 and sends `home`; the moved one applies their batches
 * and sends `away`. m2 is sent after `home` or `away` was received. The effects of crashes
 * (`may-be-lost`, `nothing-on-disk`) are left to the model checker.
 */
export function boundedStateMachine(): readonly Obligation[] {
  return [
    obligation({
      rule: 'decouple/state-machine',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title: `within ${TICKS} ticks and 2 messages, every history with a lagging component is a history of the original`,
      hypotheses: [
        withinBound([m1, m2, batch1, rest1, batch2], [home, away], TICKS),
        hypothesis('settles', 'a node settles before it takes more', [
          smt.or([smt.equal(m1, m2), settled(m1, m2), settled(m2, m1)]),
        ]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(got.home, staying(m1, m2, batch1, home)),
          smt.implies(got.away, moved(batch1, rest1, batch2, away)),
          smt.implies(afterHome, smt.and([got.home, smt.less(home, arrivalOf2())])),
          smt.implies(afterAway, smt.and([got.away, smt.less(away, arrivalOf2())])),
        ]),
        hypothesis('batched', 'a batch is taken after the tick that it is of', [
          later(m1, batch1, TICKS),
          smt.or([direct, later(m2, batch2, TICKS)]),
          smt.implies(late, smt.or([smt.equal(rest1, NEVER), settled(batch1, rest1)])),
        ]),
        hypothesis('whole-batches', 'a batch is taken whole', [
          smt.or([late, smt.equal(batch1, rest1)]),
          smt.implies(smt.and([smt.equal(m1, m2), smt.not(direct)]), smt.equal(batch1, batch2)),
        ]),
        hypothesis('one-at-a-time', 'a batch is taken when the one before has settled', [
          smt.or([
            smt.equal(m1, m2),
            ...[batch1, batch2].map((each) => smt.equal(each, NEVER)),
            settled(batch1, batch2),
            settled(batch2, batch1),
          ]),
        ]),
        hypothesis('in-order', 'batches are taken in the order of their ticks', [
          smt.implies(smt.and([smt.less(m1, m2), smt.not(direct)]), smt.atMost(batch1, batch2)),
          smt.implies(smt.and([smt.less(m2, m1), smt.not(direct)]), smt.atMost(batch2, batch1)),
        ]),
        hypothesis('all-through-one', 'all messages pass through the staying component', [
          smt.not(direct),
        ]),
        hypothesis(
          'independent(stay, move)',
          'the staying component does not depend on the moved one',
          [smt.not(hears)],
        ),
        hypothesis(
          'existence',
          'a batch contains only facts of the tick that received the message',
          [smt.not(late)],
        ),
      ],
      goal: someOrder(2, isRunOfWhole, APART),
      show: [m1, m2, batch1, rest1, batch2, home, away, afterHome, afterAway].map(shown),
      conditions: ['independent(stay, move)', 'existence'],
    }),
  ];
}

function arrivalOf2(): Term {
  return smt.ite(direct, batch2, m2);
}

function isRunOfWhole([t1 = m1, t2 = m2]: readonly Term[]): Formula {
  const rest = smt.ite(late, smt.add([t1, smt.integer(1)]), t1);
  const { last } = ticksOfOrder(2, APART);
  return smt.and([
    someTicks(
      1,
      ([sent = home]) =>
        smt.and([
          smt.implies(got.home, staying(t1, t2, t1, sent)),
          smt.implies(afterHome, smt.less(sent, t2)),
        ]),
      last,
    ),
    someTicks(
      1,
      ([sent = away]) =>
        smt.and([
          smt.implies(got.away, moved(t1, rest, t2, sent)),
          smt.implies(afterAway, smt.less(sent, t2)),
        ]),
      last,
    ),
  ]);
}
