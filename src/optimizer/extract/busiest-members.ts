/**
 * Chooses the member that stands for each role in a profile. Only a cost model can: the leader of a
 * batched log may have fewer messages than a follower, but more bytes.
 */

import { defined } from '../../base/assert.ts';
import { sortedBy } from '../../base/order.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { LoadProfile, RoleLoad } from '../../language/plan/load-profile.ts';
import { wholeRoleLoad } from './component-load.ts';
import { type CostModel, timeOf } from './cost-model.ts';

/** A standby has timers and heartbeats, whose wake-ups the profile does not price. */
const followerShareMin = 0.1;
/** Members that differ by less count as equal, because the profile has few commands. */
const followerShareMax = 0.75;

/** Returns the profile with each role's slowest member under `model`, and the shares of the others. */
export function withBusiestMembers<P extends LoadProfile>(
  program: Program,
  profile: P,
  model: Pick<CostModel, 'work'>,
): P {
  // The counts of ticks are those of one member, and would hide the differences.
  const { saturation: _, ...perCommand }: LoadProfile = profile;
  const microsecondsOf = (member: RoleLoad): number => {
    const role = defined(roleNamed(program, member.role), 'a profiled role');
    const load = wholeRoleLoad(role, { program, profile: { ...perCommand, roles: [member] } });
    return timeOf(load.work, model.work) + load.functionTime;
  };
  const followerShares: Record<string, number> = {};
  const roles = profile.roles.map((first) => {
    const members = [first, ...(profile.otherMembers?.get(first.role) ?? [])];
    const [busiest = first, ...others] = sortedBy(members, (each) => -microsecondsOf(each));
    const second = others.find((each) => areFellowMembers(each, busiest));
    const share = second ? microsecondsOf(second) / microsecondsOf(busiest) : 1;
    if (share < followerShareMax) followerShares[first.role] = Math.max(followerShareMin, share);
    return busiest;
  });
  return { ...profile, roles, otherMembers: new Map(), followerShares };
}

/** Checks whether two processes belong to different members of one group. */
function areFellowMembers(a: RoleLoad, b: RoleLoad): boolean {
  const [[groupOfA, memberA], [groupOfB, memberB]] = [
    a.process.split(/[:/]/),
    b.process.split(/[:/]/),
  ];
  return a.process.includes(':') && groupOfA === groupOfB && memberA !== memberB;
}
