/** Recognizes counters, and the clauses that hand out their numbers. */

import { at } from '../../src/base/assert.ts';
import { reachable } from '../../src/base/graph.ts';
import { type Clause, headColumns, presentAtoms } from '../../src/language/ir/clause.ts';
import { variablesOf } from '../../src/language/ir/expression.ts';
import type { Program, Relation, Role } from '../../src/language/ir/program.ts';
import { nodesOf } from '../../src/language/ir/size.ts';

/** Returns the relations of a lone node that hold one integer, and change only from tick to tick. */
export function countersOf(program: Program, role: Role): readonly Relation[] {
  if (nodesOf(program, role.name) !== 1) return [];
  return role.relations.filter(
    ({ name, columns }) =>
      columns.length === 1 &&
      at(columns, 0).type.kind === 'int' &&
      role.initial.some(({ relation }) => relation === name) &&
      role.clauses.every(({ kind, head }) => head.relation !== name || kind === 'next'),
  );
}

/** Returns the first column of another head that the clause computes from the counter, or -1. */
export function numberColumn(clause: Clause, counter: string): number {
  if (clause.head.relation === counter) return -1;
  const values = presentAtoms(clause, counter).flatMap(({ args }) => args.flatMap(variablesOf));
  const counted = reachable(values, (value) =>
    clause.body.flatMap((each) =>
      each.kind === 'bind' && variablesOf(each.value).includes(value) ? each.variable : [],
    ),
  );
  return headColumns(clause).findIndex((arg) => variablesOf(arg).some((each) => counted.has(each)));
}
