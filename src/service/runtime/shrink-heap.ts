/**
 * V8 grows its young generation as objects survive, so a start leaves it at 30 MiB or more in each
 * thread. It shrinks by itself only below 1 MB of allocations a second, which heartbeats can exceed.
 */

import { createHook } from 'node:async_hooks';
import { Session } from 'node:inspector';
import { getHeapStatistics } from 'node:v8';

/** A larger heap would pause for too long, and its data outweighs the gain. */
const heapBytesMax = 128 << 20;

/** Soon collects all garbage of this thread, and returns the memory. The session opens no port. */
export function shrinkHeap(): void {
  if (getHeapStatistics().used_heap_size > heapBytesMax) return;
  keepTickShape();
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () => {
    // The session must outlive its own callback.
    setImmediate(() => session.disconnect());
  });
}

const kept: object[] = [];

/**
 * The collection would drop the hidden class of the objects that `process.nextTick` queues, unless one
 * of them lives. V8 then creates all later ones on a path that takes four times as long.
 */
function keepTickShape(): void {
  const hook = createHook({ init: (_id, _type, _trigger, tick) => kept.push(tick) }).enable();
  process.nextTick(() => undefined);
  hook.disable();
}
