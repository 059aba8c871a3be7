/**
 * An over-approximation of a member's future inputs: a set of message lists, such that the messages
 * that the member receives in any one run are contained in one of the lists.
 */
import { compareNumbers } from '../../../base/order.ts';
import { isWithin } from '../model/sorted-lists.ts';
import { type ActionTable, type Delivery, noDelivery } from './actions.ts';
import { memoizePair, RowTable } from './row-table.ts';

/** The id of a set of message lists. */
export type FutureInputs = number;

export const noFutureInputs: FutureInputs = 0;

/** Stands for more inputs than can be listed. */
export const unboundedInputs: FutureInputs = -1;

/**
 * The maximum length of a list. send-first.ts tries every order of a list, including impossible
 * ones. With 4, the Paxos leader gets states in which votes precede their proposals, which costs
 * more than the reduction saves.
 */
const messagesMax = 2;

export class FutureInputTable {
  readonly #actionTable: ActionTable;
  readonly #lists = new RowTable();
  readonly #futureInputs = new RowTable();

  constructor(actionTable: ActionTable) {
    this.#actionTable = actionTable;
    // The first id goes to `noFutureInputs`.
    this.#of([[]]);
  }

  /** Returns the maximal lists, each ascending. Must not be called with `unboundedInputs`. */
  lists(future: FutureInputs): readonly (readonly number[])[] {
    return this.#futureInputs.at(future).map((list) => this.#lists.at(list));
  }

  /** Returns the future inputs of a member that receives `delivery` and then `then`. */
  after(delivery: Delivery, then: FutureInputs): FutureInputs {
    return delivery === noDelivery || then === unboundedInputs ? then : this.#after(then, delivery);
  }

  /** Returns future inputs that cover both arguments. */
  either(one: FutureInputs, other: FutureInputs): FutureInputs {
    if (one === other || one === unboundedInputs || other === noFutureInputs) return one;
    if (other === unboundedInputs || one === noFutureInputs) return other;
    return this.#either(one, other);
  }

  readonly #after = memoizePair((then, delivery) => {
    const first = this.#actionTable.messages(delivery);
    return this.#of(this.lists(then).map((list) => [...first, ...list].sort(compareNumbers)));
  });

  readonly #either = memoizePair((one, other) =>
    this.#of([...this.lists(one), ...this.lists(other)]),
  );

  #of(lists: readonly (readonly number[])[]): FutureInputs {
    if (lists.some((list) => list.length > messagesMax)) return unboundedInputs;
    const largest = lists.filter(
      (list) => !lists.some((other) => other.length > list.length && isWithin(list, other)),
    );
    const ids = new Set(largest.map((list) => this.#lists.idOf(list)));
    return this.#futureInputs.idOf([...ids].sort(compareNumbers));
  }
}
