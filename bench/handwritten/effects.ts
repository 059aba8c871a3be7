/** Collects the messages and disk changes that a role produces during one batch of inputs. */

import type { TickOutcome } from '../../src/engine/exec/evaluator.ts';
import type { Outgoing } from '../../src/engine/exec/node-state.ts';
import type { Fact } from '../../src/engine/exec/value.ts';

export class Effects {
  readonly #durable: number;
  #now: Outgoing[] = [];
  #afterFlush: Outgoing[] = [];
  #changes: { added: Fact[]; removed: Fact[] }[] | null = null;

  /** `durable` is the number of record kinds that the role keeps on disk. */
  constructor(durable: number) {
    this.#durable = durable;
    // A durable process always writes in its first batch, so that a restart can be recognized.
    if (durable > 0) this.#changes = this.#noChanges();
  }

  /** Sends a message once the writes of earlier batches are on disk. */
  send(channel: string, destination: number, fact: Fact): void {
    this.#now.push({ channel, destination, fact, clause: channel });
  }

  /** Sends a message once the writes of this batch are on disk too. */
  sendAfterFlush(channel: string, destination: number, fact: Fact): void {
    this.#afterFlush.push({ channel, destination, fact, clause: channel });
  }

  keep(kind: number, fact: Fact): void {
    this.#changesOf(kind)?.added.push(fact);
  }

  drop(kind: number, fact: Fact): void {
    this.#changesOf(kind)?.removed.push(fact);
  }

  /** Returns and resets the collected effects, in the runtime's format. */
  take(): readonly TickOutcome[] {
    const ticks: TickOutcome[] = [{ outbox: this.#now, changes: this.#changes }];
    if (this.#afterFlush.length > 0) ticks.push({ outbox: this.#afterFlush, changes: null });
    this.#now = [];
    this.#afterFlush = [];
    this.#changes = null;
    return ticks;
  }

  #changesOf(kind: number): { added: Fact[]; removed: Fact[] } | undefined {
    this.#changes ??= this.#noChanges();
    return this.#changes[kind];
  }

  #noChanges(): { added: Fact[]; removed: Fact[] }[] {
    return Array.from({ length: this.#durable }, () => ({ added: [], removed: [] }));
  }
}
