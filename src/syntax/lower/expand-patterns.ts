/**
 * Desugars tuple patterns in positive atoms: `run((c, id, _), s)` becomes
 * `run(x, s), c = x.0, id = x.1`. Later phases therefore never see patterns. This runs after
 * checking, so that diagnostics refer to what the user wrote.
 */

import { expandBody, hasPattern } from '../../ir/pattern.ts';
import type { Program, Role } from '../../ir/program.ts';
import { visibleIn } from '../../ir/schema.ts';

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
  if (!role.clauses.some((clause) => clause.body.some(hasPattern))) return role;
  const visible = visibleIn(program, role);
  const clauses = role.clauses.map((clause) => {
    if (!clause.body.some(hasPattern)) return clause;
    const columns = (relation: string): readonly string[] =>
      visible.get(relation)?.columns.map((column) => column.name) ?? [];
    const expanded = { ...clause, body: expandBody(clause, columns, parameters) };
    onReplace(clause, expanded);
    return expanded;
  });
  const changed = { ...role, clauses };
  onReplace(role, changed);
  return changed;
}
