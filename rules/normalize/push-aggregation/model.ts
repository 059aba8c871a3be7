/** The bounded SMT model of `normalize/push-aggregation`: a dominated message is not sent. */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  afterOne,
  flag,
  gotOne,
  gotTwo,
  hypothesis,
  m1,
  m2,
  m3,
  NEVER,
  one,
  order,
  seen,
  sends,
  sendsBoth,
  shown,
  someWhole,
  TICKS,
  taken,
  three,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const recorded = flag('the record of messages has m1');
const [read, absent] = [flag('a clause takes m1 as well'), flag('the absence of m1 is read')];
const [lost, routed] = [flag('m2 is lost'), flag('m2 goes elsewhere')];
const [ordered, watched] = [flag('the channel is ordered'), flag('an invariant speaks of m1')];
const [never, last] = [smt.integer(NEVER), smt.integer(TICKS)];

/**
 * The reader observes m1 through its aggregate until m2 arrives, and directly if a condition fails.
 */
function reads(output: string, [t1, t2, t3]: readonly [Term, Term, Term], now: Term): Formula {
  const isWorse = smt.and([smt.atMost(t1, now), smt.less(now, t2)]);
  return sends(output, [
    smt.ite(isWorse, seen(t1, now), smt.integer(0)),
    smt.ite(smt.or([read, absent]), seen(t1, now), smt.integer(0)),
    seen(t2, now),
    seen(t3, now),
    order(t2, t3, now),
  ]);
}

/**
 * One tick sends m1 and the better m2, which the reader aggregates. A client sends m3, possibly
 * after it receives `one`. On an ordered channel, m3 instead comes from the same tick, between the
 * two. The plan does not send m1. `sent-together` and `repeats-harmless` are not modelled.
 */
export function boundedAggregation(): readonly Obligation[] {
  return [
    obligation({
      rule: 'normalize/push-aggregation',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history without a dominated message is a history with it',
      hypotheses: [
        withinBound(taken, [one, two]),
        hypothesis('sent', 'what is received was sent', [
          smt.equal(m1, never),
          smt.implies(gotOne, reads('one', [m1, m2, m3], one)),
          smt.implies(gotTwo, reads('two', [m1, m2, m3], two)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3), smt.not(ordered)])),
          smt.ite(smt.or([lost, routed]), smt.equal(m2, never), smt.atMost(m2, last)),
          smt.implies(ordered, smt.atMost(m3, m2)),
          smt.implies(watched, smt.not(recorded)),
        ]),
        hypothesis('unwatched', 'no invariant refers to the messages', [smt.not(watched)]),
        hypothesis('read-as-present', 'no clause tests for the absence of a message', [
          smt.not(absent),
        ]),
        hypothesis('nothing-lost', 'the channel loses nothing', [smt.not(lost)]),
        hypothesis('not-routed', 'both go to one process', [smt.not(routed)]),
        hypothesis('keeps-order', 'the channel has no order', [smt.not(ordered)]),
        hypothesis('best-is-enough', 'readers fold the messages', [smt.not(read)]),
      ],
      goal: someWhole(3, (run) => {
        const [t1, t2, t3] = three(run);
        return smt.and([
          smt.atMost(t1, last),
          smt.ite(smt.or([lost, routed]), smt.equal(t2, never), smt.atMost(t2, last)),
          smt.implies(ordered, smt.and([smt.atMost(t1, t3), smt.atMost(t3, t2)])),
          smt.implies(watched, recorded),
          sendsBoth(t3, (output, now) => reads(output, [t1, t2, t3], now)),
        ]);
      }),
      show: [...taken, one, two, gotOne, gotTwo, afterOne, recorded].map(shown),
      conditions: [
        'unwatched',
        'read-as-present',
        'nothing-lost',
        'not-routed',
        'keeps-order',
        'best-is-enough',
      ],
    }),
  ];
}
