/**
 * Chooses the member that stands for each role in a profile. Only a cost model can: the leader of a
 * batched log may have fewer messages than a follower, but more bytes.
 */

import { defined } from '../../base/assert.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { LoadProfile, RoleLoad } from '../../language/plan/load-profile.ts';
import { wholeRoleLoad } from './component-load.ts';
import { type CostModel, timeOf } from './cost-model.ts';

/** Returns the profile with each role's slowest member under `model`, and without the others. */
export function withBusiestMembers<P extends LoadProfile>(
  program: Program,
  profile: P,
  model: Pick<CostModel, 'work'>,
): P {
  const microsecondsOf = (member: RoleLoad): number => {
    const role = defined(roleNamed(program, member.role), 'a profiled role');
    const load = wholeRoleLoad(role, { program, profile: { ...profile, roles: [member] } });
    return timeOf(load.work, model.work) + load.functionTime;
  };
  const roles = profile.roles.map((chosen) => {
    const others = profile.otherMembers?.get(chosen.role) ?? [];
    if (others.length === 0) return chosen;
    const members = [chosen, ...others];
    const times = members.map(microsecondsOf);
    return members[times.indexOf(Math.max(...times))] ?? chosen;
  });
  return { ...profile, roles, otherMembers: new Map() };
}
