/**
 * Turns a `sum` that may be out of range into ordinary arithmetic, which the trial and the undo log
 * can test. The high and the low digits of the values are summed separately, and cannot overflow.
 */

import { at } from '../../base/assert.ts';
import { binary, holds, now, plain, variables } from '../ir/build.ts';
import { type Clause, type HeadArgument, widthOf } from '../ir/clause.ts';
import { type Expression, int } from '../ir/expression.ts';
import { channelNamed } from '../ir/schema.ts';
import { type Column, INT } from '../ir/type.ts';
import type { Expansion } from './expansion.ts';
import { addressedColumns } from './once.ts';
import { namesOf } from './rows.ts';
import { relationOf } from './state.ts';

/** A digit is below 2^27 in magnitude, so a group may have 2^26 values. The join limit is lower. */
const base = 2 ** 26;

type Aggregate = Extract<HeadArgument, { kind: 'aggregate' }>;

function isSum(arg: HeadArgument): arg is Aggregate & { aggregate: 'sum' } {
  return arg.kind === 'aggregate' && arg.aggregate === 'sum';
}

/** Splits each clause with a `sum` into one that sums the digits and one that adds them up. */
export function splitSums(expansion: Expansion, role: string): void {
  for (const clause of expansion.role(role).clauses) {
    if (clause.head.args.some(isSum)) splitClause(expansion, role, clause);
  }
}

function splitClause(expansion: Expansion, role: string, clause: Clause): void {
  const { relation, destination, args } = clause.head;
  const channel = clause.kind === 'send' ? channelNamed(expansion.program, relation) : undefined;
  const written =
    channel === undefined
      ? relationOf(expansion.role(role), relation).columns
      : addressedColumns(channel, channel.to);
  const allArgs = destination === null ? args : [plain(destination), ...args];

  const columns: Column[] = [];
  const addColumn = (type: Column['type']): Expression => {
    columns.push({ name: `v${columns.length}`, type });
    return at(variables(namesOf(columns)), columns.length - 1);
  };
  const results = allArgs
    .flatMap((arg) => Array.from({ length: widthOf(arg) }, () => isSum(arg)))
    .map((isSummed, index) =>
      isSummed ? totalOf(addColumn(INT), addColumn(INT)) : addColumn(at(written, index).type),
    );
  const digits = expansion.addRelation(role, `digits_${relation}`, columns);
  const digitArgs = allArgs.flatMap((arg) =>
    isSum(arg) ? [sumOfDigits(arg, '/'), sumOfDigits(arg, '%')] : [arg],
  );
  const head =
    destination === null
      ? { relation, destination, args: results.map(plain) }
      : { relation, destination: at(results, 0), args: results.slice(1).map(plain) };
  const total = { ...clause, head, body: [holds(digits, variables(namesOf(columns)))] };
  expansion.change(role, ({ clauses }) => ({
    clauses: clauses.map((each) => (each === clause ? total : each)),
  }));
  expansion.addClauses(role, [now(digits, digitArgs, clause.body)]);
}

function sumOfDigits(sum: Aggregate, operator: '/' | '%'): HeadArgument {
  const digit = (value: Expression): Expression => binary(value, operator, int(base));
  const fallback = sum.fallback && { ...sum.fallback, value: digit(sum.fallback.value) };
  return { ...sum, of: [digit(at(sum.of, 0)), ...sum.of], fallback };
}

/** Adds the high digits in two halves, so that no step overflows unless the total does. */
function totalOf(high: Expression, low: Expression): Expression {
  const half = binary(high, '*', int(base / 2));
  return binary(binary(half, '+', low), '+', half);
}
