/**
 * Local states as a search keeps them, hundreds of thousands at a time: many combinations of few sets of facts, of which
 * each is kept once.
 */
import { EMPTY, type FactSet } from '../../exec/fact-set.ts';
import type { NodeState } from '../../exec/node-state.ts';
import { Interner, packNumbers } from './packed-numbers.ts';

/** Of the set without facts, which is the first. */
const emptyId = 0;

export class StateStore {
  readonly #sets = new Interner<FactSet>();
  readonly #ids = new WeakMap<FactSet, number>();

  constructor() {
    this.#sets.idOf(EMPTY.text(), () => EMPTY);
  }

  /** What two states of one role share exactly when they behave alike. */
  keyOf(state: NodeState): string {
    const { phase, settled, carried, disk, held, armed, expired, diskBefore } = state;
    const filled: number[] = [];
    let place = 0;
    for (const sets of [carried, disk, held, armed, expired, diskBefore ?? []]) {
      for (const set of sets) {
        if (set.size > 0) filled.push(place, this.#idOf(set));
        place++;
      }
    }
    return `${phase} ${settled} ${diskBefore === null} ${packNumbers(filled)}`;
  }

  /** The same state, which shares its sets with all others. */
  shared(state: NodeState): NodeState {
    return {
      ...state,
      carried: this.#sharedSets(state.carried),
      disk: this.#sharedSets(state.disk),
      diskBefore: state.diskBefore === null ? null : this.#sharedSets(state.diskBefore),
      held: this.#sharedSets(state.held),
      armed: this.#sharedSets(state.armed),
      expired: this.#sharedSets(state.expired),
    };
  }

  #sharedSets(sets: readonly FactSet[]): readonly FactSet[] {
    return sets.map((set) => this.#sets.at(this.#idOf(set)));
  }

  #idOf(set: FactSet): number {
    // Most relations of most states.
    if (set.size === 0) return emptyId;
    const known = this.#ids.get(set);
    if (known !== undefined) return known;
    const id = this.#sets.idOf(set.text(), () => set);
    this.#ids.set(set, id);
    return id;
  }
}
