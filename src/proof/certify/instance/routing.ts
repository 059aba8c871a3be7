/**
 * Builds the expressions that select a bucket, a group or a partition from the keys of a design.
 */

import { bucketOfKey, groupExpression } from '../../../language/ir/buckets.ts';
import { routeOf } from '../../../language/ir/design.ts';
import { type Expression, int } from '../../../language/ir/expression.ts';
import type { Keys } from '../../../language/ir/partition-key.ts';
import type { Column } from '../../../language/ir/type.ts';
import { typeOf } from '../../../language/ir/typing.ts';
import type { Assembly } from './assembly.ts';
import { tupleOf } from './tables.ts';

/** Returns the bucket of a key, whose terms are over the names of the columns. */
export function bucketOf(
  assembly: Assembly,
  role: string,
  columns: readonly Column[],
  terms: readonly Expression[],
): Expression {
  const types = new Map(columns.map(({ name, type }) => [name, type]));
  const key = tupleOf(terms);
  const scope = { program: assembly.program, role: assembly.role(role), types };
  return bucketOfKey(key, typeOf(key, scope));
}

/**
 * Makes groups of the `family`, the roles that serve `role`. An input without a key goes to the
 * first.
 */
export function addGroups(
  assembly: Assembly,
  role: string,
  family: readonly string[],
  keys: Keys,
): void {
  const { count: groups } = assembly.take('division');
  assembly.declareCount(groups);
  for (const member of family) assembly.change('role', member, (old) => ({ ...old, groups }));
  assembly.change('channel', null, (channel) => {
    if (!family.includes(channel.to) || family.includes(channel.from)) return channel;
    const key = routeOf(channel, keys);
    if (key.length === 0) return { ...channel, group: int(0) };
    const bucket = bucketOf(assembly, role, channel.columns, key);
    return { ...channel, group: groupExpression(bucket, groups) };
  });
}

export function addPartitions(assembly: Assembly, role: string, keys: Keys): void {
  const { count } = assembly.take('division');
  assembly.declareCount(count);
  assembly.change('role', role, (old) => ({ ...old, parts: { kind: 'parameter', name: count } }));
  assembly.change('channel', null, (channel) => {
    const key = routeOf(channel, keys);
    return channel.to === role ? { ...channel, route: key.length > 0 ? key : [int(0)] } : channel;
  });
}
