/**
 * Decides whether the original has the history of one scheduled run of the plan.
 *
 * A guided replay matches nearly all histories in linear time. A violation is reported only if a
 * search of all runs of the original ends without a match (history-search.ts). There the original
 * may suffer the faults of the plan's run, and a margin of further duplicates.
 */
import { stopped } from '../model/global-state.ts';
import { eventsOf } from '../model/history-event.ts';
import type { Scope } from '../model/scope.ts';
import type { System } from '../model/system.ts';
import { fairRun } from '../refinement/fair-run.ts';
import { type Hints, hintsOf, replayWithHints } from '../refinement/guided-replay.ts';
import {
  type HistoryAnswer,
  type HistoryGoal,
  searchAllRuns,
} from '../refinement/history-search.ts';
import { QuiescenceChecker } from '../refinement/quiescence.ts';
import type { Systems } from '../search/configuration.ts';
import { lastState, type ScheduledRun } from './scheduler.ts';

/** The work that a guided replay may spend per step of the plan's run. */
const replayWorkPerStep = 60;

/**
 * The duplicates that the original gets beyond those of the plan's run, as in the model checker.
 * They may occur within `marginEvents` events of the first mismatch.
 */
const marginDuplicates = 2;
const marginEvents = 12;

/** The comparison of one run of the plan with the original. */
export class HistoryCheck {
  readonly goal: HistoryGoal;
  readonly #systems: Systems;
  readonly #run: ScheduledRun;
  readonly #scope: Scope;

  constructor(systems: Systems, run: ScheduledRun, scope: Scope) {
    this.#systems = systems;
    this.#run = run;
    this.#scope = scope;
    const checksLiveness = systems.original.engine.program.groups === undefined;
    const quietRounds =
      checksLiveness && isComplete(systems.plan, run, scope) ? scope.quietRounds : null;
    this.goal = { events: eventsOf(run.start, run.transitions), quietRounds };
  }

  /** Tries to match the history cheaply. `no` only means that the hints lead nowhere. */
  replay(): HistoryAnswer {
    const { transitions } = this.#run;
    const work = replayWorkPerStep * (transitions.length + 20);
    const attempt = (moment: 'received' | 'forwarded'): HistoryAnswer =>
      replayWithHints(this.#systems, this.goal, hintsOf(this.#systems, transitions, moment), work);
    const first = attempt('forwarded');
    return first.kind === 'yes' || first.kind === 'fails' ? first : attempt('received');
  }

  /** Searches all runs of the original. Each of a few searches may spend `work`. */
  decide(work: number): 'yes' | 'fails' | 'violated' | 'stalls' | 'unknown' {
    const hints = hintsOf(this.#systems, this.#run.transitions, 'received');
    const answer = this.#search(this.goal, hints, work);
    if (answer !== 'no') return answer;
    if (this.goal.quietRounds === null) return 'violated';
    if (this.#search({ ...this.goal, quietRounds: null }, hints, work) === 'no') return 'violated';
    const quiescence = new QuiescenceChecker(this.#systems.plan, this.#scope);
    const end = lastState(this.#run);
    const rest = quiescence.isComplete(end, { lossesMax: 0, free: () => false });
    return rest === 'yes' || (rest === 'quiet' && quiescence.isStalled(end)) ? 'stalls' : 'unknown';
  }

  /**
   * Searches only the runs with few duplicates, so false shows nothing. The resends inside a log allow
   * the original hundreds, among which `decide` can get lost.
   */
  matchesWithFewDuplicates(work: number): boolean {
    const hints = hintsOf(this.#systems, this.#run.transitions, 'received');
    const few = { ...hints, repeats: marginDuplicates };
    return hints.repeats > few.repeats && this.#search(this.goal, few, work) === 'yes';
  }

  /** Adds the margin of duplicates for as long as it matches a longer prefix. */
  #search(goal: HistoryGoal, hints: Hints, work: number): HistoryAnswer['kind'] {
    const crashes = hints.crashes.map(({ target }) => target);
    const mismatches: number[] = [];
    const duplicates = (position: number): number => {
      const reached = mismatches.filter((mismatch) => position >= mismatch - marginEvents);
      return hints.repeats + marginDuplicates * reached.length;
    };
    const { original } = this.#systems;
    const workMax = original.work + 2 * work;
    for (;;) {
      const left = Math.min(work, workMax - original.work);
      const { kind, matched } = searchAllRuns(original, goal, { crashes, duplicates }, left);
      if (kind !== 'no' || matched === mismatches.at(-1)) return kind;
      mismatches.push(matched);
    }
  }
}

/**
 * Returns whether a run is fair and over: it has no loss or crash, and timers produce no further
 * output. With timers this is costly, so it is skipped if every command has been answered.
 */
function isComplete(plan: System, run: ScheduledRun, { quietRounds }: Scope): boolean {
  const end = lastState(run);
  if (end.flight.length + end.queued.length + end.used.crashes > 0) return false;
  if (end.nodes.includes(stopped)) return false;
  if (end.nodes.every((local, process) => plan.ownInputs(process, local).length === 0)) return true;
  return run.answered < run.commands.length && fairRun(plan, end, quietRounds) === 'quiet';
}
