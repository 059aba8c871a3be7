/** Declarations for the equations that give a name to a part of a clause. */

import { defined } from '../../src/base/assert.ts';
import { volatile } from '../../src/language/ir/build.ts';
import type { Literal } from '../../src/language/ir/clause.ts';
import type { Relation } from '../../src/language/ir/program.ts';
import { variableTypes } from '../../src/language/ir/typing.ts';
import type { Site } from '../../src/optimizer/rewrite/rule.ts';

/** Declares a relation whose columns are variables that `body` binds. */
export function relationOver(
  { view: { program, role } }: Site,
  name: string,
  body: readonly Literal[],
  columns: readonly string[],
): Relation {
  const types = variableTypes(program, role, body);
  const typed = columns.map((each) => ({
    name: each,
    type: defined(types.get(each), 'it is bound'),
  }));
  return volatile(name, typed);
}
