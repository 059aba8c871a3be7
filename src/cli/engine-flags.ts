/** What the command line asks of V8; a library leaves that to its host. */
import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';

/**
 * Code is optimized only when it has run twelve times as long as usual. Optimizing took two fifths of the processor time for Paxos,
 * on threads that take a small machine's cores from the solver. Versions after Node 20 don't know the flag.
 */
export function compileSparingly(): void {
  if (availableParallelism() > 2 || !process.versions.node.startsWith('20.')) return;
  setFlagsFromString('--interrupt-budget=800000');
}
