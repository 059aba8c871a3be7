/** The bounded SMT model of `normalize/split-message`: two kinds of message on two channels. */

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
  one,
  order,
  seen,
  sends,
  sendsBoth,
  shown,
  someWhole,
  taken,
  three,
  tick,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const value = tick('what m1 carries');
const recorded = flag('the record of the channel has m1');
const [both, absent] = [flag('a clause takes both kinds'), flag('the absence of m2 is read')];
const [ordered, watched] = [flag('m1 and m2 keep their order'), flag('an invariant speaks of m1')];
const [folded, astray] = [
  flag('m1 is folded of both kinds'),
  flag('m2 leaves with the other kind'),
];
const [none, asBefore] = [smt.integer(0), smt.integer(1)];

interface Run {
  readonly taken: readonly Term[];
  /** What m1 carries. */
  readonly carries: Term;
  /** Each kind is read by its own clauses alone. */
  readonly isSplit: boolean;
}

/** `one` is derived from messages of the kind of m1, and `two` from those of the kind of m2. */
function reads(output: 'one' | 'two', now: Term, { taken: run, carries, isSplit }: Run): Formula {
  const [t1, t2, t3] = three(run);
  if (output === 'two') return sends('two', [seen(t2, now), seen(t3, now)]);
  // With one channel, a clause may read both kinds. With two, a message on the wrong channel is
  // read as the other kind.
  const isOther = isSplit ? astray : smt.or([both, absent]);
  const other = smt.ite(isOther, seen(t2, now), none);
  return sends('one', [carries, seen(t1, now), other, seen(t3, now), order(t1, t3, now)]);
}

/**
 * The reader receives m1 and m2, of different kinds, and m3 from a client that has received `one`.
 * Both kinds still go to one process; the plan differs only in which clauses read them.
 */
export function boundedSplitMessage(): readonly Obligation[] {
  const plan: Run = { taken, carries: smt.ite(folded, value, asBefore), isSplit: true };
  return [
    obligation({
      rule: 'normalize/split-message',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title: 'within 3 ticks and 3 messages, every history with two channels is a history with one',
      hypotheses: [
        withinBound(taken, [one, two]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(gotOne, reads('one', one, plan)),
          smt.implies(gotTwo, reads('two', two, plan)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3)])),
          smt.implies(watched, smt.not(recorded)),
        ]),
        hypothesis('unwatched', 'no invariant refers to the channel', [smt.not(watched)]),
        hypothesis('read-as-present', 'no clause tests for the absence of a message', [
          smt.not(absent),
        ]),
        hypothesis('keeps-order', 'messages of two kinds have no order to keep', [
          smt.not(ordered),
        ]),
        hypothesis('sender-decides', 'no message is folded of both kinds', [smt.not(folded)]),
        hypothesis('takes-one-kind', 'no clause takes both kinds', [smt.not(both)]),
        hypothesis('sent-by-kind', 'each message leaves with its kind', [smt.not(astray)]),
      ],
      goal: someWhole(3, (run) => {
        const [t1, t2, t3] = three(run);
        const whole: Run = { taken: run, carries: asBefore, isSplit: false };
        return smt.and([
          smt.implies(ordered, smt.atMost(t1, t2)),
          smt.implies(watched, recorded),
          sendsBoth(t3, (output, now) => reads(output, now, whole)),
        ]);
      }),
      show: [m1, m2, m3, one, two, gotOne, gotTwo, afterOne, recorded].map(shown),
      conditions: [
        'unwatched',
        'read-as-present',
        'keeps-order',
        'sender-decides',
        'takes-one-kind',
        'sent-by-kind',
      ],
    }),
  ];
}
