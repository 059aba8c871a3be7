/**
 * The original program as a specification. Trace inclusion is checked by an on-the-fly subset
 * construction, which maps each history to the states that the original can be in after it.
 *
 * A send puts its command in flight, to be consumed at any later time or never. An output keeps
 * only the states that have sent it; any other outputs that they have sent count as still in
 * flight. Only the earliest such states are kept, because they can reach the later ones. An empty
 * set means that the original lacks the history within the bounds of its level.
 *
 * A state in which the original has stopped with a runtime error matches everything that follows.
 * The error stops a whole member there, but only one process of the plan.
 */
import { defined } from '../../../base/assert.ts';
import { getOrCompute } from '../model/caches.ts';
import { bitOf, type SendChoice } from '../model/client-interface.ts';
import type { CrashTarget } from '../model/crash.ts';
import { type GlobalState, GlobalStateTable } from '../model/global-state.ts';
import {
  type HistoryEvent,
  isCrashBetweenSteps,
  isCrashFree,
  keyOfEvent,
  type MarkedEvent,
} from '../model/history-event.ts';
import { Interner } from '../model/packed-numbers.ts';
import type { Scope } from '../model/scope.ts';
import { without } from '../model/sorted-lists.ts';
import { type System, withMessage } from '../model/system.ts';
import { type Bounds, type Environment, transitionsOf } from '../model/transitions.ts';
import type { AmpleSets } from '../reduction/partial-order/ample-sets.ts';
import { satisfiesCycleProviso, stepsOf } from '../reduction/partial-order/steps.ts';
import type { Symmetry } from '../reduction/symmetry.ts';
import {
  type Answer,
  type LossAllowance,
  QuiescenceChecker,
  type QuiescenceLimits,
} from './quiescence.ts';

export type SpecificationLimits = QuiescenceLimits &
  Pick<Scope, 'statesPerEventMax' | 'statesPerWitnessMax' | 'originalStepsMax'>;

/** The environment of the original in one configuration, and the limits on searching it. */
export interface SpecificationOptions {
  /** The bounds of each level, in increasing order (escalate.ts). */
  readonly levels: readonly Bounds[];
  readonly crashes: readonly CrashTarget[];
  /**
   * If true, the original crashes exactly at the crash marks of the history. By default it may
   * crash at any time.
   */
  readonly marksCrashes?: boolean;
  /** All commands that clients can send. */
  readonly choices: readonly SendChoice[];
  /** The start states. */
  readonly starts: readonly GlobalState[];
  /** The partial-order reduction of each level. */
  readonly ampleSets: readonly AmpleSets[];
  readonly symmetry: Symmetry;
  /** Selects the messages whose loss does not count against the loss bound. */
  readonly free: LossAllowance['free'];
  /**
   * Selects the outputs that may be lost in transit, and so may be missing from a complete history.
   */
  readonly lostOutput: (output: number) => boolean;
  readonly limits: SpecificationLimits;
}

/**
 * The condition that a complete run of the original must meet: its outputs, and the losses that it
 * may have.
 */
export interface TerminalCondition {
  readonly emitted: readonly number[];
  readonly allowance: LossAllowance;
  /**
   * Whether a quiet run (quiescence.ts) is accepted in place of a complete one. `not` accepts none.
   * `as quiet` accepts any, and is used if the plan's run is only quiet itself. `staying` accepts a
   * run that stays quiet for `stalledRounds` rounds.
   */
  readonly quiet: 'not' | 'as quiet' | 'staying';
}

export type Witness =
  /** A run with the history exists. `set` holds its last state. */
  | { readonly kind: 'yes'; readonly set: SetId }
  | { readonly kind: 'no' }
  /** The search was inconclusive. */
  | { readonly kind: 'unknown' };

/** The id of a set of states of the original, together with the level at which it was computed. */
export type SetId = number;

interface StateSet {
  readonly level: number;
  readonly states: readonly number[];
  /** False if the set has only some of the earliest states, because there were too many. */
  readonly exact: boolean;
}

export class Specification {
  readonly #system: System;
  readonly #options: SpecificationOptions;
  readonly #stateTable: GlobalStateTable;
  readonly #sets = new Interner<StateSet>();
  readonly #after = new Map<string, SetId>();
  /** Successor caches, by level and state. */
  readonly #successors: Map<number, readonly number[]>[];
  readonly #crashes: Map<number, readonly number[]>[];
  readonly #quiescence: QuiescenceChecker;
  readonly #completions = new Map<string, Witness['kind']>();
  /** For each level, whether a bound has suppressed a transition. */
  readonly #bounded: boolean[];

  constructor(system: System, options: SpecificationOptions) {
    this.#system = system;
    this.#options = options;
    this.#stateTable = new GlobalStateTable(system.engine.places.length);
    this.#successors = options.levels.map(() => new Map());
    this.#crashes = options.levels.map(() => new Map());
    this.#bounded = options.levels.map(() => false);
    this.#quiescence = new QuiescenceChecker(system, options.limits);
  }

  get levels(): number {
    return this.#options.levels.length;
  }

  /** A log may lose any command, so only the simulated runs, whose clients retry, show liveness. */
  get checksLiveness(): boolean {
    return this.#system.engine.program.groups === undefined;
  }

  /** True if an ample set turned out to be invalid. */
  get stale(): boolean {
    return this.#options.ampleSets.some((each) => each.stale);
  }

  /** The number of states visited so far. */
  get size(): number {
    return this.#stateTable.size;
  }

  /** True once `originalStepsMax` is exceeded. Further searches are then inconclusive. */
  get isOverBudget(): boolean {
    return this.#system.stepsMet > this.#options.limits.originalStepsMax;
  }

  start(level: number): SetId {
    return this.#setOf({ level, states: this.#starts(), exact: true });
  }

  isEmpty(set: SetId): boolean {
    return this.#sets.at(set).states.length === 0;
  }

  /**
   * Returns whether a bound suppressed a transition at this level, so that a higher level may have
   * more histories.
   */
  isBounded(level: number): boolean {
    return this.#bounded[level] === true;
  }

  isExact(set: SetId): boolean {
    return this.#sets.at(set).exact;
  }

  after(set: SetId, event: MarkedEvent): SetId {
    const key = `${set} ${keyOfEvent(event)}`;
    return getOrCompute(this.#after, key, () => this.#afterOne(this.#sets.at(set), event));
  }

  #afterOne(from: StateSet, event: MarkedEvent): SetId {
    switch (event.kind) {
      case 'send':
        return this.#setOf({
          ...from,
          states: from.states.map((state) => this.#withSend(state, event.send)),
        });
      case 'output':
        return this.#earliest(from, event);
      case 'crash':
        return this.#crashed(from);
    }
  }

  /**
   * Applies a crash mark: the member crashes between two steps, in any state reachable from the
   * set.
   */
  #crashed(from: StateSet): SetId {
    const { level } = from;
    const reached = new Set(from.states);
    const states: number[] = [];
    for (const id of reached) {
      states.push(...this.#crashesAt(level, id));
      for (const next of this.#next(level, id)) reached.add(next);
      if (reached.size > this.#options.limits.statesPerWitnessMax || this.isOverBudget) {
        return this.#inexact(level, []);
      }
    }
    return this.#setOf({ ...from, states });
  }

  #crashesAt(level: number, id: number): readonly number[] {
    const memo = defined(this.#crashes[level], 'a level of the options');
    return getOrCompute(memo, id, () => {
      const state = this.#stateTable.at(id);
      const { list } = transitionsOf(this.#system, state, this.#environment(level));
      this.#system.stepsMet += list.length;
      const crashes = list.filter((each) => isCrashBetweenSteps(state, each));
      for (const each of crashes) this.#ampleSets(level).recordTransition(state, each);
      return crashes.map((each) => this.#idOf(each.next));
    });
  }

  /**
   * Searches depth first for one run with the history, and on to a terminal state if `terminal` is
   * given. If such a run exists, this is much cheaper than computing the full state set. Returns
   * `no` only if all runs of the level were searched.
   */
  witness(
    level: number,
    events: readonly MarkedEvent[],
    terminal: TerminalCondition | null,
  ): Witness {
    return this.#depthFirst(level, this.#starts(), events, terminal);
  }

  #depthFirst(
    level: number,
    from: readonly number[],
    events: readonly MarkedEvent[],
    terminal: TerminalCondition | null,
  ): Witness {
    const stack = from.map((id) => ({ id, at: 0 }));
    const seen = new Set<number>();
    let answer: 'no' | 'unknown' = 'no';
    for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
      const { id, at } = this.#advanced(top.id, top.at, events);
      if (terminal !== null && this.isBeyond(this.#stateTable.at(id), terminal)) continue;
      if (at === events.length) {
        const reached = terminal === null ? 'yes' : this.endsIn(this.#stateTable.at(id), terminal);
        if (reached === 'yes') return { kind: 'yes', set: this.#inexact(level, [id]) };
        if (reached !== 'no') answer = 'unknown';
      }
      const key = id * (events.length + 1) + at;
      if (seen.has(key)) continue;
      seen.add(key);
      if (seen.size > this.#options.limits.statesPerWitnessMax || this.isOverBudget) {
        return { kind: 'unknown' };
      }
      for (const next of this.#next(level, id).toReversed()) stack.push({ id: next, at });
    }
    return { kind: answer };
  }

  #inexact(level: number, states: readonly number[]): SetId {
    return this.#setOf({ level, states, exact: false });
  }

  /**
   * Returns whether the state has an output that the terminal condition excludes and that cannot be
   * lost. No successor can then meet the condition.
   */
  isBeyond({ emitted }: Pick<GlobalState, 'emitted'>, terminal: TerminalCondition): boolean {
    if (this.#system.clients.includesFailure(emitted)) return false;
    return !without(emitted, terminal.emitted).every(this.#options.lostOutput);
  }

  /**
   * Returns whether a run can end in this state with exactly the required outputs, apart from lost
   * ones.
   */
  endsIn(state: GlobalState, terminal: TerminalCondition): Answer {
    const { emitted, allowance, quiet } = terminal;
    if (this.#system.clients.includesFailure(state.emitted)) return 'yes';
    if (this.isBeyond(state, terminal) || without(emitted, state.emitted).length > 0) return 'no';
    const answer = this.#quiescence.isComplete(state, allowance);
    if (answer === 'pausing') return quiet === 'as quiet' ? 'yes' : 'no';
    if (answer !== 'quiet' || quiet === 'not') return answer;
    if (quiet === 'as quiet') return 'yes';
    return this.#quiescence.isStalled(state) ? 'yes' : 'quiet';
  }

  /**
   * Consumes history events for as long as they need no transition: sends, and outputs that the
   * state has already sent.
   */
  #advanced(
    from: number,
    position: number,
    events: readonly MarkedEvent[],
  ): { readonly id: number; readonly at: number } {
    let id = from;
    let at = position;
    for (let event = events[at]; event !== undefined; event = events[at]) {
      if (event.kind === 'send') id = this.#withSend(id, event.send);
      else if (event.kind !== 'output' || !this.#hasSent(id, event)) break;
      at++;
    }
    return { id, at };
  }

  #hasSent(id: number, event: { readonly output: number; readonly count: number }): boolean {
    const { emitted } = this.#stateTable.at(id);
    if (this.#system.clients.includesFailure(emitted)) return true;
    return emitted.filter((each) => each === event.output).length >= event.count;
  }

  /** Returns whether some state of the set can reach a state that meets the terminal condition. */
  completes(set: SetId, terminal: TerminalCondition): Witness['kind'] {
    const key = `${set} ${terminal.quiet} ${terminal.allowance.lossesMax} ${terminal.emitted.join(',')}`;
    return getOrCompute(this.#completions, key, () => {
      const { level, states } = this.#sets.at(set);
      return this.#depthFirst(level, states, [], terminal).kind;
    });
  }

  /** Returns a key for the output sets that are reachable from the set, for comparing levels. */
  reachableOutputs(set: SetId): string {
    const { level, states } = this.#sets.at(set);
    const seen = new Set(states);
    const emitted = new Set<string>();
    for (const state of seen) {
      emitted.add(this.#stateTable.at(state).emitted.join(','));
      if (seen.size > this.#options.limits.statesPerEventMax) break;
      for (const next of this.#next(level, state)) seen.add(next);
    }
    return [...emitted].sort().join(';');
  }

  #starts(): readonly number[] {
    return this.#options.starts.map((state) => this.#idOf(state));
  }

  #setOf({ level, states, exact }: StateSet): SetId {
    const distinct = [...new Set(states)].sort((a, b) => a - b);
    const key = `${level} ${exact} ${distinct.join(',')}`;
    return this.#sets.idOf(key, () => ({ level, states: distinct, exact }));
  }

  #withSend(id: number, send: number): number {
    const input = this.#system.inputOfSend(send);
    const before = this.#stateTable.at(id);
    if (input === null) return id;
    const choice = this.#options.choices.find((each) => each.send === send);
    const bit = choice === undefined ? 0 : bitOf(before.sent, choice);
    return this.#idOf(withMessage(this.#system, { ...before, sent: before.sent | bit }, input));
  }

  #next(level: number, id: number): readonly number[] {
    const memo = defined(this.#successors[level], 'a level of the options');
    return getOrCompute(memo, id, () => this.#ampleNext(level, id) ?? this.#allNext(level, id));
  }

  #allNext(level: number, id: number): readonly number[] {
    const state = this.#stateTable.at(id);
    const { list, bounded } = transitionsOf(this.#system, state, this.#environment(level));
    this.#system.stepsMet += list.length;
    if (bounded) this.#bounded[level] = true;
    const { marksCrashes = false } = this.#options;
    const allowed = marksCrashes ? list.filter((each) => isCrashFree(state, each)) : list;
    for (const each of allowed) this.#ampleSets(level).recordTransition(state, each);
    return [...new Set(allowed.map((each) => this.#idOf(each.next)))];
  }

  /** Returns the successors under a valid ample set, or null if there is none. */
  #ampleNext(level: number, id: number): readonly number[] | null {
    const { free } = this.#options;
    const ampleSets = this.#ampleSets(level);
    const state = this.#stateTable.at(id);
    for (const ample of ampleSets.candidates(state)) {
      const stepping = { system: this.#system, environment: this.#environment(level), free };
      const { list, bounded } = stepsOf(stepping, state, ample);
      for (const each of list) ampleSets.recordTransition(state, each);
      const next = list.map((each) => this.#idOf(each.next));
      if (!satisfiesCycleProviso(id, ample, next)) continue;
      ampleSets.commit({ stateTable: this.#stateTable, id, node: id, ample });
      if (bounded || (ample.kind === 'message' && ample.isCrowded)) this.#bounded[level] = true;
      return next;
    }
    return null;
  }

  #ampleSets(level: number): AmpleSets {
    return defined(this.#options.ampleSets[level], 'a level of the options');
  }

  #environment(level: number): Environment {
    const bounds = defined(this.#options.levels[level], 'a level of the options');
    return { bounds, crashes: this.#options.crashes, choices: [], free: this.#options.free };
  }

  #idOf(state: GlobalState): number {
    return this.#stateTable.idOf(this.#options.symmetry.least(state).state);
  }

  /**
   * Searches breadth first for the earliest states that have sent the output. A successor of such a
   * state is omitted.
   */
  #earliest(from: StateSet, event: Extract<HistoryEvent, { readonly kind: 'output' }>): SetId {
    const { level } = from;
    const found: number[] = [];
    // Each omitted state, with one that leads to it. One state of every cycle stays.
    const omittedBy = new Map<number, number>();
    const omitSuccessors = (id: number): void => {
      let root = id;
      for (let up = omittedBy.get(id); up !== undefined; up = omittedBy.get(up)) root = up;
      for (const next of this.#next(level, id)) {
        if (next !== root && !omittedBy.has(next)) omittedBy.set(next, root);
      }
    };
    const seen = new Set<number>(from.states);
    let layer: readonly number[] = [...seen];
    while (layer.length > 0) {
      const open: number[] = [];
      const done: number[] = [];
      for (const id of layer) {
        if (this.#hasSent(id, event)) done.push(id);
        else open.push(id);
      }
      for (const id of done) omitSuccessors(id);
      for (const id of done) if (!omittedBy.has(id)) found.push(id);
      const following: number[] = [];
      for (const id of open) {
        for (const next of this.#next(level, id)) {
          if (seen.has(next)) continue;
          seen.add(next);
          following.push(next);
        }
      }
      if (seen.size > this.#options.limits.statesPerEventMax || this.isOverBudget) {
        const witness = this.#depthFirst(level, from.states, [event], null);
        return witness.kind === 'yes' ? witness.set : this.#inexact(level, []);
      }
      layer = following;
    }
    return this.#setOf({ ...from, states: found.filter((id) => !omittedBy.has(id)) });
  }
}
