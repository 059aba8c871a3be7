/**
 * Desugars tuple patterns in positive atoms: `run((c, id, _), s)` becomes
 * `run(x, s), c = x.0, id = x.1`. Later phases therefore never see patterns. This runs after
 * checking, so that diagnostics refer to what the user wrote.
 */

import { is } from '../../ir/build.ts';
import type { Clause } from '../../ir/clause.ts';
import { renameInClause } from '../../ir/edit.ts';
import { type Expression, subexpressions } from '../../ir/expression.ts';
import { isCallOf, LIST } from '../../ir/notation.ts';
import { expandBody, hasPattern } from '../../ir/pattern.ts';
import type { Program, Role } from '../../ir/program.ts';
import { visibleIn } from '../../ir/schema.ts';
import { variableTypes } from '../../ir/typing.ts';

/** Desugars all patterns, and calls `onReplace` for each role and clause that it replaces. */
export function expandPatterns(
  program: Program,
  onReplace: (from: object, to: object) => void,
): Program {
  const parameters = new Set(program.parameters.map((parameter) => parameter.name));
  const roles = program.roles.map((role) => expandRole(program, role, parameters, onReplace));
  const isSame = roles.every((role, index) => role === program.roles[index]);
  return isSame ? program : { ...program, roles };
}

function expandRole(
  program: Program,
  role: Role,
  parameters: ReadonlySet<string>,
  onReplace: (from: object, to: object) => void,
): Role {
  const visible = visibleIn(program, role);
  const columns = (relation: string): readonly string[] =>
    visible.get(relation)?.columns.map((column) => column.name) ?? [];
  const clauses = role.clauses.map((clause) => {
    const plain = clause.body.some(hasPattern)
      ? { ...clause, body: expandBody(clause, columns, parameters) }
      : clause;
    const expanded = withoutUntypedLists(program, role, plain);
    if (expanded !== clause) onReplace(clause, expanded);
    return expanded;
  });
  if (clauses.every((clause, index) => clause === role.clauses[index])) return role;
  const changed = { ...role, clauses };
  onReplace(role, changed);
  return changed;
}

/**
 * Inlines each `y = ..` that has no type because of a `[]`. The IR infers types from the operands
 * only, and a rewrite that sends a variable needs its type.
 */
function withoutUntypedLists(program: Program, role: Role, clause: Clause): Clause {
  const binds = clause.body
    .filter((each) => each.kind === 'bind')
    .filter(({ value }) => hasList(value));
  if (binds.length === 0) return clause;
  const types = variableTypes(program, role, clause.body);
  const untyped = binds.find(({ variable }) => !types.has(variable));
  if (untyped === undefined) return clause;
  const rest = clause.body.filter((literal) => literal !== untyped);
  const body = rest.length > 0 ? rest : [is({ kind: 'bool', value: true })];
  const value = new Map([[untyped.variable, untyped.value]]);
  return withoutUntypedLists(program, role, renameInClause({ ...clause, body }, new Map(), value));
}

function hasList(expression: Expression): boolean {
  return isCallOf(LIST, expression) || subexpressions(expression).some(hasList);
}
