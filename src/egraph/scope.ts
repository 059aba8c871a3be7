/** Snapshots for `EGraph.push` and `EGraph.pop`. */
import { invariant } from '../base/assert.ts';

/** Restores a snapshot. It may be called at most once. */
export type Restore = () => void;

/** Truncates an interning table to its first `count` keys, in both the list and the map. */
export function truncateInterned<K>(list: K[], count: number, numbers: Map<K, unknown>): void {
  for (const key of list.splice(count)) numbers.delete(key);
}

/**
 * Makes state outside the e-graph, such as a run's bans, follow `push` and `pop`. The e-graph holds
 * no reference to that state, so it can be garbage-collected without unregistering. Instead, `sync`
 * lazily catches up with the scopes opened and closed since its last call.
 */
export class ScopedState {
  readonly #open: readonly Restore[];
  readonly #save: () => Restore;
  /** The number of scopes that were open at construction, and the innermost of them. */
  readonly #depth: number;
  readonly #innermost: Restore | undefined;
  readonly #known: { readonly scope: Restore; readonly restore: Restore }[] = [];

  /** `open` is the e-graph's live array of scopes, outermost first. */
  constructor(open: readonly Restore[], save: () => Restore) {
    this.#open = open;
    this.#save = save;
    this.#depth = open.length;
    this.#innermost = open.at(-1);
  }

  /** Must be called before the state is read or changed. */
  sync(): void {
    if (this.#open.length + this.#known.length + this.#depth === 0) return;
    const isOpen = this.#open[this.#depth - 1] === this.#innermost;
    invariant(isOpen, 'a run is not used after the `pop` of the scope in which it was created');
    const closed = this.#known.findIndex(
      ({ scope }, index) => this.#open[this.#depth + index] !== scope,
    );
    if (closed >= 0) this.#known.splice(closed)[0]?.restore();
    for (const scope of this.#open.slice(this.#depth + this.#known.length)) {
      this.#known.push({ scope, restore: this.#save() });
    }
  }
}
