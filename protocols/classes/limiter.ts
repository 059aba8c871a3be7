// A rate limiter. Each key, such as a user, has a token bucket.

const capacity = 10;
const tokensPerSecond = 2;

export default class Limiter {
  private tokens = capacity;
  private filledAt = 0;

  /** Takes tokens if there are enough, and otherwise says how long to wait for them. */
  take(cost = 1): { allowed: boolean; retryInMs: number } {
    if (cost <= 0 || cost > capacity) throw new Error(`cost must be above 0, up to ${capacity}`);
    const earned = ((Date.now() - this.filledAt) / 1000) * tokensPerSecond;
    this.tokens = Math.min(this.tokens + earned, capacity);
    this.filledAt = Date.now();
    const missing = Math.max(cost - this.tokens, 0);
    if (missing === 0) this.tokens -= cost;
    return { allowed: missing === 0, retryInMs: Math.ceil((missing / tokensPerSecond) * 1000) };
  }
}

export function workload(limiter: Limiter): void {
  limiter.take(Math.random() < 0.9 ? 1 : 5);
}
