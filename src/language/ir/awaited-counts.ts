/**
 * Infers how many replies a role waits for. Given `tally(count<w>, n) :- got(w, n)`, a clause that
 * reads `tally(k, n), k > f` waits for f + 1 members of the role of `w`.
 */

import { groupBy } from '../../base/collections.ts';
import { type Atom, atomsOf, type Clause } from './clause.ts';
import { evaluateInteger, parameterValues } from './constant.ts';
import type { Expression } from './expression.ts';
import type { Program, Role } from './program.ts';
import { membersOf } from './size.ts';
import type { Column } from './type.ts';

/** A count of members that some clause waits for. */
export interface Awaited {
  /** Roles whose members are counted. */
  readonly roles: ReadonlySet<string>;
  readonly count: number;
}

type Columns = ReadonlyMap<string, readonly Column[]>;

type Constants = ReadonlyMap<string, number>;

/** Finds each count of members that a clause of the role compares with a constant. */
export function awaitedCounts(role: Role, parameters: Constants): readonly Awaited[] {
  const columns = new Map(role.relations.map((relation) => [relation.name, relation.columns]));
  const readings = readingsOf(role.clauses);
  return role.clauses.flatMap((clause): readonly Awaited[] => {
    const { relation, args } = clause.head;
    const at = args.findIndex((arg) => arg.kind === 'aggregate' && arg.aggregate === 'count');
    if (at < 0) return [];
    const roles = countedRoles(clause, columns);
    if (roles.size === 0) return [];
    const counts = (readings.get(relation) ?? []).flatMap((each) =>
      thresholds(each, at, parameters),
    );
    return counts.map((count) => ({ roles, count }));
  });
}

/** A body atom and its clause. */
interface Reading {
  readonly clause: Clause;
  readonly atom: Atom;
}

/** Indexes the body atoms by relation. */
function readingsOf(clauses: readonly Clause[]): ReadonlyMap<string, readonly Reading[]> {
  const readings = clauses.flatMap((clause) => atomsOf(clause).map((atom) => ({ clause, atom })));
  return groupBy(readings, ({ atom }) => atom.relation);
}

function countedRoles({ head, body }: Clause, columns: Columns): ReadonlySet<string> {
  const roles = new Set<string>();
  for (const name of head.args.flatMap(countedVariables)) {
    for (const literal of body) {
      if (literal.kind !== 'atom') continue;
      const { relation, args } = literal.atom;
      const column = args.findIndex((arg) => arg.kind === 'variable' && arg.name === name);
      const type = columns.get(relation)?.[column]?.type;
      if (type?.kind === 'id') roles.add(type.role);
    }
  }
  return roles;
}

function countedVariables(arg: Clause['head']['args'][number]): readonly string[] {
  if (arg.kind !== 'aggregate') return [];
  return arg.of.flatMap((each) => (each.kind === 'variable' ? [each.name] : []));
}

/** Returns the counts that a body waits for, as in `tally(k, ..), k > f` or `k == participants`. */
function thresholds(
  { clause, atom }: Reading,
  column: number,
  parameters: Constants,
): readonly number[] {
  const constant = (expression: Expression): readonly number[] => {
    const value = evaluateInteger(expression, parameters);
    return value.kind === 'ok' ? [value.value] : [];
  };
  const arg = atom.args[column];
  if (arg === undefined) return [];
  if (arg.kind !== 'variable') return constant(arg);
  return clause.body.flatMap((literal) => {
    if (literal.kind !== 'condition' || literal.expression.kind !== 'binary') return [];
    const { operator, left, right } = literal.expression;
    if (left.kind !== 'variable' || left.name !== arg.name) return [];
    if (operator === '==' || operator === '>=') return constant(right);
    return operator === '>' ? constant(right).map((count) => count + 1) : [];
  });
}

/** Returns how many members a role can lose, and still have one member and every awaited quorum. */
export function spareMembers(program: Program, role: string): number {
  const quorums = program.roles
    .flatMap((each) => awaitedCounts(each, parameterValues(program)))
    .filter(({ roles }) => roles.has(role))
    .map(({ count }) => count);
  return Math.max(0, membersOf(program, role) - Math.max(1, ...quorums));
}
