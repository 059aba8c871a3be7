/** Finds the places in the user's files that reports of faults name. */

import { basename } from 'node:path';
import { locationOf } from '../../base/linked-source.ts';
import { positionAt, type Source, type Span } from '../../base/source.ts';
import type { ClausePlaces } from '../../engine/exec/fault.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Role } from '../../language/ir/program.ts';
import { sourceClause } from '../../language/plan/source-clause.ts';
import { spanOfClause } from '../../language/syntax/clause-span.ts';
import type { Texts } from './load.ts';

/** Returns `file:line`. */
export function placeOfSpan(source: Source, span: Span): string {
  const file = locationOf(source, span);
  return `${basename(file.name)}:${positionAt(file.index, file.span.start).line}`;
}

/** Locates the clauses that run. A clause of a plan stands for its source in the original. */
export function clausePlaces(texts: Texts): ClausePlaces {
  const { running, base: original = texts.original } = texts;
  const spanOf = (role: Role, clause: Clause): Span | undefined => {
    const source = running === original ? clause : sourceClause(original.program, role, clause);
    return source === null ? undefined : spanOfClause(original, source);
  };
  const places = running.program.roles.flatMap((role) =>
    role.clauses.flatMap((clause) => {
      const span = spanOf(role, clause);
      return span === undefined ? [] : [[clause.id, placeOfSpan(original.source, span)]];
    }),
  );
  return Object.fromEntries(places);
}
