/**
 * Slows the periodic timers of an idle group, as TiKV and CockroachDB quiesce their ranges (ADR 67).
 *
 * A failure detector compares one node's timers with another's, so all nodes must change pace together.
 * An active node therefore floods the signal `awake`, and each node hibernates a fixed time after the
 * last one. A program is safe whenever its timers fire, so a lost signal costs at most an election.
 */

import { isOperator } from '../../../language/ir/buckets.ts';
import type { Program } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { Clock } from '../../wire/stream.ts';

/** An active group floods the signal once in this time. */
const signalMs = 1000;
/** The time from a signal to hibernation. */
const awakeMs = 3 * signalMs;
const slowdown = 10;

/** Only in a program with buckets has the expansion turned the timers of written roles into delays. */
export function mayHibernate({ roles }: Program): boolean {
  return roles.some(({ name }) => isOperator(name));
}

/** A role without state keeps its written timers even then, and only passes the signal on. */
export function hasSlowTimers(program: Program, role: string): boolean {
  return roleNamed(program, role)?.clauses.some(({ kind }) => kind === 'next') === true;
}

interface Timer {
  /** A time of the slowed clock. */
  readonly dueMs: number;
  readonly slackMs: number;
  readonly call: () => void;
  cancel: () => void;
  isSlowed: boolean;
}

/** A clock that runs at the real pace while the group is awake. */
export class Hibernation implements Clock {
  readonly #real: Clock;
  readonly #flood: () => void;
  readonly #timers = new Set<Timer>();
  /** The real time of the last signal, and how far this clock was behind then. */
  #signalledAt: number;
  #lagMs = 0;

  /** `flood` sends the signal on all links. */
  constructor(real: Clock, flood: () => void) {
    this.#real = real;
    this.#flood = flood;
    this.#signalledAt = real.now();
  }

  readonly now = (): number => {
    const realMs = this.#real.now();
    const sleptMs = Math.max(0, realMs - this.#signalledAt - awakeMs);
    return realMs - this.#lagMs - sleptMs + sleptMs / slowdown;
  };

  readonly after = (delayMs: number, call: () => void, slackMs = 0): (() => void) => {
    const dueMs = this.now() + delayMs;
    const timer: Timer = { dueMs, slackMs, call, cancel: () => undefined, isSlowed: false };
    this.#timers.add(timer);
    this.#schedule(timer);
    return () => {
      this.#timers.delete(timer);
      timer.cancel();
    };
  };

  /** Notes a request, a write to the disk, or a delay that starts or ends. */
  noteActivity(): void {
    this.#wakeUnlessWithin(signalMs);
  }

  /** A new peer has missed the last signal, so another must follow once its links are open too. */
  noteLinkChange(): void {
    this.noteActivity();
    this.#real.after(signalMs, () => this.noteActivity());
  }

  /** The copies of a signal that come back over other links are ignored. */
  handleSignal(): void {
    this.#wakeUnlessWithin(signalMs / 2);
  }

  #wakeUnlessWithin(recentMs: number): void {
    const realMs = this.#real.now();
    if (realMs - this.#signalledAt < recentMs) return;
    this.#lagMs = realMs - this.now();
    this.#signalledAt = realMs;
    for (const timer of this.#timers) if (timer.isSlowed) this.#schedule(timer);
    this.#flood();
  }

  #schedule(timer: Timer): void {
    const sleepsAt = this.#signalledAt + awakeMs;
    const asleepMs = Math.max(0, timer.dueMs + this.#lagMs - sleepsAt);
    const realDueMs = timer.dueMs + this.#lagMs + (slowdown - 1) * asleepMs;
    const slackMs = asleepMs > timer.slackMs ? slowdown * timer.slackMs : timer.slackMs;
    const fire = (): void => {
      this.#timers.delete(timer);
      timer.call();
    };
    timer.cancel();
    timer.isSlowed = asleepMs > 0;
    timer.cancel = this.#real.after(Math.max(0, realDueMs - this.#real.now()), fire, slackMs);
  }
}
