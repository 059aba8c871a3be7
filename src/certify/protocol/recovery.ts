/**
 * Crashes during a barrier round. The original writes a round to disk atomically. In the plan the
 * coordinator's disk may have it while a partition's disk does not
 * (docs/certificates.md#crashes-during-a-round).
 */

import { at } from '../../base/assert.ts';
import type { Clause, ClauseKind } from '../../ir/clause.ts';
import { baseRole } from '../../ir/schema.ts';
import { and, boolean, iff, implies, not, or, truth } from '../../smt/build.ts';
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
    else if (barrier.recoveryTicks === 0) {
      claim(
        `a round does not change \`${name}\` on disk`,
        same(name, round.next(name), arbitrary(`kept ${name}`)),
      );
    }
  }
  if (barrier.recoveryTicks === 0) return;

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
  // With two ticks, the original runs one more tick of the round before it crashes.
  const isLonger = barrier.recoveryTicks === 2;
  const beforeCrash = isLonger ? [round, idle] : [round];
  // After the first tick, both disks are those of the round, as the claims above and below show.
  const second = (first: Execution, label: string): Execution =>
    following(label, false, (name) => (durable.includes(name) ? round : first).next(name));
  const wholes = isLonger ? [whole, second(whole, 'after a restart')] : [whole];
  const torns = isLonger ? [torn, second(torn, 'after a torn restart')] : [torn];
  const [wholeLast, tornLast] = [at(wholes, wholes.length - 1), at(torns, torns.length - 1)];
  const missed = 'a partition that missed the last round';
  for (const { name } of role.relations.filter((each) => isCarried(each.name))) {
    const title = `after a restart, ${missed} keeps the same \`${name}\``;
    // The member may crash again at any time, so the disks must agree after every tick.
    const runs = durable.includes(name) ? [...torns, ...wholes.slice(1)] : [tornLast];
    const expected = (durable.includes(name) ? round : wholeLast).next(name);
    for (const run of runs) claim(title, same(name, run.next(name), expected));
  }
  for (const { trigger } of barrier.sums) {
    claim(
      `\`${trigger}\` is empty after a restart`,
      and(wholes.map((run) => isEmpty(run, trigger))),
    );
  }
  const readsSum = (clause: Clause): boolean =>
    namesReadBy(clause).some((name) => barrier.sums.some(({ of }) => of === name));
  for (const name of sentBy([role])) {
    const channel = oldChannel(step, name);
    // A crash loses the messages within the member, so those cannot arrive again.
    const mayRepeat =
      hidesRepeats(step.before, channel) &&
      baseRole(step.before, channel.to) !== baseRole(step.before, role.name);
    const derivations = (run: Execution) =>
      run.tick.derivations('send', name).filter(({ clause }) => !readsSum(clause));
    const sends =
      (runs: readonly Execution[]): FactSet =>
      (message) =>
        or(runs.map((run) => run.union(derivations(run))(message)));
    const eachClause = (run: Execution, holds: FactSet): readonly FactSet[] =>
      derivations(run).map(
        (each) => (message) => implies(run.union([each])(message), holds(message)),
      );
    const title = `after a restart, ${missed} sends the same \`${name}\` messages, and otherwise only repeats`;
    const isAllowed: FactSet = (message) =>
      or([sends(wholes)(message), and([boolean(mayRepeat), sends(beforeCrash)(message)])]);
    const goals: readonly FactSet[] = [
      ...wholes.flatMap((run) => eachClause(run, sends(torns))),
      ...torns.flatMap((run) => eachClause(run, isAllowed)),
      // A clause without an event remembers what it has sent, so each tick matters.
      ...(isLonger && !mayRepeat
        ? torns.map((run, index): FactSet => {
            return (message) => iff(sends([run])(message), sends([at(wholes, index)])(message));
          })
        : []),
      // The plan may have crashed before that tick, and so lost its messages.
      ...(isLonger && !channel.flags.lossy ? eachClause(idle, nothing) : []),
    ];
    const formulas = goals.map((goal) => all(messageSorts(round.tick, name), goal));
    // The solver does not get through the longer comparison as a whole.
    for (const goal of isLonger ? formulas : [and(formulas)]) claim(title, goal);
  }
  claim(
    `after a restart, ${missed} faults only where the original does`,
    implies(faultsIn(torns), faultsIn([...wholes, ...beforeCrash])),
  );
}

function faultsIn(runs: readonly Execution[]): Formula {
  return or(runs.flatMap(({ tick }) => tick.faults()));
}
