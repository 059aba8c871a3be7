/** The service rule `partition/buckets`. */

import { BUCKETS_RULE } from '../../../src/language/ir/design.ts';
import { type ServiceRule, serviceRule } from '../../../src/optimizer/rewrite/services.ts';
import { byKeys, type Keyed, keyed } from '../../shared/service-keys.ts';

/**
 * Divides the state of a sequential role into buckets by key, which a controller can move between
 * groups (`protocols/moves`). Every plan has buckets, so `--rules` cannot leave this rule out. A role without keys has one.
 *
 *     before   client -> log -> replica
 *     after    client -> log -> replica, which executes only the commands of its buckets
 *
 * Soundness: until a controller gives an order, the group serves all buckets. After a move the groups
 * are partitions of the role, as for `partition/groups`.
 */
export const partitionBuckets: ServiceRule = serviceRule({
  name: BUCKETS_RULE,
  label: 'buckets',
  cites: [],
  pattern: '(replicated ?log (keyed[?keys] ?role)) => (bucketed[?keys] ?log ?role)',
  requires: keyed,
  applies: (keys) => keys as Keyed,
  summary: (written, role, design) =>
    `lets the state of \`${role}\` move between groups${byKeys(written, role, design)}`,
  theorem:
    'if the partitions of a sequential role refine it, then any group may serve any of its buckets',
});
