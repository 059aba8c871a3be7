/**
 * Proves by induction that the generated clauses of a member meet their specifications, for runs of
 * any length and any number of partitions (docs/explanations/arguments.md#protocols). The
 * invariants that make the specifications inductive are hints, and are not trusted.
 */

import { at } from '../../../base/assert.ts';
import { uninterpreted } from '../../prove/encode/sorts.ts';
import * as smt from '../../smt/build.ts';
import { type Formula, sameTerm, type Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { all, allIntegers, arbitrary, type FactSet, hasSorts, sortsOf } from '../logic.ts';
import { partitionOf } from '../product.ts';
import type { Statement } from '../proof.ts';
import {
  type Batch,
  type Effect,
  isPartition,
  type Member,
  type Specification,
  Transition,
} from './member.ts';
import { fifo, network, type SendOrder } from './network.ts';
import { ONLY, type Side, State, variableFor } from './state.ts';

const ZERO = smt.integer(0);

/** Untrusted help for the induction. Wrong hints can only make it fail. */
export interface Hints {
  /** The protocol that the hints are about, such as `the barrier`. */
  readonly name: string;
  /**
   * Invariants that say which facts a variable can hold. The solver gets them as part of the
   * variable, which spares it most instantiations.
   */
  readonly bounds: (state: State) => readonly Bound[];
  readonly invariants: (state: State) => readonly Statement[];
  readonly orders: readonly SendOrder[];
  /** Instances of `subsetLemma`. */
  readonly lemmas: (transition: Transition) => readonly Formula[];
  /**
   * The reasons why a tick of the process has an effect even without input. Such a tick leads to an
   * earlier reason, or to none.
   */
  readonly unsettled: (state: State, side: Side, partition: Term) => readonly Formula[];
}

/** States that every fact of a variable satisfies a condition. */
export interface Bound {
  readonly variable: string;
  readonly sorts: readonly Sort[];
  readonly holds: FactSet;
}

/** States the obligations of the induction. */
export function proveProtocol(
  member: Member,
  specifications: readonly Specification[],
  hints: readonly Hints[],
): void {
  const induction = new Induction(member, specifications, hints);
  induction.starts();
  for (const side of ['staying', 'moved'] as const) {
    induction.steps(side);
    induction.settles(side);
  }
  induction.neverDeadlocks();
}

class Induction {
  readonly #member: Member;
  readonly #specifications: readonly Specification[];
  readonly #hints: readonly Hints[];
  /** The state before a tick. */
  readonly #state: State;
  /** The induction hypotheses, for each of the hints. */
  readonly #hypotheses: readonly (readonly Statement[])[];

  constructor(member: Member, specifications: readonly Specification[], hints: readonly Hints[]) {
    this.#member = member;
    this.#specifications = specifications;
    this.#hints = hints;
    this.#state = boundedState(hints);
    this.#hypotheses = hints.map((each) => each.invariants(this.#state));
  }

  /** The initial state is empty, so it is within all bounds. */
  starts(): void {
    const invariants = this.#hints.flatMap((each) => each.invariants(State.initial));
    this.#member.step.proof.claim({
      lemma: 'initial',
      title: 'the invariants of the protocol hold at the start and after a crash',
      goal: smt.and(invariants.map(({ formula }) => formula)),
      given: routingFacts(this.#member),
    });
  }

  /** Every tick of a component meets the specifications and preserves the invariants. */
  steps(side: Side): void {
    const { step, roles, channels } = this.#member;
    const { transition, effects, after, common, specific } = this.#tick(side, 'any input');
    const tick = `a tick of \`${roles[side].name}\``;
    const everything = [...common, ...specific.flat()];
    /** Returns the goals that are not given. A goal that is checked alone gets all hypotheses. */
    const partsOf = (when: string, goals: readonly Statement[], given: readonly Statement[]) =>
      goals
        .filter((goal) => !given.some(({ formula }) => sameTerm(formula, goal.formula)))
        .map(({ text, formula }) => ({
          title: `${when}, ${text}`,
          goal: formula,
          given: everything,
        }));
    const permits = new Map(effects.flatMap((each) => each.permits ?? []));
    const permitted = channels.map(({ name }) => ({
      text: `\`${name}\` is sent only when the protocol advances`,
      formula: smt.implies(transition.sendsOn(name), permits.get(name) ?? smt.falsity),
    }));
    const requirements = [...effects.flatMap((each) => each.requirements), ...permitted];
    const title = `${tick} meets the specification of the protocol`;
    step.proof.claimAll(
      { lemma: 'protocol', title, given: everything },
      partsOf(`in ${tick}`, requirements, everything),
    );
    for (const [index, { name, bounds, invariants }] of this.#hints.entries()) {
      const given = [...common, ...at(specific, index)];
      const bounded = bounds(after).map(({ variable, sorts, holds }) => ({
        text: `\`${variable}\` stays within its bounds`,
        formula: all(sorts, (fact) => smt.implies(after.set(variable)(fact), holds(fact))),
      }));
      step.proof.claimAll(
        { lemma: 'invariant', title: `${tick} preserves the invariants of ${name}`, given },
        partsOf(`after ${tick}`, [...bounded, ...invariants(after)], given),
      );
    }
  }

  /** A tick without input changes the generated relations exactly if it has ticks left to go. */
  settles(side: Side): void {
    const { transition, after, common, specific } = this.#tick(side, 'no input');
    const { partition, before } = transition;
    const staysSame = (name: string): Formula =>
      all(transition.sorts(name), (fact) => {
        const isKept = (state: State) => state.keeps(side, partition, name, ...fact);
        return smt.iff(isKept(before), isKept(after));
      });
    const isUnchanged = transition.carried().map(staysSame);
    const left = this.#ticksLeft(before, side, partition);
    this.#member.step.proof.claim({
      lemma: 'progress',
      title: `the protocol of \`${this.#member.roles[side].name}\` settles without input`,
      goal: smt.ite(
        smt.and(isUnchanged),
        smt.atMost(left, ZERO),
        smt.less(this.#ticksLeft(after, side, partition), left),
      ),
      given: [...common, ...specific.flat()],
    });
  }

  neverDeadlocks(): void {
    const state = this.#state;
    const isSettled = (side: Side, partition: Term): Formula =>
      smt.atMost(this.#ticksLeft(state, side, partition), ZERO);
    const isQuiescent = smt.and([
      ...this.#member.channels.map(({ name, columns }) =>
        all(sortsOf(columns), (message) => smt.not(state.inFlight(name, ...message))),
      ),
      isSettled('staying', ONLY),
      allIntegers((number) => smt.implies(isPartition(number), isSettled('moved', number))),
    ]);
    for (const { name, isFinished } of this.#specifications) {
      this.#member.step.proof.claim({
        lemma: 'progress',
        title: `${name} cannot deadlock: when no message is in flight, nothing is waiting`,
        goal: smt.implies(isQuiescent, isFinished(state)),
        given: [...routingFacts(this.#member), ...this.#hypotheses.flat()],
      });
    }
  }

  /** The ranking function: the position of the last reason that holds, or 0 if none does. */
  #ticksLeft(state: State, side: Side, partition: Term): Term {
    return this.#hints
      .flatMap((each) => each.unsettled(state, side, partition))
      .reduce((rest, reason, index) => smt.ite(reason, smt.integer(index + 1), rest), ZERO);
  }

  /** Returns a tick, with the hypotheses that all hints share and those of each. */
  #tick(side: Side, batch: Batch) {
    const member = this.#member;
    const transition = new Transition(member, side, batch, this.#state, this.#specifications);
    const repeating = this.#specifications.flatMap((each) => each.repeating ?? []);
    const orders = this.#hints.flatMap((each) => each.orders);
    const effects: Effect[] = [];
    for (const channel of member.channels) {
      const isRepeating = repeating.includes(channel.name);
      effects.push(network(transition, channel, isRepeating));
      const order = orders.find((each) => each.channel === channel.name);
      if (order !== undefined && !isRepeating) effects.push(fifo(transition, channel, order));
    }
    effects.push(...this.#specifications.map((each) => each.effect(transition)));
    const kept = transition
      .carried()
      .map((name) => transition.local(variableFor.kept(side, name), transition.run.next(name)));
    const common = [
      ...routingFacts(member),
      { text: 'the process exists', formula: isPartition(transition.partition) },
      ...effects.flatMap((each) => each.established ?? []),
    ];
    const specific = this.#hints.map(({ lemmas }, index) => [
      ...at(this.#hypotheses, index),
      ...lemmas(transition).map((formula) => ({
        text: 'a subset of the same size is the whole set',
        formula,
      })),
    ]);
    return {
      transition,
      effects,
      common,
      specific,
      after: this.#state.with([{ sets: kept }, ...effects]),
    };
  }
}

/** Returns an arbitrary state within the bounds. A bound must not depend on its own variable. */
function boundedState(hints: readonly Hints[]): State {
  const state: State = new State(
    (name) => (fact) =>
      smt.and([
        arbitrary(`state ${name}`)(fact),
        ...bounds
          .filter(({ variable, sorts }) => variable === name && hasSorts(fact, sorts))
          .map(({ holds }) => holds(fact)),
      ]),
    (name) => (group) => uninterpreted(`size of ${name}`, group, intSort),
  );
  // The bounds are built from the state, which reads the list while it is still empty.
  const bounds: Bound[] = [];
  bounds.push(...hints.flatMap((each) => each.bounds(state)));
  return state;
}

/** Partitions are numbered from 0, and a key that is such a number selects that partition. */
function routingFacts(member: Member): readonly Statement[] {
  const numbers = allIntegers((number) =>
    smt.iff(
      isPartition(number),
      smt.and([smt.atMost(ZERO, number), smt.less(number, member.partitions)]),
    ),
  );
  const routes = allIntegers((key) =>
    smt.implies(isPartition(key), smt.equal(partitionOf([key]), key)),
  );
  return [
    { text: 'partitions are numbered from 0', formula: smt.and([isPartition(ONLY), numbers]) },
    { text: 'a partition is addressed by its number', formula: routes },
  ];
}
