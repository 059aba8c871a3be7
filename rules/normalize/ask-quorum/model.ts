/** The bounded SMT model of `normalize/ask-quorum`: two members, of which one gets the message. */

import * as smt from '../../../src/smt/build.ts';
import type { Formula, Term } from '../../../src/smt/formula.ts';
import { type Obligation, obligation } from '../../../src/smt/obligation.ts';
import {
  flag,
  gotOne,
  gotTwo,
  hypothesis,
  NEVER,
  one,
  seen,
  sends,
  shown,
  someTicks,
  someWhole,
  TICKS,
  three,
  tick,
  two,
  withinBound,
} from '../../shared/model/runs.ts';

const [never, last] = [smt.integer(NEVER), smt.integer(TICKS)];
const names = ['the one asked takes it', 'the other takes it', 'm2 is taken'];
const taken = names.map((name) => tick(name));
const [asked, other, m2] = three(taken);
const before = flag('m2 is sent after one is received');
const reliable = flag('the message always arrives');
const stopped = flag('the one asked has stopped');
const again = flag('it is told again to all');
const needed = tick('answers that are needed');
const told = flag('clients are told of each answer');

/**
 * The sender broadcasts to two members, and a client sends m2 after it receives `one`. Any output
 * may depend on all three messages.
 */
function refinesTheWhole(): Obligation {
  const reads = (output: string, run: readonly Term[], now: Term): Formula =>
    sends(
      output,
      run.map((each) => seen(each, now)),
    );
  return obligation({
    rule: 'normalize/ask-quorum',
    lemma: 'refines-the-whole',
    kind: 'bounded',
    title:
      'within 3 ticks and 3 messages, every history with one member addressed is a history with both',
    hypotheses: [
      withinBound(taken, [one, two]),
      hypothesis('sent', 'every received message was sent, and the other member is not addressed', [
        smt.implies(gotOne, reads('one', taken, one)),
        smt.implies(gotTwo, reads('two', taken, two)),
        smt.implies(before, smt.and([gotOne, smt.less(one, m2)])),
        smt.equal(other, never),
      ]),
      hypothesis('may-be-lost', 'a message may be lost', [smt.not(reliable)]),
    ],
    goal: someWhole(3, (run) => {
      const [, otherOne, t2] = three(run);
      return smt.and([
        smt.implies(reliable, smt.atMost(otherOne, last)),
        someTicks(2, ([first = one, second = two]) =>
          smt.and([
            smt.implies(gotOne, reads('one', run, first)),
            smt.implies(gotTwo, reads('two', run, second)),
            smt.implies(before, smt.less(first, t2)),
          ]),
        ),
      ]);
    }),
    show: [...taken, one, two, gotOne, gotTwo, before].map(shown),
    conditions: ['may-be-lost'],
  });
}

/** Once all messages have arrived, clients have the same outputs as with the full broadcast. */
function endsAsTheWhole(): Obligation {
  const isAnswered = (run: readonly Term[]): Formula => {
    const answers = run.map((each) =>
      smt.ite(smt.atMost(each, last), smt.integer(1), smt.integer(0)),
    );
    return smt.atMost(needed, smt.add(answers));
  };
  const ending = (run: readonly Term[]): Formula =>
    sends('the ending', [
      smt.ite(isAnswered(run), smt.integer(1), smt.integer(0)),
      ...run.map((each) => smt.ite(told, seen(each, last), smt.integer(0))),
    ]);
  const plan = [asked, other];
  return obligation({
    rule: 'normalize/ask-quorum',
    lemma: 'ends-as-the-whole',
    kind: 'bounded',
    title: 'within 3 ticks, a command ends the same way with one member addressed as with both',
    hypotheses: [
      withinBound([...plan, needed], []),
      hypothesis(
        'sent',
        'a stopped member receives nothing; a retransmission reaches the other member',
        [
          smt.iff(stopped, smt.equal(asked, never)),
          smt.iff(smt.and([stopped, again]), smt.atMost(other, last)),
        ],
      ),
      hypothesis('enough', 'as many members are addressed as must reply', [
        smt.equal(needed, smt.integer(1)),
      ]),
      hypothesis('told-again', 'the sender retransmits to all members', [again]),
      hypothesis('answers-alike', 'clients see no individual reply', [smt.not(told)]),
    ],
    goal: someWhole(2, (run) => {
      const [first = asked, second = other] = run;
      return smt.and([
        smt.iff(stopped, smt.equal(first, never)),
        smt.atMost(second, last),
        smt.iff(ending(plan), ending(run)),
      ]);
    }),
    show: [...plan, needed, stopped, again, told].map(shown),
    conditions: ['told-again', 'answers-alike'],
  });
}

/** Cost conditions and `unwatched` are not modelled. */
export function boundedAskQuorum(): readonly Obligation[] {
  return [refinesTheWhole(), endsAsTheWhole()];
}
