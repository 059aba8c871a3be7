/** What a member may still be sent: some lists of messages, such that what it gets in any one run is within one of them. */
import { compareNumbers } from '../../base/order.ts';
import { isWithin } from '../model/sorted-lists.ts';
import { noParcel, type Parcel, type Post } from './post.ts';
import { Rows, remembered } from './rows.ts';

export type Prospect = number;

export const nothingMore: Prospect = 0;

/** Too much to be listed. */
export const anything: Prospect = -1;

/**
 * Of one list. They are tried in every order (lead.ts), also in those that no run has: with 4, Paxos' leader has states for votes
 * that come before their proposals, more than the walk saves.
 */
const messagesMax = 2;

export class Prospects {
  readonly #post: Post;
  readonly #lists = new Rows();
  readonly #prospects = new Rows();

  constructor(post: Post) {
    this.#post = post;
    this.#of([[]]);
  }

  /** Each ascending, and none within another. Not of `anything`. */
  lists(prospect: Prospect): readonly (readonly number[])[] {
    return this.#prospects.at(prospect).map((list) => this.#lists.at(list));
  }

  /** The prospect of one who is sent the parcel first. */
  after(parcel: Parcel, then: Prospect): Prospect {
    return parcel === noParcel || then === anything ? then : this.#after(then, parcel);
  }

  either(one: Prospect, other: Prospect): Prospect {
    if (one === other || one === anything || other === nothingMore) return one;
    return other === anything || one === nothingMore ? other : this.#either(one, other);
  }

  readonly #after = remembered((then, parcel) => {
    const first = this.#post.messages(parcel);
    return this.#of(this.lists(then).map((list) => [...first, ...list].sort(compareNumbers)));
  });

  readonly #either = remembered((one, other) =>
    this.#of([...this.lists(one), ...this.lists(other)]),
  );

  #of(lists: readonly (readonly number[])[]): Prospect {
    if (lists.some((list) => list.length > messagesMax)) return anything;
    const largest = lists.filter(
      (list) => !lists.some((other) => other.length > list.length && isWithin(list, other)),
    );
    const ids = new Set(largest.map((list) => this.#lists.idOf(list)));
    return this.#prospects.idOf([...ids].sort(compareNumbers));
  }
}
