/**
 * A member that runs a generated protocol, and one tick of one of its processes with any batch of
 * the messages in flight. The relations of the original are arbitrary in that tick.
 *
 * A specification follows a run with variables of its own, and states requirements of each tick.
 */

import { at } from '../../../base/assert.ts';
import type { Channel, Role } from '../../../language/ir/program.ts';
import { inboundChannels } from '../../../language/ir/schema.ts';
import { uninterpreted } from '../../prove/encode/sorts.ts';
import * as smt from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import { intSort, type Sort } from '../../smt/sort.ts';
import { columnFunction, messageSorts, type Source } from '../clause.ts';
import { PARTITION } from '../compare.ts';
import { type CountedSet, Execution, nothing } from '../execution.ts';
import { all, arbitrary, type Fact, type FactSet, isSubset, some } from '../logic.ts';
import { partitionOf } from '../product.ts';
import type { Statement } from '../proof.ts';
import type { Step } from '../rewrite.ts';
import { type Derivation, hasDelays, isCarried, relationNamed, Tick } from '../tick.ts';
import { ONLY, type Side, type State, type Update } from './state.ts';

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
  /**
   * The condition under which the tick may send on each internal channel. Each must hold only
   * finitely often for each input from outside, so that the member's own messages cease.
   */
  readonly permits?: readonly (readonly [channel: string, Formula])[];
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

/** States that a number is that of a partition. As a symbol, it is a trigger for E-matching. */
export function isPartition(number: Term): Formula {
  return arbitrary('is a partition')([number]);
}

export type Batch = 'any input' | 'no input';

/** One tick of a process. */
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
    batch: Batch,
    before: State,
    specifications: readonly Specification[],
  ) {
    const { proof, after } = member.step;
    const role = member.roles[side];
    const isIdle = batch === 'no input';
    this.member = member;
    this.side = side;
    this.#label = isIdle ? `idle ${side}` : side;
    this.before = before;
    this.partition = side === 'moved' ? PARTITION : ONLY;
    const expires = hasDelays(role) && !isIdle ? arbitrary(`${side} expires`)([]) : smt.falsity;
    const override = ({ kind, relation, delayMs }: Source): FactSet | null => {
      if (relationNamed(role, relation) === undefined) return null;
      if (kind !== 'atom' || !member.isControl(side, relation)) {
        const facts = arbitrary(`${side} ${kind} ${delayMs} ${relation}`);
        return kind === 'expired' ? (fact) => smt.and([expires, facts(fact)]) : facts;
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
    this.hasInput = smt.or([expires, ...inputs.map(({ name }) => this.any(name))]);
  }

  /** States that a relation or channel holds a fact in this tick. */
  holds(name: string, ...fact: Fact): Formula {
    return this.run.facts(name)(fact);
  }

  /** States that a relation or channel is not empty in this tick. */
  any(name: string): Formula {
    return some(this.sorts(name), this.run.facts(name));
  }

  /** States that the tick sends a message on an internal channel. */
  sendsOn(channel: string): Formula {
    return some(messageSorts(this.run.tick, channel).slice(1), sends(this, channel).sent);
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
    const symbol = this.member.step.proof.declare(`${this.#label} next size of ${name}`, (next) =>
      all(groups, (group) => {
        const is = (size: Term): Formula => smt.equal(sizeIn(next)(group), size);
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
    const updated: FactSet = (fact) => {
      const isOwn = smt.equal(at(fact, 0), this.partition);
      return smt.ite(isOwn, value(fact.slice(1)), this.before.set(name)(fact));
    };
    return [name, updated];
  }

  /** Returns the generated relations that this process carries from tick to tick. */
  carried(): readonly string[] {
    const role = this.member.roles[this.side];
    return role.relations
      .map(({ name }) => name)
      .filter((name) => this.member.isControl(this.side, name))
      .filter((name) => isCarried(role, name));
  }
}

/** Returns the process that receives a message. */
export function receiverOf({ step, roles }: Member, channel: Channel): (message: Fact) => Term {
  if (channel.to !== roles.moved.name || roles.moved.parts === null) return () => ONLY;
  const scope = new Tick(step.after, roles.moved, () => null);
  const names = channel.columns.map(({ name }) => name);
  const route = columnFunction(scope, channel.name, names, channel.route);
  return (message) => partitionOf(route.of(message));
}

interface Sent {
  /** The messages that the clauses derive, each with its destination. */
  readonly derived: FactSet;
  /** The messages that leave for the own member. */
  readonly sent: FactSet;
  /** States that a clause without an event derives something. */
  readonly remembers: Formula;
}

/**
 * Returns the messages that a tick derives on a channel, and those that it sends. A clause without
 * an event holds back what it derived in the previous tick. The state records only whether that was
 * anything, so the messages that it holds back are arbitrary.
 */
export function sends({ run, before, side, partition }: Transition, channel: string): Sent {
  const derivations = run.tick.derivations('send', channel);
  const onEvent = derivations.filter(({ isEvent }) => isEvent);
  const onChange = derivations.filter(({ isEvent }) => !isEvent);
  const isHeldBack = (message: Fact): Formula =>
    smt.and([
      before.remembers(side, partition, channel),
      arbitrary(`${side} derived ${channel} before`)(message),
    ]);
  const toMe = (clauses: readonly Derivation[], message: Fact): Formula =>
    run.union(clauses)([run.tick.me, ...message]);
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
 * The specification of a buffer: each input is applied once, and not before it has arrived. Only the
 * messages in `arriving` enter it.
 */
export function buffer(
  transition: Transition,
  channel: string,
  applied: string,
  arriving: string = channel,
): Effect {
  const { before, partition } = transition;
  const name = pendingInputs(channel);
  const isAvailable: FactSet = (fact) =>
    smt.or([before.holds(name, partition, ...fact), transition.holds(arriving, ...fact)]);
  const isApplied = transition.run.facts(applied);
  return {
    sets: [
      transition.local(name, (fact) => smt.and([isAvailable(fact), smt.not(isApplied(fact))])),
    ],
    requirements: [
      {
        text: `\`${applied}\` holds only \`${channel}\` messages that are waiting`,
        formula: isSubset(transition.sorts(channel), isApplied, isAvailable),
      },
    ],
  };
}

/** Names the variable with the messages that have arrived at a process and wait in its buffer. */
export function pendingInputs(channel: string): string {
  return `pending ${channel}`;
}

/** Names the variable with the processes that may still send on a channel once. */
export function credit(channel: string): string {
  return `may send ${channel}`;
}

/** Permits one tick to send on a channel after each tick in which `cause` holds. */
export function oncePer(transition: Transition, channel: string, cause: Formula): Partial<Effect> {
  const hasCredit = transition.before.holds(credit(channel), transition.partition);
  const keeps = smt.and([hasCredit, smt.not(transition.sendsOn(channel))]);
  return {
    sets: [transition.local(credit(channel), () => smt.or([cause, keeps]))],
    permits: [[channel, hasCredit]],
  };
}

/**
 * Names the variable with the work that a process has done since it last took a batch. A crash may
 * still interrupt that work or lose its flush, while the other processes run on.
 */
export function settling(side: Side, work = 'an input'): string {
  return `${side} settles ${work}`;
}

/** Records work as settling until the process takes its next batch. */
export function settles(transition: Transition, begins: FactSet, work?: string): Partial<Effect> {
  const { before, side, partition, hasInput } = transition;
  const name = settling(side, work);
  const continues: FactSet = (fact) =>
    smt.and([before.holds(name, partition, ...fact), smt.not(hasInput)]);
  return { sets: [transition.local(name, (fact) => smt.or([begins(fact), continues(fact)]))] };
}

/** Combines the effects of the parts of a specification. */
export function together(effects: readonly Partial<Effect>[]): Effect {
  return {
    sets: effects.flatMap((each) => each.sets ?? []),
    sizes: effects.flatMap((each) => each.sizes ?? []),
    requirements: effects.flatMap((each) => each.requirements ?? []),
    established: effects.flatMap((each) => each.established ?? []),
    permits: effects.flatMap((each) => each.permits ?? []),
  };
}

/** Returns the sorts of a relation or channel that a component reads. */
export function sortsIn({ step, roles }: Member, side: Side, name: string): readonly Sort[] {
  return new Tick(step.after, roles[side], () => null).sorts(name);
}
