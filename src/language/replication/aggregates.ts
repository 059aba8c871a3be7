/**
 * Lowers the two parts of an aggregate that act outside the valuations of the body: a `default`,
 * and the overflow of a `sum`. The other layers of the expansion then need to change only bodies.
 */

import { at, defined } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import { binary, holds, lacks, now, plain, variables, wildcardsFor } from '../ir/build.ts';
import {
  type Atom,
  type Clause,
  defaultAtoms,
  type HeadArgument,
  type Literal,
  widthOf,
} from '../ir/clause.ts';
import { replaceClause } from '../ir/edit.ts';
import { type Expression, int, variable, variablesOf, WILDCARD } from '../ir/expression.ts';
import { undefinedCase } from '../ir/partial-operations.ts';
import { boundBy } from '../ir/pattern.ts';
import type { Program } from '../ir/program.ts';
import { channelNamed } from '../ir/schema.ts';
import { BOOL, INT, type Type } from '../ir/type.ts';
import { elementOf } from '../ir/typing.ts';
import type { Expansion } from './expansion.ts';
import { addressedColumns } from './rows.ts';
import { relationOf } from './state.ts';

type Aggregate = Extract<HeadArgument, { kind: 'aggregate' }>;

/**
 * Lowers each `default` that the replication of `replicated` affects: those of the role itself, in
 * messages to it, and over its members.
 */
export function lowerDefaults(expansion: Expansion, replicated: string): void {
  for (const { name, clauses } of expansion.program.roles) {
    for (const clause of clauses) {
      const [over] = defaultAtoms(clause);
      const receiver = channelNamed(expansion.program, clause.head.relation)?.to;
      if (over === undefined || ![name, receiver, over.relation].includes(replicated)) continue;
      lowerDefault(expansion, name, clause, over);
    }
  }
}

/** Aggregates the groups that have values, and looks up each group of `over` among them. */
function lowerDefault(expansion: Expansion, role: string, clause: Clause, over: Atom): void {
  const { args, types } = addressedHead(expansion, role, clause);
  const filled = addHelper(expansion, role, `filled_${clause.head.relation}`, types);
  const groups = addHelper(expansion, role, `groups_${clause.head.relation}`, types);

  const taken = new Set(over.args.flatMap(variablesOf));
  const columns = args.flatMap((arg) =>
    arg.kind === 'plain'
      ? [{ isKey: true, value: arg.value }]
      : defaultsOf(arg).map((value) => ({ isKey: false, value })),
  );
  const found = columns.map(({ isKey, value }) =>
    isKey ? value : variable(claimName('v', taken)),
  );
  const anyResult = columns.map(({ isKey, value }) => (isKey ? value : WILDCARD));
  const keys = args.flatMap((arg) => (arg.kind === 'plain' ? boundBy(arg.value) : []));
  const fallback = args.flatMap((arg): readonly HeadArgument[] => {
    if (arg.kind === 'plain') return [arg];
    const of = defaultsOf(arg);
    const isUnique = of.flatMap(variablesOf).every((name) => keys.includes(name));
    return isUnique ? of.map(plain) : [{ kind: 'aggregate', aggregate: 'min', of, fallback: null }];
  });
  // A default must be defined for every group, also for one that has values.
  const bindings = columns
    .filter(
      ({ isKey, value }) => !isKey && undefinedCase(expansion.program, value, () => false) !== null,
    )
    .map(({ value }): Literal => ({ kind: 'bind', variable: claimName('unused', taken), value }));
  const group = holds(over.relation, over.args);
  const withoutDefaults = args.map((arg) =>
    arg.kind === 'aggregate' ? { ...arg, fallback: null } : arg,
  );
  readFrom(expansion, clause, groups, types);
  const lowered = [
    now(filled, withoutDefaults, [...clause.body, holds(over.relation, wildcardsFor(over.args))]),
    now(groups, found, [group, holds(filled, found), ...bindings]),
    now(groups, fallback, [group, lacks(filled, anyResult)]),
  ];
  expansion.addClauses(role, lowered, clause.id);
}

/** The default of a lexicographic aggregate is a tuple with one value per column. */
function defaultsOf(arg: Exclude<HeadArgument, { kind: 'plain' }>): readonly Expression[] {
  const fallback = arg.kind === 'aggregate' ? arg.fallback : null;
  const { value } = defined(fallback, 'all aggregates of a head have a default, or none');
  if (widthOf(arg) === 1) return [value];
  return arg.of.map((_, index) => ({ kind: 'component', of: value, index }));
}

/** A digit is below 2^27 in magnitude, so a group may have 2^26 values. The join limit is lower. */
const base = 2 ** 26;

export function isSum(arg: HeadArgument): arg is Aggregate & { aggregate: 'sum' } {
  return arg.kind === 'aggregate' && arg.aggregate === 'sum';
}

/**
 * Sums the high and the low digits of each `sum` separately, which cannot overflow. Ordinary
 * arithmetic then adds them up. The role must have no defaults.
 */
export function splitSums(expansion: Expansion, role: string): void {
  for (const clause of expansion.role(role).clauses) {
    if (clause.head.args.some(isSum)) splitSumsOf(expansion, role, clause);
  }
}

function splitSumsOf(expansion: Expansion, role: string, clause: Clause): void {
  const { args, types: written } = addressedHead(expansion, role, clause);
  const isSummed = args.flatMap((arg) => Array.from({ length: widthOf(arg) }, () => isSum(arg)));
  // A sum takes two columns of the helper, one for each digit. Any other value takes one.
  const typesByValue = written.map((type, index) => (isSummed[index] ? [INT, INT] : [type]));
  const types = typesByValue.flat();
  const columns = variables(columnNames(types));
  const results = isSummed.map((isTotal, index) => {
    const first = typesByValue.slice(0, index).flat().length;
    return isTotal ? totalOf(at(columns, first), at(columns, first + 1)) : at(columns, first);
  });
  const digits = addHelper(expansion, role, `digits_${clause.head.relation}`, types);
  const digitArgs = args.flatMap((arg) =>
    isSum(arg) ? [sumOfDigits(arg, '/'), sumOfDigits(arg, '%')] : [arg],
  );
  readFrom(expansion, clause, digits, types, results);
  expansion.addClauses(role, [now(digits, digitArgs, clause.body)], clause.id);
}

function sumOfDigits(sum: Aggregate, operator: '/' | '%'): HeadArgument {
  return { ...sum, of: [binary(at(sum.of, 0), operator, int(base)), ...sum.of] };
}

/** Adds the high digits in two halves, so that no step overflows unless the total does. */
function totalOf(high: Expression, low: Expression): Expression {
  const half = binary(high, '*', int(base / 2));
  return binary(binary(half, '+', low), '+', half);
}

/** Moves the aggregates of a head, if it has any, into a helper. The role must have no defaults. */
export function separateAggregates(expansion: Expansion, role: string, clause: Clause): void {
  if (clause.head.args.every(({ kind }) => kind === 'plain')) return;
  const { args, types } = addressedHead(expansion, role, clause);
  const groups = addHelper(expansion, role, `groups_${clause.head.relation}`, types);
  readFrom(expansion, clause, groups, types);
  expansion.addClauses(role, [now(groups, args, clause.body)], clause.id);
}

/** Returns the arguments of a head after its destination, if any, and the types of their values. */
function addressedHead(expansion: Expansion, role: string, { head }: Clause) {
  const { relation, destination, args } = head;
  const channel = destination && channelNamed(expansion.program, relation);
  const columns = channel
    ? addressedColumns(channel, channel.to)
    : relationOf(expansion.role(role), relation).columns;
  const types = columns.map(({ type }) => valueType(expansion.program, type));
  return { args: destination && channel ? [plain(destination), ...args] : args, types };
}

/** A lattice column of a helper would merge groups that the written head keeps apart. */
function valueType(program: Program, type: Type): Type {
  if (type.kind !== 'lattice') return type;
  const { lattice } = type;
  if (lattice.kind === 'or') return BOOL;
  return lattice.kind === 'set' || lattice.kind === 'map' ? type : elementOf(lattice, program);
}

function columnNames(types: readonly Type[]): readonly string[] {
  return types.map((_, index) => `v${index}`);
}

function addHelper(expansion: Expansion, role: string, hint: string, types: readonly Type[]) {
  const columns = columnNames(types).map((name, index) => ({ name, type: at(types, index) }));
  return expansion.addRelation(role, hint, columns);
}

/** Makes the clause compute its destination and arguments from the columns of a helper. */
function readFrom(
  expansion: Expansion,
  clause: Clause,
  helper: string,
  types: readonly Type[],
  results: readonly Expression[] = variables(columnNames(types)),
): void {
  const isSend = clause.head.destination !== null;
  const destination = isSend ? at(results, 0) : null;
  const head = { ...clause.head, destination, args: results.slice(isSend ? 1 : 0).map(plain) };
  const body = [holds(helper, variables(columnNames(types)))];
  expansion.program = replaceClause(expansion.program, clause, [{ ...clause, head, body }]);
}
