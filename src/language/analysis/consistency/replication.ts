/**
 * Shows that all members of a role end up with the same facts in a persisted relation. Each clause
 * must either copy a fact that some member already has, or derive one that is certain to reach every
 * member. The second is shown by following one arbitrary fact through symbolic ticks, so it covers
 * gossip of states, deltas and operations, with relays, buffers, batches and acknowledgements.
 */

import { at } from '../../../base/assert.ts';
import { memoized } from '../../../base/memoized.ts';
import { atom, call } from '../../ir/build.ts';
import { type Atom, type Clause, headColumns } from '../../ir/clause.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import { isCallOf } from '../../ir/notation.ts';
import { printAtom } from '../../ir/print/clause.ts';
import type { Role } from '../../ir/program.ts';
import { membersOf, partitionsOf } from '../../ir/size.ts';
import { isAggregating } from '../clause-shape.ts';
import { flushOf } from './batching.ts';
import {
  type Dataflow,
  isLatticeColumn,
  type Producer,
  positiveAtoms,
  type Stream,
} from './dataflow.ts';
import { mergeGrowth } from './growth.ts';
import { collectedBy, elementwiseClauses, listsIn, nonEmpty } from './lists.ts';
import {
  evaluateTick,
  lowerBound,
  type Membership,
  type Message,
  memberTerms,
  merged,
  type Tick,
  type TickResult,
} from './symbolic-tick.ts';
import {
  COLLECTED,
  hasSubterm,
  type Premises,
  replaced,
  sameTerm,
  termKey,
  Unknowns,
} from './terms.ts';

/** Limits on the clauses between a fact and its origin, and on the ticks that spread it. */
const depthMax = 6;
const ticksMax = 64;
const originsMax = 600;

/** Topologies that depend on ordinals, such as rings, are followed up to this many members. */
const concreteMembersMax = 16;

/** Checks that a clause only derives facts that some member already holds. */
export function isCopy(flow: Dataflow, producer: Producer): boolean {
  return new Propagation(flow, producer.target, 'generic').isCopy(producer);
}

/** Returns the clauses with a fact that may not reach every member. */
export function gossipGaps(flow: Dataflow, state: Stream): readonly Producer[] {
  const { program } = flow;
  const isSmall = program.roles.every(({ name }) => membersOf(program, name) <= concreteMembersMax);
  const spreads = (each: Producer): boolean =>
    new Propagation(flow, state, 'generic').isShared(each) ||
    (isSmall && new Propagation(flow, state, 'concrete').isShared(each));
  return state.producers.filter((each) => !isCopy(flow, each) && !spreads(each));
}

/** A tick in which some premises hold, and the fact of the state that may result from it. */
interface Origin {
  readonly tick: Tick;
  readonly goal: readonly Expression[];
}

/** A search backwards from a clause, through the clauses that derive its premises. */
interface OriginSearch {
  /** Expresses the goal in the columns of a clause's head. Returns null if that is impossible. */
  readonly goalOf: (head: readonly Expression[]) => readonly Expression[] | null;
  readonly test: (origin: Origin) => boolean;
  readonly depth: number;
  /** The member that runs the clause. By default, it may be any. */
  readonly member?: Expression | undefined;
}

function mentions(terms: readonly Expression[], test: (sub: Expression) => boolean): boolean {
  return terms.some((each) => hasSubterm(each, test));
}

/** Checks that the goal takes an element of the list that a clause collects. */
function takesElement(clause: Clause, goalOf: OriginSearch['goalOf']): boolean {
  const goal = goalOf(headColumns(clause)) ?? [];
  // `headColumns` has a wildcard in place of the collected list.
  return goal.flatMap(listsIn).some(({ kind }) => kind === 'wildcard');
}

/** Follows one arbitrary fact of a replicated relation, the state, from member to member. */
class Propagation {
  readonly #flow: Dataflow;
  readonly #state: Stream;
  readonly #membership: Membership;
  readonly #unknowns = new Unknowns();
  #origins = 0;

  constructor(flow: Dataflow, state: Stream, membership: Membership) {
    this.#flow = flow;
    this.#state = state;
    this.#membership = membership;
  }

  isCopy(producer: Producer): boolean {
    const test = (origin: Origin): boolean => this.#isHeld(origin);
    return this.#allOrigins(producer, { goalOf: (head) => head, test, depth: 0 });
  }

  isShared(producer: Producer): boolean {
    const test = (origin: Origin): boolean => this.#isHeld(origin) || this.#reachesAll(origin);
    return this.#allOrigins(producer, { goalOf: (head) => head, test, depth: 0 });
  }

  /** Checks that the tick of a clause passes the test, or else every tick that can lead to it. */
  #allOrigins({ role, clause: { id } }: Producer, search: OriginSearch): boolean {
    const { goalOf, test, depth, member } = search;
    const clause = elementwiseClauses(role).get(id);
    if (clause === undefined) return true;
    if (depth > depthMax || this.#origins++ > originsMax) return false;
    const element = collectedBy(clause);
    if (isAggregating(clause) && element === null) return false;
    const columns = headColumns(clause).map((column) =>
      element && column.kind === 'wildcard' ? call(COLLECTED, element) : column,
    );
    const members = member ? [member] : memberTerms(this.#flow, role.name, this.#membership);
    const representatives = this.#membership === 'generic' ? members.slice(0, 1) : members;
    return representatives.every((me) => {
      const instance = this.#unknowns.instance(clause.body, me);
      const goal = goalOf(columns.map(instance.term));
      if (goal === null) return false;
      // A default has no valuation, so only an element of a list says anything about the body.
      const usesWholeList = mentions(goal, (sub) => isCallOf(COLLECTED, sub));
      if (usesWholeList || (element !== null && !takesElement(clause, goalOf))) return false;
      const conditions = [...instance.conditions, ...goal.flatMap(listsIn).map(nonEmpty)];
      const origin = { tick: this.#tick(role, me, { ...instance, conditions }), goal };
      if (test(origin)) return true;
      const premises = [...instance.present, ...instance.stored];
      return premises.some((fact) => this.#allOriginsOfPremise(origin, fact, search));
    });
  }

  /** Continues a search in the clauses that derive one premise of a tick. */
  #allOriginsOfPremise({ tick, goal }: Origin, fact: Atom, { test, depth }: OriginSearch): boolean {
    const source = this.#flow.at(tick.role, fact.relation);
    const isRemote = source.channel !== null;
    // One generic sender stands for all only as long as the fact does not name the receiver.
    const namesReceiver = isRemote && mentions(goal, (sub) => sameTerm(sub, tick.me));
    if (namesReceiver && this.#membership === 'generic') return false;
    const lists = goal.flatMap(listsIn);
    if (new Set(lists.map(termKey)).size > 1 || !this.#passesOn(source, fact, goal)) return false;
    const goalOf: OriginSearch['goalOf'] = (head) => {
      // Two enumerations need not take the same element.
      if (lists.length > 0 && head.flatMap(listsIn).length > 0) return null;
      const inHead = (sub: Expression) =>
        sub.kind === 'variable'
          ? head[fact.args.findIndex((arg) => sameTerm(arg, sub))]
          : undefined;
      return goal.map((each) => replaced(each, inHead));
    };
    const deeper = { goalOf, test, depth: depth + 1, member: isRemote ? undefined : tick.me };
    return source.producers.every((each) => this.#allOrigins(each, deeper));
  }

  /** Checks that the goal is the merge of what each derivation of `fact` contributes to it. */
  #passesOn(source: Stream, fact: Atom, goal: readonly Expression[]): boolean {
    if (source === this.#state || source.producers.length === 0 || source.initial.length > 0)
      return false;
    const bound = fact.args.flatMap(variablesOf);
    const isPassedOn = (term: Expression, to: number): boolean => {
      const growth = mergeGrowth(this.#state.columns[to]?.type);
      // A term that uses a lattice value must be that value, and must be merged in the same way.
      return fact.args.every((arg, from) => {
        const isUsed =
          isLatticeColumn(source, from) && hasSubterm(term, (sub) => sameTerm(sub, arg));
        if (!isUsed) return true;
        return sameTerm(term, arg) && mergeGrowth(source.columns[from]?.type) === growth;
      });
    };
    return (
      goal.flatMap(variablesOf).every((name) => bound.includes(name)) && goal.every(isPassedOn)
    );
  }

  #tick(role: Role, me: Expression, premises: Premises): Tick {
    return { ...premises, role, me, id: this.#unknowns.fresh(), membership: this.#membership };
  }

  #isHeld({ tick, goal }: Origin, facts: readonly Atom[] = tick.present): boolean {
    const state = this.#state;
    const includes = ({ relation, args }: Atom): boolean =>
      relation === state.name &&
      args.every((arg, column) => sameTerm(lowerBound(state, column, arg), goal[column]));
    return tick.role === state.role && facts.some(includes);
  }

  /** Searches breadth-first through the ticks that must follow, until every member has the goal. */
  #reachesAll({ tick: first, goal }: Origin): boolean {
    const missing = new Set(
      memberTerms(this.#flow, this.#state.role.name, this.#membership).map(termKey),
    );
    const ticks = [first];
    const seen = new Set<string>();
    for (let index = 0; index < Math.min(ticks.length, ticksMax); index++) {
      const tick = at(ticks, index);
      const result = evaluateTick(this.#flow, tick);
      if (this.#isHeld({ tick, goal }, [...result.facts, ...result.next]))
        missing.delete(termKey(tick.me));
      for (const peer of this.#retransmitted({ tick, goal }, result)) missing.delete(termKey(peer));
      if (missing.size === 0) return true;
      for (const { to, fact } of this.#arriving(tick, result)) {
        const arrival = this.#arrival(tick, { to, fact });
        // Messages that differ only in when their values were merged lead to the same conclusions.
        const key = `${termKey(to)} ${printAtom(atom(fact.relation, fact.args.map(withoutMerges)))}`;
        if (arrival.role.external || seen.has(key)) continue;
        seen.add(key);
        ticks.push(arrival);
      }
    }
    return false;
  }

  #arrival({ role, conditions }: Tick, { to, fact }: Omit<Message, 'clause'>): Tick {
    const { role: receiver } = this.#flow.at(role, fact.relation);
    return this.#later({ role: receiver, me: to, conditions }, [fact]);
  }

  /** Returns another tick, in which some facts hold after further merges. */
  #later(
    { role, me, conditions }: Pick<Tick, 'role' | 'me' | 'conditions'>,
    facts: readonly Atom[],
  ): Tick {
    const tick = this.#tick(role, me, { present: [], absent: [], conditions });
    const present = facts.map(({ relation, args }) =>
      merged(this.#flow.at(role, relation), args, tick.id),
    );
    return { ...tick, present };
  }

  /** Checks that a message of a timer's tick is sent again in the next such tick. */
  #isRepeated(role: Role, { clause }: Message): boolean {
    return positiveAtoms(clause).some(({ relation }) => this.#flow.at(role, relation).isEvent);
  }

  #isDerived(origin: Origin): boolean {
    const { facts, next } = evaluateTick(this.#flow, origin.tick);
    return this.#isHeld(origin, [...facts, ...next]);
  }

  /** Returns the members to which a timer sends the goal until they are known to hold it. */
  #retransmitted({ tick, goal }: Origin, { facts, next }: TickResult): readonly Expression[] {
    const { role } = tick;
    const state = this.#persisted(role, [...facts, ...next]);
    const peers: Expression[] = [];
    for (const timer of role.timers) {
      const firing = this.#later(tick, [atom(timer.name, []), ...state]);
      for (const { question } of evaluateTick(this.#flow, firing).undecided) {
        if ('relation' in question) peers.push(...this.#resentTo({ tick, goal }, firing, question));
      }
    }
    return peers;
  }

  /**
   * Returns the peers to which the tick `firing` sends the goal while `receipt` is absent. A
   * receipt has the columns of the goal, and one more for the peer that holds it.
   */
  #resentTo({ tick, goal }: Origin, firing: Tick, receipt: Atom): readonly Expression[] {
    if (receipt.args.length !== goal.length + 1) return [];
    const { role } = tick;
    const delivers = (message: Message): boolean =>
      this.#isRepeated(role, message) &&
      this.#isDerived({ tick: this.#arrival(tick, message), goal });
    return receipt.args.filter((peer, column) => {
      const acknowledged = atom(this.#state.name, receipt.args.toSpliced(column, 1));
      if (!this.#isHeld({ tick, goal }, [acknowledged])) return false;
      if (!this.#isReceipt(this.#flow.at(role, receipt.relation), column)) return false;
      const { sent } = evaluateTick(this.#flow, { ...firing, absent: [receipt] });
      return sent.some((message) => sameTerm(message.to, peer) && delivers(message));
    });
  }

  #persisted(role: Role, facts: readonly Atom[]): readonly Atom[] {
    return facts.filter(({ relation }) => this.#flow.at(role, relation).isPersisted);
  }

  /** Checks that the member in `column` holds the state's fact that the other columns form. */
  #isReceipt({ columns, initial, producers, kind }: Stream, column: number): boolean {
    const peerLast = <T>(all: readonly T[]): readonly T[] => [
      ...all.toSpliced(column, 1),
      at(all, column),
    ];
    const mergesAlike = peerLast(columns).every(({ type }, index) =>
      ['fixed', mergeGrowth(this.#state.columns[index]?.type)].includes(mergeGrowth(type)),
    );
    const test = (origin: Origin): boolean =>
      sameTerm(origin.tick.me, origin.goal.at(-1)) && this.#isDerived(origin);
    return (
      kind === 'relation' &&
      mergesAlike &&
      initial.length === 0 &&
      producers.every((each) => this.#allOrigins(each, { goalOf: peerLast, test, depth: 0 }))
    );
  }

  /**
   * Returns the messages that members of a role send each other, unchanged, at every firing of a
   * timer. Such a message arrives again and again, so its receiver can rely on it as on a timer.
   */
  readonly #pulls = memoized((role: Role): readonly Message[] => {
    const flow = this.#flow;
    // A message may reach only one partition, which need not be the one that holds the fact.
    if (partitionsOf(flow.program, role.name) > 1) return [];
    const firings = memberTerms(flow, role.name, this.#membership).flatMap((me) =>
      role.timers.map(({ name }) => this.#later({ role, me, conditions: [] }, [atom(name, [])])),
    );
    const sent = firings.flatMap((firing) => evaluateTick(flow, firing).sent);
    return sent.filter((message) => {
      const { relation, args } = message.fact;
      const isGround = args.flatMap(variablesOf).length === 0;
      return this.#isRepeated(role, message) && flow.at(role, relation).role === role && isGround;
    });
  });

  /** Returns the messages that are certain to arrive because of a tick, even if others are lost. */
  #arriving(tick: Tick, { facts, next, sent }: TickResult): readonly Message[] {
    const { role } = tick;
    const streamOf = ({ relation }: Atom): Stream => this.#flow.at(role, relation);
    const sentLater = (present: readonly Atom[]): readonly Message[] =>
      evaluateTick(this.#flow, this.#later(tick, present)).sent;
    const stateNow = this.#persisted(role, facts);
    const stateNext = this.#persisted(role, [...facts, ...next]);

    const once = [...sent];
    for (const fact of [...facts, ...next]) {
      const flush = flushOf(this.#flow, streamOf(fact), fact.args);
      // The flush may come in this very tick, which does not have the facts of the next one yet.
      const state = next.includes(fact) ? stateNext : stateNow;
      if (flush !== null) once.push(...sentLater([fact, flush, ...state]));
    }
    if (next.length > 0) once.push(...sentLater([...stateNow, ...next]));
    const reliable = once.filter(({ fact }) => streamOf(fact).channel?.flags.lossy === false);

    const timers = role.timers.map(({ name }) => atom(name, []));
    const pulls = this.#pulls(role).filter(({ to }) => sameTerm(to, tick.me));
    const recurring = [...timers, ...pulls.map(({ fact }) => fact)];
    const responses = recurring.flatMap((event) => sentLater([event, ...stateNext]));
    return [...reliable, ...responses.filter((message) => this.#isRepeated(role, message))];
  }
}

function withoutMerges(term: Expression): Expression {
  return replaced(term, (sub) =>
    sub.kind === 'call' && sub.function.startsWith('#merged')
      ? withoutMerges(at(sub.args, 0))
      : undefined,
  );
}
