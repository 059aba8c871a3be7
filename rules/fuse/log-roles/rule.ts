/** The service rule `fuse/log-roles`. */

import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';

/**
 * Runs each role of a log that has as many members as the replicas in the replicas' processes.
 *
 *     before   3 acceptors and 3 replicas
 *     after    3 processes, each an acceptor and a replica
 *
 * Soundness: the two roles share no state, and their channels remain channels. A crash of the fused
 * process is a crash of one member of each role.
 */
export const fuseLogRoles: ServiceRule = serviceRule({
  name: 'fuse/log-roles',
  cites: [],
  pattern: 'role[?name] => fused[?name]',
  theorem:
    'a tick of the fused process is a tick of the replica and a tick of the other role, side by side',
  fuses: 'log roles',
});
