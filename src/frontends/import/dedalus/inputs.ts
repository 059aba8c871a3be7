/** The meanings that a wiring file can give to an `.input`. */

import { type Expression, int, substitute, variable } from '../../../language/ir/expression.ts';
import { report } from './messages.ts';
import { type Entry, type RoleWiring, type Rows, readExpression, UNKNOWN } from './wiring.ts';

export type Row = readonly Expression[];

export type Input =
  | { readonly kind: 'none' }
  | { readonly kind: 'members'; readonly role: string }
  | { readonly kind: 'timer'; readonly periodMs: Expression }
  | {
      readonly kind: 'range';
      readonly value: Expression;
      readonly index: Expression;
      readonly limit: Expression;
    }
  /** Facts that hold in every tick, or only in the first. */
  | { readonly kind: 'always' | 'initially'; readonly rows: readonly Row[] };

export const inputForms =
  'an expression, `me`, `members ROLE`, `every MS`, `EXPR for i < N`, a list of rows, or `none`';

/** Returns undefined if the entry is unfinished, or after reporting why it is malformed. */
export function readInput(written: RoleWiring['inputs'][string], scope: Entry): Input | undefined {
  if (typeof written !== 'string') {
    return 'initially' in written
      ? readRows('initially', written.initially, scope)
      : readRows('always', written, scope);
  }
  if (written.includes(UNKNOWN)) return undefined;
  if (written === 'none') return { kind: 'none' };
  const [, role] = /^members (\w+)$/.exec(written) ?? [];
  if (role !== undefined) {
    const known = Object.keys(scope.wiring.roles);
    if (known.includes(role)) return { kind: 'members', role };
    const origin = scope.wiring.valueAt(scope.path);
    scope.diagnostics.push(report('DD0011', origin, { kind: 'role', name: role, known }));
    return undefined;
  }
  const [, period] = /^every (.*)$/.exec(written) ?? [];
  if (period !== undefined) {
    const periodMs = readExpression(period, scope);
    return periodMs && { kind: 'timer', periodMs };
  }
  const [, each = '', index, bound = ''] = /^(.*) for (\w+) *<(.*)$/.exec(written) ?? [];
  if (index === undefined) return readRows('always', written, scope);
  const value = readExpression(each, scope, [index]);
  const limit = readExpression(bound, scope);
  return value && limit && rangeOf(value, index, limit);
}

/** The longest range that is written out as rows. */
const rowsMax = 256;

/** Lists a range of a fixed length, because a recursion would keep its role from being partitioned. */
function rangeOf(value: Expression, index: string, limit: Expression): Input {
  if (limit.kind !== 'int' || limit.value < 1 || limit.value > rowsMax) {
    return { kind: 'range', value, index: variable(index), limit };
  }
  const row = (at: number): Row => [substitute(value, new Map([[index, int(at)]]))];
  return { kind: 'always', rows: Array.from({ length: limit.value }, (_, at) => row(at)) };
}

function readRows(kind: 'always' | 'initially', written: Rows, scope: Entry): Input | undefined {
  const rows: Row[] = [];
  for (const row of typeof written === 'string' ? [written] : written) {
    const cells = typeof row === 'string' ? [row] : row;
    const values = cells.flatMap((cell) => readExpression(cell, scope) ?? []);
    if (values.length < cells.length) return undefined;
    rows.push(values);
  }
  return rows.length === 0 ? { kind: 'none' } : { kind, rows };
}
