/**
 * Hash-conses the fact sets of local states. A search keeps hundreds of thousands of local states,
 * which are combinations of few distinct sets.
 */
import { EMPTY, type FactSet } from '../../exec/fact-set.ts';
import type { NodeState } from '../../exec/node-state.ts';
import { Interner, packNumbers } from './packed-numbers.ts';

/** The id of the empty set, which is interned first. */
const emptyId = 0;

export class StateStore {
  readonly #sets = new Interner<FactSet>();
  readonly #ids = new WeakMap<FactSet, number>();

  constructor() {
    this.#sets.idOf(EMPTY.text(), () => EMPTY);
  }

  /** Returns a key that two states of one role share exactly if they are equal. */
  keyOf(state: NodeState): string {
    const { phase, settled, carried, disk, held, armed, expired, diskBefore } = state;
    const filled: number[] = [];
    let index = 0;
    for (const sets of [carried, disk, held, armed, expired, diskBefore ?? []]) {
      for (const set of sets) {
        if (set.size > 0) filled.push(index, this.#idOf(set));
        index++;
      }
    }
    return `${phase} ${settled} ${diskBefore === null} ${packNumbers(filled)}`;
  }

  /** Returns an equal state that uses the interned sets. */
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
    // Fast path: most relations are empty in most states.
    if (set.size === 0) return emptyId;
    const known = this.#ids.get(set);
    if (known !== undefined) return known;
    const id = this.#sets.idOf(set.text(), () => set);
    this.#ids.set(set, id);
    return id;
  }
}
