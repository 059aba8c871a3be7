// A lock with leases and fencing tokens. Each key is one lock.
//
// A holder can pause for longer than its lease. The guarded resource must therefore refuse a token
// below the highest that it has seen (Burrows, "The Chubby lock service", OSDI 2006, section 2.4).

import { caller, Reply, setAlarm } from 'compart/class';

type Lease = { owner: string; token: number; expiresAt: number };
type Waiter = { owner: string; ttlMs: number; until: number; reply: Reply<Lease | null> };

export default class Lock {
  private lease: Lease = { owner: '', token: 0, expiresAt: 0 };
  private queue: Waiter[] = [];

  /** Waits for the lock in the order of arrival. Returns null if that takes more than `waitMs`. */
  acquire(ttlMs = 10_000, waitMs = 5_000): Reply<Lease | null> {
    const reply = new Reply<Lease | null>();
    this.queue.push({ owner: caller(), ttlMs, until: Date.now() + waitMs, reply });
    this.alarm();
    return reply;
  }

  /** Makes the caller's lease end `ttlMs` from now. Returns false if it has ended already. */
  renew(token: number, ttlMs = 10_000): boolean {
    if (this.holder() !== caller() || this.lease.token !== token) return false;
    this.lease.expiresAt = Date.now() + ttlMs;
    this.alarm();
    return true;
  }

  release(token: number): boolean {
    return this.renew(token, 0);
  }

  holder(): string | null {
    return Date.now() < this.lease.expiresAt ? this.lease.owner : null;
  }

  /** Passes a free lock on, and sends away those who have waited long enough. */
  alarm(): void {
    const waiters = this.queue.splice(0);
    for (const { owner, ttlMs, until, reply } of waiters) {
      if (this.holder() === null && Date.now() <= until) {
        this.lease = { owner, token: this.lease.token + 1, expiresAt: Date.now() + ttlMs };
        reply.resolve(this.lease);
      } else if (Date.now() < until) this.queue.push({ owner, ttlMs, until, reply });
      else reply.resolve(null);
    }
    const deadlines = this.queue.map(({ until }) => until);
    setAlarm(deadlines.length > 0 ? Math.min(this.lease.expiresAt, ...deadlines) : null);
  }
}

export function workload(lock: Lock): void {
  lock.acquire(100, 0);
}
