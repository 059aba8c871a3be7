/** The service rule `fuse/batchers`. */

import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';

/**
 * Runs one batcher in each process that takes the log's proposals. A service with groups keeps its
 * batchers apart, because they route to all groups.
 *
 *     before   2 batchers and 3 servers of Raft
 *     after    3 processes, each a batcher and a server
 *
 * Soundness: as for `fuse/log-roles`. The fused process is sequential, because the batcher is. That
 * only removes runs of the other role.
 */
export const fuseBatchers: ServiceRule = serviceRule({
  name: 'fuse/batchers',
  cites: [],
  pattern: '(replicated ?log ?role) => (embedded ?log ?role)',
  theorem:
    'a tick of the fused process has one input, and is a tick of the batcher and a tick of the other role, side by side',
  fuses: 'batchers',
});
