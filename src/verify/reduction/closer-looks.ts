/** Closer looks at what may arrive, as long as they are of use: each takes many times as long as a rough one. */
import { at } from '../../base/assert.ts';

/** Looks at one process, and those that told more than a rough one. */
interface Looks {
  taken: number;
  useful: number;
}

/** After so many, one in `looksPerUse` must be of use. */
const looksFirst = 300;
const looksPerUse = 8;

export class CloserLooks {
  readonly #looks: readonly Looks[];

  constructor(processes: number) {
    this.#looks = Array.from({ length: processes }, () => ({ taken: 0, useful: 0 }));
  }

  /** Null where it tells no more, or was hardly ever of use and isn't taken any more. */
  at<T>(process: number, look: () => T | null): T | null {
    const looks = at(this.#looks, process);
    if (looks.taken > looksFirst + looks.useful * looksPerUse) return null;
    const answer = look();
    looks.taken++;
    if (answer !== null) looks.useful++;
    return answer;
  }
}
