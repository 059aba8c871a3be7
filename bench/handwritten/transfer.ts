/**
 * Reassembles snapshots from other replicas. A header with counts and the entries arrive in any
 * order.
 */
import type { Fact } from '../../src/engine/exec/value.ts';
import { as } from './messages.ts';
import type { Session, Snapshot } from './store.ts';

interface Offer {
  readonly slot: number;
  cellCount: number | null;
  sessionCount: number | null;
  readonly cells: Map<number, string>;
  readonly sessions: Map<number, Session>;
}

export class Transfer {
  /** The snapshots being received, by replica and slot. */
  readonly #offers = new Map<string, Offer>();

  /** Handles a snapshot message. Returns false for any other channel. */
  onMessage(channel: string, fact: Fact): boolean {
    switch (channel) {
      case 'snapshot': {
        const [replica, slot, cells, sessions] = as('snapshot', fact);
        const offer = this.#offer(replica, slot);
        offer.cellCount = cells;
        offer.sessionCount = sessions;
        return true;
      }
      case 'snapshotCell': {
        const [replica, slot, key, value] = as('snapshotCell', fact);
        this.#offer(replica, slot).cells.set(key, value);
        return true;
      }
      case 'snapshotSession': {
        const [replica, slot, client, id, value] = as('snapshotSession', fact);
        this.#offer(replica, slot).sessions.set(client, { id, value });
        return true;
      }
      default:
        return false;
    }
  }

  /**
   * Returns the newest complete snapshot beyond slot `next`, or null, and discards obsolete ones.
   */
  take(next: number): Snapshot | null {
    let best: Offer | null = null;
    for (const [key, offer] of this.#offers) {
      if (offer.slot <= next) this.#offers.delete(key);
      else if (isComplete(offer) && (best === null || offer.slot > best.slot)) best = offer;
    }
    return best;
  }

  #offer(replica: number, slot: number): Offer {
    const key = `${replica}:${slot}`;
    const found = this.#offers.get(key);
    if (found !== undefined) return found;
    const offer: Offer = {
      slot,
      cellCount: null,
      sessionCount: null,
      cells: new Map(),
      sessions: new Map(),
    };
    this.#offers.set(key, offer);
    return offer;
  }
}

function isComplete({ cellCount, sessionCount, cells, sessions }: Offer): boolean {
  return cells.size === cellCount && sessions.size === sessionCount;
}
