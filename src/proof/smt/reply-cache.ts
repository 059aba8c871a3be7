/** Caches the solver's replies in memory, by the hash of the query. */

import { sha256 } from '../../base/digest.ts';
import type { Job, Reply } from './z3-thread.ts';

export class ReplyCache {
  readonly #replies = new Map<string, Promise<Reply>>();

  /** Returns the cached reply, or calls `solve`. Concurrent identical queries share one call. */
  async lookup({ script, onSat, onUnsat }: Job, solve: () => Promise<Reply>): Promise<Reply> {
    const key = sha256(JSON.stringify([script, onSat, onUnsat]));
    const earlier = this.#replies.get(key);
    const shared = earlier === undefined ? null : await earlier;
    // If the shared query was interrupted, this caller must run it again.
    if (shared?.kind === 'answered') return shared;
    const pending = solve();
    this.#replies.set(key, pending);
    return pending;
  }
}
