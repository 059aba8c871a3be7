/**
 * Emits incrementally maintained `min`, `max` and `choose` aggregates.
 *
 * Most groups have one row, so the current extremum lives in the fields of the group's record. The
 * other rows are kept in a heap (runtime/tuple-multiset.ts), so that the extremum survives deletions.
 */

import type { Type } from '../../../../language/ir/type.ts';
import { emitEquals, isPrimitive } from '../emit-expression.ts';
import { block, list, range } from '../js-source.ts';
import { type ModuleContext, targetOf } from '../module-context.ts';
import type { ClausePlan } from '../plan/clause-plan.ts';
import { emitHeadChange, type GroupKind } from './emit-groups.ts';

/**
 * Describes the head's extremum, which fills `width` columns from `column`. Returns null unless the
 * head has exactly one aggregate and that is an extremum.
 */
function extremumOf({ head }: ClausePlan): {
  readonly width: number;
  readonly column: number;
  readonly first: 'least' | 'greatest';
} | null {
  const at = head.parts.findIndex((part) => part.kind !== 'plain');
  const part = head.parts[at];
  const isOnly = head.parts.every((other, place) => place === at || other.kind === 'plain');
  if (part?.kind !== 'aggregate' || !isOnly) return null;
  const { aggregate, width } = part;
  if (aggregate === 'max') return { width, column: at, first: 'greatest' };
  const isLeast = aggregate === 'min' || (aggregate === 'choose' && width === 1);
  return isLeast ? { width, column: at, first: 'least' } : null;
}

/** Whether the clause's only aggregate is an extremum without a default. */
export function isExtremum(plan: ClausePlan): boolean {
  return plan.defaultDomains.length === 0 && extremumOf(plan) !== null;
}

/** Whether the head is one extremum, without grouping columns. */
export function isGlobalExtremum(plan: ClausePlan): boolean {
  return plan.head.parts.length === 1 && extremumOf(plan) !== null;
}

/** Emits the condition that row `a` strictly precedes row `b` in the extremum's order. */
function emitIsAhead(
  first: 'least' | 'greatest',
  types: readonly (Type | null)[],
  a: readonly string[],
  b: readonly string[],
): string {
  const operator = first === 'least' ? '<' : '>';
  // The order is lexicographic: a column decides unless it ties, and then the later ones do.
  const fromColumn = (at: number): string => {
    const left = a[at] ?? '';
    const right = b[at] ?? '';
    const type = types[at] ?? null;
    const ahead = isPrimitive(type)
      ? `${left} ${operator} ${right}`
      : `cmp(${left}, ${right}) ${operator} 0`;
    if (at >= a.length - 1) return ahead;
    return `(${ahead} || ${emitEquals(type, left, right)} && (${fromColumn(at + 1)}))`;
  };
  return fromColumn(0);
}

/**
 * Emits the condition that a new row beats the current fact of a global (ungrouped) extremum.
 * Returns null for any other clause.
 */
export function emitBeatsExtremum(
  context: ModuleContext,
  plan: ClausePlan,
  row: readonly string[],
  current: readonly string[],
): string | null {
  const extremum = extremumOf(plan);
  if (extremum === null || plan.head.parts.length !== 1) return null;
  return emitIsAhead(extremum.first, targetOf(context, plan).options.types, row, current);
}

/**
 * The group layout of an extremum, or null for any other clause. The fields `v0..` hold the best
 * row, `times` its multiplicity, and `w0..` the row last reported to the head.
 */
export function extremumKind(context: ModuleContext, plan: ClausePlan): GroupKind | null {
  const extremum = extremumOf(plan);
  if (extremum === null || plan.defaultDomains.length > 0) return null;
  const { width, column, first } = extremum;
  const types = targetOf(context, plan).options.types.slice(column, column + width);
  const columns = range(width);
  const now = columns.map((at) => `r.v${at}`);
  const was = columns.map((at) => `r.w${at}`);
  const given = columns.map((at) => `v${at}`);
  const top = columns.map((at) => `top[${at}]`);
  const same = (a: readonly string[], b: readonly string[]): string =>
    columns.map((at) => emitEquals(types[at] ?? null, a[at] ?? '', b[at] ?? '')).join(' && ');
  const isAhead = emitIsAhead(first, types, top, now);
  const set = (to: readonly string[], from: readonly string[]): string =>
    to.map((name, at) => `${name} = ${from[at]};`).join(' ');
  return {
    fields: `${columns.map((at) => `this.v${at} = null; this.w${at} = null;`).join(' ')} this.times = 0; this.was = false; this.rest = null;`,
    parameters: given,
    update: [
      `if (r.times === 0 && r.rest === null) { ${set(now, given)} r.times = sg; }`,
      `else if (${same(now, given)}) r.times += sg;`,
      `else { if (r.rest === null) r.rest = runnersUp('${first}'); r.rest.change(sg, ${list(given)}); }`,
    ],
    flush: [
      ...block('if (r.rest !== null)', [
        'const top = r.rest.first();',
        ...block(`if (top !== null && (r.times === 0 || ${isAhead}))`, [
          'const times = r.rest.take(top);',
          `if (r.times !== 0) r.rest.change(r.times, ${list(now)});`,
          `${set(now, top)} r.times = times;`,
        ]),
      ]),
      'const is = r.times !== 0;',
      ...block(`if (is !== r.was || (is && !(${same(now, was)})))`, [
        ...block('if (r.was)', emitHeadChange(context, plan, '-1', was)),
        ...block('if (is)', emitHeadChange(context, plan, '1', now)),
        `r.was = is; ${set(was, now)}`,
      ]),
    ],
    isEmpty: '!is',
    size: '(r.rest === null ? 1 : 1 + r.rest.size)',
  };
}
