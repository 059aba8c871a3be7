/** The bounded SMT model of `normalize/take-once`: a repeated fact is not derived again. */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  afterOne,
  flag,
  gotOne,
  gotTwo,
  hypothesis,
  m3,
  NEVER,
  one,
  order,
  recent,
  seen,
  sends,
  sendsBoth,
  shown,
  someWhole,
  taken,
  three,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const recorded = flag('the record of facts has what m2 says');
const givenUp = flag('the fact is given up before m2 comes, and something follows from it');
const [watched, forgotten] = [
  flag('an invariant speaks of the fact'),
  flag('it is kept back though it was never derived'),
];
const [none, never] = [smt.integer(0), smt.integer(NEVER)];

/** The earlier of the ticks that take m1 and m2. */
function first([t1, t2]: readonly [Term, Term, Term]): Term {
  return smt.ite(smt.atMost(t1, t2), t1, t2);
}

function second([t1, t2]: readonly [Term, Term, Term]): Term {
  return smt.ite(smt.atMost(t1, t2), t2, t1);
}

/**
 * `one` depends on the persisted fact and on m3, and `two` on the rest of m1 and m2. If the fact
 * may have been deleted, its second derivation is observable.
 */
function reads(output: 'one' | 'two', now: Term, run: readonly Term[], isPlan: boolean): Formula {
  const [t1, t2, t3] = three(run);
  const ticks = [t1, t2, t3] as const;
  if (output === 'two') return sends('two', [seen(t1, now), seen(t2, now), seen(t3, now)]);
  const since = isPlan ? smt.ite(forgotten, never, first(ticks)) : first(ticks);
  const again = isPlan ? none : smt.ite(givenUp, recent(second(ticks), now), none);
  return sends('one', [seen(since, now), again, seen(t3, now), order(since, t3, now)]);
}

/** m1 and m2 derive the same persisted fact. The client sends m3 after it receives `one`. */
export function boundedTakeOnce(): readonly Obligation[] {
  return [
    obligation({
      rule: 'normalize/take-once',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history with facts derived once is a history with facts derived again',
      hypotheses: [
        withinBound(taken, [one, two]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(gotOne, reads('one', one, taken, true)),
          smt.implies(gotTwo, reads('two', two, taken, true)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3)])),
          smt.implies(watched, smt.not(recorded)),
        ]),
        hypothesis('unwatched', 'no invariant refers to the fact', [smt.not(watched)]),
        hypothesis('repeats-harmless', 'nothing follows from a fact that was given up', [
          smt.not(givenUp),
        ]),
        hypothesis('derived-before', 'what is kept back was derived before', [smt.not(forgotten)]),
      ],
      goal: someWhole(3, (run) =>
        smt.and([
          smt.implies(watched, recorded),
          sendsBoth(three(run)[2], (output, now) => reads(output, now, run, false)),
        ]),
      ),
      show: [...taken, one, two, gotOne, gotTwo, afterOne, recorded].map(shown),
      conditions: ['unwatched', 'repeats-harmless', 'derived-before'],
    }),
  ];
}
