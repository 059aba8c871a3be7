/**
 * Shows that all members of a role end up with the same facts in a persisted relation. Each clause
 * must either copy a fact that some member already has, or derive one that is certain to reach every
 * member. The second is shown by following one arbitrary fact through symbolic ticks, so it covers
 * gossip of states, deltas and operations, with or without relays and buffers.
 */

import { at } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { atom } from '../../ir/build.ts';
import type { Atom } from '../../ir/clause.ts';
import { type Expression, variablesOf } from '../../ir/expression.ts';
import { printAtom } from '../../ir/print/clause.ts';
import type { Role } from '../../ir/program.ts';
import { membersOf } from '../../ir/size.ts';
import { isAggregating } from '../clause-shape.ts';
import { flushOf } from './batching.ts';
import {
  type Dataflow,
  headColumns,
  isLatticeColumn,
  type Producer,
  positiveAtoms,
  type Stream,
} from './dataflow.ts';
import { mergeGrowth } from './growth.ts';
import {
  evaluateTick,
  lowerBound,
  type Message,
  memberTerms,
  merged,
  type Tick,
  type TickResult,
} from './symbolic-tick.ts';
import { hasSubterm, type Premises, replaced, sameTerm, termKey, Unknowns } from './terms.ts';

export interface Replication {
  /** The clauses that only copy facts between members. */
  readonly copies: readonly Producer[];
  /** The clauses with a fact that may not reach every member. */
  readonly gaps: readonly Producer[];
}

/** Limits on the clauses between a fact and its origin, and on the ticks that spread it. */
const depthMax = 4;
const ticksMax = 64;

/** Topologies that depend on ordinals, such as rings, are followed up to this many members. */
const concreteMembersMax = 16;

const cacheOf = memoized((flow: Dataflow) =>
  memoized((state: Stream): Replication => {
    const { producers } = state;
    const copies = producers.filter((each) => new Spread(flow, state, true).isCopy(each));
    const isSmall = flow.program.roles.every(
      ({ name }) => membersOf(flow.program, name) <= concreteMembersMax,
    );
    const spreads = (each: Producer): boolean =>
      (isSmall ? [true, false] : [true]).some((isGeneric) =>
        new Spread(flow, state, isGeneric).isShared(each),
      );
    return { copies, gaps: producers.filter((each) => !copies.includes(each) && !spreads(each)) };
  }),
);

export function replicationOf(flow: Dataflow, state: Stream): Replication {
  return cacheOf(flow)(state);
}

/** A tick in which some premises hold, and the fact of the state that may result from it. */
interface Origin {
  readonly tick: Tick;
  readonly goal: readonly Expression[];
}

class Spread {
  readonly #flow: Dataflow;
  readonly #state: Stream;
  readonly #isGeneric: boolean;
  readonly #unknowns = new Unknowns();

  constructor(flow: Dataflow, state: Stream, isGeneric: boolean) {
    this.#flow = flow;
    this.#state = state;
    this.#isGeneric = isGeneric;
  }

  isCopy(producer: Producer): boolean {
    return this.#allOrigins(
      producer,
      (head) => head,
      (origin) => this.#isHeld(origin),
      0,
    );
  }

  isShared(producer: Producer): boolean {
    const test = (origin: Origin): boolean => this.#isHeld(origin) || this.#reachesAll(origin);
    return this.#allOrigins(producer, (head) => head, test, 0);
  }

  /** Checks that the tick of a clause passes the test, or else every tick that can lead to it. */
  #allOrigins(
    { role, clause }: Producer,
    goalOf: (head: readonly Expression[]) => readonly Expression[],
    test: (origin: Origin) => boolean,
    depth: number,
  ): boolean {
    if (depth > depthMax || isAggregating(clause)) return false;
    const members = memberTerms(this.#flow, role.name, this.#isGeneric);
    return members.slice(0, this.#isGeneric ? 1 : undefined).every((me) => {
      const instance = this.#unknowns.instance(clause.body, me);
      const goal = goalOf(headColumns(clause).map(instance.term));
      if (test({ tick: this.#tick(role, me, instance), goal })) return true;
      // One generic member stands for all only as long as the fact does not name it.
      if (this.#isGeneric && goal.some((each) => hasSubterm(each, (sub) => sameTerm(sub, me))))
        return false;
      return instance.present.some((fact) => {
        const source = this.#flow.at(role, fact.relation);
        const before = (head: readonly Expression[]): readonly Expression[] =>
          goal.map((each) =>
            replaced(each, (sub) =>
              sub.kind === 'variable'
                ? head[fact.args.findIndex((arg) => sameTerm(arg, sub))]
                : undefined,
            ),
          );
        return (
          this.#passesOn(source, fact, goal) &&
          source.producers.every((each) => this.#allOrigins(each, before, test, depth + 1))
        );
      });
    });
  }

  /** Checks that the goal is the merge of what each derivation of `fact` contributes to it. */
  #passesOn(source: Stream, fact: Atom, goal: readonly Expression[]): boolean {
    if (source === this.#state || source.producers.length === 0 || source.initial.length > 0)
      return false;
    const own = fact.args.flatMap(variablesOf);
    return goal.every(
      (term, to) =>
        variablesOf(term).every((name) => own.includes(name)) &&
        fact.args.every((arg, from) => {
          if (!isLatticeColumn(source, from) || !hasSubterm(term, (sub) => sameTerm(sub, arg)))
            return true;
          return (
            sameTerm(term, arg) &&
            mergeGrowth(source.columns[from]?.type) === mergeGrowth(this.#state.columns[to]?.type)
          );
        }),
    );
  }

  #tick(role: Role, me: Expression, premises: Premises): Tick {
    return { ...premises, role, me, id: this.#unknowns.fresh(), isGeneric: this.#isGeneric };
  }

  #isHeld({ tick, goal }: Origin, facts: readonly Atom[] = tick.present): boolean {
    const state = this.#state;
    const includes = ({ relation, args }: Atom): boolean =>
      relation === state.name &&
      args.every((arg, column) => sameTerm(lowerBound(state, column, arg), goal[column]));
    return tick.role === state.role && facts.some(includes);
  }

  #reachesAll({ tick: first, goal }: Origin): boolean {
    const missing = new Set(
      memberTerms(this.#flow, this.#state.role.name, this.#isGeneric).map(termKey),
    );
    const [ticks, seen] = [[first], new Set<string>()];
    for (let index = 0; index < Math.min(ticks.length, ticksMax); index++) {
      const tick = at(ticks, index);
      const result = evaluateTick(this.#flow, tick);
      if (this.#isHeld({ tick, goal }, [...result.facts, ...result.next]))
        missing.delete(termKey(tick.me));
      if (missing.size === 0) return true;
      for (const { to, fact } of this.#arriving(tick, result)) {
        const { role } = this.#flow.at(tick.role, fact.relation);
        // Messages that differ only in when their values were merged lead to the same conclusions.
        const key = `${termKey(to)} ${printAtom(atom(fact.relation, fact.args.map(withoutMerges)))}`;
        if (role.external || seen.has(key)) continue;
        seen.add(key);
        ticks.push(
          this.#tick(role, to, { present: [fact], absent: [], conditions: first.conditions }),
        );
      }
    }
    return false;
  }

  /** Returns the messages that are certain to arrive because of a tick, even if others are lost. */
  #arriving(tick: Tick, { facts, next, sent }: TickResult): readonly Message[] {
    const { role, me, conditions } = tick;
    const streamOf = ({ relation }: Atom): Stream => this.#flow.at(role, relation);
    const kept = (all: readonly Atom[]) => all.filter((fact) => streamOf(fact).isPersisted);
    const later = (present: readonly Atom[]): readonly Message[] => {
      const empty = this.#tick(role, me, { present: [], absent: [], conditions });
      const seen = present.map((fact) => merged(streamOf(fact), fact.args, empty.id));
      return evaluateTick(this.#flow, { ...empty, present: seen }).sent;
    };
    const state = kept([...facts, ...next]);
    const flushed = [...facts, ...next].flatMap((fact) => {
      const flush = flushOf(this.#flow, streamOf(fact), fact.args);
      // The flush may come in this very tick, which does not have the facts of the next one yet.
      return flush === null
        ? []
        : later([fact, flush, ...(next.includes(fact) ? state : kept(facts))]);
    });
    const once = [
      ...sent,
      ...flushed,
      ...(next.length > 0 ? later([...kept(facts), ...next]) : []),
    ];
    const repeated = role.timers
      .flatMap(({ name }) => later([atom(name, []), ...state]))
      .filter(({ clause }) => positiveAtoms(clause).some((each) => streamOf(each).isEvent));
    return [
      ...once.filter(({ fact }) => streamOf(fact).channel?.flags.lossy === false),
      ...repeated,
    ];
  }
}

function withoutMerges(term: Expression): Expression {
  return replaced(term, (sub) =>
    sub.kind === 'call' && sub.function.startsWith('#merged')
      ? withoutMerges(at(sub.args, 0))
      : undefined,
  );
}
