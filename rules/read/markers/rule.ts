/** The service rule `read/markers`. */

import type { RejectedRewrite } from '../../../src/base/search-record.ts';
import {
  type Findings,
  type ServiceRule,
  type ServiceSite,
  serviceRule,
} from '../../../src/optimizer/rewrite/services.ts';
import { readsOf } from './reads.ts';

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
  label: 'markers',
  cites: [2],
  pattern:
    '(replicated batched[?name] (reading[?reads] ?role)) => (replicated (marked[?reads] batched[?name]) ?role)',
  requires: { operator: 'reading', find: findReads },
  applies: (reads) => ({ isBatched: true, reads: reads as readonly string[] }),
  summary: (_, role, { reads = [] }) =>
    `lets one replica of \`${role}\` execute each batch of \`${reads.join('`, `')}\``,
  theorem:
    'if a command changes no state, then one replica that executes it at its slot gives the answers of all',
});

/** Finds the reads of each replicated role that change no state, and the reasons against the others. */
function findReads({ written, rule }: ServiceSite): Findings {
  const met: Findings['met'][number][] = [];
  const declined: RejectedRewrite[] = [];
  for (const role of written.roles.filter(({ log }) => log !== undefined)) {
    const reads: string[] = [];
    for (const { channel, obstacle: reason } of readsOf(written, role)) {
      const where = { rule, at: role.name, condition: 'no state' };
      if (reason === null) reads.push(channel);
      else declined.push({ ...where, reason, verdict: 'not-applicable', counterexample: [] });
    }
    const text = `the reads ${reads.join(', ')}`;
    if (reads.length > 0) met.push({ role: role.name, payload: reads, text });
  }
  return { met, declined };
}
