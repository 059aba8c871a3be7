/** The service rule `partition/groups`. */

import { isReplicated } from '../../../src/language/ir/schema.ts';
import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';
import { byKeys, type Keyed, keyed } from '../../shared/service-keys.ts';

/**
 * Partitions a replicated role by key, and gives each partition a log and replicas of its own. A durable
 * role without a log gets one process for each partition.
 *
 *     before   client -> log -> replica
 *     after    client -> log of the key's group -> its replica
 *
 * Soundness: the partitions of the sequential role refine it, as for `partition/co-hashing`, and a
 * group behaves like its partition. A retry has the key of its request, so it reaches the sessions
 * that know it.
 */
export const partitionGroups: ServiceRule = serviceRule({
  name: 'partition/groups',
  label: 'groups',
  cites: [],
  pattern: '(replicated ?log (keyed[?keys] ?role)) => (partitioned[?keys] ?log ?role)',
  requires: keyed,
  applies: (keys) => ({ ...(keys as Keyed), hasGroups: true }),
  summary: (written, role, design) => {
    const owned = isReplicated(written) ? 'a log' : 'a process';
    return `gives each partition of \`${role}\` ${owned} of its own${byKeys(written, role, design)}`;
  },
  theorem:
    'if the partitions of a sequential role refine it, then so do groups that each replicate one partition',
});
