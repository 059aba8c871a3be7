/**
 * Crashes during a barrier round. The original writes a round to disk atomically. In the plan the
 * coordinator's disk may have it while a partition's disk does not
 * (docs/certificates.md#crashes-during-a-round).
 */

import type { Clause, ClauseKind } from '../../ir/clause.ts';
import { baseRole } from '../../ir/schema.ts';
import { and, boolean, iff, implies, not, or } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { headSorts, messageSorts } from '../clause.ts';
import { hidesRepeats } from '../delivery.ts';
import { Execution, nothing } from '../execution.ts';
import { all, arbitrary, type FactSet, some } from '../logic.ts';
import { mayDerive } from '../product.ts';
import { oldChannel } from '../rewrite.ts';
import { clausesOf, namesReadBy, relationNamed, sentBy } from '../tick.ts';
import type { BarrierNames } from '../witness.ts';
import type { Layout } from './layout.ts';

/** Returns any tick of the original without a keyed input, including the first after a start. */
function roundTick(layout: Layout): Execution {
  const { step, cut } = layout;
  return new Execution(step.proof, step.before, cut.role, {
    label: 'round',
    kept: (name) => arbitrary(`kept ${name}`),
    input: (name) => (layout.isMoved(name) ? nothing : arbitrary(`received ${name}`)),
    initializes: (name) => arbitrary(`initializes ${relationNamed(cut.role, name)?.durable}`)([]),
    override: ({ kind, relation }) =>
      kind === 'expired' ? arbitrary(`expired ${relation}`) : null,
  });
}

/** Shows that a relation or channel gets no fact in a tick without a keyed input. */
export function isSilentInRounds(layout: Layout, kind: ClauseKind, name: string): void {
  const { tick } = roundTick(layout);
  const silent = tick
    .derivations(kind, name)
    .map((derivation) =>
      all(headSorts(tick, derivation.clause), (fact) => not(mayDerive(derivation, fact))),
    );
  layout.step.proof.claim({
    lemma: 'rounds',
    title: `\`${name}\` needs a keyed input, so a round never produces it`,
    goal: and(silent),
    isSufficient: kind === 'send',
  });
}

/** Shows that the member restarts as the original does, whichever partitions missed the last round. */
export function recovers(layout: Layout, barrier: BarrierNames): void {
  const { step, cut } = layout;
  const { proof } = step;
  const { role } = cut;
  const isCarried = (name: string): boolean => clausesOf(role, 'next', name).length > 0;
  const durable = role.relations.filter((each) => each.durable).map(({ name }) => name);
  const partitioned = durable.filter((name) => layout.isMoved(name));
  const round = roundTick(layout);
  const same = (name: string, one: FactSet, other: FactSet): Formula =>
    all(round.tick.sorts(name), (fact) => iff(one(fact), other(fact)));
  const isEmpty = (run: Execution, name: string): Formula =>
    not(some(run.tick.sorts(name), run.facts(name)));
  const claim = (title: string, goal: Formula): void =>
    // The counterexample may start in a state that no run reaches.
    proof.claim({ lemma: 'crash', title, goal, isSufficient: true });
  for (const name of partitioned) {
    if (!isCarried(name))
      claim(`a round writes nothing to the log \`${name}\``, isEmpty(round, name));
    else if (!barrier.collectsGarbage) {
      claim(
        `a round does not change \`${name}\` on disk`,
        same(name, round.next(name), arbitrary(`kept ${name}`)),
      );
    }
  }
  if (!barrier.collectsGarbage) return;

  const following = (label: string, isRestart: boolean, kept: (name: string) => FactSet) =>
    new Execution(proof, step.before, role, {
      label,
      kept: (name) => (isRestart && !durable.includes(name) ? nothing : kept(name)),
      input: () => nothing,
      initializes: (name) => boolean(isRestart && !durable.includes(name)),
    });
  const idle = following('idle', false, (name) => round.next(name));
  const whole = following('restart', true, (name) => round.next(name));
  const torn = following('torn restart', true, (name) =>
    partitioned.includes(name) ? arbitrary(`kept ${name}`) : round.next(name),
  );
  for (const name of durable.filter(isCarried)) {
    for (const [run, when] of [
      [idle, 'the later ticks of a round'],
      [whole, 'a restart'],
    ] as const) {
      claim(
        `\`${name}\` stays the same on disk in ${when}`,
        same(name, run.next(name), round.next(name)),
      );
    }
  }
  const missed = 'a partition that missed the last round';
  for (const { name } of role.relations.filter((each) => isCarried(each.name))) {
    claim(
      `after a restart, ${missed} keeps the same \`${name}\``,
      same(name, torn.next(name), whole.next(name)),
    );
  }
  for (const { trigger } of barrier.sums) {
    claim(`\`${trigger}\` is empty after a restart`, isEmpty(whole, trigger));
  }
  const readsSum = (clause: Clause): boolean =>
    namesReadBy(clause).some((name) => barrier.sums.some(({ of }) => of === name));
  for (const name of sentBy([role])) {
    const channel = oldChannel(step, name);
    // A crash loses the messages within the member, so those cannot arrive again.
    const mayRepeat =
      hidesRepeats(step.before, channel) &&
      baseRole(step.before, channel.to) !== baseRole(step.before, role.name);
    const sends = (run: Execution): FactSet =>
      run.union(run.tick.derivations('send', name).filter(({ clause }) => !readsSum(clause)));
    claim(
      `after a restart, ${missed} sends the same \`${name}\` messages, and otherwise only repeats`,
      all(messageSorts(round.tick, name), (message) =>
        and([
          implies(sends(whole)(message), sends(torn)(message)),
          implies(
            sends(torn)(message),
            or([sends(whole)(message), and([boolean(mayRepeat), sends(round)(message)])]),
          ),
        ]),
      ),
    );
  }
  claim(
    `after a restart, ${missed} faults only where the original does`,
    implies(or(torn.tick.faults()), or([...whole.tick.faults(), ...round.tick.faults()])),
  );
}
