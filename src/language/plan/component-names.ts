/**
 * Names the roles that a plan adds, after their origin and their job. The job is read from the
 * clauses and not from the profile, so a name does not change with the workload.
 */

import { camelCase, claimName } from '../../base/unused-name.ts';
import { atomOf, type Clause, readsOf } from '../ir/clause.ts';
import { variablesOf } from '../ir/expression.ts';
import { namesIn } from '../ir/names.ts';
import type { Program, Role } from '../ir/program.ts';
import { channelNamed, isRequest, roleNamed } from '../ir/schema.ts';
import type { PlacedComponent, Placement } from './placement.ts';

type Job = 'Worker' | 'Sender' | 'Collector' | 'Storage' | 'Sequencer';

/**
 * Returns a distinct name for each component, in placement order. The home component keeps the
 * role's name. One of its channels sets a component apart from others with the same job.
 */
export function nameComponents(base: Program, placement: Placement): readonly string[] {
  const taken = new Set([
    ...namesIn(base),
    ...placement.forwards.map(({ channel }) => channel.name),
    ...placement.kept.map(({ name }) => name),
  ]);
  const nameOf = (component: PlacedComponent): string => {
    const { role, home, clauses, relayed } = component;
    if (home) return role;
    const heads = new Set(clauses.map(({ head }) => head.relation));
    const sent = [...heads].filter((name) => channelNamed(base, name) !== undefined);
    const job = jobOf(base, placement, component);
    // A channel within the role may come from a rewrite, and would then tell the reader nothing.
    const [subject = ''] = [...sent, ...relayed, ...clauses.flatMap(readsOf)].filter((name) => {
      const { from, to } = channelNamed(base, name) ?? {};
      return from !== to;
    });
    const plain = camelCase(role, job);
    const namesChannel = taken.has(plain) || (job === 'Sender' && sent.length === 1);
    return claimName(namesChannel ? camelCase(role, subject, job) : plain, taken);
  };
  // The component that left its role first comes last. It keeps its name when others follow.
  return placement.components.toReversed().map(nameOf).toReversed();
}

function jobOf(
  base: Program,
  { forwards }: Placement,
  { role, clauses, relayed }: PlacedComponent,
): Job {
  const derived = new Set(clauses.map(({ head }) => head.relation));
  const leads = forwards.some(({ channel, counts }) => counts && derived.has(channel.name));
  if (leads && !base.channels.some(({ name }) => derived.has(name))) return 'Sequencer';
  const { relations = [] } = roleNamed(base, role) ?? {};
  if (relayed.length > 0 || clauses.flatMap(readsOf).some((name) => isRequest(base, name)))
    return 'Worker';
  if (clauses.some((clause) => countsSenders(clause, relations))) return 'Collector';
  if (relations.some(({ name, durable }) => durable && derived.has(name))) return 'Storage';
  const kinds = new Set(clauses.map(({ kind }) => kind));
  return kinds.has('send') && !kinds.has('next') ? 'Sender' : 'Worker';
}

/** Checks whether a clause counts the ids of nodes, as the test for a quorum does. */
function countsSenders({ head, body }: Clause, relations: Role['relations']): boolean {
  const counted = head.args.flatMap((arg) =>
    arg.kind === 'aggregate' && arg.aggregate === 'count' ? arg.of.flatMap(variablesOf) : [],
  );
  const ids = body.flatMap((literal) => {
    const { relation, args = [] } = atomOf(literal) ?? {};
    const { columns = [] } = relations.find(({ name }) => name === relation) ?? {};
    return args.filter((_, at) => columns[at]?.type.kind === 'id').flatMap(variablesOf);
  });
  return counted.length > 0 && counted.every((name) => ids.includes(name));
}
