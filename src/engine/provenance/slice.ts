/**
 * Lists the causes of a failure: the events in the derivations of its facts, and the crashes and
 * lost messages that have kept other facts from them. That is a backward slice of the run (ADR 42).
 */

import { at, defined } from '../../base/assert.ts';
import { by, inOrder, sortedBy } from '../../base/order.ts';
import type { AggregateName } from '../../language/ir/clause.ts';
import type { Fact } from '../exec/value.ts';
import type { Cause, FailedRun } from '../sim/failed-run.ts';
import type { LoggedMessage } from '../sim/input-log.ts';
import { type BodyFact, printBodyFact, type Violation } from '../sim/invariant-monitor.ts';
import { canReach, wantedInputs } from './contributions.ts';
import { isObstacle, type LazyStep, unreadKinds } from './explanation.ts';
import { firings } from './join.ts';
import type { Row } from './pattern.ts';
import type { ReplayedNode } from './replay.ts';
import { only, overlapping } from './timeline.ts';
import type { Derivations } from './why.ts';
import { fateOf, whyNot } from './why-not.ts';

/** The search ends at this distance. No screen has room for what lies beyond. */
const distanceMax = 12;
/** What a detour into the handling of other commands adds to the distance. A message adds 1. */
const detour = 4;
/** The most lost facts that are named for a crash. */
const lostFactsMax = 2;

/** The order of the causes in one tick. */
const kinds = ['crash', 'timer', 'input', 'derive', 'send', 'lost', 'missing'];

interface Visit {
  readonly step: LazyStep;
  /** The clause that read the step's fact, and the nearest cause that follows from it. */
  readonly reader?: string | undefined;
  readonly effect?: Draft | undefined;
}

interface Draft extends Cause {
  atMs: number;
  tick: number;
  distance: number;
  readonly clauses: string[];
  readonly to: string[];
}

export class Slice {
  readonly #why: Derivations;
  readonly #failedRun: FailedRun;
  readonly #isAdded: (clause: string) => boolean;
  readonly #causes = new Map<string, Draft>();
  /** The printed values of each failing fact. */
  #values: readonly (readonly string[])[] = [];
  /** The last tick of each process that is part of a derivation. */
  readonly #lastTicks = new Map<ReplayedNode, number>();

  constructor(why: Derivations, failedRun: FailedRun, isAdded: (clause: string) => boolean) {
    this.#why = why;
    this.#failedRun = failedRun;
    this.#isAdded = isAdded;
  }

  /** Returns, in causal order, why the `facts` held and why the `awaited` ones never did. */
  causesOf({ facts, awaited = [] }: Pick<Violation, 'facts' | 'awaited'>): readonly Cause[] {
    const roots = facts.flatMap((fact) => this.#derive(fact) ?? []);
    this.#values = roots.map(({ fact }) => valuesIn(fact));
    for (const root of roots) this.#addDerivation(root);
    for (const [node, tick] of this.#lastTicks) {
      this.#addOvertaken(node, tick);
      this.#addCrashes(node, tick);
    }
    for (const fact of awaited) if (this.#derive(fact) === undefined) this.#addMissing(fact);
    const order = inOrder<Draft>(
      by((each) => each.atMs),
      by((each) => each.tick),
      by((each) => kinds.indexOf(each.kind)),
    );
    // Within a tick, a cause was found after its effect.
    const drafts = [...this.#causes.values()].reverse().sort(order);
    return drafts.map(({ atMs: _atMs, tick: _tick, ...cause }) => cause);
  }

  /** Returns the processes that may hold a fact, or read it as a message. */
  #holders({ relation, at: member }: BodyFact): readonly ReplayedNode[] {
    const { run } = this.#why;
    const nodes = run.topology.nodes.filter((each) => member === null || member === each.member);
    return nodes.map(({ name }) => run.node(name)).filter((node) => slotOf(node, relation) >= 0);
  }

  /** An invariant over the whole run is broken by the first occurrence, any other by the last. */
  #derive(fact: BodyFact): LazyStep | undefined {
    const { program, violation, at: end } = this.#failedRun;
    const message = this.#why.run
      .messages(fact.relation, fact.args)
      .find(({ origin }) => fact.at === null || origin === null || origin.destination === fact.at);
    if (message !== undefined) return this.#why.sent(message);
    const scope = program.invariants.find(({ name }) => name === violation?.invariant)?.scope;
    const isLast = scope === 'now' || scope === 'eventually';
    const steps = this.#holders(fact).flatMap((node) => {
      const slot = slotOf(node, fact.relation);
      const last = node.log.ticks.findLastIndex((tick) => tick.at <= end);
      return node.find(slot, fact.args, [{ from: 0, to: last }]).map(({ fact: held, ticks }) => {
        const latest = Math.min(last, ticks.findLast(({ from }) => from <= last)?.to ?? 0);
        return this.#why.held(node, slot, held, isLast ? latest : at(ticks, 0).from);
      });
    });
    return sortedBy(steps, ({ atMs = 0 }) => (isLast ? -atMs : atMs))[0];
  }

  /** Visits the nearest steps first (Dijkstra's algorithm with a bucket queue). */
  #addDerivation(root: LazyStep): void {
    const buckets = Array.from({ length: distanceMax + 1 }, (): Visit[] => []);
    at(buckets, 0).push({ step: root });
    const seen = new Set<LazyStep>();
    const firstReceipts = new Map<string, string>();
    const costOf = (step: LazyStep, premise: LazyStep, premises: readonly LazyStep[]): number => {
      const head = valuesIn(step.fact);
      // A counter depends on all earlier commands.
      const isUpdate = step.kind === 'next' && premises.some((e) => e.relation === step.relation);
      if (isUpdate) return premise.relation === step.relation ? 0 : detour;
      // A premise that gives the head no data, while another does, only permits the step.
      const feeds = ({ fact }: LazyStep) => valuesIn(fact).some((e) => head.includes(e));
      const isGuard = valuesIn(premise.fact).length > 0 && !feeds(premise) && premises.some(feeds);
      if (step.kind !== 'received') return isGuard ? 2 : 0;
      // Further messages of a sender on a channel tend to concern other commands.
      const link = `${premise.node} ${step.relation}`;
      if (!firstReceipts.has(link)) firstReceipts.set(link, step.fact);
      return firstReceipts.get(link) === step.fact || this.#share(step.fact) === 1 ? 1 : detour;
    };
    for (const [distance, bucket] of buckets.entries()) {
      for (const visit of bucket) {
        const { step } = visit;
        if (seen.has(step)) continue;
        seen.add(step);
        const premises = sortedBy(step.premises?.() ?? [], ({ fact }) => -this.#share(fact));
        const effect = this.#visit(visit, premises, distance) ?? visit.effect;
        // What lies behind an input of the user's clauses is the work of templates.
        if (effect?.kind === 'input') continue;
        const reader = step.clause ?? visit.reader;
        for (const premise of premises) {
          const next = distance + costOf(step, premise, premises);
          buckets[next]?.push({ step: premise, reader, effect });
        }
      }
    }
  }

  /** Returns the greatest share of a failing fact's values that another fact has, from 0 to 1. */
  #share(fact: string): number {
    const own = valuesIn(fact);
    const shared = (values: readonly string[]) => values.filter((each) => own.includes(each));
    return Math.max(0, ...this.#values.map((each) => shared(each).length / (each.length || 1)));
  }

  /** Adds a step if a reader should see it. Returns it if its premises are to be added to it. */
  #visit(visit: Visit, premises: readonly LazyStep[], distance: number): Draft | undefined {
    const { step, reader, effect } = visit;
    const { kind, fact, clause } = step;
    const isOwn = (id: string | undefined): boolean => id !== undefined && !this.#isAdded(id);
    // A step without a reader is a failing fact itself.
    if (kind === 'request' && (reader === undefined || isOwn(reader)))
      return this.#addMessage(step, '', distance);
    if (step.node === undefined || step.tick === undefined) return undefined;
    if (!isOwn(clause) && !isOwn(reader)) return undefined;
    const node = this.#why.run.node(step.node);
    this.#lastTicks.set(node, Math.max(step.tick, this.#lastTicks.get(node) ?? 0));
    if (kind === 'absent') this.#addLoss(node, step, distance);
    if (kind === 'timer' || kind === 'expired')
      this.#add('timer', fact, { ...step, clause: reader ?? '' }, distance + 1);
    if (clause === undefined) return undefined;
    if (!isOwn(clause)) return this.#add('input', fact, step, distance + 1);
    const tests = (step.note ?? '').split(/, (?![^(]*\))/).filter((e) => !/^$|\bme\b/.test(e));
    // A condition on a count is the test for a quorum.
    const counts = premises.filter((each) => tests.length > 0 && aggregates(node, each, ['count']));
    const negations = premises.filter((each) => tests.length === 0 && each.kind === 'absent');
    const reasons = [...[...counts, ...negations].map((each) => each.fact), ...tests];
    const because = reasons.length === 0 ? '' : `, as ${reasons.join(', ')}`;
    if (kind === 'send') return this.#addMessage(step, because, distance);
    if (counts.length > 0 || this.#isChoice(node, step) || !isOwn(reader)) {
      // A quorum is evaluated again in every tick, but only its first tick is news.
      const held = node.timelines[slotOf(node, step.relation ?? '')]?.ticksOf(step.values ?? []);
      const [since] = overlapping(held ?? [], { from: step.tick, to: step.tick + 1 });
      const key = `${node.name} ${since?.from} ${fact}`;
      return this.#add('derive', fact + because, step, distance - 1, key);
    }
    // The clause that reads a message decides how the process reacts to it.
    const isReaction = effect?.atMs === step.atMs && premises.some((e) => e.kind === 'received');
    if (isReaction && !effect?.clauses.includes(clause)) effect?.clauses.push(clause);
    return undefined;
  }

  /** Checks whether a choice among facts, such as the greatest ballot, gave a failing fact's values. */
  #isChoice(node: ReplayedNode, step: LazyStep): boolean {
    return aggregates(node, step, ['min', 'max', 'choose']) && this.#share(step.fact) === 1;
  }

  /** The messages of a broadcast are one cause. */
  #addMessage(step: LazyStep, because: string, distance: number): Draft {
    const [fact, to] = splitAddress(step.fact);
    const cause = this.#add('send', fact + because, step, distance);
    if (!cause.to.includes(to)) cause.to.push(to);
    return cause;
  }

  /** Adds the last lost message from which a process might have derived a negated fact. */
  #addLoss(node: ReplayedNode, step: LazyStep, distance: number): void {
    const wanted = { ...defined(step.pattern, 'a negation has a pattern'), helps: () => true };
    const latest = wantedInputs(node, wanted).flatMap(({ slot, row, helps }) =>
      this.#sentTo(node, node.nameOf(slot), row, step.tick ?? 0).filter(({ fact }) => helps(fact)),
    );
    // If a later message was read and the negation still held, an earlier one would not have helped.
    const last = sortedBy(latest, (each) => each.at).at(-1);
    if (last?.reads.length === 0) this.#addUnread(last, `, and ${step.fact} holds`, distance + 2);
  }

  /** Returns the matching messages that the user's clauses sent to a process before its tick. */
  #sentTo(node: ReplayedNode, channel: string, row: Row, tick: number): readonly LoggedMessage[] {
    const now = at(node.log.ticks, tick).at;
    return this.#why.run
      .messages(channel, row)
      .filter((each) => each.to === node.name && each.at < now)
      .filter(({ origin }) => origin !== null && !this.#isAdded(origin.clause));
  }

  #addUnread(message: LoggedMessage, effect: string, distance: number): void {
    const { channel, fact, from, to, loss, origin } = message;
    const fate = loss === null ? 'it is delayed' : fateOf(message);
    const text = `${this.#why.run.printMessage(channel, fact, null)} from ${from}: ${fate}`;
    const place = { node: to, atMs: message.at / 1000, ...origin };
    this.#add('lost', text + effect, place, distance, `${to} ${text}`);
  }

  /** Adds the messages with all values of a failing fact without which a process went ahead. */
  #addOvertaken(node: ReplayedNode, last: number): void {
    const causes = [...this.#causes.values()];
    const actions = causes.filter((each) => each.node === node.name && each.kind !== 'lost');
    for (const channel of node.layout.channels.keys()) {
      for (const message of this.#sentTo(node, channel, [], last)) {
        const fact = this.#why.run.printMessage(channel, message.fact, null);
        // The receivers of a cause already show who lacks that message.
        if (this.#share(fact) < 1 || causes.some(({ text }) => text.startsWith(fact))) continue;
        const readMs = (message.reads[0]?.at ?? Infinity) / 1000;
        if (actions.some(({ atMs }) => message.at / 1000 < atMs && atMs < readMs))
          this.#addUnread(message, '', 2);
      }
    }
  }

  /** Adds the crashes of a process up to a tick, with the facts that they have erased. */
  #addCrashes(node: ReplayedNode, last: number): void {
    for (const { at: atUs, before } of node.log.crashes.filter((each) => each.before <= last)) {
      const lost = erasedFacts(node, before, this.#isAdded);
      const named = sortedBy(lost, (fact) => -this.#share(fact)).slice(0, lostFactsMax);
      const more = lost.length > named.length ? ` and ${lost.length - named.length} more` : '';
      const distance = named.some((fact) => this.#share(fact) === 1) ? 1 : detour;
      const place = { node: node.name, atMs: atUs / 1000, tick: before };
      if (lost.length > 0) this.#add('crash', named.join(', ') + more, place, distance);
    }
  }

  /** Adds the obstacles on the likeliest path to a fact that never held. */
  #addMissing(fact: BodyFact): void {
    const nodes = this.#holders(fact).map(({ name }) => name);
    if (nodes.length === 0) return;
    const isChannel = this.#why.run.topology.channels.has(fact.relation);
    const targets = [
      { name: fact.relation, row: fact.args, nodes, isChannel, isEverywhere: false },
    ];
    const path = [whyNot(this.#why, { text: printBodyFact(fact), targets }, this.#isAdded)];
    for (const step of path) path.push(...(step.premises?.() ?? []).slice(0, 1).filter(isObstacle));
    for (const step of path) {
      if (step !== path.at(-1) && (step.clause === undefined || this.#isAdded(step.clause)))
        continue;
      const [fact, to] = splitAddress(step.fact);
      // Causes show no times, and a run of the model checker has none.
      const note = step.note?.replace(/ at [\d.]+ ms/g, '');
      const text = note === undefined ? fact : `${fact}: ${note}`;
      // Obstacles have no common clock, so they come last, each before the one that it explains.
      const place = { ...step, ...(to !== '' && { node: to }), atMs: Number.MAX_VALUE, tick: 0 };
      this.#add(unreadKinds.includes(step.kind) ? 'lost' : 'missing', text, place, 0);
    }
  }

  /** Causes with one key are merged into the earliest of them. */
  #add(
    kind: Cause['kind'],
    text: string,
    { node = '', tick = 0, atMs = 0, clause }: Partial<LazyStep>,
    distance: number,
    key = `${node} ${atMs} ${text}`,
  ): Draft {
    const clauses = clause === undefined || this.#isAdded(clause) ? [] : [clause];
    const fresh: Draft = { kind, node, text, to: [], clauses, distance, atMs, tick };
    const cause = this.#causes.get(key) ?? fresh;
    if (atMs < cause.atMs) Object.assign(cause, { text, atMs, tick });
    cause.distance = Math.min(cause.distance, distance);
    this.#causes.set(key, cause);
    return cause;
  }
}

/** Prints what the user's `:+` clauses have derived for a tick after a crash, and it lacks. */
function erasedFacts(node: ReplayedNode, tick: number, isAdded: (clause: string) => boolean) {
  const erased = [...node.role.relations.keys()].flatMap((slot) => {
    const isKept = (fact: Fact): boolean =>
      node
        .find(slot, node.keyOf(slot, fact), only(tick))
        .some((held) => canReach(node, slot, held.fact, [fact]));
    const clauses = node.clausesOf(slot, 'next').filter(({ id }) => !isAdded(id));
    const fired = clauses.flatMap((clause) => firings(node, clause, [], tick - 1));
    return fired.filter(({ fact }) => !isKept(fact)).map(({ fact }) => node.print(slot, fact));
  });
  return [...new Set(erased)];
}

/** Returns the values in a printed fact. Unlike in its columns, `acceptor:0` differs from 0. */
function valuesIn(fact: string): readonly string[] {
  return fact.slice(fact.indexOf('(')).match(/"[^"]*"|[\w:.-]+/g) ?? [];
}

/** Splits `vote@leader(1)` into `vote(1)` and `leader`. */
function splitAddress(message: string): readonly [fact: string, to: string] {
  const [address = '', to = ''] = /(?<=^\w+)@([^(]*)/.exec(message) ?? [];
  return [message.replace(address, ''), to];
}

/** Returns the slot of a relation by the name that the user wrote, or -1. */
function slotOf(node: ReplayedNode, relation: string): number {
  const standIn = () => node.layout.names.findIndex((name) => node.writtenName(name) === relation);
  return node.layout.slotOf.get(relation) ?? standIn();
}

/** Whether a fact is the result of one of these aggregates. */
function aggregates({ role }: ReplayedNode, { clause }: LazyStep, names: readonly AggregateName[]) {
  const args = role.clauses.find(({ id }) => id === clause)?.head.args ?? [];
  return args.some((arg) => arg.kind === 'aggregate' && names.includes(arg.aggregate));
}
