/** Replaces clause ids in reports with source locations. */

import { basename } from 'node:path';
import { locationOf } from '../../../base/linked-source.ts';
import { positionAt, type Source } from '../../../base/source.ts';
import type { ClausePlaces } from '../../../engine/exec/fault.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { type Checked, loadProgram, type ProgramSpans } from '../../../language/syntax/load.ts';

/** Rewrites ids such as `leader.5` to `voting.ir:31`. Ids without a source location are kept. */
export type ClauseLocator = (text: string) => string;

export function clauseLocator(source: Source, spans: ProgramSpans): ClauseLocator {
  return (text) =>
    text.replace(/\b[A-Za-z_]\w*\.\d+\b/g, (id) => {
      const span = spans.clause(id);
      if (span === undefined) return id;
      const at = locationOf(source, span);
      return `${basename(at.name)}:${positionAt(at.index, at.span.start).line}`;
    });
}

/** Locates all clauses of the flat program, for processes that do not have its text. */
export function clausePlaces({ program, source, spans }: Checked): ClausePlaces {
  const locate = clauseLocator(source, spans);
  const clauses = program.roles.flatMap((role) => role.clauses);
  return Object.fromEntries(clauses.map(({ id }) => [id, locate(id)]));
}

/** Rewrites the clause ids in a plan's rejection reasons. */
export function withClauseLocations(document: PlanDocument): PlanDocument {
  const locate = planClauseLocator(document);
  return {
    ...document,
    declined: document.declined.map((each) => ({
      ...each,
      reason: locate(each.reason),
      counterexample: each.counterexample.map(locate),
    })),
  };
}

/** Locates clauses in the original program of a plan. */
function planClauseLocator({ program }: PlanDocument): ClauseLocator {
  const source = { name: `${program.name}.ir`, text: program.text };
  const loaded = loadProgram(source, { set: program.parameters });
  return loaded.kind === 'err' ? (text) => text : clauseLocator(source, loaded.value.spans);
}
