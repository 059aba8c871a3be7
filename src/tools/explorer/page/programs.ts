/** The programs in a plan document, loaded with the compiler's front end. */

import { memoized } from '../../../base/memoized.ts';
import type { Span } from '../../../base/source.ts';
import type { Clause } from '../../../language/ir/clause.ts';
import type { Program } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { sourceClause } from '../../../language/plan/source-clause.ts';
import { type Checked, loadProgram } from '../../../language/syntax/load.ts';
import { isWritten } from '../../../language/syntax/written.ts';
import { placeOfSpan } from '../../api/clause-places.ts';

function load(name: string, text: string, set: Readonly<Record<string, number>> = {}): Checked {
  const loaded = loadProgram({ name: `${name}.ir`, text }, { set });
  if (loaded.kind === 'ok') return loaded.value;
  throw new Error(`a program of the plan does not load: ${loaded.error[0]?.message}`);
}

export const originalOf = memoized(({ program }: PlanDocument) =>
  load(program.name, program.text, program.parameters),
);

/** Loads the `ir` of a plan or of one of its steps. */
export const programOf = memoized(({ ir }: { readonly ir: string }) => load('plan', ir).program);

/** Where a clause of a plan comes from. */
export interface Origin {
  readonly span: Span;
  /** The file and the line. */
  readonly place: string;
  /** False if the clause is from a template or an imported log. */
  readonly isWritten: boolean;
}

/** Finds the source of a clause of a role of `program`. Returns null for a generated clause. */
export function originOf(
  plan: PlanDocument,
  program: Program,
  role: string,
  clause: Clause,
): Origin | null {
  const original = originalOf(plan);
  const declared = roleNamed(program, role);
  const source = declared && sourceClause(original.program, declared, clause);
  const span = source && original.spans.clause(source.id);
  return span ? { span, place: placeOf(plan, span), isWritten: isWritten(original, source) } : null;
}

/** Returns `file:line` for a span of the original's text. */
export function placeOf(plan: PlanDocument, span: Span): string {
  return placeOfSpan(originalOf(plan).source, span);
}
