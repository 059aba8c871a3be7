/** Finds out how the commands of a workload spread over the buckets of a partitioned service. */

import { at } from '../../../base/assert.ts';
import { Prng } from '../../../base/prng.ts';
import { bucketCount } from '../../../language/ir/buckets.ts';
import { withParameters } from '../../../language/ir/constant.ts';
import type { Program } from '../../../language/ir/program.ts';
import { familyOf } from '../../../language/ir/size.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { topologyOf } from '../../exec/topology.ts';
import { drawCommand } from '../workload.ts';

/** With this many commands, a share of a quarter has a relative error of 1 %. */
const draws = 32_768;

/** Counts drawn commands by bucket. `groups` names the parameter of the service's family. */
export function commandsByBucket(
  given: Program,
  groups: string,
  functions: ExternalFunctions,
): ReadonlyMap<number, number> {
  // With a group for each bucket, the routes of the program tell the bucket.
  const program = withParameters(given, { [groups]: bucketCount });
  const clients = program.workload?.clients ?? 1;
  const { router, nodes, members } = topologyOf(program, { clients, functions });
  const prng = Prng.fromSeed(0);
  const counts = new Map<number, number>();
  for (let id = 0; id < draws; id++) {
    const command = drawCommand(program, { prng, id, members, client: id % clients });
    const node = command && router(command.channel)(0, command.fact);
    if (typeof node !== 'number') continue;
    const { role, group } = at(nodes, node);
    if (familyOf(program, role) === groups) counts.set(group, (counts.get(group) ?? 0) + 1);
  }
  return counts;
}
