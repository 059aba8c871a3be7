/** The bounded SMT model of `normalize/fuse-roles`: a fused tick is a tick of each component. */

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
  seen,
  sends,
  shown,
  someOrder,
  someTicks,
  taken,
  three,
  ticksOfOrder,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const spread = flag('m2 and m3 go to different processes of the part');
const shared = flag('the role reads a name under which the part keeps m3');
const unseen = smt.integer(0);

/**
 * The role receives m1, sends `one`, and sends m2 to its component. The component also receives m3,
 * and sends `two`.
 */
export function boundedFuse(): readonly Obligation[] {
  const { last, never } = ticksOfOrder(3);
  const some = (isSent: (now: Term) => Formula): Formula =>
    someTicks(1, ([now = one]) => isSent(now), last);
  return [
    obligation({
      rule: 'normalize/fuse-roles',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history of the fused process is a history of the two',
      hypotheses: [
        withinBound(taken, [one, two]),
        hypothesis(
          'sent',
          'every received message was sent, and m2 arrives in the tick in which it is sent',
          [
            smt.equal(m1, m2),
            smt.implies(
              gotOne,
              sends('one', [seen(m1, one), smt.ite(shared, seen(m3, one), unseen)]),
            ),
            smt.implies(gotTwo, sends('two', [seen(m2, two), seen(m3, two)])),
            smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3)])),
          ],
        ),
        hypothesis('one-process', 'the part is one process', [smt.not(spread)]),
        hypothesis('owns-its-state', 'no name is of both', [smt.not(shared)]),
      ],
      goal: someOrder(3, (run) => {
        const [t1, t2, t3] = three(run);
        return smt.and([
          smt.or([smt.less(t1, t2), smt.equal(t2, smt.integer(never))]),
          smt.implies(
            gotOne,
            some((now) =>
              smt.and([
                sends('one', [seen(t1, now), unseen]),
                smt.implies(afterOne, smt.less(now, t3)),
              ]),
            ),
          ),
          smt.implies(
            gotTwo,
            some((now) => sends('two', [seen(t2, now), smt.ite(spread, unseen, seen(t3, now))])),
          ),
        ]);
      }),
      show: [...taken, one, two, gotOne, gotTwo, afterOne].map(shown),
      conditions: ['one-process', 'owns-its-state'],
    }),
  ];
}
