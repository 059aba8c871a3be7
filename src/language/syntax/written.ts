/** Tells what the user wrote from what templates and imported logs have added to a program. */

import { memoized } from '../../base/memoized.ts';
import type { Clause } from '../ir/clause.ts';
import type { Program } from '../ir/program.ts';
import type { Checked } from './load.ts';

/** Checks whether a clause of `checked.program` is in a role or log of the user's own text. */
export function isWritten(checked: Checked, { id }: Clause): boolean {
  return ownSpans(checked).has(checked.spans.clause(id));
}

/** Returns the spans of the clauses in the roles and logs of the user's own text. */
const ownSpans = memoized((checked: Checked) => {
  const { written, writtenSpans, library, declaredLogs, contractOf } = checked;
  const idsIn = ({ roles }: Program) => roles.flatMap(({ clauses }) => clauses.map(({ id }) => id));
  const logs = declaredLogs.flatMap((name) => library.logs.get(name) ?? []);
  // The `written` program of a log alone includes the clauses of the contract.
  if (contractOf !== undefined) return new Set(idsIn(contractOf.program).map(contractOf.spanOf));
  return new Set([
    ...idsIn(written).map(writtenSpans.clause),
    ...logs.flatMap(({ program, spanOf }) => idsIn(program).map(spanOf)),
  ]);
});
