/** The requirement of the service rules that divide a role by key. */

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
      const payload = proposal.policy;
      return [{ role, payload, text: `by ${keysText(written, role, payload)}` }];
    });
    return { met, declined: declined.filter(({ at }) => isService(at)) };
  },
};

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
