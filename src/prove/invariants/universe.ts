/** What is so in every run: how many members roles have, what parameters are, and that the past stays as it was. */

import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import { subexpressions } from '../../ir/expression.ts';
import type { Program } from '../../ir/program.ts';
import { equal, forall, implies, integer, variable } from '../../smt/build.ts';
import { intSort, namedSort } from '../../smt/sort.ts';
import { encodeIn, type Scope } from '../encode/clause.ts';
import { overlap } from './cardinality.ts';
import type { History } from './history.ts';
import { fact } from './moment.ts';
import { encodedRelation } from './role-clauses.ts';
import { anyFact, type Said } from './tick.ts';

/** Parameters that are written as numbers may be any: what is shown holds for all sizes. */
export function constantsOf(program: Program): readonly Said[] {
  const [role] = program.roles;
  if (role === undefined) return [];
  const scope: Scope = { program, role };
  const values = parameterValues(program);
  const defined = program.parameters
    .filter(({ definition }) => subexpressions(definition).length > 0)
    .filter(({ definition, value }) => {
      const its = evaluateInteger(definition, values);
      return its.kind === 'ok' && its.value === value;
    })
    .map(({ name, definition }) => ({
      name: `parameter ${name}`,
      formula: equal(variable(name, intSort), encodeIn(scope, definition)),
    }));
  const members = program.roles
    .filter(({ external }) => !external)
    .map(({ name, size }): Said => {
      const members = size === null ? integer(1) : encodeIn(scope, size);
      return { name: overlapName(name), formula: overlap(namedSort(name), members) };
    });
  return [...defined, ...members];
}

/** Of the hypothesis that sets of the role's members meet if they are large enough. */
export function overlapName(role: string): string {
  return `two sets of ${role}`;
}

/** What was there by now is there at any later moment. */
export function growthOf({ scope }: History, names: ReadonlySet<string>): readonly Said[] {
  return scope.role.relations
    .filter(({ name }) => names.has(name))
    .map((each) => {
      const relation = encodedRelation(each);
      const args = anyFact(relation);
      const formula = implies(fact('by now', { relation, args }), fact('ever', { relation, args }));
      return { name: `later ${each.name}`, formula: forall(args, formula) };
    });
}
