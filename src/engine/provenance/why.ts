/**
 * Reconstructs derivations from a replayed run. A derivation is well-founded: each premise is from
 * an earlier tick, from a lower stratum, or from an earlier round of its recursion (as in Zhao,
 * Subotić and Scholz, "Debugging Large-scale Datalog", TOPLAS 2020).
 */

import { at, defined } from '../../base/assert.ts';
import { sum } from '../../base/collections.ts';
import { stronglyConnected } from '../../base/graph.ts';
import { memoized } from '../../base/memoized.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Merging } from '../exec/fact-set.ts';
import { equalValues, type Fact, keyOfFact } from '../exec/value.ts';
import type { LoggedMessage } from '../sim/input-log.ts';
import type { LazyStep } from './explanation.ts';
import { type Firing, firings, type Match, type Overlay, printBound } from './join.ts';
import { matches, type Row } from './pattern.ts';
import type { ReplayedNode, ReplayedRun } from './replay.ts';
import { only, overlapping, Timeline } from './timeline.ts';

type Derivation = LazyStep & { readonly values: Fact };

export class Derivations {
  readonly run: ReplayedRun;
  readonly #of = memoized((node: ReplayedNode) => new NodeDerivations(node, this));

  constructor(run: ReplayedRun) {
    this.run = run;
  }

  /** Derives a fact that a slot held in a tick. */
  held(node: ReplayedNode, slot: number, fact: Fact, tick: number): Derivation {
    return this.#of(node).held(slot, fact, tick);
  }

  /** Derives the receipt of a message's copy, which is a position in its `reads`. */
  received(message: LoggedMessage, copy: number): Derivation {
    const { channel, fact, to, reads } = message;
    const { at: atUs, ...tick } = at(reads, copy);
    return {
      kind: 'received',
      fact: this.run.printMessage(channel, fact, null),
      relation: channel,
      values: fact,
      node: to,
      ...tick,
      atMs: atUs / 1000,
      ...(copy > 0 && { note: 'a duplicate' }),
      premises: () => [this.sent(message)],
    };
  }

  readonly sent: (message: LoggedMessage) => Derivation = memoized(
    (message: LoggedMessage): Derivation => {
      const { channel, fact, from, to, origin } = message;
      const common = {
        fact: this.run.printMessage(channel, fact, to),
        relation: channel,
        values: fact,
      };
      if (origin === null)
        return { kind: 'request', ...common, node: from, atMs: message.at / 1000 };
      const node = this.run.node(from);
      const clause = node.role.clauses.find(({ id }) => id === origin.clause);
      const head = [origin.destination, ...fact];
      const firing = at(firings(node, defined(clause, 'a clause'), head, origin.tick), 0);
      return { ...this.#of(node).fired(firing, origin.tick), ...common };
    },
  );
}

class NodeDerivations {
  readonly #node: ReplayedNode;
  readonly #all: Derivations;
  /** For each recursive slot, the slots of its strongly connected component. */
  readonly #components: ReadonlyMap<number, readonly number[]>;
  readonly #known = new Map<string, Derivation>();
  /** By slot and fact: the ranges of ticks through which it is known to have been carried. */
  readonly #carriedThrough = new Map<string, { from: number; to: number }[]>();

  constructor(node: ReplayedNode, all: Derivations) {
    this.#node = node;
    this.#all = all;
    const reads = (slot: number): readonly number[] => {
      const literals = node.clausesOf(slot, 'now').flatMap(({ body }) => body);
      return literals.filter((each) => each.kind === 'atom').map((each) => node.slotOf(each));
    };
    const components = stronglyConnected([...node.role.relations.keys()], reads);
    const cycles = components.filter(({ cyclic }) => cyclic);
    this.#components = new Map(cycles.flatMap(({ nodes }) => nodes.map((slot) => [slot, nodes])));
  }

  held(slot: number, fact: Fact, tick: number): Derivation {
    const key = keyOfFact([slot, tick, fact]);
    const step = this.#known.get(key) ?? this.#derive(slot, fact, tick);
    this.#known.set(key, step);
    return step;
  }

  /** Describes a firing, apart from its head. */
  fired({ clause, fact, solutions }: Firing, tick: number): Omit<LazyStep, 'fact'> {
    const node = this.#node;
    // The other solutions are those of `default .. over`.
    const ofBody = solutions.filter(({ matched }) =>
      matched.every(({ literal }) => clause.body.includes(literal)),
    );
    const premises = (): readonly LazyStep[] => {
      const positive = solutions.flatMap(({ matched }) =>
        matched.map((each) => this.held(each.slot, each.fact, tick)),
      );
      const negations = clause.body.filter((literal) => literal.kind === 'negated');
      const absent = new Map<string, LazyStep>();
      for (const { bindings } of ofBody) {
        for (const literal of negations) {
          const row = node.unifier.rowOf(literal.atom.args, bindings);
          const slot = node.slotOf(literal);
          const text = `!${node.print(slot, row)}`;
          absent.set(text, {
            kind: 'absent',
            fact: text,
            ...node.at(tick),
            pattern: { slot, row },
          });
        }
      }
      return [...byRelevance(positive, fact), ...absent.values()];
    };
    let note = ofBody.length === 0 ? 'the default of an empty group' : '';
    if (ofBody.length === 1) {
      const { bindings } = at(ofBody, 0);
      const conditions = clause.body.filter((literal) => literal.kind === 'condition');
      note = conditions.flatMap(({ expression }) => printBound(expression, bindings)).join(', ');
    }
    return {
      kind: clause.kind,
      ...node.at(tick),
      clause: clause.id,
      ...(note !== '' && { note }),
      premises,
    };
  }

  #about(slot: number, values: Fact, tick: number): Omit<Derivation, 'kind'> {
    const node = this.#node;
    return {
      fact: node.print(slot, values),
      relation: node.nameOf(slot),
      values,
      ...node.at(tick),
    };
  }

  #byClause(slot: number, firing: Firing, tick: number): Derivation {
    return { ...this.fired(firing, tick), ...this.#about(slot, firing.fact, tick) };
  }

  #derive(slot: number, fact: Fact, tick: number): Derivation {
    const node = this.#node;
    const about = this.#about(slot, fact, tick);
    const kind = node.kindOf(slot);
    const key = node.keyOf(slot, fact);
    const source = node.sourceOf(slot);
    switch (kind) {
      case 'relation': {
        const since = this.#carriedSince(slot, fact, tick);
        if (since < tick)
          return { kind: 'kept', ...about, premises: () => [this.held(slot, fact, since)] };
        const component = this.#components.get(slot);
        if (component !== undefined) {
          this.#fixpoint(component, tick);
          const derived = this.#known.get(keyOfFact([slot, tick, fact]));
          return defined(derived, 'the fixpoint has the fact');
        }
        const fired = node
          .clausesOf(slot, 'now')
          .flatMap((clause) => firings(node, clause, key, tick));
        return this.#merged(slot, fact, tick, [
          ...this.#given(slot, key, tick),
          ...fired.map((each) => this.#byClause(slot, each, tick)),
        ]);
      }
      case 'channel': {
        const messages = this.#all.run
          .batch(node.name, tick)
          .filter((each) => each.channel === about.relation && matches(key, each.fact));
        const receipts = messages.map((message) => {
          const copy = message.reads.findIndex((read) => read.tick === tick);
          return this.#all.received(message, copy);
        });
        return this.#merged(slot, fact, tick, receipts);
      }
      case 'stable': {
        const since = this.#heldSince(slot, fact, tick);
        const written = () =>
          this.#merged(source, fact, since, this.#inherited(source, key, since));
        return { kind, ...about, premises: () => [written()] };
      }
      case 'expired': {
        const delayed = () => this.held(source, fact, this.#heldSince(source, fact, tick - 1));
        return { kind, ...about, premises: () => [delayed()] };
      }
      default:
        return { kind, ...about };
    }
  }

  #heldSince(slot: number, fact: Fact, tick: number): number {
    const ticks = at(this.#node.timelines, slot).ticksOf(fact);
    return at(overlapping(ticks, { from: tick, to: tick }), 0).from;
  }

  /** Returns the first tick of the chain of `:+` clauses that has carried a fact into `tick`. */
  #carriedSince(slot: number, fact: Fact, tick: number): number {
    const clauses = this.#node.clausesOf(slot, 'next');
    if (clauses.length === 0) return tick;
    const first = this.#heldSince(slot, fact, tick);
    if (clauses.some(({ written }) => written === 'persist')) return first;
    const key = keyOfFact([slot, fact]);
    const ranges = this.#carriedThrough.get(key) ?? [];
    this.#carriedThrough.set(key, ranges);
    let since = tick;
    const carries = (clause: Clause): boolean =>
      firings(this.#node, clause, fact, since - 1).some((each) => isCopy(slot, each));
    for (; since > first; since--) {
      const range = ranges.find(({ from, to }) => from <= since && since <= to);
      if (range !== undefined) {
        range.to = Math.max(range.to, tick);
        return range.from;
      }
      if (!clauses.some(carries)) break;
    }
    ranges.push({ from: since, to: tick });
    return since;
  }

  /** Derives the matching facts with which a relation starts a tick. */
  #given(slot: number, row: Row, tick: number): readonly Derivation[] {
    const { starts, code, member } = this.#node;
    // After a restart, a durable relation has its initial facts only if nothing is on disk.
    const isInitialized = (durable: boolean): boolean =>
      durable ? starts.get(tick) === null : starts.has(tick);
    const initial = code.initial
      .filter((each) => each.slot === slot && isInitialized(each.durable))
      .map((each) => each.fact(member))
      .filter((fact) => matches(row, fact))
      .map((fact): Derivation => ({ kind: 'initial', ...this.#about(slot, fact, tick) }));
    const inherited = code.carried.has(slot) ? this.#inherited(slot, row, tick) : [];
    return [...initial, ...this.#fromHost(slot, row, tick), ...inherited];
  }

  #fromHost(slot: number, row: Row, tick: number): readonly Derivation[] {
    const rejection = this.#node.rejections.get(tick);
    if (rejection?.slot !== slot || !matches(row, rejection.fact)) return [];
    const note = `the command faults: ${rejection.fault.message}`;
    return [{ kind: 'rejected', ...this.#about(slot, rejection.fact, tick), note }];
  }

  /** Derives the matching facts that the previous tick, or the disk, hands to a tick. */
  #inherited(slot: number, row: Row, tick: number): readonly Derivation[] {
    const node = this.#node;
    const flushed = node.starts.get(tick);
    const isStart = flushed !== undefined;
    // A start inherits only from the disk, and only if something was flushed.
    if (flushed === null || (isStart && !node.layout.stable.has(slot))) return [];
    const before = flushed ?? tick - 1;
    const kept = (fact: Fact): Derivation => ({
      kind: 'kept',
      ...this.#about(slot, fact, tick),
      premises: () => [this.held(slot, fact, this.#carriedSince(slot, fact, before))],
    });
    let steps: readonly Derivation[];
    if (node.code.carried.has(slot)) {
      const clauses = node.clausesOf(slot, 'next');
      const fired = clauses.flatMap((clause) => firings(node, clause, row, before));
      steps = fired.map((each) =>
        isCopy(slot, each) ? kept(each.fact) : this.#byClause(slot, each, before),
      );
    } else {
      const held = node.find(slot, row, only(before));
      steps = held.map(({ fact }) => kept(fact));
    }
    if (!isStart) return steps;
    return steps.map((step) => ({
      kind: 'recovered',
      ...this.#about(slot, step.values, tick),
      premises: () => (step.kind === 'kept' ? (step.premises?.() ?? []) : [step]),
    }));
  }

  /** Derives a fact from all contributions to its key. Without a lattice, each is that fact. */
  #merged(
    slot: number,
    fact: Fact,
    tick: number,
    contributions: readonly Derivation[],
  ): Derivation {
    const whole = contributions.find(({ values }) => equalValues(values, fact));
    if (whole !== undefined) return whole;
    const merging = defined(this.#node.code.merging[slot] ?? undefined, 'a fact has a derivation');
    const step: Derivation = {
      kind: 'merged',
      ...this.#about(slot, fact, tick),
      premises: () => irredundant(contributionsOf(step), merging, fact),
    };
    mergedFrom.set(step, contributions);
    return step;
  }

  /**
   * Repeats the semi-naive evaluation of a recursion, and keeps the first derivation of each fact.
   * That includes the intermediate values of lattices, which the replay does not show.
   */
  #fixpoint(slots: readonly number[], tick: number): void {
    const node = this.#node;
    const tables = (): ReadonlyMap<number, Timeline> =>
      new Map(slots.map((slot) => [slot, new Timeline()]));
    const all = tables();
    const current = new Map<string, Derivation>();
    const clauses = slots.flatMap((slot) =>
      node.clausesOf(slot, 'now').map((clause) => ({ slot, clause })),
    );
    const fire = (slot: number, clause: Clause, overlay: Overlay) =>
      firings(node, clause, [], tick, overlay).map((each) => ({
        slot,
        step: this.#byClause(slot, each, tick),
      }));
    /** Each recursive atom in turn reads only the new facts. */
    const fireOnDelta = (slot: number, clause: Clause, delta: ReadonlyMap<number, Timeline>) => {
      const recursive = clause.body.filter(
        (each) => each.kind === 'atom' && all.has(node.slotOf(each)),
      );
      return recursive.flatMap((pinned) => {
        const overlay: Overlay = (literal, read) => (literal === pinned ? delta : all).get(read);
        return fire(slot, clause, overlay);
      });
    };
    let round = [
      ...slots.flatMap((slot) => this.#given(slot, [], tick).map((step) => ({ slot, step }))),
      ...clauses.flatMap(({ slot, clause }) => fire(slot, clause, (_, read) => all.get(read))),
    ];
    while (round.length > 0) {
      const delta = tables();
      for (const { slot, step } of round) {
        const merging = node.code.merging[slot];
        const key = `${slot} ${(merging?.keyOf ?? keyOfFact)(step.values)}`;
        const old = current.get(key);
        const fact = old && merging ? merging.merge(old.values, step.values) : step.values;
        if (old !== undefined && equalValues(old.values, fact)) continue;
        const merged = old === undefined ? step : this.#merged(slot, fact, tick, [old, step]);
        current.set(key, merged);
        this.#known.set(keyOfFact([slot, tick, fact]), merged);
        for (const each of [all, delta]) each.get(slot)?.add(fact, { from: tick, to: tick });
      }
      round = clauses.flatMap(({ slot, clause }) => fireOnDelta(slot, clause, delta));
    }
  }
}

/** Whether a firing derives a fact from that same fact. */
function isCopy(slot: number, { clause, fact, solutions }: Firing): boolean {
  const isHeadFact = (match: Match): boolean =>
    match.slot === slot && equalValues(match.fact, fact);
  return (
    clause.head.args.every(({ kind }) => kind === 'plain') &&
    solutions.some(({ matched }) => matched.some(isHeadFact))
  );
}

const mergedFrom = new WeakMap<LazyStep, readonly Derivation[]>();

/** Flattens the merges of earlier ticks into one list, with the latest contribution first. */
function contributionsOf(merged: Derivation): readonly Derivation[] {
  const seen = new Set([merged]);
  const leaves: Derivation[] = [];
  for (const step of seen) {
    const keptFrom = step.kind === 'kept' ? step.premises?.()[0] : undefined;
    const parts = mergedFrom.get(keptFrom ?? step);
    if (parts === undefined) leaves.push(step);
    for (const part of parts ?? []) seen.add(part);
  }
  return leaves;
}

/** Drops each contribution without which the others still merge to the fact. */
function irredundant(
  steps: readonly Derivation[],
  { merge }: Merging,
  fact: Fact,
): readonly Derivation[] {
  const join = (a: Fact | undefined, b: Fact | undefined): Fact | undefined =>
    a && b ? merge(a, b) : (a ?? b);
  // A stack of the merges of all later steps, with the one for the first step on top.
  const suffixes: (Fact | undefined)[] = [undefined];
  for (const { values } of steps.slice(1).reverse()) suffixes.push(join(values, suffixes.at(-1)));
  const needed: Derivation[] = [];
  let prefix: Fact | undefined;
  for (const step of steps) {
    const others = join(prefix, suffixes.pop());
    if (equalValues(others ?? [], fact)) continue;
    needed.push(step);
    prefix = join(prefix, step.values);
  }
  return needed;
}

/** Puts first the premise from which the head has most of its data, and among equals a new one. */
function byRelevance(premises: readonly Derivation[], head: Fact): readonly Derivation[] {
  const scalars = (fact: Fact): readonly string[] => keyOfFact(fact).match(/[^,(){}]+/g) ?? [];
  const wanted = new Set(scalars(head));
  const score = memoized((premise: Derivation) => {
    // A leaf, such as a timer or a static row, explains least.
    if (premise.premises === undefined) return -1;
    const shared = scalars(premise.values).filter((scalar) => wanted.has(scalar));
    const isNew = premise.kind !== 'kept';
    return 2 * sum(shared.map((scalar) => scalar.length)) + Number(isNew);
  });
  return premises.toSorted((a, b) => score(b) - score(a));
}
