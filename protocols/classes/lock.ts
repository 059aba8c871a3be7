// A lock with leases and fencing tokens. Each key is one lock.
//
// A holder can pause for longer than its lease. The guarded resource must therefore refuse a token
// below the highest that it has seen (Burrows, "The Chubby lock service", OSDI 2006, section 2.4).

interface Lease {
  owner: string;
  token: number;
  expiresAt: number;
}

export default class Lock {
  private lease: Lease | null = null;
  private lastToken = 0;

  /** Returns a lease with a new token, or null while the lock is held. */
  acquire(owner: string, ttlMs = 10_000): Lease | null {
    if (this.holder() !== null) return null;
    this.lastToken += 1;
    this.lease = { owner, token: this.lastToken, expiresAt: expiry(ttlMs) };
    return this.lease;
  }

  /** Extends a lease. Returns null if it has ended. */
  renew(token: number, ttlMs = 10_000): Lease | null {
    const lease = this.holder();
    if (lease?.token !== token) return null;
    lease.expiresAt = expiry(ttlMs);
    return lease;
  }

  release(token: number): boolean {
    if (this.holder()?.token !== token) return false;
    this.lease = null;
    return true;
  }

  holder(): Lease | null {
    return this.lease !== null && Date.now() < this.lease.expiresAt ? this.lease : null;
  }
}

function expiry(ttlMs: number): number {
  if (ttlMs <= 0 || ttlMs > 3_600_000) throw new Error('a lease lasts from 1 ms to 1 hour');
  return Date.now() + ttlMs;
}
