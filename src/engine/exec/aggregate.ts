/**
 * Non-incremental evaluation of aggregate heads.
 *
 * The body of an aggregate clause yields raw rows, which hold the plain arguments and the
 * expressions of each aggregate. The head facts depend only on the set of distinct rows
 * (docs/reference/language.md#semantics).
 */
import { assertNever, defined } from '../../base/assert.ts';
import type { AggregateName } from '../../language/ir/clause.ts';
import { addToSum, exact, type Sum } from './arithmetic.ts';
import { EvaluationAbort, type FaultHandler } from './fault.ts';
import { compareFacts, distinctSorted, type Fact, keyOfFact, type Value } from './value.ts';

/** A head argument and its position in a raw row: `width` columns from column `at`. */
export type HeadPart =
  | { readonly kind: 'plain'; readonly at: number }
  | {
      readonly kind: 'aggregate';
      readonly aggregate: AggregateName;
      readonly at: number;
      readonly width: number;
    }
  | { readonly kind: 'index'; readonly at: number; readonly width: number };

/** The fallback of a group without rows: its plain values, and a default per aggregate argument. */
export interface DefaultGroup {
  readonly plain: Fact;
  readonly values: readonly (Value | null)[];
}

/**
 * Groups the rows by their plain columns and returns one head fact per group. If `groups` is given,
 * the result has exactly those groups, with defaults for the ones without rows. A group that faults
 * has no head fact.
 */
export function aggregateRows(
  parts: readonly HeadPart[],
  rows: Iterable<Fact>,
  groups: readonly DefaultGroup[] | null,
  onFault: FaultHandler,
): readonly Fact[] {
  const byGroup = new Map<string, Fact[]>();
  for (const row of rows) {
    const key = keyOfFact(plainOf(parts, row));
    const group = byGroup.get(key);
    if (group === undefined) byGroup.set(key, [row]);
    else group.push(row);
  }
  const heads: Fact[] = [];
  const add = (head: () => Fact): void => {
    try {
      heads.push(head());
    } catch (thrown) {
      onFault(thrown);
    }
  };
  if (groups === null) for (const group of byGroup.values()) add(() => headOf(parts, group));
  for (const { plain, values } of groups ?? []) {
    const group = byGroup.get(keyOfFact(plain));
    add(() => (group === undefined ? defaultHead(parts, plain, values) : headOf(parts, group)));
  }
  return heads;
}

function plainOf(parts: readonly HeadPart[], row: Fact): Fact {
  const plain: Value[] = [];
  for (const part of parts) if (part.kind === 'plain') plain.push(row[part.at] as Value);
  return plain;
}

function headOf(parts: readonly HeadPart[], group: readonly Fact[]): Fact {
  const first = defined(group[0], 'a group has a row');
  return parts.flatMap((part): readonly Value[] => {
    if (part.kind !== 'aggregate') return [first[part.at] as Value];
    const tuples = new Map<string, Fact>();
    for (const row of group) {
      const tuple = row.slice(part.at, part.at + part.width);
      tuples.set(keyOfFact(tuple), tuple);
    }
    return aggregateOf(part.aggregate, [...tuples.values()]);
  });
}

/** Computes the head columns of an aggregate from its distinct tuples, which must not be empty. */
function aggregateOf(aggregate: AggregateName, tuples: readonly Fact[]): readonly Value[] {
  switch (aggregate) {
    case 'count':
      return [tuples.length];
    case 'sum': {
      const total = tuples.map(addend).reduce<Sum>(addToSum, 0);
      return [exact(Number(total))];
    }
    case 'min':
      return tuples.reduce((a, b) => (compareFacts(a, b) <= 0 ? a : b));
    case 'max':
      return tuples.reduce((a, b) => (compareFacts(a, b) >= 0 ? a : b));
    case 'collect':
      return [distinctSorted(tuples.map(tupleToValue))];
    case 'choose':
      // Any element is correct. Taking the least keeps runs reproducible.
      return [tupleToValue(tuples.reduce((a, b) => (compareFacts(a, b) <= 0 ? a : b)))];
    default:
      return assertNever(aggregate);
  }
}

function defaultHead(
  parts: readonly HeadPart[],
  plain: Fact,
  values: readonly (Value | null)[],
): Fact {
  let next = 0;
  return parts.flatMap((part, at): readonly Value[] => {
    if (part.kind === 'plain') return [plain[next++] as Value];
    const value = defined(values[at], 'every aggregate of the head has a default');
    const fills = part.kind === 'aggregate' && isLexicographic(part.aggregate) ? part.width : 1;
    if (fills === 1) return [value];
    if (Array.isArray(value) && value.length === fills) return value;
    throw new EvaluationAbort('expression', `the default must be a tuple of ${fills}`);
  });
}

/** Whether the aggregate compares tuples and so fills one head column per expression. */
function isLexicographic(aggregate: AggregateName): boolean {
  return aggregate === 'min' || aggregate === 'max';
}

/** Returns the value that a tuple contributes to a sum. Aborts the tick on a non-integer. */
export function addend(tuple: Fact): number {
  const [value] = tuple;
  if (typeof value === 'number') return value;
  throw new EvaluationAbort('expression', 'a sum of values that are not integers');
}

/** Converts an aggregate's tuple to one value: a 1-tuple becomes its element. */
export function tupleToValue(tuple: Fact): Value {
  return tuple.length === 1 ? (tuple[0] as Value) : tuple;
}
