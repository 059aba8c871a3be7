/**
 * Lists the causes of a failure: the events in the derivations of its facts, and the crashes and
 * lost messages that have kept other facts from them. That is a backward slice of the run (ADR 42).
 */

import { at, defined } from '../../base/assert.ts';
import { by, inOrder, sortedBy } from '../../base/order.ts';
import { equalValues, type Fact } from '../exec/value.ts';
import type { LoggedMessage } from '../sim/input-log.ts';
import { type BodyFact, printBodyFact } from '../sim/invariant-monitor.ts';
import type { Cause, Witness } from '../sim/witness.ts';
import { wantedInputs } from './contributions.ts';
import { isObstacle, type LazyStep } from './explanation.ts';
import type { Row } from './pattern.ts';
import type { ReplayedNode } from './replay.ts';
import { only } from './timeline.ts';
import type { Derivations } from './why.ts';
import { fateOf, whyNot } from './why-not.ts';

/** The search ends at this distance. No screen has room for what lies beyond. */
const distanceMax = 12;
/** What a detour into the handling of other commands adds to the distance. A message adds 1. */
const detour = 5;
/** The most lost facts that are named for a crash. */
const lostFactsMax = 2;

/** The order of the causes in one tick. */
const kinds = ['crash', 'input', 'lost', 'derive', 'send', 'missing'];

interface Visit {
  readonly step: LazyStep;
  /** The clause that read the step's fact, and the nearest cause that follows from it. */
  readonly reader?: string | undefined;
  readonly effect?: Draft | undefined;
}

interface Draft extends Cause {
  readonly tick: number;
  readonly clauses: string[];
  readonly to: string[];
  distance: number;
}

export class Slice {
  readonly #why: Derivations;
  readonly #witness: Witness;
  readonly #isAdded: (clause: string) => boolean;
  readonly #causes = new Map<string, Draft>();
  /** Each fact in a derivation, as `node fact`, and each process's last tick in one. */
  readonly #used = new Set<string>();
  readonly #lastTicks = new Map<ReplayedNode, number>();

  constructor(why: Derivations, witness: Witness, isAdded: (clause: string) => boolean) {
    this.#why = why;
    this.#witness = witness;
    this.#isAdded = isAdded;
  }

  /** Returns the causes so far, in causal order. */
  causes(): readonly Cause[] {
    for (const [node, tick] of this.#lastTicks) this.#addFaults(node, tick);
    const order = inOrder<Draft>(
      by((each) => each.at),
      by((each) => each.node),
      by((each) => each.tick),
      by((each) => kinds.indexOf(each.kind)),
      by((each) => -each.distance),
    );
    return [...this.#causes.values()].sort(order).map(({ tick: _tick, ...cause }) => cause);
  }

  /** Adds the derivation of a fact, nearest steps first (Dijkstra's algorithm with buckets). */
  addFact(fact: BodyFact): void {
    const root = this.#derive(fact);
    if (root === undefined) return;
    const buckets = Array.from({ length: distanceMax + 1 }, (): Visit[] => []);
    buckets[0]?.push({ step: root });
    const seen = new Set<LazyStep>();
    for (const [distance, bucket] of buckets.entries()) {
      for (const visit of bucket) {
        const { step } = visit;
        if (seen.has(step)) continue;
        seen.add(step);
        const premises = step.premises?.() ?? [];
        const effect = this.#visit(visit, premises, distance) ?? visit.effect;
        // What a template hands to the user's clauses is an input of theirs.
        if (effect?.kind === 'input') continue;
        const reader = step.clause ?? visit.reader;
        for (const [premise, cost] of this.#costs(step, premises))
          buckets[distance + cost]?.push({ step: premise, reader, effect });
      }
    }
  }

  /** Adds the obstacles on the likeliest path to a fact that never held. */
  addMissing(fact: BodyFact): void {
    if (this.#derive(fact) !== undefined) return;
    const nodes = this.#holders(fact).map(({ name }) => name);
    const isChannel = this.#why.run.topology.channels.has(fact.relation);
    const targets = [{ name: fact.relation, row: fact.args, nodes, isChannel, isEverywhere: false }];
    const path = [whyNot(this.#why, { text: printBodyFact(fact), targets }, this.#isAdded)];
    for (const step of path) path.push(...(step.premises?.() ?? []).slice(0, 1).filter(isObstacle));
    for (const [index, { kind, fact, note, node = '', clause }] of path.entries()) {
      const isLast = index === path.length - 1;
      if (!isLast && (clause === undefined || this.#isAdded(clause))) continue;
      const text = note === undefined || kind === 'missing' ? fact : `${fact}: ${note}`;
      // An obstacle has no one time. Each comes before the one that it explains.
      const place = { node, atMs: this.#witness.at / 1000, ...(clause && { clause }) };
      this.#add('missing', text, { ...place, atMs: place.atMs + (path.length - index) }, 0);
    }
  }

  /** Returns the processes that may hold a fact, or receive it. */
  #holders({ relation, at: member }: BodyFact): readonly ReplayedNode[] {
    const { run } = this.#why;
    const candidates = run.topology.nodes.filter((each) => (member ?? each.member) === each.member);
    return candidates.map(({ name }) => run.node(name)).filter((node) => slotOf(node, relation) >= 0);
  }

  /** An invariant over the whole run is broken by the first occurrence, any other by the last. */
  #derive(fact: BodyFact): LazyStep | undefined {
    const { run } = this.#why;
    const { program, violation, at: end } = this.#witness;
    const scope = program.invariants.find(({ name }) => name === violation?.invariant)?.scope;
    const isLast = scope === 'now' || scope === 'eventually';
    const messages = run
      .messages(fact.relation, fact.args)
      .filter(({ origin }) => fact.at === null || (origin?.destination ?? fact.at) === fact.at);
    const steps = messages.slice(0, 1).map(this.#why.sent);
    for (const node of messages.length > 0 ? [] : this.#holders(fact)) {
      const slot = slotOf(node, fact.relation);
      const last = node.log.ticks.findLastIndex((tick) => tick.at <= end);
      for (const { fact: held, ticks } of node.find(slot, fact.args, [{ from: 0, to: last }])) {
        const latest = Math.min(last, ticks.findLast(({ from }) => from <= last)?.to ?? 0);
        steps.push(this.#why.held(node, slot, held, isLast ? latest : at(ticks, 0).from));
      }
    }
    return sortedBy(steps, ({ atMs = 0 }) => (isLast ? -atMs : atMs))[0];
  }

  /** Returns the premises of a step, each with its distance from that step. */
  #costs(step: LazyStep, premises: readonly LazyStep[]): readonly [LazyStep, number][] {
    const isUpdate = step.kind === 'next' && premises.some((e) => e.relation === step.relation);
    const counts = new Map<string | undefined, number>();
    return sortedBy(premises, ({ values = [] }) => -this.#shared(values)).map((premise) => {
      const count = (counts.get(premise.relation) ?? 0) + 1;
      counts.set(premise.relation, count);
      // A counter depends on all earlier commands, and so may a large aggregate.
      const isAside = isUpdate ? premise.relation !== step.relation : count > 3;
      return [premise, Number(step.kind === 'received') + (isAside ? detour : 0)];
    });
  }

  /** Returns the greatest share of a failing fact's values that occur in `values`, from 0 to 1. */
  #shared(values: Fact): number {
    const parts = [...values];
    for (const part of parts) if (Array.isArray(part)) parts.push(...part);
    const shares = this.#witness.facts.map(({ args }) => {
      const known = args.filter((arg) => arg !== null);
      const found = known.filter((arg) => parts.some((part) => equalValues(part, arg)));
      return found.length / Math.max(1, known.length);
    });
    return Math.max(0, ...shares);
  }

  /** Returns the cause that a step is, if a reader should see it. */
  #visit(visit: Visit, premises: readonly LazyStep[], distance: number): Draft | undefined {
    const { step, reader, effect } = visit;
    const { kind, fact, clause, note } = step;
    const isOwn = (id: string | undefined): boolean => id !== undefined && !this.#isAdded(id);
    const add = (as: Cause['kind'], text: string) => this.#add(as, text, step, distance);
    if (kind === 'request') return add('input', fact.replace(/@[^(]*/, ''));
    if (step.node === undefined || step.tick === undefined) return undefined;
    const node = this.#why.run.node(step.node);
    if (isOwn(clause ?? reader)) {
      this.#used.add(`${node.name} ${fact}`);
      this.#lastTicks.set(node, Math.max(step.tick, this.#lastTicks.get(node) ?? 0));
    }
    if (kind === 'absent' && isOwn(reader)) this.#addLoss(node, step, distance);
    if ((kind === 'timer' || kind === 'expired') && isOwn(reader)) {
      this.#add('input', `timer ${fact}`, { ...step, ...(reader && { clause: reader }) }, distance);
      return undefined;
    }
    if (clause === undefined) return undefined;
    if (!isOwn(clause)) return isOwn(reader) ? add('input', fact) : undefined;
    const counts = premises.filter((each) => note !== undefined && isCount(node, each));
    const absent = premises.filter((each) => each.kind === 'absent');
    const tests = [...counts.map((each) => each.fact), ...(note ? [note] : [])];
    if (kind !== 'send' && counts.length === 0 && isOwn(reader)) {
      // The clause that reads a message decides how the process reacts to it.
      const isReaction = effect?.at === step.atMs && premises.some((e) => e.kind === 'received');
      if (isReaction && !effect?.clauses.includes(clause)) effect?.clauses.push(clause);
      return undefined;
    }
    const reasons = [...tests, ...absent.map((each) => each.fact)];
    const because = reasons.length === 0 ? '' : `, as ${reasons.join(', ')}`;
    if (kind !== 'send') return add('derive', fact + because);
    const [, name, to = '', row] = defined(/^([^@]*)@([^(]*)(.*)$/s.exec(fact) ?? undefined, 'sent');
    const cause = add('send', `${name}${row}${because}`);
    if (!cause.to.includes(to)) cause.to.push(to);
    return cause;
  }

  /** Adds the last lost message from which a process might have derived a negated fact. */
  #addLoss(node: ReplayedNode, step: LazyStep, distance: number): void {
    const wanted = { ...defined(step.pattern, 'a negation has a pattern'), helps: () => true };
    const now = at(node.log.ticks, step.tick ?? 0).at;
    const lost = wantedInputs(node, wanted).flatMap(({ slot, row, helps }) =>
      this.#unread(node, node.nameOf(slot), row, now).filter(({ fact }) => helps(fact)),
    );
    const last = sortedBy(lost, (each) => each.at).at(-1);
    if (last !== undefined) this.#addUnread(last, `, so ${step.fact}`, distance + 1);
  }

  /** Returns the messages that were sent to a process before `now`, and of which it has no copy. */
  #unread(node: ReplayedNode, channel: string, row: Row, now: number) {
    const sent = this.#why.run.messages(channel, row).filter(({ to }) => to === node.name);
    const read = sent.filter(({ reads }) => reads.some((each) => each.at <= now));
    return sent.filter(
      ({ at, origin, fact, reads }) =>
        at < now &&
        reads.length === 0 &&
        origin !== null &&
        !this.#isAdded(origin.clause) &&
        !read.some((each) => equalValues(each.fact, fact)),
    );
  }

  #addUnread(message: LoggedMessage, effect: string, distance: number): void {
    const { channel, fact, from, to, loss, origin } = message;
    const fate = loss === null ? 'it has not arrived' : fateOf(message);
    const text = `${this.#why.run.printMessage(channel, fact, null)} from ${from}: ${fate}${effect}`;
    const place = { node: to, atMs: message.at / 1000 + 0.0005, clause: origin?.clause ?? '' };
    this.#add('lost', text, place, distance);
  }

  /** Adds what a process has lost up to a tick: messages about a failing fact, and its state. */
  #addFaults(node: ReplayedNode, last: number): void {
    for (const channel of node.layout.channels.keys()) {
      const lost = this.#unread(node, channel, [], at(node.log.ticks, last).at);
      for (const message of lost.filter(({ fact }) => this.#shared(fact) === 1))
        this.#addUnread(message, '', 3);
    }
    for (const { at: time, before } of node.log.crashes.filter((each) => each.before <= last)) {
      const lost = [...node.role.relations.keys()].flatMap((slot) => {
        const keepers = node.clausesOf(slot, 'next').filter(({ id }) => !this.#isAdded(id));
        return (keepers.length === 0 ? [] : node.find(slot, [], only(before - 1)))
          .filter(({ fact }) => node.find(slot, fact, only(before)).length === 0)
          .map(({ fact }) => {
            const text = node.print(slot, fact);
            const weight = Number(this.#used.has(`${node.name} ${text}`)) + this.#shared(fact);
            return { text, weight };
          });
      });
      const named = sortedBy(lost, ({ weight }) => -weight).slice(0, lostFactsMax);
      const more = lost.length > named.length ? ` and ${lost.length - named.length} more` : '';
      const text = named.map((each) => each.text).join(', ') + more;
      const distance = named.some(({ weight }) => weight >= 1) ? 0 : detour;
      this.#add('crash', text, { node: node.name, atMs: time / 1000, tick: before }, distance);
    }
  }

  #add(kind: Cause['kind'], text: string, place: Partial<LazyStep>, distance: number): Draft {
    const { node = '', tick = 0, atMs = 0, clause } = place;
    const key = `${node} ${atMs} ${text}`;
    const clauses = clause === undefined || this.#isAdded(clause) ? [] : [clause];
    const fresh = { kind, node, at: atMs, tick, text, to: [], clauses, distance };
    const cause = this.#causes.get(key) ?? fresh;
    cause.distance = Math.min(cause.distance, distance);
    this.#causes.set(key, cause);
    return cause;
  }
}

/** Returns the slot of a relation by the name that the user wrote, or -1. */
function slotOf(node: ReplayedNode, relation: string): number {
  const standIn = () => node.layout.names.findIndex((name) => node.writtenName(name) === relation);
  return node.layout.slotOf.get(relation) ?? standIn();
}

/** Whether a fact is the result of `count`. A condition on it is the test for a quorum. */
function isCount({ role }: ReplayedNode, { clause }: LazyStep): boolean {
  const args = role.clauses.find(({ id }) => id === clause)?.head.args ?? [];
  return args.some((arg) => arg.kind === 'aggregate' && arg.aggregate === 'count');
}
