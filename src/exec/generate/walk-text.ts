/**
 * Logs: relations whose facts are kept until a bound has passed them. They are long, each command adds to them, and few clauses want
 * all of one. So their records are in no list: who wants all walks the chains of the hash. A list would have two more links in each
 * record, and each fact that goes would write to two neighbours that have long left the cache.
 */
import type { RolePlan } from './role-plan.ts';
import type { Table } from './table.ts';
import { block, type Lines } from './text.ts';

/** `persist r(x, s) until bound(t), s < t`, however it is written. */
export function isLog({ clauses, isSmall }: RolePlan, slot: number): boolean {
  return (
    isSmall[slot] !== true &&
    clauses.some(
      ({ clause, slot: head, goals }) =>
        clause.kind === 'next' &&
        head === slot &&
        goals.some((goal) => goal.kind === 'absent' && goal.tests.length > 0),
    )
  );
}

/**
 * `walk_id()` is the first record of a log, and `from_id(at)` the first one from that chain on. A table that a walk finds sparse is
 * halved by `compact()`, which is called where no loop is under way: a log that once was long doesn't make each walk long.
 */
export function walkFunctions(tables: readonly Table[]): Lines {
  const logs = tables.filter(({ options }) => options.isLog).map(({ id }) => id);
  return [
    ...logs.flatMap((id) => [
      `let SPARSE_${id} = false;`,
      ...block(`function walk_${id}()`, [
        `if (N_${id} === 0) return null;`,
        `SPARSE_${id} = N_${id} < (M_${id} >> 5);`,
        `return from_${id}(0);`,
      ]),
      ...block(`function from_${id}(at)`, [
        `for (const heads = H_${id}; at < heads.length; at++) if (heads[at] !== null) return heads[at];`,
        'return null;',
      ]),
    ]),
    ...block(
      'function compact()',
      logs.map(
        (id) =>
          `if (SPARSE_${id} === true) { SPARSE_${id} = false; if (N_${id} < (M_${id} >> 5)) resize_${id}((M_${id} + 1) >> 1); }`,
      ),
    ),
  ];
}
