/** Divides a service by key: into groups with their logs and batchers, or into partitions of one member. */

import { at } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { camelCase } from '../../base/unused-name.ts';
import { groupExpression } from '../ir/buckets.ts';
import { atomOf, type Literal } from '../ir/clause.ts';
import { routeOf } from '../ir/design.ts';
import { int, WILDCARD } from '../ir/expression.ts';
import type { Keys } from '../ir/partition-key.ts';
import { hasWildcard } from '../ir/pattern.ts';
import type { Channel, Invariant, Program } from '../ir/program.ts';
import { bucketOf } from './buckets.ts';
import type { Family } from './design.ts';
import type { Expansion } from './expansion.ts';

/**
 * A sender selects the group by the bucket of its message. One without a key, such as `session_open`,
 * goes to the first group. The invariants of a log and of its replicas compare the members of one
 * group, and would be false across groups, so only the program's own are kept.
 */
export function inGroups(expansion: Expansion, family: Family, keys: Keys): Program {
  const { program, added } = expansion;
  const { roles, groups } = family;
  expansion.layers.push({ kind: 'division', count: groups });
  const routed = (channel: Channel): Channel => {
    if (!roles.includes(channel.to) || roles.includes(channel.from)) return channel;
    const key = routeOf(channel, keys);
    if (key.length === 0) return { ...channel, group: int(0) };
    const bucket = bucketOf(program, expansion.role(family.role), channel.columns, key);
    return { ...channel, group: groupExpression(bucket, groups) };
  };
  return {
    ...program,
    roles: program.roles.map((role) => (roles.includes(role.name) ? { ...role, groups } : role)),
    channels: program.channels.map(routed),
    invariants: program.invariants.filter((each) =>
      each.scope === 'now' ? !spansGroups(each, keys) : !added.has(each.name),
    ),
  };
}

/**
 * Partitions a role that has neither a log nor buckets, and gives each partition its own sessions.
 * Unlike groups, partitions restart together, so their state may be volatile.
 */
export function inPartitions(expansion: Expansion, role: string, keys: Keys): void {
  const parts = expansion.addParameter(camelCase(role, 'partitions'), 2);
  expansion.change(role, () => ({ parts: { kind: 'parameter', name: parts } }));
  expansion.partitioned.push({ role, parts });
  expansion.layers.push({ kind: 'division', count: parts });
  const { program } = expansion;
  const routed = (channel: Channel): Channel => {
    const key = routeOf(channel, keys);
    return channel.to === role ? { ...channel, route: key.length > 0 ? key : [int(0)] } : channel;
  };
  expansion.program = {
    ...program,
    channels: program.channels.map(routed),
    invariants: program.invariants.filter(
      (each) => each.scope !== 'now' || !spansGroups(each, keys),
    ),
  };
}

/** Checks whether a `now` invariant needs a fact that another group than its premise's may hold. */
function spansGroups({ body, conclusion }: Invariant, keys: Keys): boolean {
  const keysIn = (literals: readonly Literal[]) =>
    literals
      .flatMap((literal) => atomOf(literal) ?? [])
      .filter(({ relation }) => Object.hasOwn(keys, relation))
      .map(({ relation, args }) =>
        (keys[relation] ?? []).map((term) =>
          typeof term === 'number' ? at(args, term) : WILDCARD,
        ),
      );
  const given = keysIn(body.filter(({ kind }) => kind !== 'negated')).map(canonicalJson);
  const needed = keysIn([...body.filter(({ kind }) => kind === 'negated'), ...conclusion]);
  return needed.some((key) => key.some(hasWildcard) || !given.includes(canonicalJson(key)));
}
