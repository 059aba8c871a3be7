/** Bounded SMT model of `decouple/monotonic`: copies arrive late, in any order, or are lost. */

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

const copies = ['m1', 'm2'].map((name) => tick(`${name} is copied`));
const restart = tick('the last tick before the restart');
const [forgets, reads] = [
  flag('m3 makes the fact of m1 forgotten'),
  flag('the staying part reads the moved one'),
];
const [copy1 = m1, copy2 = m2] = copies;

const held = (at: Term, now: Term): Formula =>
  smt.and([
    smt.atMost(at, now),
    smt.not(smt.and([smt.atMost(at, restart), smt.less(restart, now)])),
  ]);
const kept = ([t1, t2, t3]: readonly [Term, Term, Term], now: Term): readonly Formula[] => [
  smt.and([smt.atMost(t1, now), smt.not(smt.and([forgets, smt.less(t3, now)]))]),
  smt.atMost(t2, now),
];
const becomes = (output: string, run: readonly [Term, Term, Term], now: Term): Formula =>
  smt.and([
    sends(output, kept(run, now)),
    smt.not(sends(output, kept(run, smt.subtract(now, smt.integer(1))))),
  ]);
const atHome = (inputs: readonly Term[], derived: Term, now: Term): Formula =>
  sends('home', [...past(inputs, now), smt.ite(reads, derived, smt.integer(NEVER))]);

/**
 * m1 and m2 produce persistent facts, which are copied. The moved component sends `one` and `two`
 * when their bodies become true; the staying one sends `home`. m2 is sent after `home` was
 * received, m3 after `one`. The moved component may restart once, alone, and lose its copies. One
 * clause sends each output, so `said-in-one-place` is not modelled. `may-be-lost` is left to the
 * model checker. `stutter-insensitive` is not needed here; the rule requires it as a precaution.
 */
export function boundedMonotonic(): readonly Obligation[] {
  return [
    obligation({
      rule: 'decouple/monotonic',
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title:
        'within 3 ticks, 3 messages and a restart, every history with copies is a history of the original',
      hypotheses: [
        withinBound([...taken, ...copies, restart], [one, two, home]),
        hypothesis('copied', 'a fact is copied after the tick that made it', [
          later(m1, copy1),
          later(m2, copy2),
        ]),
        hypothesis('needs-a-fact', 'nothing is sent of no fact at all', [
          smt.not(sends('one', [smt.falsity, smt.falsity])),
          smt.not(sends('two', [smt.falsity, smt.falsity])),
        ]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(got.one, sends('one', [held(copy1, one), held(copy2, one)])),
          smt.implies(got.two, sends('two', [held(copy1, two), held(copy2, two)])),
          smt.implies(got.home, atHome(taken, smt.integer(NEVER), home)),
          smt.implies(afterHome, smt.and([got.home, smt.less(home, m2)])),
          smt.implies(afterOne, smt.and([got.one, smt.less(one, m3)])),
          smt.implies(both, inOrder(oneFirst, one, two)),
        ]),
        hypothesis('monotonic(move)', 'more facts never retract a message', [
          ...grows('one'),
          ...grows('two'),
        ]),
        hypothesis('inputs-last', 'what is copied is never given up', [smt.not(forgets)]),
        hypothesis(
          'independent(stay, move)',
          'the staying component does not depend on the moved one',
          [smt.not(reads)],
        ),
        hypothesis('keeps-order', 'no ordered channel is fed through copies', [smt.not(ordered)]),
      ],
      goal: someWhole(3, (run) => {
        const t = three(run);
        return smt.and([
          someTicks(1, ([sent = home]) =>
            smt.and([
              smt.implies(got.home, atHome(run, recent(t[0], sent), sent)),
              smt.implies(afterHome, smt.less(sent, t[1])),
            ]),
          ),
          someTicks(2, ([first = one, second = two]) =>
            smt.and([
              smt.implies(got.one, becomes('one', t, first)),
              smt.implies(got.two, becomes('two', t, second)),
              smt.implies(afterOne, smt.less(first, t[2])),
              smt.implies(both, inOrder(oneFirst, first, second)),
            ]),
          ),
        ]);
      }),
      show: [...taken, ...copies, restart, one, two, home, oneFirst].map(shown),
      conditions: ['monotonic(move)', 'inputs-last', 'independent(stay, move)', 'keeps-order'],
    }),
  ];
}
