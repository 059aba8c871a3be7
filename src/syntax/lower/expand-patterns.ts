/**
 * Tuples in the arguments of positive atoms, taken apart by components: `run((c, id, _), s)` becomes
 * `run(x, s), c = x.0, id = x.1`. Later phases then see columns, variables and expressions only. It is
 * the last step of loading, so that reports speak of what was written.
 */

import { expandBody, hasPattern } from '../../ir/pattern.ts';
import type { Program, Role } from '../../ir/program.ts';
import { visibleIn } from '../../ir/schema.ts';

/** `moved` is told which node stands for which; clauses without patterns stay the same object. */
export function expandPatterns(
  program: Program,
  moved: (from: object, to: object) => void,
): Program {
  const parameters = new Set(program.parameters.map((parameter) => parameter.name));
  const roles = program.roles.map((role) => expandRole(program, role, parameters, moved));
  const isSame = roles.every((role, index) => role === program.roles[index]);
  return isSame ? program : { ...program, roles };
}

function expandRole(
  program: Program,
  role: Role,
  parameters: ReadonlySet<string>,
  moved: (from: object, to: object) => void,
): Role {
  if (!role.clauses.some((clause) => clause.body.some(hasPattern))) return role;
  const visible = visibleIn(program, role);
  const clauses = role.clauses.map((clause) => {
    if (!clause.body.some(hasPattern)) return clause;
    const columns = (relation: string): readonly string[] =>
      visible.get(relation)?.columns.map((column) => column.name) ?? [];
    const expanded = { ...clause, body: expandBody(clause, columns, parameters) };
    moved(clause, expanded);
    return expanded;
  });
  const changed = { ...role, clauses };
  moved(role, changed);
  return changed;
}
