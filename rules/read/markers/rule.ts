/** The service rule `read/markers`. */

import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';

/**
 * Orders reads in batches of their own, called markers. One replica executes a marker at its slot,
 * and the others pass over it without unpacking it.
 *
 *     before   every replica executes and answers every read
 *     after    the replicas share the reads
 *
 * Soundness: a read changes no state, so a replica that passes over it stays equal to the others.
 * A marker holds its reads, so it is proposed after they have arrived.
 */
export const readMarkers: ServiceRule = serviceRule({
  name: 'read/markers',
  cites: [2],
  pattern:
    '(replicated batched[?name] (reading[?reads] ?role)) => (replicated (marked[?reads] batched[?name]) ?role)',
  theorem:
    'if a command changes no state, then one replica that executes it at its slot gives the answers of all',
  needsReads: true,
});
