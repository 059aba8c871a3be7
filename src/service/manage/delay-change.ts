/** Recognizes a delay in another version of its program, so that it does not expire a second time. */

import type { MovedTable, TimedRelation } from '../../language/ir/buckets.ts';
import { Refusal } from './release.ts';

/**
 * Returns the table in `after` that continues a delay of `before`, whose facts now belong to `relation`.
 * That is the one with the same duration, or else the only one that has changed. Returns undefined if
 * the delay is removed, and throws `Refusal` if there is a choice.
 */
export function successorOf(
  delay: TimedRelation,
  relation: string,
  before: readonly MovedTable[],
  after: readonly MovedTable[],
): MovedTable | undefined {
  const [old, next] = [durationsOn(delay.relation, before), durationsOn(relation, after)];
  if (next.has(delay.duration)) return next.get(delay.duration);
  const removed = [...old.keys()].filter((duration) => !next.has(duration));
  const added = [...next.keys()].filter((duration) => !old.has(duration));
  const [only] = added;
  if (only === undefined) return undefined;
  if (removed.length === 1 && added.length === 1) return next.get(only);
  throw new Refusal(
    `the delays on ${relation} change from ${removed.join(', ')} to ${added.join(', ')}, so it is unclear which of them have expired. Apply one such change at a time`,
  );
}

function durationsOn(relation: string, tables: readonly MovedTable[]): Map<string, MovedTable> {
  return new Map(
    tables.flatMap((table) =>
      table.delay?.relation === relation ? [[table.delay.duration, table] as const] : [],
    ),
  );
}
