// A lock with leases and fencing tokens. Each key is one lock.
//
// A holder can pause for longer than its lease. The guarded resource must therefore refuse a token
// below the highest that it has seen (Burrows, "The Chubby lock service", OSDI 2006, section 2.4).

import { caller, Reply, setAlarm } from 'compart/class';

type Lease = { owner: string; token: number; expiresAt: number };

export default class Lock {
  private lease: Lease = { owner: '', token: 0, expiresAt: 0 };
  private queue: { owner: string; ttlMs: number; reply: Reply<Lease> }[] = [];

  /** Waits for the lock, in the order of arrival. */
  acquire(ttlMs = 10_000): Reply<Lease> {
    const reply = new Reply<Lease>();
    this.queue.push({ owner: caller(), ttlMs: checked(ttlMs), reply });
    this.alarm();
    return reply;
  }

  /** Returns null while the lock is held. */
  tryAcquire(ttlMs = 10_000): Lease | null {
    return this.holder() === null ? this.grant(caller(), checked(ttlMs)) : null;
  }

  /** Makes the caller's lease end `ttlMs` from now. Returns false if it has ended already. */
  renew(token: number, ttlMs = 10_000): boolean {
    if (this.holder() !== caller() || this.lease.token !== token) return false;
    this.lease.expiresAt = Date.now() + checked(ttlMs);
    this.alarm();
    return true;
  }

  release(token: number): boolean {
    return this.renew(token, 0);
  }

  holder(): string | null {
    return Date.now() < this.lease.expiresAt ? this.lease.owner : null;
  }

  /** Passes a free lock on. */
  alarm(): void {
    const next = this.holder() === null ? this.queue.shift() : undefined;
    next?.reply.resolve(this.grant(next.owner, next.ttlMs));
    setAlarm(this.queue.length > 0 ? this.lease.expiresAt : null);
  }

  private grant(owner: string, ttlMs: number): Lease {
    this.lease = { owner, token: this.lease.token + 1, expiresAt: Date.now() + ttlMs };
    return this.lease;
  }
}

function checked(ttlMs: number): number {
  if (ttlMs < 0 || ttlMs > 3_600_000) throw new Error('a lease lasts up to 1 hour');
  return ttlMs;
}
