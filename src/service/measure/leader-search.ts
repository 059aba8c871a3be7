/**
 * Finds the member that clients should send to. In a leader-based protocol the other members
 * forward commands to the leader, and the clients of a busy system would already have found it.
 */
import { sum } from '../../base/collections.ts';
import { baseRole } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { readNodes, type SystemUnderTest } from './system-under-test.ts';

const trialCommands = 12;

/**
 * Sends a few trial commands to each member, then targets the member whose trial caused the fewest
 * messages from the other members of its role.
 */
export async function targetLeader(system: SystemUnderTest): Promise<void> {
  const { program, directory, load } = system;
  const to = program.workload?.commands[0]?.to;
  // The router of a managed deployment chooses the members, as it does for applications.
  if (to === undefined || directory.length > 0) return;
  const members = membersOf(program, to);
  if (members < 2) return;
  const base = baseRole(program, to);
  const sentByOthers = async (member: number): Promise<number> => {
    const others = (await readNodes(system)).filter(
      ({ identity }) => baseRole(program, identity.role) === base && identity.member !== member,
    );
    return sum(others.map(({ status }) => status?.counters.sent ?? 0));
  };
  let best = { member: 0, sent: Number.POSITIVE_INFINITY };
  for (let member = 0; member < members; member++) {
    load.setTarget(member);
    const before = await sentByOthers(member);
    load.start({ kind: 'closed', clients: 1, commands: trialCommands });
    if (!(await load.drain())) return;
    const after = await sentByOthers(member);
    if (after - before < best.sent) best = { member, sent: after - before };
  }
  load.setTarget(best.member);
}
