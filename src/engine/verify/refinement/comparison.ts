/**
 * The on-the-fly refinement check of the model checker. It compares each history and each terminal
 * state of the plan with the original, and records the first violation of each kind.
 */

import type { GlobalState } from '../model/global-state.ts';
import { type MarkedEvent, newOutputs, withEvent } from '../model/history-event.ts';
import { Interner } from '../model/packed-numbers.ts';
import { type System, streamOf } from '../model/system.ts';
import type { Trail } from '../model/trail.ts';
import type { Environment } from '../model/transitions.ts';
import type { Compared, Stall } from '../search/exploration.ts';
import { checkCompleteHistory, checkHistory } from './escalate.ts';
import { type LossAllowance, QuiescenceChecker, type QuiescenceLimits } from './quiescence.ts';
import type { SetId, Specification, TerminalCondition } from './specification.ts';

/** An interned client history, with the states that the original can be in after it. */
export interface HistoryState {
  readonly set: SetId;
  readonly history: number;
}

export interface ComparisonOptions {
  readonly plan: System;
  readonly specification: Specification;
  readonly environment: Environment;
  /**
   * If true, the first `unknown` history ends the search. `stopsAtStall` does the same for a
   * liveness violation.
   */
  readonly stopsWhenUnsure: boolean;
  readonly stopsAtStall: boolean;
  /**
   * Select the messages whose loss does not count against the loss bound, in the plan and in the
   * original.
   */
  readonly planFree: LossAllowance['free'];
  readonly originalFree: LossAllowance['free'];
  readonly limits: QuiescenceLimits;
}

/**
 * The refinement check of one search. Runs are passed as thunks, because reconstructing one is slow
 * and rarely needed.
 */
export class Comparison {
  readonly #options: ComparisonOptions;
  readonly #quiescence: QuiescenceChecker;
  readonly #histories = new Interner<string>();
  /**
   * The result of searching the original from its start, by history. Null if the history was not
   * found.
   */
  readonly #found = new Map<number, SetId | null>();
  #completions = 0;
  #quietCompletions = 0;
  #openCompletions = 0;
  #violation: Trail | null = null;
  #stall: Stall | null = null;
  #unknown: Trail | null = null;

  constructor(options: ComparisonOptions) {
    this.#options = options;
    this.#quiescence = new QuiescenceChecker(options.plan, options.limits);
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

  /** True if the search should stop. */
  get isOver(): boolean {
    const { stopsWhenUnsure, stopsAtStall, specification } = this.#options;
    if (this.#violation !== null || specification.isOverBudget) return true;
    return (stopsWhenUnsure && this.#unknown !== null) || (stopsAtStall && this.#stall !== null);
  }

  /**
   * True if the search must be repeated because an ample set of the original was invalid. That can
   * only hide behaviour of the original, so it matters only if something was not matched.
   */
  get isStale(): boolean {
    const missing = this.#violation ?? this.#stall ?? this.#unknown;
    return (missing !== null || this.#openCompletions > 0) && this.#options.specification.stale;
  }

  start({ emitted }: GlobalState): HistoryState {
    const { specification } = this.#options;
    const first = newOutputs([], emitted);
    const set = this.#setAfter(specification.start(0), first);
    return { set, history: this.#historyOf(first.reduce(withEvent, '')) };
  }

  /**
   * Extends a history by `events`, with which `run` must end. Returns null if the result is not
   * found in the original.
   */
  after(
    before: HistoryState,
    events: readonly MarkedEvent[],
    run: () => Trail,
  ): HistoryState | null {
    if (events.length === 0) return { set: before.set, history: before.history };
    const { specification } = this.#options;
    const history = this.#historyAfter(before, events);
    const found = this.#found.get(history);
    const set = found ?? this.#setAfter(before.set, events);
    if (!specification.isEmpty(set)) return { set, history };
    if (found === null) return null;
    const trail = run();
    const verdict = checkHistory(specification, trail.marked);
    if (verdict.kind === 'violated') this.#violation ??= trail;
    if (verdict.kind === 'unknown' && !specification.isOverBudget) this.#unknown ??= trail;
    const matched = verdict.kind === 'matched' ? verdict.set : null;
    if (matched === null || !this.#hasOrderedCommands()) this.#found.set(history, matched);
    return matched === null ? null : { set: matched, history };
  }

  /**
   * Checks liveness: if the plan's run can end in this state, the original must be able to end with
   * the same history.
   */
  checkTerminal(historyState: HistoryState, state: GlobalState, run: () => Trail): void {
    if (this.#stall !== null || !this.#options.specification.checksLiveness) return;
    const { environment, planFree, originalFree } = this.#options;
    for (let lossesMax = 0; lossesMax <= environment.bounds.losses; lossesMax++) {
      const complete = this.#quiescence.isComplete(state, { lossesMax, free: planFree });
      if (complete === 'unknown') this.#openCompletions++;
      if (complete !== 'yes' && complete !== 'quiet') continue;
      const allowance = { lossesMax, free: originalFree };
      const quiet = complete === 'quiet' ? 'as quiet' : 'not';
      this.#match(historyState, state, { emitted: state.emitted, allowance, quiet }, run);
      return;
    }
  }

  #match(
    historyState: HistoryState,
    state: GlobalState,
    terminal: TerminalCondition,
    run: () => Trail,
  ): void {
    const { specification } = this.#options;
    const isQuiet = terminal.quiet !== 'not';
    if (isQuiet) this.#quietCompletions++;
    else this.#completions++;
    const answer = specification.completes(historyState.set, terminal);
    if (answer === 'unknown') this.#leaveOpen(historyState, terminal, run);
    if (answer !== 'no') return;
    const trail = run();
    const verdict = checkCompleteHistory(specification, trail.marked, terminal);
    if (verdict === 'matched') return;
    const isStalled = !isQuiet || this.#quiescence.isStalled(state);
    if (verdict === 'violated' && isStalled) this.#stall = { trail, isQuiet };
    else this.#leaveOpen(historyState, terminal, run);
  }

  /**
   * Counts a terminal state as undecided, unless the plan's run has ended and the original has a
   * matching run that stays quiet.
   */
  #leaveOpen(historyState: HistoryState, terminal: TerminalCondition, run: () => Trail): void {
    const { specification } = this.#options;
    const staying: TerminalCondition = { ...terminal, quiet: 'staying' };
    const isMatched = (): boolean =>
      specification.completes(historyState.set, staying) === 'yes' ||
      checkCompleteHistory(specification, run().marked, staying) === 'matched';
    if (terminal.quiet !== 'not' || !isMatched()) {
      this.#openCompletions++;
      return;
    }
    this.#completions--;
    this.#quietCompletions++;
  }

  /**
   * With ordered commands, the original's states depend on the sending order, which a history id
   * does not capture.
   */
  #hasOrderedCommands(): boolean {
    const { plan, environment } = this.#options;
    const inputs = environment.choices.flatMap(({ send }) => plan.inputOfSend(send) ?? []);
    return inputs.some((input) => streamOf(plan, input) >= 0);
  }

  #setAfter(set: SetId, events: readonly MarkedEvent[]): SetId {
    return events.reduce((from, event) => this.#options.specification.after(from, event), set);
  }

  #historyAfter({ history }: HistoryState, events: readonly MarkedEvent[]): number {
    return this.#historyOf(events.reduce(withEvent, this.#histories.at(history)));
  }

  #historyOf(text: string): number {
    return this.#histories.idOf(text, () => text);
  }
}
