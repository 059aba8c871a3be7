/** Finds the columns into which the value of a request's column can flow. */

import { repeatUntilStable } from '../../base/collections.ts';
import { atomOf, type Clause } from '../../language/ir/clause.ts';
import { type Expression, variablesOf } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';

/**
 * Follows some columns through the clauses. A column is `channel 2` or
 * `role.relation 2`, because each role has its own relations.
 */
export function columnsReachedBy(program: Program, start: readonly string[]): ReadonlySet<string> {
  const channels = new Set(program.channels.map(({ name }) => name));
  const reached = new Set(start);
  repeatUntilStable(reached, () => {
    for (const role of program.roles) {
      const column = (relation: string, at: number): string =>
        channels.has(relation) ? `${relation} ${at}` : `${role.name}.${relation} ${at}`;
      const isReached = (relation: string, at: number) => reached.has(column(relation, at));
      for (const clause of role.clauses) {
        for (const at of derivedColumns(clause, isReached)) {
          reached.add(column(clause.head.relation, at));
        }
      }
    }
  });
  return reached;
}

/** Returns the columns of the head whose values depend on a reached column of the body. */
function derivedColumns(
  { head, body }: Clause,
  isReached: (relation: string, column: number) => boolean,
): readonly number[] {
  const variables = new Set<string>();
  for (const literal of body) {
    const atom = literal.kind === 'negated' ? null : atomOf(literal);
    const reachedArgs = atom?.args.filter((_, at) => isReached(atom.relation, at)) ?? [];
    for (const name of reachedArgs.flatMap(variablesOf)) variables.add(name);
  }
  const depends = (value: Expression): boolean =>
    variablesOf(value).some((name) => variables.has(name));
  repeatUntilStable(variables, () => {
    for (const literal of body) {
      if (literal.kind === 'bind' && depends(literal.value)) variables.add(literal.variable);
    }
  });
  // The expressions whose values reach each column. `min<a, b>` fills one column per expression.
  const columns = head.args.flatMap((arg): (readonly Expression[])[] => {
    if (arg.kind === 'plain') return [[arg.value]];
    if (arg.kind === 'index' || arg.aggregate === 'count') return [[]];
    const isExtremum = arg.aggregate === 'min' || arg.aggregate === 'max';
    return isExtremum ? arg.of.map((each) => [each]) : [arg.of];
  });
  return columns.flatMap((values, at) => (values.some(depends) ? [at] : []));
}
