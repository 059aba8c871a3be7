/** Replaces clause ids in reports with source locations. */

import type { Source } from '../../../base/source.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { loadProgram, type ProgramSpans } from '../../../language/syntax/load.ts';
import { placeOfSpan } from '../../api/clause-places.ts';

/** Rewrites ids such as `leader.5` to `voting.ir:31`. Ids without a source location are kept. */
export type ClauseLocator = (text: string) => string;

export function clauseLocator(source: Source, spans: ProgramSpans): ClauseLocator {
  return (text) =>
    text.replace(/\b[A-Za-z_]\w*\.\d+\b/g, (id) => {
      const span = spans.clause(id);
      return span === undefined ? id : placeOfSpan(source, span);
    });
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
