/** Loads programs and plans for the jobs that optimize, simulate or verify them. */

import { type Diagnostic, hasErrors } from '../../base/diagnostic.ts';
import { defaultLimits } from '../../base/limits.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import type { Program } from '../../language/ir/program.ts';
import { machinesOf } from '../../language/ir/size.ts';
import type { SourceTypes } from '../../language/ir/type.ts';
import { checkDocument, type PlanUse } from '../../language/plan/check-document.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { hostsOf, sharesHosts } from '../../language/plan/machines.ts';
import { codecMessages } from '../../language/plan/messages.ts';
import {
  type Checked,
  type Designed,
  loadProgram,
  withCountsOf,
  withDesign,
} from '../../language/syntax/load.ts';
import { testLaws } from '../../optimizer/lattice/counterexample.ts';
import { apiMessages } from './messages.ts';

export interface LoadError {
  readonly diagnostics: readonly Diagnostic[];
  /** The text that the spans of the diagnostics refer to, if any. */
  readonly source: Source | null;
}

/** Loads a program and checks that it has few enough machines to simulate. */
export function loadBounded(
  source: Source,
  set: Readonly<Record<string, number>>,
): Result<Checked, LoadError> {
  const loaded = loadProgram(source, { set });
  if (loaded.kind === 'err') return err({ diagnostics: loaded.error, source });
  const machines = machinesOf(loaded.value.program);
  const max = defaultLimits.machinesMax;
  if (machines <= max) return loaded;
  const tooLarge = apiMessages.report('CF0013', undefined, { machines, max });
  return err({ diagnostics: [tooLarge], source: null });
}

/** Like `loadBounded`, and also rejects a merge function that breaks a lattice law. */
export async function loadLawful(
  source: Source,
  set: Readonly<Record<string, number>>,
  functions: ExternalFunctions = {},
): Promise<Result<Checked, LoadError>> {
  const loaded = loadBounded(source, set);
  if (loaded.kind === 'err') return loaded;
  const diagnostics = await checkLattices(loaded.value, functions);
  return hasErrors(diagnostics) ? err({ diagnostics, source }) : loaded;
}

/** Checks the laws of declared lattices. The solver is loaded only if there are any. */
export async function checkLattices(
  checked: Checked,
  functions: ExternalFunctions = {},
): Promise<readonly Diagnostic[]> {
  if (checked.program.lattices.length === 0) return [];
  const { checkLaws } = await import('../../optimizer/lattice/check.ts');
  const { withSolver } = await import('./with-solver.ts');
  return withSolver((solver) => checkLaws(checked, solver, functions));
}

/** The program that runs, and the one that its author wrote. They differ only for a plan. */
export interface Texts {
  readonly running: Checked;
  readonly original: Checked;
  /** The expansion that the plan's rewrites start from, if it is not `original`. */
  readonly base?: Designed;
}

export interface LoadedPlan {
  readonly document: PlanDocument;
  readonly file: string;
  /** The original program. Both programs are loaded and checked again from their text. */
  readonly original: Program;
  /** The rewritten program. */
  readonly program: Program;
  /** The records and enums of the original, which the rewritten text no longer names. */
  readonly types: SourceTypes;
  readonly texts: Texts;
}

/**
 * Loads the two programs of a plan and checks that the rest of the document agrees with them.
 * `file` names the plan in diagnostics.
 */
export function loadPlan(
  document: PlanDocument,
  file: string,
  use: PlanUse = 'trusted',
): Result<LoadedPlan, LoadError> {
  const { text, parameters } = document.program;
  const original = loadField(file, 'program.text', text, document, parameters);
  if (original.kind === 'err') {
    // The text of a plan includes every template that its version of the compiler had.
    if (original.error.diagnostics.every(({ code }) => code !== 'IR0217')) return original;
    const problem = 'an earlier version of compart has made it, and it lacks a template';
    return err({
      diagnostics: [codecMessages.report('PL0106', undefined, { file, problem })],
      source: null,
    });
  }
  // The optimizer has asked the solver, which a deployed node does not have.
  const broken = testLaws(original.value, {});
  if (broken.length > 0) return err({ diagnostics: broken, source: original.value.source });
  const plan = loadField(file, 'ir', document.ir, document, {});
  if (plan.kind === 'err') return plan;
  const base = baseOf(original.value, document, plan.value.program);
  if (base.kind === 'err') {
    const problem = codecMessages.report('PL0106', undefined, { file, problem: base.error });
    return err({ diagnostics: [problem], source: null });
  }
  const { written, display } = base.value.program;
  const program = {
    ...plan.value.program,
    ...(written && display && { written, display }),
    ...(sharesHosts(document.plan) && { hosts: hostsOf(document.plan.placement ?? []) }),
  };
  const programs = { original: original.value.program, base: base.value.program, plan: program };
  const spares = new Map(base.value.services.map((each) => [each.batcher, each.batchersMin]));
  const problems = checkDocument(document, { ...programs, spares }, file, use);
  if (problems.length > 0) return err({ diagnostics: problems, source: null });
  const { types } = original.value;
  const texts = { running: { ...plan.value, program }, original: original.value, base: base.value };
  return ok({ document, file, texts, original: programs.original, program, types });
}

/** Expands the original by the plan's design, with the plan's numbers of batchers and groups. */
function baseOf(
  original: Checked,
  { design }: PlanDocument,
  plan: Program,
): Result<Designed, string> {
  if (design === undefined)
    return ok({
      ...original,
      design: {},
      services: [],
      families: [],
      partitioned: [],
      movable: [],
    });
  const designed = withDesign(original, design);
  if (designed.kind === 'err') return designed;
  return ok({ ...designed.value, program: withCountsOf(plan, designed.value) });
}

/** Returns the program whose histories a plan may have: its original, without replication. */
export function specificationOf({ texts, original }: LoadedPlan): Program {
  const { specification } = texts.original;
  return specification.groups === undefined ? original : { ...specification, name: original.name };
}

/** Loads a program embedded in a plan. Errors are located at `plan.json#ir:LINE:COLUMN`. */
function loadField(
  file: string,
  field: 'program.text' | 'ir',
  text: string,
  { program }: PlanDocument,
  set: Readonly<Record<string, number>>,
): Result<Checked, LoadError> {
  const loaded = loadBounded({ name: `${file}#${field}`, text }, set);
  if (loaded.kind === 'err') return loaded;
  const name = field === 'ir' ? `${program.name}.plan` : program.name;
  const source = { ...loaded.value.source, name: `${name}.ir` };
  return ok({ ...loaded.value, source, program: { ...loaded.value.program, name } });
}
