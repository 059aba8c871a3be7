/** The bounded SMT model of `normalize/quorum-first`: a deferred message is a late message. */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  afterOne,
  flag,
  gotOne,
  gotTwo,
  hypothesis,
  later,
  m1,
  m3,
  NEVER,
  one,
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

const [never, last] = [smt.integer(NEVER), smt.integer(TICKS)];
const arrives = tick('m1 arrives, and waits');
const ordered = flag('m1 has to be taken before m2');
const reliable = flag('m1 always arrives');
const lost = flag('the member restarts while m1 waits');
const counted = flag('the member counts its ticks');
const skipped = flag('m1 is neither taken nor kept');
const over = flag('everything has arrived');

/** An output may depend on all processed messages, and on the extra tick in which m1 arrives. */
function reads(output: string, now: Term, run: readonly Term[], arrival: Term): Formula {
  const extra = smt.ite(counted, seen(arrival, now), smt.integer(0));
  return sends(output, [...run.map((each) => seen(each, now)), extra]);
}

/** The client sends m3 after it received `one`. */
export function boundedQuorumFirst(): readonly Obligation[] {
  const isSent = (output: string, now: Term): Formula => reads(output, now, taken, arrives);
  return [
    obligation({
      rule: 'normalize/quorum-first',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history with a deferred message is a history in which it arrives late',
      hypotheses: [
        withinBound([...taken, arrives], [one, two]),
        hypothesis('sent', 'what is received was sent, and m1 is taken after it has arrived', [
          smt.implies(gotOne, isSent('one', one)),
          smt.implies(gotTwo, isSent('two', two)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3)])),
          later(arrives, m1),
          smt.implies(smt.or([lost, skipped]), smt.equal(m1, never)),
          smt.implies(over, smt.or([lost, skipped, smt.atMost(m1, last)])),
        ]),
        hypothesis('keeps-order', 'messages may overtake each other', [smt.not(ordered)]),
        hypothesis('may-be-lost', 'a message may be lost', [smt.not(reliable)]),
        hypothesis('stutter-insensitive', 'ticks are not counted', [smt.not(counted)]),
        hypothesis('taken-or-held', 'what comes is taken or waits', [smt.not(skipped)]),
      ],
      goal: someWhole(3, (run) => {
        const [first, second, third] = three(run);
        return smt.and([
          smt.implies(ordered, smt.atMost(first, second)),
          smt.implies(smt.or([reliable, smt.and([over, smt.not(lost)])]), smt.atMost(first, last)),
          sendsBoth(third, (output, now) => reads(output, now, run, never)),
        ]);
      }),
      show: [...taken, arrives, one, two, gotOne, gotTwo, afterOne, lost, over].map(shown),
      conditions: ['keeps-order', 'may-be-lost', 'stutter-insensitive', 'taken-or-held'],
    }),
  ];
}
