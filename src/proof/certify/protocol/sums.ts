/**
 * Aggregates across partitions. Each partition computes its share in a round, and the
 * coordinator combines the shares after the round (docs/explanations/arguments.md#sums).
 */

import { at } from '../../../base/assert.ts';
import { type Clause, namesReadBy } from '../../../language/ir/clause.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort } from '../../smt/sort.ts';
import { type Aggregation, messageSorts, withOperators } from '../clause.ts';
import { OTHER_PARTITION, PARTITION } from '../compare.ts';
import { Execution, kept, nothing, operatorOf } from '../execution.ts';
import { all, type Fact, type FactSet, isSameSet, some, someInteger } from '../logic.ts';
import { NO_PARTITION } from '../product.ts';
import { covered, demand } from '../proof.ts';
import {
  clausesOf,
  hasInitialFacts,
  isCarried,
  relationNamed,
  sentBy,
  Tick,
  union,
} from '../tick.ts';
import type { BarrierNames, CounterNames } from '../witness.ts';
import type { Layout, Ticks } from './layout.ts';
import { behavesAs } from './registers.ts';
import type { Side } from './state.ts';

const { and, equal, iff, implies, not, or } = smt;

/** Stands for the tick number of a fact without columns, which only a wrong witness can name. */
const NO_NUMBER = PARTITION;

type Sum = BarrierNames['sums'][number];

/** Returns the generated relations of a component that the obligations of this file determine. */
export function sumRelations(barrier: BarrierNames | null, side: Side): readonly string[] {
  if (barrier === null || barrier.sums.length === 0) return [];
  const { sums, snapshots, counters } = barrier;
  if (side === 'moved') {
    const shared = sums.flatMap(({ of, shares, gathers }) =>
      gathers === undefined ? [of, shares] : [shares],
    );
    return [...shared, ...Object.values(counters.process)];
  }
  const totals = sums.map(({ total }) => total);
  const copies = snapshots.map(({ copy }) => copy);
  return [...totals, ...copies, ...Object.values(counters.coordinator)];
}

/**
 * Shows that the coordinator sends, after a round, what the original's clauses derive from the sums
 * in the ticks of that round. Returns those clauses and their counterparts.
 */
export function sumsAgree(layout: Layout, barrier: BarrierNames, ticks: Ticks): readonly Clause[] {
  const { sums, snapshots, counters, coordinator } = barrier;
  if (sums.length === 0) return [];
  const { proof, original, staying } = ticks;
  const moved = ticks.moved(PARTITION);
  const isTriggered = or(
    sums.map(({ trigger }) => some(original.sorts(trigger), original.facts(trigger))),
  );
  counts(ticks, staying, counters.coordinator, isTriggered);
  counts(ticks, moved, counters.process, isTriggered);
  const ends = staying.facts(coordinator.ends)([]);
  for (const sum of sums) {
    const { gathers } = sum;
    if (gathers === undefined) sharesAddUp(ticks, sum, ends);
    isTransient(layout, sum.trigger);
    behavesAs(proof, moved, sum.shares, 'collects the shares of a round', {
      now: ([number = NO_NUMBER, ...fact]) =>
        and([
          gathers === undefined ? smt.truth : moved.facts(counters.process.counts)([]),
          moved.facts(counters.process.number)([number]),
          moved.facts(gathers ?? sum.of)(fact),
        ]),
      next: (fact) =>
        and([moved.facts(sum.shares)(fact), not(moved.facts(barrier.process.opens)([]))]),
    });
  }
  for (const { of, copy, isStable } of snapshots) {
    const source = original.read({ kind: isStable ? 'stable' : 'atom', relation: of, delayMs: 0 });
    behavesAs(proof, staying, copy, `records \`${of}\` in each tick of a round that has sums`, {
      now: ([number = NO_NUMBER, ...fact]) =>
        and([
          staying.facts(counters.coordinator.counts)([]),
          staying.facts(counters.coordinator.number)([number]),
          source(fact),
        ]),
      next: (fact) => and([staying.facts(copy)(fact), not(ends)]),
    });
  }

  const gathered = sums
    .filter(({ gathers }) => gathers !== undefined)
    .map((sum) => aggregatesGathered(layout, barrier, ticks, sum, ends));
  return [...sumMessagesAgree(barrier, ticks, ends), ...gathered];
}

/**
 * Returns the original's tick with the given number, as the coordinator has recorded it. The
 * relation that `gathering` gathers holds the facts of all partitions.
 */
function recordedTick(
  { sums, snapshots }: BarrierNames,
  { original, staying }: Ticks,
  number: Term,
  gathering?: Sum,
): Tick {
  return new Tick(original.program, original.role, ({ kind, relation }): FactSet => {
    if (kind === 'atom' && relation === gathering?.gathers) {
      const received = staying.facts(gathering.received);
      return (fact) => someInteger((partition) => received([partition, number, ...fact]));
    }
    const sum = sums.find(({ of }) => of === relation && kind === 'atom');
    const snapshot = snapshots.find(
      ({ of, isStable }) => of === relation && kind === (isStable ? 'stable' : 'atom'),
    );
    const copy = sum?.total ?? snapshot?.copy;
    demand(
      copy !== undefined && kind !== 'expired',
      `\`${relation}\` is read together with a sum, but not recorded`,
    );
    return (fact) => staying.facts(copy)([number, ...fact]);
  });
}

/** Compares the sending clauses that read sums with their counterparts, and returns them all. */
function sumMessagesAgree(barrier: BarrierNames, ticks: Ticks, ends: Formula): readonly Clause[] {
  const { sums } = barrier;
  const { proof, original, staying } = ticks;
  const sendersReading = ({ role }: Tick, isSum: (name: string) => boolean) =>
    role.clauses.filter((clause) => clause.kind === 'send' && namesReadBy(clause).some(isSum));
  const originals = sendersReading(original, (name) => sums.some(({ of }) => of === name));
  const images = sendersReading(staying, (name) => sums.some(({ total }) => total === name));
  for (const { body, head } of originals) {
    const needsSum = body.some(
      (each) =>
        each.kind === 'atom' &&
        sums.some(({ of, trigger }) => [of, trigger].includes(each.atom.relation)),
    );
    demand(needsSum, `\`${head.relation}\` may be sent in a tick without sums`);
  }
  const inSomeTick = (holds: (tick: Tick) => Formula): Formula =>
    someInteger((number) => holds(recordedTick(barrier, ticks, number)));
  for (const name of sentBy([{ ...original.role, clauses: [...originals, ...images] }])) {
    const sends = (tick: Tick, clauses: readonly Clause[]): FactSet => {
      const senders = clauses.filter(({ head }) => head.relation === name);
      return union(senders.map((clause) => tick.derivation(clause)));
    };
    proof.claim({
      lemma: 'messages',
      title: `the same \`${name}\` messages are sent for the sums of a round`,
      goal: all(messageSorts(original, name), (message) =>
        iff(
          sends(staying, images)(message),
          and([ends, inSomeTick((tick) => sends(tick, originals)(message))]),
        ),
      ),
    });
  }
  proof.claim({
    lemma: 'faults',
    title: 'the clauses that read sums divide by zero or overflow only where the original does',
    goal: implies(
      or(staying.faults(images)),
      and([ends, inSomeTick((tick) => or(tick.faults(originals)))]),
    ),
  });
  return [...originals, ...images];
}

/** Shows that a process numbers the ticks in which a trigger holds, from 0. */
function counts({ proof }: Ticks, tick: Tick, names: CounterNames, isTriggered: Formula): void {
  const [counted, number] = [tick.facts(names.counted), tick.facts(names.number)];
  const isCounted = tick.facts(names.counts)([]);
  behavesAs(proof, tick, names.counts, 'holds in the ticks that trigger a sum', {
    now: () => isTriggered,
  });
  behavesAs(proof, tick, names.number, 'is the number of the tick', {
    now: (fact) =>
      or([counted(fact), and([equal(at(fact, 0), smt.integer(0)), not(some([intSort], counted))])]),
  });
  behavesAs(proof, tick, names.counted, 'counts the ticks in which a sum can hold', {
    next: (fact) =>
      smt.ite(isCounted, number([smt.subtract(at(fact, 0), smt.integer(1))]), counted(fact)),
  });
}

/** Returns the aggregate that is a relation's only clause. */
function aggregateOf(
  tick: Tick,
  name: string,
): Aggregation & { readonly operator: string; readonly clause: Clause } {
  const [only, ...others] = tick.derivations('now', name);
  const { role } = tick;
  demand(
    only?.kind === 'aggregate' && others.length === 0 && !isCarried(role, name),
    `\`${name}\` is not defined by one aggregate`,
  );
  covered(
    !hasInitialFacts(role, name) && relationNamed(role, name)?.durable === false,
    `the sum \`${name}\` is stored`,
  );
  return { ...only.aggregation, operator: operatorOf(only.clause), clause: only.clause };
}

/** Shows that the total combines the partitions' results into the result of the original. */
function sharesAddUp(ticks: Ticks, { of, trigger, total, received }: Sum, ends: Formula): void {
  const { proof, original, staying } = ticks;
  const whole = aggregateOf(original, of);
  const shareAt = (partition: Term) => aggregateOf(ticks.moved(partition), of);
  const combined = aggregateOf(staying, total);
  const { operator, groupColumns, inputs } = whole;
  const sorts = original.sorts(of);
  const isCount = operator === 'count';
  const values = at(inputs, 0);
  const fallback = inputs[1];
  covered(
    sorts.length === groupColumns.length + 1 &&
      (isCount || (['min', 'max'].includes(operator) && fallback === undefined)),
    `the shares of \`${of}\` cannot be combined`,
  );
  demand(
    shareAt(PARTITION).shape === whole.shape &&
      combined.operator === (isCount ? 'sum' : operator) &&
      combined.inputs.length === 1 &&
      combined.groupColumns.join() === [0, ...groupColumns.map((column) => column + 1)].join(),
    `\`${total}\` does not combine the shares of \`${of}\``,
  );
  const groupSorts = groupColumns.map((column) => at(sorts, column));
  const isDivided = (group: Fact, value: Fact): Formula => {
    const isInShare = (partition: Term): Formula =>
      at(shareAt(partition).inputs, 0).holds(group, value);
    const isInWhole = values.holds(group, value);
    const isInSomeShare = someInteger(isInShare);
    return and([
      iff(isInWhole, isInSomeShare),
      // There may be no partition without facts.
      implies(isInShare(NO_PARTITION), isInShare(PARTITION)),
      implies(
        and([smt.boolean(isCount), isInShare(PARTITION), isInShare(OTHER_PARTITION)]),
        equal(PARTITION, OTHER_PARTITION),
      ),
    ]);
  };
  // Every partition reports each group of a default, so the default must add nothing.
  const defaultAddsNothing = (group: Fact): readonly Formula[] => {
    if (fallback === undefined) return [];
    const sameGroups = iff(shareAt(PARTITION).groups(group), whole.groups(group));
    const isZero = all([intSort], (value) => {
      const ofWhole = fallback.holds(group, value);
      const ofShare = at(shareAt(PARTITION).inputs, 1).holds(group, value);
      return implies(or([ofWhole, ofShare]), equal(at(value, 0), smt.integer(0)));
    });
    return [sameGroups, isZero];
  };
  proof.claim({
    lemma: 'tick',
    title: `the partitions divide the values of \`${of}\` among them, and only when \`${trigger}\` holds`,
    goal: all(groupSorts, (group) =>
      and([
        implies(whole.groups(group), some(original.sorts(trigger), original.facts(trigger))),
        all(values.sorts, (value) => isDivided(group, value)),
        ...defaultAddsNothing(group),
      ]),
    ),
    premises: () => original.premises(clausesOf(original.role, 'now', of).flatMap(namesReadBy)),
  });
  const resultColumn = [...sorts.keys()].find((column) => !groupColumns.includes(column)) ?? 0;
  proof.claim({
    lemma: 'protocol',
    title: `\`${total}\` combines one share of each partition when a round ends`,
    goal: all([intSort, ...groupSorts], ([number = NO_NUMBER, ...group]) =>
      all(at(combined.inputs, 0).sorts, (value) => {
        const fact = group.toSpliced(resultColumn, 0, at(value, 0));
        const isShare: FactSet = (partition) =>
          staying.facts(received)([...partition, number, ...fact]);
        // A sum is over distinct values, so equal counts must be told apart by their partitions.
        const isInput = isCount ? isShare(value.slice(1)) : some([intSort], isShare);
        return iff(at(combined.inputs, 0).holds([number, ...group], value), and([ends, isInput]));
      }),
    ),
  });
  demand(
    at(combined.inputs, 0).sorts.length === (isCount ? 2 : 1),
    `\`${total}\` folds other columns`,
  );
}

/**
 * Shows that the total is the original's aggregate in each recorded tick, whose facts of the gathered
 * relation are those of all partitions together. Returns the coordinator's clause.
 */
function aggregatesGathered(
  layout: Layout,
  barrier: BarrierNames,
  ticks: Ticks,
  sum: Sum,
  ends: Formula,
): Clause {
  const { proof, original, staying } = ticks;
  const { of, trigger, total, gathers = '' } = sum;
  const recorded = (number: Term): Tick => recordedTick(barrier, ticks, number, sum);
  demand(layout.relationsAt('moved').includes(gathers), `\`${gathers}\` is not partitioned`);
  const [whole, combined] = [aggregateOf(original, of), aggregateOf(staying, total)];
  const withTickColumn = withOperators(whole.shape, (operators) => ['plain', ...operators]);
  demand(
    combined.shape === withTickColumn &&
      !barrier.sums.some((each) => namesReadBy(whole.clause).includes(each.of)),
    `\`${total}\` is not the aggregate of \`${of}\``,
  );
  const groupSorts = whole.groupColumns.map((column) => at(original.sorts(of), column));
  proof.claim({
    lemma: 'tick',
    title: `\`${of}\` holds only when \`${trigger}\` does`,
    goal: implies(
      some(groupSorts, whole.groups),
      some(original.sorts(trigger), original.facts(trigger)),
    ),
    premises: () => original.premises(namesReadBy(whole.clause)),
  });
  const sameInTick: FactSet = ([number = NO_NUMBER, ...group]) => {
    const wanted = aggregateOf(recorded(number), of);
    return and([
      iff(combined.groups([number, ...group]), wanted.groups(group)),
      ...wanted.inputs.map(({ sorts, holds }, index) =>
        all(sorts, (value) =>
          iff(at(combined.inputs, index).holds([number, ...group], value), holds(group, value)),
        ),
      ),
    ]);
  };
  proof.claim({
    lemma: 'protocol',
    title: `\`${total}\` aggregates the \`${gathers}\` facts of all partitions when a round ends`,
    goal: implies(ends, all([intSort, ...groupSorts], sameInTick)),
  });
  // A sum of some of the facts could overflow where that of all of them does not.
  const values = at(combined.inputs, 0);
  proof.claim({
    lemma: 'faults',
    title: `\`${total}\` divides by zero or overflows only where the original does`,
    goal: and([
      implies(
        some([intSort, ...groupSorts], (group) =>
          some(values.sorts, (value) => values.holds(group, value)),
        ),
        ends,
      ),
      implies(
        or(staying.faults([combined.clause])),
        someInteger((number) => or(recorded(number).faults([whole.clause]))),
      ),
    ]),
  });
  return combined.clause;
}

/** Shows that a replicated relation is empty while the coordinator is settled, between rounds. */
function isTransient(layout: Layout, trigger: string): void {
  const { step, cut, barrier } = layout;
  const replicated = barrier?.copies.map(({ of }) => of) ?? [];
  const isInput = barrier?.payloads.some(({ kind, of }) => kind === 'input' && of === trigger);
  demand(isInput === true || replicated.includes(trigger), `\`${trigger}\` is not replicated`);
  const run = new Execution(step.proof, step.before, cut.role, {
    label: 'settled',
    kept,
    input: () => nothing,
  });
  step.proof.claim({
    lemma: 'rounds',
    title: `\`${trigger}\` holds only during a round`,
    goal: not(some(run.tick.sorts(trigger), run.facts(trigger))),
    given: replicated
      .filter((name) => isCarried(cut.role, name))
      .map((name) => ({
        text: `\`${name}\` has settled`,
        formula: isSameSet(run.tick.sorts(name), run.next(name), kept(name)),
      })),
    isSufficient: true,
  });
}
