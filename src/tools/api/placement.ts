/** Gives each node of a managed deployment's groups, and of its directory, the number of its host. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { sortedBy } from '../../base/order.ts';
import { wireTopology } from '../../engine/exec/topology.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { baseRole } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import type { PlanRole } from '../../language/plan/document.ts';
import type { Designed } from '../../language/syntax/load.ts';
import type { Placement } from '../../service/manage/release.ts';
import { colocate } from '../../service/runtime/supervisor/colocation.ts';

type Service = Pick<Designed, 'program' | 'services' | 'families'>;

interface PlacementOptions {
  /** False if each node has a host to itself. Each group then numbers its hosts from 0. */
  readonly isShared: boolean;
  /** The predicted loads. A program without a plan has none. */
  readonly loads: readonly PlanRole[];
}

/** The members of a role are on different machines, so the directory joins the hosts of one role. */
export function placementOf(
  service: Service,
  directory: Program,
  { isShared, loads }: PlacementOptions,
): Placement {
  const hosts = colocate(service.program);
  const { nodes } = wireTopology(service.program, {});
  // The groups that a program declares itself all belong to one group of the deployment.
  const isDivided = service.families.length > 0;
  const nodesByGroup = [...groupBy(nodes, ({ group }) => (isDivided ? group : 0)).values()];
  const groups = nodesByGroup.map((own) =>
    own.map(({ index }, place) => (isShared ? at(hosts, index) : place)),
  );

  const members = wireTopology(directory, {}).nodes.map(({ member }) => member);
  const size = 1 + Math.max(...members);
  const joined = leastBusyRole(service, size, loads);
  const firstUnused = 1 + Math.max(...groups.flat());
  const hostOf = (member: number): number => {
    if (joined === undefined) return firstUnused + member;
    const place = at(nodesByGroup, 0).findIndex(
      (node) => node.role === joined.name && node.member === member,
    );
    return at(at(groups, 0), place);
  };
  // The shift keeps the two likely leaders apart.
  return { groups, directory: members.map((member) => hostOf((member + 1) % size)), isShared };
}

/** Considers the roles with at least `size` members. Batchers are left out, as they may share machines. */
function leastBusyRole(
  { program, services }: Service,
  size: number,
  loads: readonly PlanRole[],
): Role | undefined {
  const batchers = services.map(({ batcher }) => batcher);
  const candidates = program.roles
    .filter(({ name, external }) => !external && membersOf(program, name) >= size)
    .filter(({ name }) => !batchers.includes(baseRole(program, name)));
  const loadOf = ({ name }: Role) => loads.find((each) => each.name === name)?.utilization ?? 0;
  return sortedBy(candidates, loadOf)[0];
}
