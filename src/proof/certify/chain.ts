/**
 * The chain of texts in a plan: the user's program, the program after each step, and the plan's
 * `ir`. Refinement is transitive, so the plan refines the program if every link is certified.
 *
 * Every program is parsed from its text here. Nothing that the optimizer holds in memory is used.
 */

import { at } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import { err, mapErr, ok, type Result } from '../../base/result.ts';
import type { Design } from '../../language/ir/design.ts';
import type { Program } from '../../language/ir/program.ts';
import type {
  PlanDocument,
  ProgramReference,
  TraceStep,
  UncheckedPlan,
} from '../../language/plan/document.ts';
import { layersOf } from '../../language/replication/expand.ts';
import { type Checked, loadProgram } from '../../language/syntax/load.ts';
import type { Solver } from '../smt/solver.ts';
import { withInheritedDependencies } from './dependencies.ts';
import { certifyDesign } from './design.ts';
import { checkInstances } from './instance/check.ts';
import { type Instances, type StepCertificate, withoutChecks } from './proof.ts';
import { certifyStep } from './step.ts';
import { parseWitness, type Witness } from './witness.ts';

/** The parts of a plan that the checker reads. */
export interface Chain {
  readonly program: Pick<ProgramReference, 'name' | 'text' | 'parameters'>;
  readonly trace: readonly Pick<TraceStep, 'witness' | 'ir'>[];
  readonly ir: string;
}

/** Two consecutive programs and the witness between them. A text that does not load is an error. */
export interface Link {
  readonly before: Result<Program, string>;
  readonly after: Result<Program, string>;
  readonly witness: unknown;
  /** True if the step expands `original` anew, and so does not start from `before`. */
  readonly isDesign: boolean;
  /** The user's program, which a design expands anew. Absent if it does not load. */
  readonly original?: Checked;
}

const unchanged: Witness = { subject: null, roles: {}, argument: { kind: 'equivalent' } };

/** Returns one link per step. A plan without steps has one link, from the program to `ir`. */
export function linksOf({ program, trace, ir }: Chain): readonly Link[] {
  const load = (text: string, set: ProgramReference['parameters']) =>
    loadProgram({ name: `${program.name}.ir`, text }, { set });
  const programOf = (loaded: ReturnType<typeof load>): Link['after'] => {
    if (loaded.kind === 'ok') return ok(loaded.value.program);
    return mapErr(loaded, (all) => all.find((each) => each.severity === 'error')?.message ?? '');
  };
  const steps = trace.length === 0 ? [{ witness: unchanged, ir }] : trace;
  const links: Link[] = [];
  const first = load(program.text, program.parameters);
  const original = first.kind === 'ok' ? { original: first.value } : {};
  let before = programOf(first);
  for (const step of steps) {
    let after = programOf(load(step.ir, {}));
    const isDesign = designIn(step.witness) !== null;
    // A text that does not load fails its step, so what follows it does not matter.
    if (before.kind === 'ok' && after.kind === 'ok' && !isDesign) {
      after = ok(withInheritedDependencies(before.value, after.value));
    }
    links.push({ before, after, witness: step.witness, isDesign, ...original });
    before = after;
  }
  return links;
}

/** Parses a witness. One that is nested too deeply overflows the stack, and is invalid too. */
function readWitness(json: unknown): Result<Witness, string> {
  try {
    return parseWitness(json);
  } catch {
    return err('it is nested too deeply');
  }
}

function designIn(json: unknown): Design | null {
  const parsed = readWitness(json);
  return parsed.kind === 'ok' && parsed.value.argument.kind === 'design'
    ? parsed.value.argument.design
    : null;
}

/** Checks one link. It never throws, because a link may come from an edited file. */
export async function certifyLink(
  { before, after, witness, original }: Link,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  const parsed = readWitness(witness);
  if (parsed.kind === 'err')
    return withoutChecks('failed', `the witness is invalid: ${parsed.error}`);
  if (after.kind === 'err')
    return withoutChecks('failed', `its text does not load: ${after.error}`);
  if (before.kind === 'err')
    return withoutChecks('uncertified', 'the text before it does not load');
  const isAborted = (): boolean => signal?.aborted === true;
  const interrupted = 'the check was interrupted';
  if (isAborted()) return withoutChecks('uncertified', interrupted);
  try {
    const design = designIn(witness);
    const loaded = design === null ? instancesAtStart(original, before.value) : null;
    if (loaded?.kind === 'err') return withoutChecks('failed', loaded.error);
    const step = await (design !== null && original !== undefined
      ? certifyDesign(original, after.value, design, solver, signal)
      : certifyStep(before.value, after.value, parsed.value, solver, signal));
    const found = loaded === null ? step : { ...step, instances: loaded.value };
    // The checker cannot tell a query that was cut short from one that has no proof.
    if (found.status !== 'uncertified' || !isAborted()) return found;
    return { ...found, problems: [interrupted] };
  } catch (thrown) {
    return withoutChecks('uncertified', `the checker failed: ${String(thrown)}`);
  }
}

/** Checks the program before a step, if that is the one that loading has expanded. */
function instancesAtStart(
  original: Checked | undefined,
  before: Program,
): Result<Instances, string> | null {
  if (before !== original?.program || before === original.written) return null;
  return checkInstances(original, before, {}, layersOf(before));
}

/**
 * Records the results for the links of a plan. `solver` names the engine. `assumed` adds to the
 * assumptions that the checker reports, and `open` names the logs and templates that lack a proof.
 */
export function withCertificate(
  plan: UncheckedPlan,
  results: readonly StepCertificate[],
  solver: string,
  { assumed, open }: Readonly<Record<'assumed' | 'open', readonly string[]>>,
): PlanDocument {
  const trace = plan.trace.map((step, index): TraceStep => {
    const { status, problems, checks, assumptions } = at(results, index);
    const obligations = checks.map(({ obligation: { id, lemma, title }, verdict }) => {
      return { id, kind: 'instance', lemma, verdict, claim: title, solver } as const;
    });
    const recorded = status === 'certified' ? status : 'uncertified';
    const used = assumptions.length === 0 ? {} : { assumptions };
    return { ...step, status: recorded, open: problems, obligations, ...used };
  });
  const isCertified = open.length === 0 && results.every(({ status }) => status === 'certified');
  const certificate = {
    verdict: isCertified ? 'certified' : 'partial',
    ...(open.length > 0 && { open }),
    assumptions: [...new Set([...assumed, ...results.flatMap((each) => each.assumptions)])],
    digest: '',
  } as const;
  const document = { ...plan, trace, certificate };
  return { ...document, certificate: { ...certificate, digest: digestOf(document) } };
}

/** Hashes everything that a certificate speaks about or states. Predictions are left out. */
export function digestOf({ program, trace, ir, certificate }: PlanDocument): string {
  const steps = trace.map(({ rule, witness, ir, status, open, obligations }) => {
    return [rule, readWitness(witness), ir, status, open, obligations];
  });
  const { verdict, assumptions } = certificate;
  const covered = [program.text, program.parameters, steps, ir, verdict, assumptions];
  return `sha256:${sha256(canonicalJson(covered))}`;
}

/** Describes how a plan differs from the one that its certificate is for, or returns null. */
export function findEdit(document: PlanDocument): string | null {
  const last = document.trace.at(-1);
  if (last !== undefined && last.ir !== document.ir) {
    return `\`ir\` is not the program that step ${document.trace.length}, the last one, produces`;
  }
  if (digestOf(document) === document.certificate.digest) return null;
  for (const [index, { rule, witness }] of document.trace.entries()) {
    if (readWitness(witness).kind === 'ok') continue;
    // The plan may come from a version of compart that had other rules.
    return `this version cannot read the witness of step ${index + 1}, \`${rule}\`; optimize the program again`;
  }
  return 'the texts, witnesses or recorded results do not match `certificate.digest`';
}

/** Lists the assumptions that a plan's certified steps need, according to `results`, but do not state. */
export function unrecordedAssumptions(
  { trace, certificate }: PlanDocument,
  results: readonly StepCertificate[],
): readonly string[] {
  return results.flatMap(({ status, assumptions }, index) => {
    const step = trace[index];
    const isClaimed = certificate.verdict === 'certified' || step?.status === 'certified';
    if (!isClaimed || status !== 'certified') return [];
    const name = step === undefined ? '`ir`' : `step ${index + 1}`;
    return assumptions
      .filter((each) => !certificate.assumptions.includes(each))
      .map((each) => `${name} relies on an assumption that is not recorded: ${each}`);
  });
}
