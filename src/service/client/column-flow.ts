/** Finds the columns into which the value of a request's column can flow. */

import { groupBy } from '../../base/collections.ts';
import { reachable } from '../../base/graph.ts';
import { memoized } from '../../base/memoized.ts';
import { atomOf, type Clause } from '../../language/ir/clause.ts';
import { type Expression, variablesOf } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';

interface Flow {
  readonly from: string;
  readonly to: string;
}

/**
 * Follows some columns through the clauses. A column is `channel 2` or
 * `role.relation 2`, because each role has its own relations.
 */
export function columnsReachedBy(program: Program, start: readonly string[]): ReadonlySet<string> {
  const flows = flowsBySource(program);
  return reachable(start, (column) => flows.get(column)?.map(({ to }) => to) ?? []);
}

const flowsBySource = memoized((program: Program) => {
  const flows = program.roles.flatMap((role) => {
    const column = (relation: string, at: number): string =>
      channelNamed(program, relation) ? `${relation} ${at}` : `${role.name}.${relation} ${at}`;
    return role.clauses.flatMap((clause) => flowsIn(clause, column));
  });
  return groupBy(flows, ({ from }) => from);
});

/** Pairs each column of the head with the columns of the body on which its value depends. */
function flowsIn(
  { head, body }: Clause,
  column: (relation: string, at: number) => string,
): readonly Flow[] {
  const read = body
    .flatMap((literal) => (literal.kind === 'negated' ? [] : (atomOf(literal) ?? [])))
    .flatMap(({ relation, args }) =>
      args.map((arg, at) => ({ from: column(relation, at), variables: variablesOf(arg) })),
    );
  const inputsOf = (variable: string): readonly string[] =>
    body.flatMap((literal) =>
      literal.kind === 'bind' && literal.variable === variable ? variablesOf(literal.value) : [],
    );
  return valuesOf(head).flatMap((values, at) => {
    const used = reachable(values.flatMap(variablesOf), inputsOf);
    const sources = read.filter(({ variables }) => variables.some((name) => used.has(name)));
    return sources.map(({ from }) => ({ from, to: column(head.relation, at) }));
  });
}

/** Returns the expressions whose values reach each column. `min<a, b>` fills one column per expression. */
function valuesOf({ args }: Clause['head']): readonly (readonly Expression[])[] {
  return args.flatMap((arg): (readonly Expression[])[] => {
    if (arg.kind === 'plain') return [[arg.value]];
    if (arg.kind === 'index' || arg.aggregate === 'count') return [[]];
    const isExtremum = arg.aggregate === 'min' || arg.aggregate === 'max';
    return isExtremum ? arg.of.map((each) => [each]) : [arg.of];
  });
}
