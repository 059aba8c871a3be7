/**
 * The bounded SMT model of `normalize/push-total`: two messages are summed before they are sent.
 */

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
  tick,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const recorded = flag('the record of messages has m1 and m2');
const [varies, value] = [
  flag('the group is sent again with other facts'),
  tick('what is added up'),
];
const [lost, routed] = [flag('m2 is lost'), flag('m2 goes elsewhere')];
const [ordered, watched] = [flag('the channel is ordered'), flag('an invariant speaks of m2')];
const [never, last] = [smt.integer(NEVER), smt.integer(TICKS)];

function reads(
  output: string,
  [t1, t2, t3]: readonly [Term, Term, Term],
  now: Term,
  content: Term,
): Formula {
  return sends(output, [content, seen(t1, now), seen(t2, now), seen(t3, now), order(t1, t3, now)]);
}

/**
 * The reader sums m1 and m2, which are sent in one tick. A client sends m3, possibly after it
 * receives `one`. On an ordered channel, m3 instead comes from the same tick, between the two. In
 * the plan, m1 and m2 are one message.
 */
export function boundedTotal(): readonly Obligation[] {
  const whole = smt.integer(1);
  const content = smt.ite(varies, value, whole);
  return [
    obligation({
      rule: 'normalize/push-total',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history with a total is a history with its summands',
      hypotheses: [
        withinBound(taken, [one, two]),
        hypothesis('sent', 'what is received was sent', [
          smt.equal(m1, m2),
          smt.iff(lost, smt.equal(m1, never)),
          smt.implies(gotOne, reads('one', [m1, m2, m3], one, content)),
          smt.implies(gotTwo, reads('two', [m1, m2, m3], two, content)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3), smt.not(ordered)])),
          smt.implies(watched, smt.not(recorded)),
        ]),
        hypothesis('unwatched', 'no invariant refers to the messages', [smt.not(watched)]),
        hypothesis('nothing-lost', 'the channel loses nothing', [smt.not(lost)]),
        hypothesis('not-routed', 'both go to one process', [smt.not(routed)]),
        hypothesis('keeps-order', 'the channel has no order', [smt.not(ordered)]),
        hypothesis('group-says-all', 'a group is the same facts whenever it is sent', [
          smt.not(varies),
        ]),
      ],
      goal: someWhole(3, (run) => {
        const [t1, t2, t3] = three(run);
        return smt.and([
          smt.atMost(t1, last),
          smt.ite(smt.or([lost, routed]), smt.equal(t2, never), smt.atMost(t2, last)),
          smt.implies(ordered, smt.and([smt.atMost(t1, t3), smt.atMost(t3, t2)])),
          smt.implies(watched, recorded),
          sendsBoth(t3, (output, now) => reads(output, [t1, t2, t3], now, whole)),
        ]);
      }),
      show: [...taken, one, two, gotOne, gotTwo, afterOne, recorded].map(shown),
      conditions: ['unwatched', 'nothing-lost', 'not-routed', 'keeps-order', 'group-says-all'],
    }),
  ];
}
