/**
 * Bounded SMT models of the passes that reroute messages: through a branch, in a batch, or via
 * another member. A clause sends m1 and then m2. Every way in which they can arrive must also be
 * possible on the original channel.
 */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Hypothesis, type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  afterOne,
  flag,
  gotOne,
  gotTwo,
  hypothesis,
  later,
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
} from './runs.ts';

const ordered = flag('the channel keeps the order');
const lossy = flag('the channel may lose messages');
const over = flag('everything has arrived');
const [first, second] = [tick('m1 is passed on'), tick('m2 is passed on')];

const arrives = (message: Term): Formula => smt.atMost(message, smt.integer(TICKS));
const isLost = (message: Term): Formula => smt.equal(message, smt.integer(NEVER));
const bothArrive = (run: readonly Term[]): Formula => smt.and(run.slice(0, 2).map(arrives));

interface Detour {
  readonly rule: string;
  readonly way: string;
  /** When m1 and m2 are taken. */
  readonly goes: readonly Formula[];
  readonly conditions: readonly Hypothesis[];
  /** Whether the faults of the run allow the original channel to lose one message, or both. */
  readonly loses: { readonly one: Formula; readonly both: Formula };
  readonly show: readonly Term[];
}

/** What the receiver sends may depend on all that it has taken, and in which order. */
function reads(output: string, now: Term, run: readonly Term[]): Formula {
  const [t1, t2] = three(run);
  return sends(output, [...run.map((each) => seen(each, now)), order(t1, t2, now)]);
}

function detour({ rule, way, goes, conditions, loses, show }: Detour): readonly Obligation[] {
  return [
    obligation({
      rule,
      lemma: 'refines-the-whole',
      kind: 'bounded',
      title: `within 3 ticks and 3 messages, every history in which messages go ${way} is one in which they go directly`,
      hypotheses: [
        withinBound([...taken, first, second], [one, two]),
        hypothesis('sent', 'what is received was sent', [
          smt.implies(gotOne, reads('one', one, taken)),
          smt.implies(gotTwo, reads('two', two, taken)),
          smt.implies(afterOne, smt.and([gotOne, smt.less(one, m3)])),
        ]),
        hypothesis('the way', `messages go ${way}`, goes),
        ...conditions,
      ],
      goal: someWhole(3, (run) => {
        const [t1, t2, t3] = three(run);
        const isExcused = smt.and([
          lossy,
          smt.ite(smt.or([arrives(t1), arrives(t2)]), loses.one, loses.both),
        ]);
        return smt.and([
          smt.implies(ordered, smt.or([smt.atMost(t1, t2), smt.and([isLost(t1), isExcused])])),
          smt.implies(over, smt.or([bothArrive(run), isExcused])),
          sendsBoth(t3, (output, now) => reads(output, now, run)),
        ]);
      }),
      show: [...taken, one, two, gotOne, gotTwo, ordered, lossy, over, ...show].map(shown),
      conditions: conditions.map(({ name }) => name),
    }),
  ];
}

/** A branch passes on in the order of the root's ticks, until its member stops. */
export function boundedTree(): readonly Obligation[] {
  const stops = flag('the sender stops');
  const direct = flag('another clause sends m2, directly');
  const forgotten = flag('no branch has this receiver');
  return detour({
    rule: 'normalize/broadcast-tree',
    way: 'through a branch',
    goes: [
      later(first, m1),
      smt.or([
        direct,
        smt.and([
          later(first, second),
          later(second, m2),
          smt.implies(ordered, smt.atMost(m1, m2)),
        ]),
      ]),
      smt.implies(over, smt.or([stops, forgotten, bothArrive(taken)])),
    ],
    conditions: [
      hypothesis('may-be-lost', 'a message may be lost', [lossy]),
      hypothesis('said-in-one-place', 'all messages go through the tree', [smt.not(direct)]),
      hypothesis('one-branch-each', 'the receiver has a branch', [smt.not(forgotten)]),
    ],
    loses: { one: stops, both: stops },
    show: [first, second, stops, direct, forgotten],
  });
}

/** Both are taken in one tick, or in none: a single loss takes both. */
export function boundedBatches(): readonly Obligation[] {
  return detour({
    rule: 'normalize/batch-messages',
    way: 'in one batch',
    goes: [smt.equal(m1, m2), smt.implies(over, smt.or([lossy, arrives(m1)]))],
    conditions: [hypothesis('nothing-lost', 'no message is lost', [smt.not(lossy)])],
    loses: { one: smt.truth, both: smt.falsity },
    show: [],
  });
}

/**
 * m1 goes by another member, which may stop; the sender itself doesn't, so in the end the channel
 * has lost nothing.
 */
export function boundedProxies(): readonly Obligation[] {
  const stops = flag('the other member stops');
  const again = flag('m1 is told again, by the sender itself');
  return detour({
    rule: 'normalize/share-proxies',
    way: 'through the members round-robin',
    goes: [
      smt.implies(stops, isLost(first)),
      smt.or([again, later(first, m1)]),
      later(second, m2),
      smt.implies(
        over,
        smt.and([arrives(m2), smt.or([arrives(m1), smt.and([stops, smt.not(again)])])]),
      ),
    ],
    conditions: [
      hypothesis('keeps-order', 'messages may overtake each other', [smt.not(ordered)]),
      hypothesis('told-again', 'a lost message is resent', [smt.implies(stops, again)]),
    ],
    loses: { one: smt.falsity, both: smt.falsity },
    show: [first, second, stops, again],
  });
}
