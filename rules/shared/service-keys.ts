/** The requirement of the service rules that divide a role by key. */

import { componentOfRole } from '../../src/language/analysis/component.ts';
import { requestPartitionings } from '../../src/language/analysis/partitioning/requests.ts';
import { keyedPart } from '../../src/language/analysis/partitioning/uniform.ts';
import { type ServiceDesign, servicesOf } from '../../src/language/ir/design.ts';
import { type Keys, printKeys } from '../../src/language/ir/partition-key.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { roleNamed } from '../../src/language/ir/schema.ts';
import { refinement } from '../../src/optimizer/rewrite/rule.ts';
import type { Requirement } from '../../src/optimizer/rewrite/services.ts';
import { byColumns } from './partitioning.ts';

/** A role is keyed by each partitioning that it would have without its log. */
export const keyed: Requirement = {
  operator: 'keyed',
  find: async ({ written, rule: name, refineSequential }) => {
    const examples = { fires: [], rejects: [] };
    const rule = refinement({
      name,
      cites: [],
      theorem: '',
      examples,
      keepsBatches: true,
      ...byColumns,
    });
    const { applications, declined } = await refineSequential(rule);
    const isService = (role: string) => servicesOf(written).some((each) => each.name === role);
    const met = [...applications.values()].flatMap(({ match: { site, proposal } }) => {
      const { role } = site.component;
      if (!isService(role) || proposal.kind !== 'partition') return [];
      return [{ role, payload: { keys: proposal.policy } }];
    });
    const byRequests = servicesOf(written)
      .filter((service) => met.every(({ role }) => role !== service.name))
      .flatMap(({ name: role }) =>
        keysOfRequests(written, role).map((payload) => ({ role, payload })),
      );
    return {
      met: [...met, ...byRequests].map((each) => {
        return { ...each, text: `by ${keysText(written, each.role, each.payload.keys)}` };
      }),
      declined: declined.filter(
        ({ at }) => isService(at) && byRequests.every(({ role }) => role !== at),
      ),
    };
  },
};

/** What a role that is `keyed` gets in its design. */
export type Keyed = Pick<ServiceDesign, 'keys' | 'holders'>;

/** Returns the keys that leave only views without one. A bucket could not move a filter's table. */
function keysOfRequests(written: Program, role: string) {
  const found = requestPartitionings(keyedPart(componentOfRole(written, role)));
  return found.flatMap(({ policy: keys, requests: { holders, filter } }) => {
    const isPlain = holders.every(({ id, key }) => typeof id === 'number' && key === undefined);
    return filter === null && isPlain ? [{ keys, holders }] : [];
  });
}

/** Returns the end of a summary, as in `, by put(k), get(k)`. It is empty without keys. */
export function byKeys(written: Program, role: string, { keys }: ServiceDesign): string {
  return keys === null ? '' : `, by ${keysText(written, role, keys)}`;
}

function keysText(written: Program, role: string, keys: Keys): string {
  const declared = [...written.channels, ...(roleNamed(written, role)?.relations ?? [])];
  const columnsOf = (name: string): readonly string[] =>
    declared.find((each) => each.name === name)?.columns.map((column) => column.name) ?? [];
  return printKeys(keys, columnsOf);
}
