/**
 * Bounded SMT model of `decouple/monotonic-parts`: two components send each other what they derive.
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
  one,
  past,
  sends,
  shown,
  someTicks,
  someWhole,
  taken,
  three,
  tick,
  two,
  withinBound,
} from '../../shared/model/runs.ts';
import {
  afterHome,
  both,
  got,
  grows,
  home,
  oneFirst,
  ordered,
} from '../../shared/model/two-components.ts';

const [there, told, back] = [
  tick('the fact of m1 arrives'),
  tick('the other fact is told'),
  tick('the other fact arrives'),
];
const [forgets, reads] = [
  flag('m3 makes the fact of m1 forgotten'),
  flag('home is sent of what the other part reads'),
];

/** The other part has a fact when it has that of m1, and sends `one` of both. */
const derived = (first: Formula): Formula => sends('other', [first]);
const oneOf = (first: Formula): Formula => sends('one', [first, derived(first)]);
const twoOf = (second: Formula, other: Formula): Formula => sends('two', [second, other]);
const atHome = (inputs: readonly Term[], shared: Formula, now: Term): Formula =>
  sends('home', [...past(inputs, now), smt.and([reads, shared])]);

/** The original has the exchanged fact at once, unless it has deleted it. */
const holds = ([t1, , t3]: readonly [Term, Term, Term], now: Term): Formula =>
  smt.and([smt.atMost(t1, now), smt.not(smt.and([forgets, smt.less(t3, now)]))]);
const becomes = (is: (now: Term) => Formula, now: Term): Formula =>
  smt.and([is(now), smt.not(is(smt.subtract(now, smt.integer(1))))]);

/**
 * m1 produces a fact that is sent to the moved component, which derives another and sends it back.
 * m2 produces a fact that stays. The moved component sends `one`. The staying one sends `two` from
 * m2 and the returned fact, and `home` from whatever it has received. m2 is sent after `home` was
 * received, m3 after `one`. `unwatched`, `said-in-one-place`, `may-be-lost` and
 * `stutter-insensitive` are not modelled.
 */
export function boundedMonotonicParts(): readonly Obligation[] {
  return [
    obligation({
      rule: 'decouple/monotonic-parts',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks and 3 messages, every history of two components that exchange facts is a history of the original',
      hypotheses: [
        withinBound([...taken, there, told, back], [one, two, home]),
        hypothesis('told', 'a forwarded fact arrives after the tick that derived it, or never', [
          later(m1, there),
          later(told, back),
          smt.implies(smt.atMost(back, smt.integer(3)), derived(smt.atMost(there, told))),
        ]),
        hypothesis('needs-a-fact', 'nothing is derived of no fact at all', [
          smt.not(derived(smt.falsity)),
          smt.not(sends('one', [smt.falsity, smt.falsity])),
          smt.not(twoOf(smt.falsity, smt.falsity)),
        ]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(got.one, oneOf(smt.atMost(there, one))),
          smt.implies(got.two, twoOf(smt.atMost(m2, two), smt.atMost(back, two))),
          smt.implies(got.home, atHome(taken, smt.falsity, home)),
          smt.implies(afterHome, smt.and([got.home, smt.less(home, m2)])),
          smt.implies(afterOne, smt.and([got.one, smt.less(one, m3)])),
          smt.implies(both, inOrder(oneFirst, one, two)),
        ]),
        hypothesis('monotonic(late)', 'more facts never retract a message', [
          ...grows('one'),
          ...grows('two'),
        ]),
        hypothesis('meets-what-lasts', 'what meets a late fact is never given up', [
          smt.not(forgets),
        ]),
        hypothesis('mutually-independent', 'no relation is read in both components', [
          smt.not(reads),
        ]),
        hypothesis('keeps-order', 'no ordered channel carries what is late', [smt.not(ordered)]),
      ],
      goal: someWhole(3, (run) => {
        const t = three(run);
        const first = (now: Term): Formula => holds(t, now);
        return smt.and([
          someTicks(1, ([sent = home]) =>
            smt.and([
              smt.implies(got.home, atHome(run, first(sent), sent)),
              smt.implies(afterHome, smt.less(sent, t[1])),
            ]),
          ),
          someTicks(2, ([sentOne = one, sentTwo = two]) =>
            smt.and([
              smt.implies(
                got.one,
                becomes((now) => oneOf(first(now)), sentOne),
              ),
              smt.implies(
                got.two,
                becomes((now) => twoOf(smt.atMost(t[1], now), derived(first(now))), sentTwo),
              ),
              smt.implies(afterOne, smt.less(sentOne, t[2])),
              smt.implies(both, inOrder(oneFirst, sentOne, sentTwo)),
            ]),
          ),
        ]);
      }),
      show: [...taken, there, told, back, one, two, home, oneFirst].map(shown),
      conditions: ['monotonic(late)', 'meets-what-lasts', 'mutually-independent', 'keeps-order'],
    }),
  ];
}
