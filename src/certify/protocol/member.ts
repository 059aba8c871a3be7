/**
 * Proves by induction that the generated clauses of a member meet a specification, for runs of any
 * length and any number of partitions (docs/certificates.md#protocols).
 *
 * A transition is one tick of one process, with any batch of the messages in flight. The relations
 * of the original are arbitrary in it. A specification follows the run with variables of its own,
 * and states requirements of each tick. The invariants that make these inductive are not trusted.
 */

import { at } from '../../base/assert.ts';
import type { Channel, Role } from '../../ir/program.ts';
import { inboundChannels } from '../../ir/schema.ts';
import { uninterpreted } from '../../prove/encode/sorts.ts';
import * as smt from '../../smt/build.ts';
import { type Formula, sameTerm, type Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { columnFunction, messageSorts, type Source } from '../clause.ts';
import { PARTITION } from '../compare.ts';
import { type CountedSet, Execution, nothing } from '../execution.ts';
import { all, arbitrary, type Fact, type FactSet, some, sortsOf } from '../logic.ts';
import { partitionOf } from '../product.ts';
import { demand } from '../proof.ts';
import type { Step } from '../rewrite.ts';
import { clausesOf, type Derivation, relationNamed, Tick } from '../tick.ts';
import { ONLY, type Side, State, type Update, variableFor } from './state.ts';

/** A formula with a sentence that says what it means. */
export interface Statement {
  readonly text: string;
  readonly formula: Formula;
}

/** The processes and the internal channels of a member. */
export interface Member {
  readonly step: Step;
  readonly roles: Readonly<Record<Side, Role>>;
  /** The number of partitions of the moved component. */
  readonly partitions: Term;
  readonly channels: readonly Channel[];
  /** Checks whether a relation belongs to the protocol, and is not compared with the original. */
  readonly isControl: (side: Side, relation: string) => boolean;
}

/** What a specification says about one tick. */
export interface Effect extends Update {
  readonly requirements: readonly Statement[];
  /** What other obligations of the step have shown about the original's relations in the tick. */
  readonly established?: readonly Statement[];
}

export interface Specification {
  readonly name: string;
  readonly effect: (transition: Transition) => Effect;
  /** States that no input, batch or output is waiting. */
  readonly isFinished: (state: State) => Formula;
  /** Closed forms of recursive relations, which must be justified separately. */
  readonly closedForm?: (side: Side, relation: string, run: () => Execution) => FactSet | null;
  /** Channels on which equal messages may be in flight together. */
  readonly repeating?: readonly string[];
}

/** Untrusted help for the induction. Wrong hints can only make it fail. */
export interface Hints {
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

/** The order in which the messages of an ordered channel are sent, while both are in flight. */
export interface SendOrder {
  readonly channel: string;
  readonly side: Side;
  readonly senderOf: (message: Fact) => Term;
  readonly precedes: (first: Fact, second: Fact) => Formula;
}

/** States that every fact of a variable satisfies a condition. */
export interface Bound {
  readonly variable: string;
  readonly sorts: readonly Sort[];
  readonly holds: FactSet;
}

/** Returns an arbitrary state within the bounds. A bound must not depend on its own variable. */
function boundedState(hints: readonly Hints[]): State {
  const state: State = new State(
    (name) => (fact) =>
      smt.and([
        arbitrary(`state ${name}`)(fact),
        ...bounds.filter(({ variable }) => variable === name).map(({ holds }) => holds(fact)),
      ]),
    (name) => (group) => uninterpreted(`size of ${name}`, group, intSort),
  );
  const bounds: Bound[] = [];
  bounds.push(...hints.flatMap((each) => each.bounds(state)));
  return state;
}

/** States that a number is that of a partition. As a symbol, it is a trigger for E-matching. */
export function isPartition(number: Term): Formula {
  return arbitrary('is a partition')([number]);
}

/** One tick of a process, with any batch or, if it is idle, with none. */
export class Transition {
  readonly member: Member;
  readonly side: Side;
  readonly partition: Term;
  readonly before: State;
  readonly run: Execution;
  /** States that the batch is not empty. Only such a tick begins after the process has settled. */
  readonly hasInput: Formula;
  readonly #label: string;
  readonly #counted = new Map<string, CountedSet>();

  constructor(
    member: Member,
    side: Side,
    isIdle: boolean,
    before: State,
    specifications: readonly Specification[],
  ) {
    const { proof, after } = member.step;
    const role = member.roles[side];
    this.member = member;
    this.side = side;
    this.#label = isIdle ? `idle ${side}` : side;
    this.before = before;
    this.partition = side === 'moved' ? PARTITION : ONLY;
    const override = ({ kind, relation, delayMs }: Source): FactSet | null => {
      if (relationNamed(role, relation) === undefined) return null;
      if (kind !== 'atom' || !member.isControl(side, relation)) {
        return arbitrary(`${side} ${kind} ${delayMs} ${relation}`);
      }
      const forms = specifications.map((each) => each.closedForm?.(side, relation, () => this.run));
      return forms.find((form) => form != null) ?? null;
    };
    this.run = new Execution(proof, after, role, {
      label: this.#label,
      kept: (relation) => (fact) => this.before.keeps(side, this.partition, relation, ...fact),
      input: (name) => {
        const chosen = isIdle ? nothing : arbitrary(`${side} received ${name}`);
        const channel = member.channels.find((each) => each.name === name);
        if (channel === undefined) return chosen;
        const receiver = receiverOf(member, channel);
        return (message) =>
          smt.and([
            chosen(message),
            before.inFlight(name, ...message),
            smt.equal(receiver(message), this.partition),
          ]);
      },
      override,
    });
    const inputs = [...inboundChannels(after, role.name), ...role.timers];
    this.hasInput = smt.or(inputs.map(({ name }) => this.any(name)));
  }

  /** States that a relation or channel holds a fact in this tick. */
  holds(name: string, ...fact: Fact): Formula {
    return this.run.facts(name)(fact);
  }

  /** States that a relation or channel is not empty in this tick. */
  any(name: string): Formula {
    return some(this.sorts(name), this.run.facts(name));
  }

  sorts(name: string): readonly Sort[] {
    return this.run.tick.sorts(name);
  }

  /** Returns the sets that the relation `name` counts, whose elements have these sorts. */
  counted(name: string, sorts: readonly Sort[]): CountedSet {
    const known = this.#counted.get(name) ?? this.#countedWith(name, sorts);
    this.#counted.set(name, known);
    return known;
  }

  #countedWith(name: string, sorts: readonly Sort[]): CountedSet {
    const counted = this.run.counted(name);
    if (sorts.length > 0) return counted;
    // A fact without columns is counted as the constant 1.
    const one = [smt.integer(1)];
    this.member.step.proof.claim({
      lemma: 'protocol',
      title: `\`${name}\` counts one constant`,
      goal: all(this.sorts(name).slice(0, -1), (group) =>
        all(counted.sorts, (value) =>
          smt.implies(counted.holds(group, value), smt.equalAll(value, one)),
        ),
      ),
    });
    return { ...counted, sorts, holds: (group) => counted.holds(group, one) };
  }

  /** Assigns a finite set to the groups of a variable for which `condition` holds. */
  assign(name: string, groups: readonly Sort[], condition: FactSet, value: CountedSet): Update {
    const sizeIn = (symbol: string) => (group: Fact) => uninterpreted(symbol, group, intSort);
    const symbol = this.member.step.proof.declare(`${this.#label} next size of ${name}`, (own) =>
      all(groups, (group) => {
        const is = (size: Term): Formula => smt.equal(sizeIn(own)(group), size);
        return smt.ite(condition(group), is(value.size(group)), is(this.before.sizes(name)(group)));
      }),
    );
    const set: FactSet = (fact) => {
      const group = fact.slice(0, groups.length);
      const assigned = value.holds(group, fact.slice(groups.length));
      return smt.ite(condition(group), assigned, this.before.set(name)(fact));
    };
    return { sets: [[name, set]], sizes: [[name, sizeIn(symbol)]] };
  }

  /** Changes this process's part of a variable whose first column is the partition. */
  local(name: string, value: FactSet): readonly [string, FactSet] {
    return [
      name,
      (fact) =>
        smt.ite(
          smt.equal(at(fact, 0), this.partition),
          value(fact.slice(1)),
          this.before.set(name)(fact),
        ),
    ];
  }

  /** Returns the generated relations that this process carries from tick to tick. */
  carried(): readonly string[] {
    const role = this.member.roles[this.side];
    return role.relations
      .map(({ name }) => name)
      .filter((name) => this.member.isControl(this.side, name))
      .filter((name) => clausesOf(role, 'next', name).length > 0);
  }
}

/** States the obligations of the induction. */
export function proveProtocol(
  member: Member,
  specifications: readonly Specification[],
  hints: readonly Hints[],
): void {
  const { proof } = member.step;
  const invariants = (state: State) => hints.flatMap((each) => each.invariants(state));
  const ticksLeft = (state: State, side: Side, partition: Term): Term =>
    hints
      .flatMap((each) => each.unsettled(state, side, partition))
      .reduce((rest, reason, index) => smt.ite(reason, smt.integer(index + 1), rest), ONLY);
  const routing = routingFacts(member);
  const state = boundedState(hints);
  const hypotheses = [...routing, ...invariants(state)];
  const bounds = (of: State): readonly Statement[] =>
    hints
      .flatMap((each) => each.bounds(of))
      .map(({ variable, sorts, holds }) => ({
        text: `\`${variable}\` stays within its bounds`,
        formula: all(sorts, (fact) => smt.implies(of.set(variable)(fact), holds(fact))),
      }));
  proof.claim({
    lemma: 'initial',
    title: 'the invariants of the protocol hold at the start and after a crash',
    goal: smt.and(invariants(State.initial).map(({ formula }) => formula)),
    given: routing,
  });
  const repeating = specifications.flatMap((each) => each.repeating ?? []);
  const tick = (side: Side, isIdle: boolean) => {
    const transition = new Transition(member, side, isIdle, state, specifications);
    const effects = [
      ...member.channels.flatMap((channel) => {
        if (repeating.includes(channel.name)) return [network(transition, channel, true)];
        const order = hints
          .flatMap((each) => each.orders)
          .find((each) => each.channel === channel.name);
        return [
          network(transition, channel, false),
          ...(order === undefined ? [] : [fifo(transition, channel, order)]),
        ];
      }),
      ...specifications.map((each) => each.effect(transition)),
    ];
    const kept = transition
      .carried()
      .map((name) => transition.local(variableFor.kept(side, name), transition.run.next(name)));
    const given = [
      ...hypotheses,
      { text: 'the process exists', formula: isPartition(transition.partition) },
      ...effects.flatMap((each) => each.established ?? []),
      ...hints
        .flatMap((each) => each.lemmas(transition))
        .map((formula) => ({ text: 'a subset of the same size is the whole set', formula })),
    ];
    return { transition, effects, given, after: state.with([{ sets: kept }, ...effects]) };
  };
  for (const side of ['staying', 'moved'] as const) {
    const { name } = member.roles[side];
    const { effects, given, after } = tick(side, false);
    const claim = (lemma: string, whole: string, prefix: string, parts: readonly Statement[]) =>
      proof.claimAll(
        { lemma, title: `a tick of \`${name}\` ${whole}`, given },
        parts
          .filter((part) => !given.some(({ formula }) => sameTerm(formula, part.formula)))
          .map(({ text, formula }) => ({
            title: `${prefix} a tick of \`${name}\`, ${text}`,
            goal: formula,
          })),
      );
    const requirements = effects.flatMap((each) => each.requirements);
    claim('protocol', 'meets the specification of the protocol', 'in', requirements);
    claim(
      'invariant',
      'keeps its messages and buffers within their bounds',
      'after',
      bounds(after),
    );
    claim('invariant', 'preserves the invariants of the protocol', 'after', invariants(after));

    const idle = tick(side, true);
    const { partition } = idle.transition;
    const isUnchanged = idle.transition
      .carried()
      .map((relation) =>
        all(idle.transition.sorts(relation), (fact) =>
          smt.iff(
            state.keeps(side, partition, relation, ...fact),
            idle.after.keeps(side, partition, relation, ...fact),
          ),
        ),
      );
    const [left, next] = [
      ticksLeft(state, side, partition),
      ticksLeft(idle.after, side, partition),
    ];
    proof.claim({
      lemma: 'progress',
      title: `the protocol of \`${name}\` settles without input`,
      goal: smt.ite(smt.and(isUnchanged), smt.atMost(left, ONLY), smt.less(next, left)),
      given: idle.given,
    });
  }
  const isQuiescent = smt.and([
    ...member.channels.map(({ name, columns }) =>
      all(sortsOf(columns), (message) => smt.not(state.inFlight(name, ...message))),
    ),
    smt.atMost(ticksLeft(state, 'staying', ONLY), ONLY),
    all([intSort], ([number = ONLY]) =>
      smt.or([smt.not(isPartition(number)), smt.atMost(ticksLeft(state, 'moved', number), ONLY)]),
    ),
  ]);
  for (const { name, isFinished } of specifications) {
    proof.claim({
      lemma: 'progress',
      title: `${name} cannot deadlock: when no message is in flight, nothing is waiting`,
      goal: smt.implies(isQuiescent, isFinished(state)),
      given: hypotheses,
    });
  }
}

/** Returns the process that receives a message. */
function receiverOf({ step, roles }: Member, channel: Channel): (message: Fact) => Term {
  if (channel.to !== roles.moved.name || roles.moved.parts === null) return () => ONLY;
  const scope = new Tick(step.after, roles.moved, () => null);
  const names = channel.columns.map(({ name }) => name);
  const route = columnFunction(scope, channel.name, names, channel.route);
  return (message) => partitionOf(route.of(message));
}

/** Partitions are numbered from 0, and a key that is such a number selects that partition. */
function routingFacts(member: Member): readonly Statement[] {
  const numbers = all([intSort], ([number = ONLY]) =>
    smt.iff(
      isPartition(number),
      smt.and([smt.atMost(ONLY, number), smt.less(number, member.partitions)]),
    ),
  );
  const routes = all([intSort], (key) =>
    smt.implies(isPartition(at(key, 0)), smt.equal(partitionOf(key), at(key, 0))),
  );
  return [
    { text: 'partitions are numbered from 0', formula: smt.and([isPartition(ONLY), numbers]) },
    { text: 'a partition is addressed by its number', formula: routes },
  ];
}

/** Returns what a tick does to the messages of one internal channel. */
function network(transition: Transition, channel: Channel, isRepeating: boolean): Effect {
  const { side, before, run } = transition;
  const { name, flags } = channel;
  demand(!flags.lossy && !flags.duplicating, `the protocol's channel \`${name}\` is not reliable`);
  const { derived, sent, remembers } = sends(transition, name);
  // If equal messages may be in flight, a copy may remain after one has arrived.
  const hasCopy = isRepeating ? arbitrary(`a copy of ${name} remains`) : nothing;
  const received = receivedOn(transition, channel);
  const remains: FactSet = (message) =>
    smt.and([
      before.inFlight(name, ...message),
      smt.or([smt.not(received(message)), hasCopy(message)]),
    ]);
  const isNew = all(sortsOf(channel.columns), (message) =>
    smt.not(smt.and([sent(message), remains(message)])),
  );
  const isInternal = all(messageSorts(run.tick, name), (message) =>
    smt.implies(derived(message), smt.equal(at(message, 0), run.tick.me)),
  );
  return {
    sets: [
      [variableFor.inFlight(name), (message) => smt.or([remains(message), sent(message)])],
      transition.local(variableFor.remembers(side, name), () => remembers),
    ],
    requirements: [
      { text: `\`${name}\` stays within the member`, formula: isInternal },
      ...(isRepeating
        ? []
        : [{ text: `no \`${name}\` message is in flight twice`, formula: isNew }]),
    ],
  };
}

function receivedOn({ member, side, run }: Transition, { name, to }: Channel): FactSet {
  return to === member.roles[side].name ? run.facts(name) : nothing;
}

/**
 * Returns the messages that a tick derives on a channel, and those that it sends. A clause without
 * an event holds back what it derived in the previous tick. The state records only whether that was
 * anything, so the messages that it holds back are arbitrary.
 */
function sends({ run, before, side, partition }: Transition, channel: string) {
  const derivations = run.tick.derivations('send', channel);
  const isEvent = (each: Derivation): boolean => each.isEvent;
  const [onEvent, onChange] = [
    derivations.filter(isEvent),
    derivations.filter((each) => !isEvent(each)),
  ];
  const isHeldBack = (message: Fact): Formula =>
    smt.and([
      before.remembers(side, partition, channel),
      arbitrary(`${side} derived ${channel} before`)(message),
    ]);
  const toMe = (some: readonly Derivation[], message: Fact): Formula =>
    run.union(some)([run.tick.me, ...message]);
  return {
    derived: run.union(derivations),
    sent: (message: Fact) =>
      smt.or([
        toMe(onEvent, message),
        smt.and([toMe(onChange, message), smt.not(isHeldBack(message))]),
      ]),
    remembers: some(messageSorts(run.tick, channel), run.union(onChange)),
  };
}

/**
 * Requires that messages are sent in the claimed order, and so lets them arrive in that order. The
 * channel must have no equal messages in flight.
 */
function fifo(transition: Transition, channel: Channel, order: SendOrder): Effect {
  const { member, side, partition, before } = transition;
  const { name, flags } = channel;
  demand(flags.ordered, `the protocol's channel \`${name}\` is not ordered`);
  const sorts = sortsOf(channel.columns);
  const { sent } = sends(transition, name);
  const [received, receiver] = [receivedOn(transition, channel), receiverOf(member, channel)];
  const pairs = (claim: (first: Fact, second: Fact) => Formula): Formula =>
    all(sorts, (first) =>
      all(sorts, (second) => smt.implies(order.precedes(first, second), claim(first, second))),
    );
  const remains: FactSet = (message) =>
    smt.and([before.inFlight(name, ...message), smt.not(received(message))]);
  const isOwn: FactSet = (message) =>
    smt.and([smt.boolean(side === order.side), smt.equal(order.senderOf(message), partition)]);
  const arrivesInOrder = pairs((first, second) =>
    smt.not(
      smt.and([received(second), remains(first), smt.equal(receiver(first), receiver(second))]),
    ),
  );
  const isSentInOrder = smt.and([
    all(sorts, (message) => smt.implies(sent(message), isOwn(message))),
    pairs((first, second) =>
      smt.and([
        smt.equal(order.senderOf(first), order.senderOf(second)),
        smt.not(smt.and([sent(first), smt.or([remains(second), sent(second)])])),
      ]),
    ),
  ]);
  return {
    established: [{ text: `\`${name}\` arrives in order`, formula: arrivesInOrder }],
    requirements: [{ text: `\`${name}\` is sent in order`, formula: isSentInOrder }],
  };
}

/** The specification of a buffer: each input is applied once, and not before it has arrived. */
export function buffer(transition: Transition, channel: string, applied: string): Effect {
  const { before, partition } = transition;
  const name = pendingInputs(channel);
  const isAvailable: FactSet = (fact) =>
    smt.or([before.holds(name, partition, ...fact), transition.holds(channel, ...fact)]);
  const isApplied = transition.run.facts(applied);
  return {
    sets: [
      transition.local(name, (fact) => smt.and([isAvailable(fact), smt.not(isApplied(fact))])),
    ],
    requirements: [
      {
        text: `\`${applied}\` holds only \`${channel}\` messages that are waiting`,
        formula: all(transition.sorts(channel), (fact) =>
          smt.implies(isApplied(fact), isAvailable(fact)),
        ),
      },
    ],
  };
}

/** Names the variable with the messages that have arrived at a process and wait in its buffer. */
export function pendingInputs(channel: string): string {
  return `pending ${channel}`;
}

/** Combines the effects of the parts of a specification. */
export function together(effects: readonly Partial<Effect>[]): Effect {
  return {
    sets: effects.flatMap((each) => each.sets ?? []),
    sizes: effects.flatMap((each) => each.sizes ?? []),
    requirements: effects.flatMap((each) => each.requirements ?? []),
    established: effects.flatMap((each) => each.established ?? []),
  };
}

/** Returns the sorts of a relation or channel that a component reads. */
export function sortsIn({ step, roles }: Member, side: Side, name: string): readonly Sort[] {
  return new Tick(step.after, roles[side], () => null).sorts(name);
}
