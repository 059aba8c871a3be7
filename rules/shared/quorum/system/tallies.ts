/**
 * Finds where a program counts the members of a role, and where it waits for a majority of them.
 */

import {
  type Atom,
  atomOf,
  type Clause,
  type Literal,
  presentAtoms,
  variablesIn,
} from '../../../../src/language/ir/clause.ts';
import { evaluateInteger, parameterValues } from '../../../../src/language/ir/constant.ts';
import { type Expression, variablesOf } from '../../../../src/language/ir/expression.ts';
import type { Program, Role } from '../../../../src/language/ir/program.ts';
import { channelNamed } from '../../../../src/language/ir/schema.ts';
import type { Type } from '../../../../src/language/ir/type.ts';
import { typeOf, variableTypes } from '../../../../src/language/ir/typing.ts';
import { type LocatedClause, locatedClauses } from '../../channel/channel-use.ts';

/** A clause that counts members, such as `tally(count<a>, ..) :- ..`. */
export interface Tally extends LocatedClause {
  /** The position of the count in the head. */
  readonly column: number;
  readonly member: Expression;
}

export function talliesOf(program: Program, counted: string): readonly Tally[] {
  const tallies: Tally[] = [];
  for (const { role, clause } of locatedClauses(program)) {
    for (const [column, arg] of clause.head.args.entries()) {
      if (arg.kind !== 'aggregate' || arg.aggregate !== 'count') continue;
      const [member, ...more] = arg.of;
      if (member === undefined || more.length > 0) continue;
      const types = variableTypes(program, role, clause.body);
      const type = typeOf(member, { program, role, types });
      if (type?.kind === 'id' && type.role === counted)
        tallies.push({ role, clause, column, member });
    }
  }
  return tallies;
}

/**
 * Finds a clause, other than a tally, whose result grows with the number of members. Examples are
 * `count<a, x>`, `count<ordinal(a)>` and `sum<w, a>`.
 */
export function findOtherCount(program: Program, counted: string): Clause | undefined {
  const tallies = new Set(talliesOf(program, counted).map(({ clause }) => clause));
  const hasMember = (type: Type | undefined): boolean => {
    if (type?.kind === 'tuple') return type.items.some(hasMember);
    return type?.kind === 'id' && type.role === counted;
  };
  for (const { role, clause } of locatedClauses(program)) {
    if (tallies.has(clause)) continue;
    const added = clause.head.args.flatMap((arg) =>
      arg.kind === 'aggregate' && ['count', 'sum'].includes(arg.aggregate) ? arg.of : [],
    );
    const isMember = (name: string): boolean =>
      hasMember(variableTypes(program, role, clause.body).get(name));
    if (added.flatMap(variablesOf).some(isMember)) return clause;
  }
  return undefined;
}

/** Returns the channels from which the counted member ids originate. */
export function countedChannels(
  program: Program,
  { role, clause, member }: Tally,
): ReadonlySet<string> {
  const channels = new Set<string>();
  const seen = new Set<Clause>();
  const follow = (reader: Clause, value: Expression): void => {
    if (seen.has(reader) || value.kind !== 'variable') return;
    seen.add(reader);
    for (const literal of reader.body) {
      if (literal.kind !== 'atom') continue;
      const { relation, args } = literal.atom;
      const column = args.findIndex((arg) => isVariable(arg, value.name));
      if (column >= 0 && channelNamed(program, relation) !== undefined) channels.add(relation);
      for (const source of definingClauses(role, relation)) {
        const arg = source.head.args[column];
        if (arg?.kind === 'plain') follow(source, arg.value);
      }
    }
  };
  follow(clause, member);
  return channels;
}

/** Returns the channels sent by the clauses that read this channel. */
export function repliesTo({ roles }: Program, channel: string): readonly string[] {
  return roles
    .flatMap(({ clauses }) => clauses)
    .filter((clause) => clause.kind === 'send' && presentAtoms(clause, channel).length > 0)
    .map(({ head }) => head.relation);
}

export function definingClauses({ clauses }: Role, relation: string): readonly Clause[] {
  return clauses.filter(({ kind, head }) => kind !== 'send' && head.relation === relation);
}

/** A wait for a majority: the literals `tally(k, ..), k > f`. */
export interface Wait {
  readonly atom: Atom;
  readonly count: string;
  readonly test: Literal;
}

/** Finds the waits for a count above `faults` among the literals. */
export function waitsIn(
  program: Program,
  literals: readonly Literal[],
  tally: Tally,
  faults: number,
): readonly Wait[] {
  return literals.flatMap((literal) => {
    if (literal.kind !== 'atom' || literal.atom.relation !== tally.clause.head.relation) return [];
    const count = literal.atom.args[tally.column];
    if (count?.kind !== 'variable') return [];
    const test = literals.find((each) => lowerBoundOf(program, each, count.name) === faults + 1);
    return test === undefined ? [] : [{ atom: literal.atom, count: count.name, test }];
  });
}

/** Returns the lower bound that a literal puts on `count`: 2 for `k > 1` or `k >= 2`, else null. */
export function lowerBoundOf(program: Program, literal: Literal, count: string): number | null {
  if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return null;
  const { operator, left, right } = literal.expression;
  if (!isVariable(left, count) || (operator !== '>' && operator !== '>=')) return null;
  const bound = evaluateInteger(right, parameterValues(program));
  return bound.kind === 'ok' ? bound.value + (operator === '>' ? 1 : 0) : null;
}

/**
 * Whether the literals use the tally only in `waits`. No count may occur among `others`, the
 * variables used outside the literals.
 */
export function onlyWaits(
  waits: readonly Wait[],
  literals: readonly Literal[],
  tally: Tally,
  others: readonly string[],
): boolean {
  const readings = literals.filter((each) => atomOf(each)?.relation === tally.clause.head.relation);
  const isOwn = ({ atom, count, test }: Wait): boolean => {
    const rest = literals.filter((each) => each !== test && atomOf(each) !== atom);
    const group = atom.args.toSpliced(tally.column, 1).flatMap(variablesOf);
    return ![...variablesIn(rest), ...group, ...others].includes(count);
  };
  return readings.length === waits.length && waits.every(isOwn);
}

function isVariable(expression: Expression, name: string): boolean {
  return expression.kind === 'variable' && expression.name === name;
}
