/** Unfolds clauses: replaces a body atom by the body of a clause that derives it. */

import { defined } from '../../../base/assert.ts';
import { equalAll } from '../../smt/build.ts';
import { type Clause, copyClause } from './relational.ts';

/**
 * Replaces the body atom at `index` by the body of `definition`, with its variables renamed apart.
 */
function inlineAtom(clause: Clause, index: number, definition: Clause): Clause {
  const read = defined(clause.body[index], 'an atom of the clause');
  const { head, ...copy } = copyClause(definition, `${index}.${clause.body.length}`);
  const rest = clause.body.filter((_, at) => at !== index);
  return {
    ...clause,
    variables: [...clause.variables, ...copy.variables],
    body: [...rest, ...copy.body],
    negated: [...clause.negated, ...copy.negated],
    conditions: [
      ...clause.conditions,
      ...copy.conditions,
      {
        formula: equalAll(read.args, head.args),
        text: `${read.relation.name} by ${definition.name}`,
      },
    ],
  };
}

/** The limit on the number of unfolded clauses, and on the number of atoms in each. */
const sizeMax = 32;

/**
 * Unfolds all positive atoms of a relation, using `definitions`, which must be all of its clauses.
 * Returns null if the result exceeds `sizeMax`, as it does for a recursive relation.
 */
export function unfold(
  clause: Clause,
  name: string,
  definitions: readonly Clause[],
): readonly Clause[] | null {
  const done: Clause[] = [];
  const work = [clause];
  for (let next = work.pop(); next !== undefined; next = work.pop()) {
    const index = next.body.findIndex(({ relation }) => relation.name === name);
    if (index === -1) done.push(next);
    else for (const definition of definitions) work.push(inlineAtom(next, index, definition));
    if (work.length + done.length > sizeMax || next.body.length > sizeMax) return null;
  }
  return done;
}
