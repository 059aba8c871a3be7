/**
 * Crashes during a barrier round. The original writes a round to disk atomically. In the plan the
 * coordinator's disk may have it while a partition's disk does not
 * (docs/explanations/arguments.md#crashes-during-a-round).
 */

import { at } from '../../../base/assert.ts';
import { type Clause, type ClauseKind, namesReadBy } from '../../../language/ir/clause.ts';
import { baseRole } from '../../../language/ir/schema.ts';
import { and, boolean, implies, not, or } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { headSorts, messageSorts } from '../clause.ts';
import { hidesRepeats } from '../delivery.ts';
import { countLemmas, Execution, kept, nothing, received } from '../execution.ts';
import { all, arbitrary, type FactSet, isSameSet, isSubset, some } from '../logic.ts';
import { mayDerive } from '../product.ts';
import type { Premise } from '../proof.ts';
import { oldChannel } from '../rewrite.ts';
import { isCarried, relationNamed, sentBy } from '../tick.ts';
import type { BarrierNames } from '../witness.ts';
import type { Layout } from './layout.ts';

/** Returns any tick of the original without a keyed input, including the first after a start. */
function roundTick(layout: Layout): Execution {
  const { step, cut } = layout;
  return new Execution(step.proof, step.before, cut.role, {
    label: 'round',
    kept,
    input: (name) => (layout.isMoved(name) ? nothing : received(name)),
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

function same({ tick }: Execution, name: string, one: FactSet, other: FactSet): Formula {
  return isSameSet(tick.sorts(name), one, other);
}

function isEmpty(run: Execution, name: string): Formula {
  return not(some(run.tick.sorts(name), run.facts(name)));
}

type CrashClaim = (title: string, goal: Formula, lemmas?: () => readonly Formula[]) => void;

function claimsOf({ step }: Layout): CrashClaim {
  const text = 'a subset has no larger count';
  return (title, goal, lemmas = () => []) => {
    const premises = () =>
      lemmas().map((formula): Premise => ({ text, formula, standing: 'known' }));
    // The counterexample may start in a state that no run reaches.
    step.proof.claim({ lemma: 'crash', title, goal, premises, isSufficient: true });
  };
}

/** Shows that the member restarts as the original does, whichever partitions missed the last round. */
export function recovers(layout: Layout, barrier: BarrierNames): void {
  const { role } = layout.cut;
  const claim = claimsOf(layout);
  const round = roundTick(layout);
  for (const { name, durable } of role.relations) {
    if (!durable || !layout.isMoved(name)) continue;
    if (!isCarried(role, name)) {
      claim(`a round writes nothing to the log \`${name}\``, isEmpty(round, name));
    } else if (barrier.recoveryTicks === 0) {
      claim(
        `a round does not change \`${name}\` on disk`,
        same(round, name, round.next(name), kept(name)),
      );
    }
  }
  if (barrier.recoveryTicks > 0) catchesUp(layout, barrier, round);
}

/** Shows that a partition whose disk lacks a round derives it again from the coordinator's disk. */
function catchesUp(layout: Layout, barrier: BarrierNames, round: Execution): void {
  const { step, cut } = layout;
  const { proof } = step;
  const { role } = cut;
  const claim = claimsOf(layout);
  const durable = role.relations.filter((each) => each.durable).map(({ name }) => name);
  const partitioned = durable.filter((name) => layout.isMoved(name));
  type State = (name: string) => FactSet;
  const nextTick = (label: string, state: State): Execution =>
    new Execution(proof, step.before, role, { label, kept: state, input: () => nothing });
  const restart = (label: string, disk: State): Execution =>
    new Execution(proof, step.before, role, {
      label,
      kept: (name) => (durable.includes(name) ? disk(name) : nothing),
      input: () => nothing,
      initializes: (name) => boolean(!durable.includes(name)),
    });
  const idle = nextTick('idle', (name) => round.next(name));
  const intact = restart('restart', (name) => round.next(name));
  // In a torn restart, the partitions' disks lack the round and the coordinator's disk has it.
  const torn = restart('torn restart', (name) =>
    partitioned.includes(name) ? kept(name) : round.next(name),
  );
  for (const name of durable.filter((each) => isCarried(role, each))) {
    const staysSameIn = (run: Execution) => same(run, name, run.next(name), round.next(name));
    claim(`\`${name}\` stays the same on disk in the later ticks of a round`, staysSameIn(idle));
    claim(`\`${name}\` stays the same on disk in a restart`, staysSameIn(intact));
  }
  // With two ticks, the original runs one more tick of the round before it crashes.
  const isLonger = barrier.recoveryTicks === 2;
  const beforeCrash = isLonger ? [round, idle] : [round];
  // After the first tick, both disks are those of the round, as the claims above and below show.
  const second = (first: Execution, label: string): Execution =>
    nextTick(label, (name) => (durable.includes(name) ? round : first).next(name));
  const intactTicks = isLonger ? [intact, second(intact, 'after a restart')] : [intact];
  const tornTicks = isLonger ? [torn, second(torn, 'after a torn restart')] : [torn];
  const lastIntact = at(intactTicks, intactTicks.length - 1);
  const lastTorn = at(tornTicks, tornTicks.length - 1);
  // A partition that makes up for a round counts the same facts as the round did.
  const sameCounts = (): readonly Formula[] =>
    role.relations.flatMap(({ name }) =>
      layout.isMoved(name) ? [round, intact].flatMap((run) => countLemmas(torn, run, name)) : [],
    );
  const missed = 'a partition that missed the last round';
  for (const { name } of role.relations.filter((each) => isCarried(role, each.name))) {
    const title = `after a restart, ${missed} keeps the same \`${name}\``;
    // The member may crash again at any time, so the disks must agree after every tick.
    const runs = durable.includes(name) ? [...tornTicks, ...intactTicks.slice(1)] : [lastTorn];
    const expected = (durable.includes(name) ? round : lastIntact).next(name);
    for (const run of runs) claim(title, same(run, name, run.next(name), expected));
  }
  for (const { trigger } of barrier.sums) {
    claim(
      `\`${trigger}\` is empty after a restart`,
      and(intactTicks.map((run) => isEmpty(run, trigger))),
    );
  }
  for (const name of sentBy([role])) {
    const title = `after a restart, ${missed} sends the same \`${name}\` messages, and otherwise only repeats`;
    const goals = sendsAlike(layout, barrier, name, { beforeCrash, intactTicks, tornTicks });
    // The solver does not get through the longer comparison as a whole.
    for (const goal of isLonger ? goals : [and(goals)]) claim(title, goal, sameCounts);
  }
  claim(
    `after a restart, ${missed} faults only where the original does`,
    implies(faultsIn(tornTicks), faultsIn([...intactTicks, ...beforeCrash])),
  );
}

/** The ticks of the last round, and those after the restart with and without it on a partition. */
type Recovery = Readonly<Record<'beforeCrash' | 'intactTicks' | 'tornTicks', readonly Execution[]>>;

/** States that a torn restart sends the messages of an intact one, and otherwise only repeats. */
function sendsAlike(
  { step, cut }: Layout,
  { sums }: BarrierNames,
  name: string,
  { beforeCrash, intactTicks, tornTicks }: Recovery,
): readonly Formula[] {
  const channel = oldChannel(step, name);
  // A crash loses the messages within the member, so those cannot arrive again.
  const mayRepeat =
    hidesRepeats(step.before, channel) &&
    baseRole(step.before, channel.to) !== baseRole(step.before, cut.role.name);
  const readsSum = (clause: Clause): boolean =>
    namesReadBy(clause).some((read) => sums.some(({ of }) => of === read));
  const byClause = (runs: readonly Execution[]): readonly FactSet[] =>
    runs.flatMap((run) => {
      const derivations = run.tick.derivations('send', name);
      return derivations.filter(({ clause }) => !readsSum(clause)).map((each) => run.union([each]));
    });
  const sends = (runs: readonly Execution[]): FactSet => {
    const sets = byClause(runs);
    return (message) => or(sets.map((set) => set(message)));
  };
  const sorts = messageSorts({ program: step.before }, name);
  const within = (runs: readonly Execution[], allowed: FactSet): readonly Formula[] =>
    byClause(runs).map((set) => isSubset(sorts, set, allowed));
  // The plan may have crashed before the round's second tick, and so lost its messages.
  const noneCanBeLost = channel.flags.lossy ? [] : within(beforeCrash.slice(1), nothing);
  // Where a repeat is visible, it also matters in which tick a clause derives a message.
  const areSame = mayRepeat
    ? [
        ...within(intactTicks, sends(tornTicks)),
        ...within(tornTicks, sends([...intactTicks, ...beforeCrash])),
      ]
    : tornTicks.flatMap((torn, index) => {
        const intact = at(intactTicks, index);
        return [...within([intact], sends([torn])), ...within([torn], sends([intact]))];
      });
  return [...areSame, ...noneCanBeLost];
}

function faultsIn(runs: readonly Execution[]): Formula {
  return or(runs.flatMap(({ tick }) => tick.faults()));
}
