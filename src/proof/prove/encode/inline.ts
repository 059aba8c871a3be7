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

/**
 * Unfolds all positive atoms of the relations in `through`, using `definitions`, which must contain
 * all of their clauses. Returns null if the number of clauses or the length of a body exceeds
 * `limit`, as it does for a recursive relation.
 */
export function unfold(
  clause: Clause,
  through: ReadonlySet<string>,
  definitions: readonly Clause[],
  limit: number = 32,
): readonly Clause[] | null {
  const done: Clause[] = [];
  const work = [clause];
  for (let next = work.pop(); next !== undefined; next = work.pop()) {
    const current = next;
    const index = current.body.findIndex(({ relation }) => through.has(relation.name));
    if (index === -1) done.push(current);
    else {
      const read = current.body[index]?.relation.name;
      const alternatives = definitions.filter(({ head }) => head.relation.name === read);
      work.push(...alternatives.map((definition) => inlineAtom(current, index, definition)));
    }
    if (work.length + done.length > limit || current.body.length > limit) return null;
  }
  return done;
}
