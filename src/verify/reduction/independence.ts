/**
 * Messages that may be taken alone, at once, while everything else waits (an ample set of one process).
 *
 * Taking message m at process p is such a step when, whatever p may do before it takes m, it could as well have taken m
 * first: in every local state l that p reaches from here without m, and for every batch B that p may take there,
 * `m; B`, `B; m` and `B + m` end in the same local state with the same messages in all. Then any run from here has
 * another one that begins with m and goes on with the same steps:
 *
 * - steps of other processes only add to what waits at p and never take m, so they commute with taking it;
 * - steps of p commute by the check. `m; B` has sent by then all that `B; m` will have sent, so nothing that others
 *   take is missing; a run that never takes m just leaves what m adds on its way;
 * - where m may be lost, or a copy of it stay, that is a branch of its own beside taking it; where the run may end
 *   with m on its way for nothing (after a crash), so is dropping it. Losses and copies are counted, and a step that
 *   uses up the count before m is taken leaves a run in which m is just taken;
 * - p must not crash before m is taken, so processes that may still fail take no message in this way;
 * - in an ordered stream m must be the first that waits. The others of the stream come after it in any run, so the check
 *   leaves out batches that have one of them without m.
 *
 * Outputs needn't be hidden: with m taken first they come no later, so the new history has all outputs of the old one and
 * all its pairs output-before-send, maybe more. Histories are closed under dropping both (explore.ts), so a plan
 * refines its original exactly when these histories are in it; and an original has a history exactly when one of
 * these runs covers it. A message that a client is just sending is never taken in this way: its send would come earlier.
 *
 * What p may do by then is what it does with the inputs that may still arrive there while it hasn't taken m, each as often as
 * it may (arrivals.ts), and with its own timers within what is left of their bounds. What may arrive depends on what p sends
 * by then, which the check tells; so both are asked in turn until neither tells more.
 *
 * What may arrive is looked at roughly first: nobody waits, and whatever may be sent at all may be sent any number of times. That
 * is more than can happen, so what may go first by it may. A closer look is taken where that doesn't tell, as long as it is of use.
 *
 * Some processes may go first together, with all their steps, when nothing arrives there, while they do nothing, but what
 * waits there already: what one of them does first in a run it can do now, and nothing that others do takes from it or adds
 * to it.
 *
 * What may arrive is read off known steps of processes: those that the search has met, and those that the check of a
 * message has looked at, which the search leaves out. All decisions are looked at again when more steps are known. From a
 * world with a wrong one the search goes on once more, with all that may happen there (explore.ts), or it starts again
 * (`stale`). In the end every step that a process takes in any run from a world of the search is known, and so no decision is
 * wrong. For if not, take a run that ends with the first unknown step, as short as there is, and of these one from the
 * world of the highest age:
 *
 * - where all steps of the world are searched, its first step is known, and the rest a shorter run;
 * - where m goes first, all that reaches p before it takes m has been sent by known steps, so the check has looked at what
 *   p does by then. The unknown step is another one, and comes in the run that begins with m and goes on with the same
 *   steps, too: from a world of a higher age, and no longer;
 * - where processes go first, the same run with the first of their steps put first, or with one more, does the same.
 *
 * A step must not be put off for ever: the caller gives each state an age when it is first met, and lets m go first only if
 * that leads to a state of a higher age than the one it starts from, and processes only if all their steps do. Following them
 * up to the highest age ends in a state of which all steps are searched.
 */
import { at, defined } from '../../base/assert.ts';
import { groupBy, sortedBy } from '../../base/order.ts';
import type { SendChoice } from '../model/client-interface.ts';
import type { LocalRun } from '../model/local-steps.ts';
import { heads } from '../model/queued-messages.ts';
import type { System } from '../model/system.ts';
import type { Transition } from '../model/transitions.ts';
import type { WorldState, WorldStates } from '../model/world-state.ts';
import { Arrivals, type Arriving, type AskedWorld, roomOf } from './arrivals.ts';
import { ClosedSets } from './closed-sets.ts';
import { CloserLooks } from './closer-looks.ts';
import { Commuting, type Question } from './commuting.ts';
import { KnownSteps } from './known-steps.ts';
import { type Multiset, Multisets } from './multisets.ts';
import { Resting, type RestingOptions } from './resting.ts';
import type { Sleeping } from './sleeping-commands.ts';
import type { Symmetry } from './symmetry.ts';

export interface IndependenceOptions extends RestingOptions {
  /** Commands that clients may send. */
  readonly choices: readonly SendChoice[];
  readonly symmetry: Symmetry;
  /** False: nothing is taken alone. A search of few states is done before the checks are. */
  readonly enabled: boolean;
}

/** What goes first: one message that is taken alone, or whatever some processes may do. */
export type First =
  | FirstMessage
  | { readonly kind: 'processes'; readonly processes: readonly number[] };

export interface FirstMessage {
  readonly kind: 'message';
  readonly message: number;
  /** A tick could take more than the bound of batches lets it. */
  readonly isCrowded: boolean;
  readonly question: Question;
}

/** What was decided in a world by what may arrive there. */
export interface Decision {
  /** Of the search; the world in which it was found can be looked at again. */
  readonly worlds: WorldStates;
  readonly id: number;
  /** What slept there. */
  readonly asleep: Sleeping;
  /** The node of the search that goes on with it: it has the world, or one that follows (`beside`). */
  readonly node: number;
  readonly first: First;
}

/** Decisions that were wrong before the process takes nothing more alone: each has its world searched on twice. */
const refutedMax = 24;

export class Independence {
  readonly #system: System;
  readonly #options: IndependenceOptions;
  readonly #multisets = new Multisets();
  readonly #steps: KnownSteps;
  readonly #arrivals: Arrivals;
  readonly #commuting: Commuting;
  /** Wrong decisions, by whose messages they were about: a process, or a set of them. */
  readonly #refuted = new Map<string, number>();
  /** What may arrive roughly, of the world that was last asked about. */
  #last: { readonly world: AskedWorld; readonly roughly: readonly Arriving[] } | null = null;
  /** Messages that couldn't go first, with the state of their process. */
  readonly #refused = new Set<string>();
  readonly #looks: CloserLooks;
  readonly #resting: Resting;
  readonly #closedSets: ClosedSets;
  #decisions: Decision[] = [];
  /** Of the steps known when all decisions so far were last looked at. */
  #checked = 0;
  #restless: number;
  #stale = false;

  constructor(system: System, options: IndependenceOptions) {
    this.#system = system;
    this.#options = options;
    const multisets = this.#multisets;
    this.#steps = new KnownSteps(system, multisets);
    this.#arrivals = new Arrivals(system, { ...options, multisets, steps: this.#steps });
    this.#commuting = new Commuting(system, this.#multisets, options.bounds.batch);
    this.#looks = new CloserLooks(system.engine.places.length);
    this.#resting = new Resting(system, options);
    this.#closedSets = new ClosedSets(system, {
      bounds: options.bounds,
      arrivals: this.#arrivals,
      resting: this.#resting,
      looks: this.#looks,
    });
    this.#restless = system.restless.size;
  }

  /** Rises with every step of a process that wasn't known. */
  get version(): number {
    return this.#steps.version;
  }

  /** A decision was wrong, by what was met later: the search must start again, and then knows more. Looks at all. */
  get stale(): boolean {
    this.#stale ||= this.outdated || this.wrongOnes().length > 0;
    return this.#stale;
  }

  /** Some role turned out to be restless since: what is known of its steps isn't what it does. */
  get outdated(): boolean {
    return this.#decisions.length > 0 && this.#restless !== this.#system.restless.size;
  }

  /** Decisions that were wrong, by what was met later, each told once; none only when no look at them tells of more steps. */
  wrongOnes(): readonly Decision[] {
    for (;;) {
      const wrong = this.wrongSoFar();
      if (wrong.length > 0 || this.#checked === this.#steps.version) return wrong;
    }
  }

  /** After one look at all of them, if more is known than at the last one. */
  wrongSoFar(): readonly Decision[] {
    if (this.#checked === this.#steps.version) return [];
    this.#checked = this.#steps.version;
    this.#arrivals.refresh();
    this.#last = null;
    const wrong = this.#wrongAmong(this.#decisions);
    if (wrong.length === 0) return wrong;
    const all = new Set(wrong);
    this.#decisions = this.#decisions.filter((each) => !all.has(each));
    for (const key of new Set(wrong.map(({ first }) => this.#takerOf(first)))) {
      this.#refuted.set(key, (this.#refuted.get(key) ?? 0) + 1);
    }
    return wrong;
  }

  /** World by world: many are about the same one. */
  #wrongAmong(decisions: readonly Decision[]): readonly Decision[] {
    return [...groupBy(decisions, ({ id, asleep }) => `${id} ${asleep}`).values()].flatMap(
      (list) => {
        const { worlds, id, asleep } = defined(list[0], 'a group has a member');
        const world = { ...worlds.at(id), asleep };
        const answers = new Map<First, boolean>();
        return list.filter(({ first }) => {
          const mayGo = answers.get(first) ?? this.#mayGo(world, first);
          answers.set(first, mayGo);
          return !mayGo;
        });
      },
    );
  }

  /** Forgets the decisions, not the steps that were met. */
  restart(): void {
    this.#stale = false;
    this.#restless = this.#system.restless.size;
    this.#decisions = [];
    this.#checked = 0;
    this.#last = null;
  }

  /** The search goes on from a world with nothing but what goes first there. */
  rely(decision: Decision): void {
    if (decision.first.kind === 'message') this.#noteBefore(decision.first.question);
    this.#decisions.push(decision);
    this.#checked = -1;
  }

  /** What the process may do before it takes the message: the search doesn't follow that any more. */
  #noteBefore(question: Question): void {
    for (const { local, inputs } of this.#commuting.batchesBefore(question)) {
      this.#noteStep({ process: question.process, local, batch: inputs, ticks: null });
    }
  }

  #noteStep(run: LocalRun): void {
    const { symmetry } = this.#options;
    if (!this.#steps.recordStep(run)) return;
    for (let by = 1; by < symmetry.order; by++) {
      this.#steps.recordStep(symmetry.renamedRun(run, by));
    }
  }

  #takerOf(first: First): string {
    if (first.kind === 'processes') return keyOfSet(first.processes);
    return `${this.#system.input(first.message).process}`;
  }

  #isRefuted(taker: string): boolean {
    return (this.#refuted.get(taker) ?? 0) > refutedMax;
  }

  /** A step that the search follows, and with it all its renamings. */
  note(world: WorldState, transition: Transition): void {
    const { enabled, symmetry } = this.#options;
    if (!enabled || !this.#steps.record(world, transition)) return;
    for (let by = 1; by < symmetry.order; by++) {
      this.#steps.record(symmetry.renamed(world, by), symmetry.renamedTransition(transition, by));
    }
  }

  /** What may go first in the world, while everything else waits; who takes one of them says so (`rely`). */
  *firsts(world: AskedWorld): Generator<First> {
    if (!this.#options.enabled || world.flight.length + world.queued.length === 0) return;
    this.#commuting.allowMore();
    const roughly = this.#roughlyIn(world);
    for (const message of this.#likelyFirst(world)) {
      const { process } = this.#system.input(message);
      if (this.#isRefuted(`${process}`)) continue;
      const question =
        this.#roughQuestion(world, message, roughly) ??
        this.#looks.at(process, () => this.#questionOf(world, message));
      const key = this.#keyAt(world, message);
      if (question === null) {
        this.#refused.add(key);
        continue;
      }
      this.#refused.delete(key);
      yield this.#firstMessage(question);
    }
    for (const processes of this.#closedSets.of(world, roughly)) {
      if (!this.#isRefuted(keyOfSet(processes))) yield { kind: 'processes', processes };
    }
  }

  /**
   * Other messages that may go first in the world, as far as is seen at once. They may so in all that follows as well, until
   * they are taken: whatever their processes may do there, they may do it from here.
   */
  beside(world: AskedWorld, first: FirstMessage): readonly FirstMessage[] {
    const roughly = this.#roughlyIn(world);
    return this.#likelyFirst(world).flatMap((message) => {
      const { process } = this.#system.input(message);
      if (message === first.message || this.#isRefuted(`${process}`)) return [];
      const question = this.#roughQuestion(world, message, roughly);
      return question === null ? [] : [this.#firstMessage(question)];
    });
  }

  #firstMessage(question: Question): FirstMessage {
    const others = this.#multisets.distinct(question.others);
    const isCrowded = others.length >= this.#options.bounds.batch;
    return { kind: 'message', message: question.message, isCrowded, question };
  }

  #roughlyIn(world: AskedWorld): readonly Arriving[] {
    if (this.#last?.world === world) return this.#last.roughly;
    const roughly = this.#arrivals.roughly(world);
    this.#last = { world, roughly };
    return roughly;
  }

  /**
   * Each message that may be taken now; later those that couldn't go first when last asked about in the same state of their
   * process.
   */
  #likelyFirst({ nodes, flight, queued }: WorldState): readonly number[] {
    const messages = flight.filter((message, place) => message !== flight[place - 1]);
    const next = heads(this.#system, queued).map((place) => at(queued, place));
    return sortedBy([...messages, ...next], (message) =>
      this.#refused.has(this.#keyAt({ nodes }, message)) ? 1 : 0,
    );
  }

  #keyAt({ nodes }: Pick<WorldState, 'nodes'>, message: number): string {
    return `${nodes[this.#system.input(message).process]} ${message}`;
  }

  #mayGo(world: AskedWorld, first: First): boolean {
    if (first.kind === 'processes') return this.#closedSets.isClosed(world, first.processes);
    const question =
      this.#roughQuestion(world, first.message, this.#roughlyIn(world)) ??
      this.#questionOf(world, first.message);
    if (question !== null) this.#noteBefore(question);
    return question !== null;
  }

  /** By what may arrive roughly; null when the message can't go first as far as that tells. */
  #roughQuestion(
    world: AskedWorld,
    message: number,
    roughly: readonly Arriving[],
  ): Question | null {
    if (!this.#resting.mayTake(world, message)) return null;
    const { process } = this.#system.input(message);
    const question = this.#question(
      world,
      message,
      defined(roughly[process], 'a process of the world').inputs,
    );
    return this.#commuting.mayGoFirst(question) ? question : null;
  }

  #question(world: WorldState, message: number, inputs: Multiset): Question {
    const { process } = this.#system.input(message);
    const local = defined(world.nodes[process], 'a process of the world');
    const { firings, expiries } = roomOf(this.#system, this.#options.bounds, world, process);
    const others = defined(this.#multisets.without(inputs, [message]), 'it is on its way');
    return { process, local, message, others, firings, expiries };
  }

  /** Null when the message can't go first. */
  #questionOf(world: AskedWorld, message: number): Question | null {
    if (!this.#resting.mayTake(world, message)) return null;
    const { process } = this.#system.input(message);
    const ask = (inputs: Multiset): Question => this.#question(world, message, inputs);
    // Most are refuted by what waits beside them.
    const waiting = this.#resting.waiting(world).get(process) ?? [];
    let sends = this.#commuting.sendsBefore(ask(this.#multisets.of(waiting)));
    while (sends !== null) {
      // What it sends by then may bring it more.
      const arriving = this.#arrivals.of(world, { held: new Map([[process, sends]]) });
      const question = ask(defined(arriving[process], 'a process of the world').inputs);
      const more = this.#commuting.sendsBefore(question);
      if (more === null) return null;
      const all = this.#multisets.union(sends, more);
      if (all === sends) return question;
      sends = all;
    }
    return null;
  }
}

/** Not that of a process by itself, which is the key of its messages. */
function keyOfSet(processes: readonly number[]): string {
  return `${processes.join(' ')} `;
}

/** Asks again until no decision that the answer relies on was wrong. */
export function settled<T>(independence: Independence, ask: () => T): T {
  for (;;) {
    const answer = ask();
    if (!independence.stale) return answer;
    independence.restart();
  }
}
