/**
 * Bounded SMT model of `alias` and `decouple/functional`, which move a functional tail behind a
 * forward.
 */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  afterOne,
  flag,
  hypothesis,
  inOrder,
  later,
  m1,
  m2,
  m3,
  NEVER,
  one,
  past,
  recent,
  sends,
  shown,
  someTicks,
  someWhole,
  taken,
  three,
  tick,
  two,
  withinBound,
} from './runs.ts';
import { both, got, home, oneFirst, ordered } from './two-components.ts';

const [forward1, forward2] = [
  tick('m1 is taken from the forward'),
  tick('m2 is taken from the forward'),
];
const forwards = [forward1, forward2];
const [joins, reads] = [
  flag('the moved part joins facts'),
  flag('the staying part reads the moved one'),
];
const counted = flag('repetitions are told');
const twice = flag('one message arrives twice');

const moved = (
  name: string,
  half: string,
  own: Term,
  inputs: readonly Term[],
  now: Term,
): Formula =>
  smt.ite(
    joins,
    sends(`${name} joined`, past(inputs, now)),
    smt.and([smt.equal(own, now), flag(`${name} is made by the ${half}`)]),
  );
const atHome = (inputs: readonly Term[], derived: Term, now: Term): Formula =>
  sends('home', [...past(inputs, now), smt.ite(reads, derived, smt.integer(NEVER))]);

/**
 * The staying component receives three messages and sends `home`. It forwards m1 and m2, from which
 * the moved component sends `one` and `two`. The client sends m3 after it has received `one`. A
 * restart of the moved component only loses forwards. `redirectable` is not modelled, and
 * `functional` repeats `functional(move)` per clause.
 */
export function boundedFunctional(rule: string): readonly Obligation[] {
  return [
    obligation({
      rule,
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history with a tail behind a forward is a history of the original',
      hypotheses: [
        withinBound([...taken, ...forwards], [one, two, home]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(got.one, moved('one', 'halves', forward1, forwards, one)),
          smt.implies(got.two, moved('two', 'halves', forward2, forwards, two)),
          smt.implies(got.home, atHome(taken, smt.integer(NEVER), home)),
          smt.implies(afterOne, smt.and([got.one, smt.less(one, m3)])),
          smt.implies(both, inOrder(oneFirst, one, two)),
          smt.implies(twice, smt.and([counted, got.one, got.two, smt.not(smt.equal(one, two))])),
        ]),
        hypothesis(
          'one-delivery',
          'the moved component gets a message only after the staying one',
          [later(m1, forward1), later(m2, forward2)],
        ),
        hypothesis('functional(move)', 'each message comes from one forwarded fact', [
          smt.not(joins),
        ]),
        hypothesis(
          'independent(stay, move)',
          'the staying component does not depend on the moved one',
          [smt.not(reads)],
        ),
        hypothesis('keeps-order', 'no ordered channel is fed through forwards', [smt.not(ordered)]),
        hypothesis('repeats-harmless', 'duplicates are unobservable', [smt.not(counted)]),
        hypothesis(
          'cut-keeps-the-clause',
          'the halves make what the whole clause makes',
          ['one', 'two'].map((name) =>
            smt.iff(flag(`${name} is made by the halves`), flag(`${name} is made by the whole`)),
          ),
        ),
      ],
      goal: someWhole(3, (run) => {
        const [t1, t2, t3] = three(run);
        return smt.and([
          someTicks(1, ([sent = home]) =>
            smt.implies(got.home, atHome(run, recent(t1, sent), sent)),
          ),
          someTicks(2, ([first = one, second = two]) =>
            smt.and([
              smt.implies(got.one, moved('one', 'whole', t1, [t1, t2], first)),
              smt.implies(got.two, moved('two', 'whole', t2, [t1, t2], second)),
              smt.implies(afterOne, smt.less(first, t3)),
              smt.implies(both, inOrder(oneFirst, first, second)),
              smt.implies(twice, smt.not(smt.equal(first, second))),
            ]),
          ),
        ]);
      }),
      show: [...taken, ...forwards, one, two, home, afterOne, oneFirst, twice].map(shown),
      conditions: [
        'one-delivery',
        'functional(move)',
        'independent(stay, move)',
        'keeps-order',
        'repeats-harmless',
        'cut-keeps-the-clause',
      ],
    }),
  ];
}
