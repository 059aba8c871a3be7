/** Emits heads with `index<..>`, which rank each row among the distinct rows of the tick. */
import type { Type } from '../../../../language/ir/type.ts';
import { isFlat, isPrimitive } from '../emit-expression.ts';
import { block, type Lines, range } from '../js-source.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';

/**
 * Emits two comparators of rows: `ranked_i` compares the ranked columns, and `order_i` breaks its
 * ties by the other columns.
 */
export function emitRankComparators(plan: ClausePlan, types: readonly (Type | null)[]): Lines {
  const ranked = plan.head.parts.flatMap((part) =>
    part.kind === 'plain' ? [] : range(part.width).map((at) => part.at + at),
  );
  const others = range(plan.head.row.length).filter((column) => !ranked.includes(column));
  const compare = (column: number): Lines =>
    emitCompare(types[column] ?? null, `a[${column}]`, `b[${column}]`);
  return [
    ...block(`function ranked_${plan.index}(a, b)`, [...ranked.flatMap(compare), 'return 0;']),
    ...block(`function order_${plan.index}(a, b)`, [
      `const order = ranked_${plan.index}(a, b);`,
      'if (order !== 0) return order;',
      ...others.flatMap(compare),
      'return 0;',
    ]),
  ];
}

function emitCompare(type: Type | null, a: string, b: string): Lines {
  if (isFlat(type)) {
    return type.items.flatMap((item, at) => emitCompare(item, `${a}[${at}]`, `${b}[${at}]`));
  }
  if (isPrimitive(type)) return [`if (${a} !== ${b}) return ${a} < ${b} ? -1 : 1;`];
  return [`{ const order = cmp(${a}, ${b}); if (order !== 0) return order; }`];
}

/**
 * Emits a loop that sorts the array `rows`, skips duplicates, and runs `found` for each head fact
 * in rank order.
 */
export function emitRankedRows(
  { head, index }: ClausePlan,
  found: (values: readonly string[]) => Lines,
): Lines {
  const values = head.parts.map((part) => (part.kind === 'plain' ? `f[${part.at}]` : 'rank'));
  return [
    `if (rows.length > 1) rows.sort(order_${index});`,
    'let rank = 0;',
    ...block('for (let at = 0; at < rows.length; at++)', [
      'const f = rows[at];',
      ...block('if (at > 0)', [
        `if (order_${index}(rows[at - 1], f) === 0) continue;`,
        `if (ranked_${index}(rows[at - 1], f) !== 0) rank += 1;`,
      ]),
      ...found(values),
    ]),
  ];
}
