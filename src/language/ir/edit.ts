/** Edits of programs and clauses. Every function returns a new value and changes no argument. */

import { sum } from '../../base/collections.ts';
import type { Clause, HeadArgument, Literal } from './clause.ts';
import {
  type Expression,
  subexpressions,
  substitute,
  variablesOf,
  WILDCARD,
} from './expression.ts';
import type { Channel, Program, Role } from './program.ts';

/** Applies `change` to the role with the given name. */
export function changeRole(program: Program, name: string, change: (role: Role) => Role): Program {
  return {
    ...program,
    roles: program.roles.map((role) => (role.name === name ? change(role) : role)),
  };
}

/** Maps every clause. Roles without a changed clause keep their identity. */
export function mapClauses(
  program: Program,
  change: (clause: Clause, role: Role) => Clause,
): Program {
  return replaceClauses(program, (clause, role) => [change(clause, role)]);
}

/** Replaces every clause by any number. Roles without a changed clause keep their identity. */
function replaceClauses(
  program: Program,
  change: (clause: Clause, role: Role) => readonly Clause[],
): Program {
  const roles = program.roles.map((role) => {
    const clauses = role.clauses.flatMap((clause) => change(clause, role));
    const isSame =
      clauses.length === role.clauses.length &&
      clauses.every((clause, at) => clause === role.clauses[at]);
    return isSame ? role : { ...role, clauses };
  });
  return { ...program, roles };
}

/** Replaces one clause, found by identity. */
export function replaceClause(program: Program, clause: Clause, by: readonly Clause[]): Program {
  return replaceClauses(program, (each) => (each === clause ? by : [each]));
}

export function withCondition(clause: Clause, expression: Expression): Clause {
  return { ...clause, body: [...clause.body, { kind: 'condition', expression }] };
}

/** Builds the clause `persist relation`, that is, `relation(..) :+ relation(..)`. */
export function persistClause(
  id: string,
  relation: string,
  { columns }: Pick<Channel, 'columns'>,
): Clause {
  const values = columns.map(({ name }) => ({ kind: 'variable', name }) as const);
  const args = values.map((value): HeadArgument => ({ kind: 'plain', value }));
  return {
    id,
    kind: 'next',
    head: { relation, args, destination: null },
    body: [{ kind: 'atom', atom: { relation, args: values, at: null } }],
    written: 'persist',
  };
}

/** Renames relations and substitutes variables. The channel in a sending head keeps its name. */
export function renameInClause(
  clause: Clause,
  relations: ReadonlyMap<string, string>,
  variables: ReadonlyMap<string, Expression>,
): Clause {
  const value = (expression: Expression): Expression => substitute(expression, variables);
  const named = (name: string): string => relations.get(name) ?? name;
  const literal = (each: Literal): Literal => {
    if (each.kind === 'condition') return { ...each, expression: value(each.expression) };
    if (each.kind === 'bind') {
      const other = variables.get(each.variable);
      const bound = other?.kind === 'variable' ? other.name : each.variable;
      return { ...each, variable: bound, value: value(each.value) };
    }
    const { relation, args, at } = each.atom;
    return { ...each, atom: { relation: named(relation), args: args.map(value), at } };
  };
  const argument = (arg: HeadArgument): HeadArgument => {
    if (arg.kind === 'plain') return { ...arg, value: value(arg.value) };
    const of = arg.of.map(value);
    if (arg.kind === 'index' || arg.fallback === null) return { ...arg, of };
    const { over } = arg.fallback;
    const from = { ...over, relation: named(over.relation), args: over.args.map(value) };
    return { ...arg, of, fallback: { value: value(arg.fallback.value), over: from } };
  };
  const { relation, args, destination } = clause.head;
  const head = {
    relation: clause.kind === 'send' ? relation : named(relation),
    args: args.map(argument),
    destination: destination === null ? null : value(destination),
  };
  return { ...clause, head, body: clause.body.map(literal) };
}

/** Removes unused binds, and replaces variables that occur only once by `_`. */
export function dropUnusedVariables(clause: Clause): Clause {
  const unused = clause.body.find(
    (literal) => literal.kind === 'bind' && occurrences(clause, literal.variable) === 1,
  );
  if (unused !== undefined) {
    return dropUnusedVariables({
      ...clause,
      body: clause.body.filter((literal) => literal !== unused),
    });
  }
  const blank = (arg: Expression): Expression =>
    arg.kind === 'variable' && occurrences(clause, arg.name) === 1 ? WILDCARD : arg;
  return { ...clause, body: clause.body.map((each) => mapAtom(each, (a) => a.map(blank))) };
}

function mapAtom(
  literal: Literal,
  change: (args: readonly Expression[]) => readonly Expression[],
): Literal {
  if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
  return { ...literal, atom: { ...literal.atom, args: change(literal.atom.args) } };
}

/** Counts the occurrences of a variable in a clause, including its head and destination. */
function occurrences(clause: Clause, name: string): number {
  const inBody = clause.body.map((literal) => {
    switch (literal.kind) {
      case 'condition':
        return count(literal.expression, name);
      case 'bind':
        return count(literal.value, name) + (literal.variable === name ? 1 : 0);
      default:
        return sum(literal.atom.args.map((arg) => count(arg, name)));
    }
  });
  const { args, destination } = clause.head;
  const to = destination === null ? 0 : count(destination, name);
  return sum(inBody) + sum(args.map((arg) => countIn(arg, name))) + to;
}

function countIn(arg: HeadArgument, name: string): number {
  if (arg.kind === 'plain') return count(arg.value, name);
  const fallback =
    arg.kind === 'aggregate' && arg.fallback !== null
      ? [...arg.fallback.over.args, arg.fallback.value]
      : [];
  return sum([...arg.of, ...fallback].map((each) => count(each, name)));
}

function count(expression: Expression, name: string): number {
  if (!variablesOf(expression).includes(name)) return 0;
  if (expression.kind === 'variable') return 1;
  return sum(subexpressions(expression).map((each) => count(each, name)));
}
