/**
 * Shrinks a failing random run: fewer commands, clients, fault kinds and individual faults. Each
 * smaller run must reproduce the same finding. Individual faults are removed by delta debugging
 * (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", TSE 2002).
 */
import {
  checkRandomRun,
  type RandomFinding,
  type RandomOutcome,
  type RandomRun,
  type RandomSubject,
} from './random-run.ts';

/** The number of runs spent on shrinking one finding. Liveness violations have long runs. */
const runsMax = { violated: 160, stalls: 24 } as const;

interface Attempt {
  readonly finding: RandomFinding;
  readonly faults: number;
  readonly shownAfter: number | null;
}

/** Returns the smallest reproduction found, or null if the outcome has no finding. */
export function minimizeFinding(
  subject: RandomSubject,
  found: RandomOutcome,
): RandomFinding | null {
  const { finding, faults, shownAfter } = found;
  if (finding === null) return null;
  const { kind, task } = finding;
  if (task.kind !== 'checked') return finding;
  const shrinker = new Shrinker(subject, { finding, faults, shownAfter }, runsMax[kind]);
  shrinker.fewerCommands();
  shrinker.fewerClients();
  for (const fault of task.run.faults) {
    shrinker.try((run) => ({ ...run, faults: run.faults.filter((each) => each !== fault) }));
  }
  shrinker.fewerFaults();
  shrinker.fewerCommands();
  return { ...shrinker.best.finding, culprit: finding.culprit };
}

class Shrinker {
  readonly #subject: RandomSubject;
  #left: number;
  best: Attempt;

  constructor(subject: RandomSubject, start: Attempt, runs: number) {
    this.#subject = subject;
    this.best = start;
    this.#left = runs;
  }

  /** Keeps the changed run if it reproduces the finding, and returns whether it did. */
  try(change: (run: RandomRun) => RandomRun): boolean {
    if (this.#left === 0) return false;
    this.#left--;
    const { finding, shownAfter } = this.best;
    const task = { ...finding.task, run: change(finding.task.run) };
    // A run that fails later than the best one is not smaller, so it is cut off there.
    const outcome = checkRandomRun(this.#subject, task, { ticksMax: shownAfter, care: 'quick' });
    if (outcome.finding?.kind !== finding.kind || outcome.finding.what !== finding.what)
      return false;
    const { faults } = outcome;
    this.best = { finding: outcome.finding, faults, shownAfter: outcome.shownAfter };
    return true;
  }

  /** Removes half of the commands, then a quarter, and so on. */
  fewerCommands(): void {
    const commands = (): number => this.best.finding.task.run.commands;
    for (let step = Math.floor(commands() / 2); step >= 1; ) {
      const fewer = commands() - step;
      const isSmaller = fewer > 0 && this.try((run) => ({ ...run, commands: fewer }));
      step = isSmaller ? Math.min(step, Math.floor(commands() / 2)) : Math.floor(step / 2);
    }
  }

  fewerClients(): void {
    for (const clients of [1, 2, 3]) {
      const now = this.best.finding.task.run.clients;
      if (now !== null && now <= clients) return;
      if (this.try((run) => ({ ...run, clients }))) return;
    }
  }

  fewerFaults(): void {
    const none = (run: RandomRun): RandomRun => ({ ...run, keptFaults: [] });
    if (this.best.faults === 0 || this.try(none)) return;
    let kept: readonly number[] = Array.from({ length: this.best.faults }, (_, at) => at);
    for (let pieces = 2; kept.length > 0 && this.#left > 0; ) {
      const size = Math.ceil(kept.length / pieces);
      const smaller = this.#firstReproducing(withoutEachChunk(kept, size));
      if (smaller === null && size === 1) return;
      pieces = smaller === null ? Math.min(kept.length, pieces * 2) : Math.max(2, pieces - 1);
      kept = smaller ?? kept;
    }
  }

  #firstReproducing(faultSets: readonly (readonly number[])[]): readonly number[] | null {
    for (const keptFaults of faultSets) {
      if (this.try((run) => ({ ...run, keptFaults }))) return keptFaults;
    }
    return null;
  }
}

/** Returns the complement of each chunk of `size` items, starting with the last chunk. */
function withoutEachChunk(list: readonly number[], size: number): readonly (readonly number[])[] {
  const rests: (readonly number[])[] = [];
  for (let end = list.length; end > 0; end -= size) {
    const start = Math.max(0, end - size);
    rests.push(list.toSpliced(start, end - start));
  }
  return rests;
}
