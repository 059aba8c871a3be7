/**
 * V8 grows its young generation as objects survive, so a start leaves it at 30 MiB or more in each
 * thread. It shrinks by itself only below 1 MB of allocations a second, which heartbeats can exceed.
 */

import { Session } from 'node:inspector';
import { getHeapStatistics } from 'node:v8';

/** A larger heap would pause for too long, and its data outweighs the gain. */
const heapBytesMax = 128 << 20;

/** Soon collects all garbage of this thread, and returns the memory. The session opens no port. */
export function shrinkHeap(): void {
  if (getHeapStatistics().used_heap_size > heapBytesMax) return;
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () => {
    // The session must outlive its own callback.
    setImmediate(() => session.disconnect());
  });
}
