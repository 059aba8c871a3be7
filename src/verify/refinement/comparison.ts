/** Histories and endings of a plan, compared with the original as a search comes to them, and what was found wrong. */

import type { MarkedEvent } from '../model/history-event.ts';
import { Interner } from '../model/packed-numbers.ts';
import { streamOf } from '../model/queued-messages.ts';
import { newOutputs, withEvent } from '../model/step-events.ts';
import type { System } from '../model/system.ts';
import type { Trail } from '../model/trail.ts';
import type { Policy } from '../model/transitions.ts';
import type { WorldState } from '../model/world-state.ts';
import type { Compared, Stall } from '../search/exploration.ts';
import { Completeness, type CompletenessLimits, type Losing } from './completeness.ts';
import { judgeCompletion, judgeTrail } from './escalate.ts';
import type { Ending, Reference, SetId } from './reference.ts';

/** What clients have seen, and what the original may have come to with it. */
export interface Seen {
  readonly set: SetId;
  readonly history: number;
  /** Endings that the original is known to have with this history. */
  readonly isPrecedent?: (ending: Ending) => boolean;
}

export interface ComparisonOptions {
  readonly plan: System;
  readonly reference: Reference;
  readonly policy: Policy;
  /** Whether the first history that isn't found for sure ends the search, and the first stall. */
  readonly stopsWhenUnsure: boolean;
  readonly stopsAtStall: boolean;
  /** Messages that may count as lost without limit, in the plan and in the original. */
  readonly planFree: Losing['free'];
  readonly originalFree: Losing['free'];
  readonly limits: CompletenessLimits;
}

/** Runs are passed as functions: telling one from its start takes long, and is seldom needed. */
export class Comparison {
  readonly #options: ComparisonOptions;
  readonly #completeness: Completeness;
  readonly #histories = new Interner<string>();
  /** By history: what the original comes to with it, where that was looked for from the start; null if that isn't sure. */
  readonly #found = new Map<number, SetId | null>();
  #completions = 0;
  #quietCompletions = 0;
  #openCompletions = 0;
  #violation: Trail | null = null;
  #stall: Stall | null = null;
  #unknown: Trail | null = null;

  constructor(options: ComparisonOptions) {
    this.#options = options;
    this.#completeness = new Completeness(options.plan, options.limits);
  }

  get result(): Compared {
    return {
      histories: this.#histories.size,
      completions: this.#completions,
      quietCompletions: this.#quietCompletions,
      openCompletions: this.#openCompletions,
      violation: this.#violation,
      stall: this.#stall,
      unknown: this.#unknown,
    };
  }

  /** The search has no reason to go on. */
  get isOver(): boolean {
    const { stopsWhenUnsure, stopsAtStall, reference } = this.#options;
    if (this.#violation !== null || reference.isSpent) return true;
    return (stopsWhenUnsure && this.#unknown !== null) || (stopsAtStall && this.#stall !== null);
  }

  /** What the original shows on a stale search it does show: only what it was not seen to do has to be looked for again. */
  get isStale(): boolean {
    const missing = this.#violation ?? this.#stall ?? this.#unknown;
    return (missing !== null || this.#openCompletions > 0) && this.#options.reference.stale;
  }

  start({ emitted }: WorldState): Seen {
    const { reference } = this.#options;
    const first = newOutputs([], emitted);
    const set = first.reduce((from, event) => reference.after(from, event), reference.start(0));
    return { set, history: this.#historyOf(first.reduce(withEvent, '')) };
  }

  /** Null where the original doesn't have the history, or that isn't sure. `run` ends with the events. */
  after(before: Seen, events: readonly MarkedEvent[], run: () => Trail): Seen | null {
    if (events.length === 0) return { set: before.set, history: before.history };
    const { reference } = this.#options;
    const history = this.#historyAfter(before, events);
    const found = this.#found.get(history);
    const set = found ?? events.reduce((from, event) => reference.after(from, event), before.set);
    if (!reference.isEmpty(set)) return { set, history };
    if (found === null) return null;
    const trail = run();
    const judged = judgeTrail(reference, trail.marked);
    if (judged.kind === 'violated') this.#violation ??= trail;
    if (judged.kind === 'unknown' && !reference.isSpent) this.#unknown ??= trail;
    const looked = judged.kind === 'matched' ? judged.set : null;
    if (looked === null || !this.#hasOrderedCommands()) this.#found.set(history, looked);
    return looked === null ? null : { set: looked, history };
  }

  /** The same where the original is known to have the history. */
  granted(before: Seen, events: readonly MarkedEvent[]): Seen {
    return { set: this.#options.reference.unsearched, history: this.#historyAfter(before, events) };
  }

  /** If the run may end in this world, one of the original must end so, too. Says whether it may. */
  judgeEnd(seen: Seen, world: WorldState, run: () => Trail): boolean {
    if (this.#stall !== null) return false;
    const { policy, planFree, originalFree } = this.#options;
    for (let lossesMax = 0; lossesMax <= policy.bounds.losses; lossesMax++) {
      const complete = this.#completeness.isComplete(world, { lossesMax, free: planFree });
      if (complete === 'unknown') this.#openCompletions++;
      if (complete !== 'yes' && complete !== 'quiet') continue;
      const losing = { lossesMax, free: originalFree };
      const quiet = complete === 'quiet' ? 'as quiet' : 'not';
      this.#match(seen, world, { emitted: world.emitted, losing, quiet }, run);
      return true;
    }
    return false;
  }

  #match(seen: Seen, world: WorldState, ending: Ending, run: () => Trail): void {
    const { reference } = this.#options;
    const isQuiet = ending.quiet !== 'not';
    if (isQuiet) this.#quietCompletions++;
    else this.#completions++;
    if (seen.isPrecedent?.(ending)) return;
    const answer = reference.completes(seen.set, ending);
    if (answer === 'unknown') this.#leaveOpen(seen, ending, run);
    if (answer !== 'no') return;
    const trail = run();
    const judged = judgeCompletion(reference, trail.marked, ending);
    if (judged === 'matched') return;
    const isStalled = !isQuiet || this.#completeness.isStalled(world);
    if (judged === 'violated' && isStalled) this.#stall = { trail, isQuiet };
    else this.#leaveOpen(seen, ending, run);
  }

  /** Unless the run has ended, and there is one of the original that goes on for ever without telling clients anything. */
  #leaveOpen(seen: Seen, ending: Ending, run: () => Trail): void {
    const { reference } = this.#options;
    const staying: Ending = { ...ending, quiet: 'staying' };
    const isMatched = (): boolean =>
      seen.isPrecedent?.(staying) ||
      reference.completes(seen.set, staying) === 'yes' ||
      judgeCompletion(reference, run().marked, staying) === 'matched';
    if (ending.quiet !== 'not' || !isMatched()) {
      this.#openCompletions++;
      return;
    }
    this.#completions--;
    this.#quietCompletions++;
  }

  /** Then what the original comes to depends on their order, of which the number of a history says nothing. */
  #hasOrderedCommands(): boolean {
    const { plan, policy } = this.#options;
    const inputs = policy.choices.flatMap(({ send }) => plan.inputOfSend(send) ?? []);
    return inputs.some((input) => streamOf(plan, input) >= 0);
  }

  #historyAfter({ history }: Seen, events: readonly MarkedEvent[]): number {
    return this.#historyOf(events.reduce(withEvent, this.#histories.at(history)));
  }

  #historyOf(text: string): number {
    return this.#histories.idOf(text, () => text);
  }
}
