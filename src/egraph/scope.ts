/** What `push` remembers and `pop` brings back. */
import { invariant } from '../base/assert.ts';

/** Brings back the state that was there when it was made; called once at most. */
export type Restore = () => void;

/** Forgets what was interned after the first `count`, in the list and in the map that finds it. */
export function forgetAfter<K>(list: K[], count: number, numbers: Map<K, unknown>): void {
  for (const key of list.splice(count)) numbers.delete(key);
}

/**
 * State about an e-graph that its owner keeps, such as a run's bans. The e-graph doesn't know it, so that
 * it can be dropped without a word; it looks instead which scopes were opened and closed since last time.
 */
export class ScopedState {
  readonly #open: readonly Restore[];
  readonly #save: () => Restore;
  /** The number of scopes that were open when the state began, and the innermost of them. */
  readonly #depth: number;
  readonly #innermost: Restore | undefined;
  readonly #known: { readonly scope: Restore; readonly restore: Restore }[] = [];

  /** `open` are the scopes of the e-graph, outermost first, as they come and go. */
  constructor(open: readonly Restore[], save: () => Restore) {
    this.#open = open;
    this.#save = save;
    this.#depth = open.length;
    this.#innermost = open.at(-1);
  }

  /** To be called before the state is read or changed. */
  follow(): void {
    if (this.#open.length + this.#known.length + this.#depth === 0) return;
    const isOpen = this.#open[this.#depth - 1] === this.#innermost;
    invariant(isOpen, 'a run is not used after the `pop` of the scope that it was made in');
    const closed = this.#known.findIndex(
      ({ scope }, index) => this.#open[this.#depth + index] !== scope,
    );
    if (closed >= 0) this.#known.splice(closed)[0]?.restore();
    for (const scope of this.#open.slice(this.#depth + this.#known.length)) {
      this.#known.push({ scope, restore: this.#save() });
    }
  }
}
