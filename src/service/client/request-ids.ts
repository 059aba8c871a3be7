/**
 * The request ids of one session, which come in blocks from the service and so increase without a
 * clock or stored state (docs/reference/clients.md#sessions).
 */
import type { Fact } from '../../engine/exec/value.ts';
import { backoffMs } from './backoff.ts';

export interface RequestIdsOptions {
  /** The number of members that accept `session_open`. */
  readonly members: number;
  readonly retryMs: number;
  /** Returns the member that gets the first attempt. */
  readonly firstMember: () => number;
  /** Must differ between runs, because a replica that replays its log may repeat old replies. */
  readonly drawNonce: () => number;
  /** Sends `session_open`. Returns false if the member cannot be reached. */
  readonly send: (member: number, nonce: number) => boolean;
}

/**
 * The service rejects a new client whose request id is below that of a client it has forgotten, so
 * an old block is a risk. A block is replaced in the background after `refreshMs`, and no longer
 * used after `staleMs`.
 */
const refreshMs = 2000;
const staleMs = 5000;

/** The ids from `first` up to but excluding `end`. */
interface Block {
  readonly first: number;
  readonly end: number;
  readonly receivedAt: number;
  next: number;
}

/** A `session_open` that awaits its reply. `member` gets the next attempt, at the time `dueAt`. */
interface Opening {
  readonly nonce: number;
  began: number;
  member: number;
  dueAt: number;
}

/** Has no timer: only `take` sends. All times are milliseconds on a monotonic clock. */
export class RequestIds {
  readonly #options: RequestIdsOptions;
  #block: Block | null = null;
  #opening: Opening | null = null;

  constructor(options: RequestIdsOptions) {
    this.#options = options;
  }

  /** Returns the next id, or null until a block has arrived. A caller that waits must ask again. */
  take(now: number): number | null {
    const block = this.#block;
    if (block === null || block.next >= block.end || now - block.receivedAt > staleMs) {
      this.#open(now);
      return null;
    }
    const isHalfUsed = block.next - block.first >= block.end - block.next;
    if (isHalfUsed || now - block.receivedAt > refreshMs) this.#open(now);
    return block.next++;
  }

  /** Handles `session_opened`. Returns false if it answers an earlier `session_open`. */
  receive(opened: Fact, now: number): boolean {
    const [nonce, first, count] = opened as readonly [number, number, number];
    if (nonce !== this.#opening?.nonce) return false;
    this.#opening = null;
    this.#block = { first, end: first + count, next: first, receivedAt: now };
    return true;
  }

  /** Gives up the block if the expired request `id` came from it. */
  expire(id: number): void {
    if (this.#block !== null && id >= this.#block.first) this.#block = null;
  }

  /** Makes the next attempt due at once, because a connection has opened or closed. */
  hurry(): void {
    if (this.#opening !== null) this.#opening.dueAt = 0;
  }

  #open(now: number): void {
    const { members, retryMs, firstMember, drawNonce, send } = this.#options;
    this.#opening ??= { nonce: drawNonce(), began: now, member: firstMember() % members, dueAt: 0 };
    const opening = this.#opening;
    // Nobody has asked for an id meanwhile, so the silence says nothing about the load.
    if (opening.dueAt > 0 && now - opening.dueAt > retryMs) opening.began = now;
    const waitMs = backoffMs(retryMs, now - opening.began);
    for (let tried = 0; tried < members && now >= opening.dueAt; tried++) {
      if (send(opening.member, opening.nonce)) opening.dueAt = now + waitMs;
      opening.member = (opening.member + 1) % members;
    }
  }
}
