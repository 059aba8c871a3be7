// A job queue with retries. Each key is one queue. A job that is not finished in time goes back to
// the queue, and after three attempts to the dead letters.

import { setAlarm } from 'compart/class';

type Job = { id: number; payload: string; attempts: number };

const attemptsMax = 3;

export default class Jobs {
  private lastId = 0;
  private waiting: Job[] = [];
  private running = new Map<number, { job: Job; deadline: number }>();
  private dead: Job[] = [];

  add(payload: string): number {
    this.lastId += 1;
    this.waiting.push({ id: this.lastId, payload, attempts: 0 });
    return this.lastId;
  }

  /** Hands out the oldest job, or null if none waits. */
  take(timeoutMs = 30_000): Job | null {
    const job = this.waiting.shift();
    if (job === undefined) return null;
    job.attempts += 1;
    this.running.set(job.id, { job, deadline: Date.now() + timeoutMs });
    this.schedule();
    return job;
  }

  /** Returns false if that attempt has timed out. */
  finish(id: number, attempts: number): boolean {
    return this.running.get(id)?.job.attempts === attempts && this.running.delete(id);
  }

  takeDead(): Job[] {
    return this.dead.splice(0);
  }

  alarm(): void {
    for (const { job, deadline } of this.running.values()) {
      if (deadline > Date.now()) continue;
      this.running.delete(job.id);
      (job.attempts < attemptsMax ? this.waiting : this.dead).push(job);
    }
    this.schedule();
  }

  private schedule(): void {
    const deadlines = [...this.running.values()].map(({ deadline }) => deadline);
    setAlarm(deadlines.length === 0 ? null : deadlines.reduce((a, b) => Math.min(a, b)));
  }
}
