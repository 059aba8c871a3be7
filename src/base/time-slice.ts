/**
 * Cooperative time slicing for long computations.
 *
 * A computation is written as a generator that yields between slices. It can run synchronously, or
 * asynchronously so that the event loop handles signals between slices. An interrupted computation
 * returns the result that it has so far.
 */

/**
 * A computation that yields between time slices. `yield` evaluates to true if it should stop early.
 */
export type TimeSliced<T> = Generator<undefined, T, boolean>;

/** Runs a computation to completion synchronously, without interruption. */
export function runToCompletion<T>(work: TimeSliced<T>): T {
  for (;;) {
    const slice = work.next(false);
    if (slice.done === true) return slice.value;
  }
}

/**
 * Runs a computation one slice per event loop iteration, and stops it early once `signal` aborts.
 */
export async function runTimeSliced<T>(
  work: TimeSliced<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  for (;;) {
    await yieldToEventLoop();
    const slice = work.next(signal?.aborted === true);
    if (slice.done === true) return slice.value;
  }
}

/** Lets the event loop handle pending signals, timers and messages from worker threads. */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
