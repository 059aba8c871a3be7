/**
 * Limits how often partial-order reduction runs the precise may-arrive analysis, which is much
 * slower than the coarse one.
 *
 * Each process gets 300 calls, plus 8 for each call that improved on the coarse result. Skipping a
 * call is sound, because the coarse result is an over-approximation.
 */
import { at } from '../../../../base/assert.ts';

/** The calls made for one process, and how many of them improved on the coarse result. */
interface Usage {
  calls: number;
  useful: number;
}

const initialCalls = 300;
const callsPerSuccess = 8;

export class PreciseAnalysisBudget {
  readonly #usages: readonly Usage[];

  constructor(processes: number) {
    this.#usages = Array.from({ length: processes }, () => ({ calls: 0, useful: 0 }));
  }

  /**
   * Runs `analyze`, which returns null if it did not improve on the coarse result. Returns null
   * without running it if the process has no budget left.
   */
  at<T>(process: number, analyze: () => T | null): T | null {
    const usage = at(this.#usages, process);
    if (usage.calls > initialCalls + usage.useful * callsPerSuccess) return null;
    const answer = analyze();
    usage.calls++;
    if (answer !== null) usage.useful++;
    return answer;
  }
}
