/**
 * The compart library, with one function per job of the command line.
 *
 * Errors in programs and plans are returned as diagnostics, which `renderDiagnostics` formats. An
 * exception indicates a bug in compart. Nothing is printed, and no thread or process outlives a
 * call. Equal inputs give equal results, unless an abort signal ends a job early.
 */

import { costModels, nodeModel } from '../cost-models/index.ts';
import { rules, serviceRules } from '../rules/index.ts';
import type { Diagnostic } from './base/diagnostic.ts';
import { err, map, mapErr, ok, type Result } from './base/result.ts';
import type { Source } from './base/source.ts';
import type { Explanation } from './engine/provenance/explanation.ts';
import {
  defaultVerifyOptions,
  type VerificationResult,
  type VerifyOptions,
  verify as verifyPrograms,
} from './engine/verify/verify.ts';
import type { Program } from './language/ir/program.ts';
import type { PlanUse } from './language/plan/check-document.ts';
import type { PlanDocument } from './language/plan/document.ts';
import { type ImportReader, inLinkedText } from './language/syntax/link.ts';
import { type Checked, type LoadOptions, loadProgram } from './language/syntax/load.ts';
import type { Optimized } from './optimizer/optimize.ts';
import type { Rule } from './optimizer/rewrite/rule.ts';
import { searchLimits } from './optimizer/rewrite/saturate.ts';
import type { OptimizeRequest } from './optimizer/search/request.ts';
import { type Analysis, analyzeWithRules } from './tools/api/analyze.ts';
import { createExplainer, withCauses } from './tools/api/explain.ts';
import { missingFunctions } from './tools/api/external-functions.ts';
import { importsBeside } from './tools/api/import-files.ts';
import { invariantProofs } from './tools/api/invariant-proofs.ts';
import { type LoadedPlan, loadPlan, specificationOf } from './tools/api/load.ts';
import { optimizeWithDirectory } from './tools/api/optimize.ts';
import { type CheckedStep, planProofs } from './tools/api/plan-proofs.ts';
import { type CheckedObligation, type Proofs, scriptFiles } from './tools/api/proofs.ts';
import { type SimulateOptions, type Simulation, simulateAndCheck } from './tools/api/simulate.ts';
import { linkProgram, templateErrors } from './tools/api/templates.ts';

export { renderDiagnostics } from './base/diagnostic-text.ts';
export { printProgram } from './language/ir/print/program.ts';
export { readPlan, writePlan } from './language/plan/codec.ts';
export { format } from './language/syntax/format.ts';
export { withReplication } from './language/syntax/services.ts';
export type { StepCertificate } from './proof/certify/proof.ts';
export { certifyStep as certify } from './proof/certify/step.ts';
export { parseWitness, type Witness } from './proof/certify/witness.ts';
export { createSolver } from './proof/smt/solver.ts';
export { diagramOf } from './service/emit/diagram.ts';
export { printDot } from './service/emit/dot.ts';
export { printMermaid } from './service/emit/mermaid.ts';
export { drawSvg } from './service/emit/svg.ts';
export { consistency, type OutputVerdict } from './tools/api/consistency.ts';
export type {
  Analysis,
  Checked,
  CheckedObligation,
  CheckedStep,
  Diagnostic,
  Explanation,
  ImportReader,
  LoadOptions,
  Optimized,
  PlanDocument,
  Program,
  Result,
  Rule,
  SimulateOptions,
  Simulation,
  Source,
  VerificationResult,
  VerifyOptions,
};
export { costModels, rules, serviceRules };

type Diagnostics = readonly Diagnostic[];

/**
 * Parses and checks a program.
 *
 * @param source The text of an `.ir` file, and the name that diagnostics use for it.
 * @param options `set` overrides parameters of the program, as in `{ set: { f: 2 } }`.
 *   `readImport` supplies imported files. By default they are read from the file system, with
 *   `source.name` as the path of the program.
 * @returns The program with its warnings and source spans, or all its errors.
 */
export function load(source: Source, options: LoadOptions = {}): Result<Checked, Diagnostics> {
  const loaded = loadProgram(source, { readImport: importsBeside(source.name), ...options });
  const errors = loaded.kind === 'ok' ? templateErrors(loaded.value.source) : [];
  return errors.length === 0 ? loaded : err(errors);
}

export type OptimizeOptions = Partial<Omit<OptimizeRequest, 'source'>> &
  Pick<LoadOptions, 'readImport'>;

/**
 * Searches for the best deployment of a program, by equality saturation (Tate et al., POPL 2009)
 * over the rewrites of Chu et al., "Optimizing Distributed Protocols with Query Rewrites"
 * (SIGMOD 2024). The certificate checker then checks each step of the plan, and
 * `document.certificate` holds the result. All steps are certified, unless `allowUncertified` is set.
 *
 * @param options By default, predicted throughput is maximized with `rules` on at most three
 *   times the machines of the original. `target` is in commands per second. If `signal` aborts, the
 *   best plan that is certified by then is returned. `readImport` is as for `load`.
 * @returns `document` is the plan that `optimize --json` prints; its figures are predictions.
 *   `reached` is false if no plan meets the target within the machine limit. Fails if the program
 *   has errors or its workload cannot be simulated.
 */
export async function optimize(
  source: Source,
  { readImport = importsBeside(source.name), ...options }: OptimizeOptions = {},
): Promise<Result<Optimized, Diagnostics>> {
  const linked = linkProgram(source, readImport);
  if (linked.kind === 'err') return linked;
  const result = await optimizeWithDirectory({
    objective: 'throughput',
    model: nodeModel,
    rules,
    serviceRules,
    machinesMax: null,
    target: null,
    seed: 0,
    limits: searchLimits,
    functions: {},
    ...options,
    source: linked.value,
  });
  return mapErr(result, (diagnostics) => inLinkedText(diagnostics, linked.value));
}

export interface AnalyzeOptions {
  /** The rules whose legality is checked. The default is `rules`. */
  readonly rules?: readonly Rule[];
  /** Ends the analysis early. The result then covers the work done so far. */
  readonly signal?: AbortSignal;
}

/**
 * Analyzes a program. `consistency` returns only the verdicts, and is much faster.
 *
 * @returns The document that `analyze --json` prints: the monotonicity, keys and dependencies of
 *   each role, relation and channel; the consistency of the `outputs`; the `legal` rewrites; and
 *   the rejected ones (`declined`), each with the side condition that fails.
 */
export function analyze(program: Program, options: AnalyzeOptions = {}): Promise<Analysis> {
  return analyzeWithRules(program, options.rules ?? rules, options.signal ?? neverAborted());
}

/** The two modes of `prove`. */
export type ProofGoal =
  /** The certificate of a plan, from the plan's texts alone. */
  | { readonly plan: PlanDocument }
  /**
   * The declared invariants, by induction. Those without a proof are model-checked within bounds.
   */
  | { readonly invariants: Program | PlanDocument };

export interface ProveOptions {
  /** Ends the job early. Steps that are not checked yet are `uncertified`. */
  readonly signal?: AbortSignal;
}

export interface ProofReport {
  /**
   * `proved` if every step is certified or every invariant is proved. `refuted` if one is refuted,
   * or if a plan does not match its certificate. Otherwise `unknown`.
   */
  readonly verdict: CheckedObligation['verdict'];
  /** For a plan: the result of each step. */
  readonly steps?: readonly CheckedStep[];
  /** For a plan: how it contradicts its certificate. */
  readonly mismatches?: readonly string[];
  /** For a plan: the declared facts that it relies on, and that are not proved. */
  readonly assumptions?: readonly string[];
  /** For a plan: what is proved about each of its logs. */
  readonly logs?: PlanDocument['logs'];
  /** The list that `prove --json` prints. */
  readonly obligations: readonly CheckedObligation[];
  /** An SMT-LIB script per solver query, by file name, as `prove --smt2` writes them. */
  readonly scripts: ReadonlyMap<string, string>;
}

/**
 * Checks the certificate of a plan, or declared invariants, with a new Z3 instance
 * (docs/explanations/correctness.md#certificates). It trusts no result that the plan records.
 *
 * @returns A refuted step is a result. The call fails only if a plan is malformed.
 */
export async function prove(
  goal: ProofGoal,
  options: ProveOptions = {},
): Promise<Result<ProofReport, Diagnostics>> {
  const { signal = neverAborted() } = options;
  if ('invariants' in goal) {
    const program = asProgram(goal.invariants);
    return program.kind === 'err'
      ? program
      : reportOf(await invariantProofs(program.value, signal));
  }
  const plan = checkedPlan(goal.plan, 'trusted');
  return plan.kind === 'err' ? plan : reportOf(await planProofs(goal.plan, { signal }));
}

/**
 * Checks that a plan refines its original, without relying on the optimizer or its proofs. It
 * model-checks all runs within small bounds, and then simulates random runs with faults
 * (docs/explanations/testing.md#verification). The call is synchronous and can take minutes.
 *
 * @param options `scope` holds the bounds, and null skips model checking. `seeds` is the number of
 *   simulated runs.
 * @returns The document that `verify --json` prints, with a counterexample if there is a violation.
 *   Fails if the plan is malformed or an `extern` function has no implementation.
 */
export function verify(
  document: PlanDocument,
  options: Partial<VerifyOptions> = {},
): Result<VerificationResult, Diagnostics> {
  const plan = checkedPlan(document, 'to-verify');
  if (plan.kind === 'err') return plan;
  const { program } = plan.value;
  const original = specificationOf(plan.value);
  const settings = { ...defaultVerifyOptions, ...options };
  const missing = missingFunctions(program, settings.functions);
  if (missing !== null) return err([missing]);
  const result = verifyPrograms(original, program, settings);
  return ok(withCauses(result, plan.value.texts, settings.functions));
}

/**
 * Simulates one deterministic run of a program or plan under its declared workload. The run is
 * checked against the program's invariants, dependencies and `history` declaration.
 *
 * @param options The defaults are seed 0, 100 commands and no faults.
 * @returns The verdict, the client history and the counts of the run. Times are in simulated
 *   microseconds. Fails if the plan is malformed or an `extern` function has no implementation.
 */
export async function simulate(
  subject: Program | PlanDocument,
  options: SimulateOptions = {},
): Promise<Result<Simulation, Diagnostics>> {
  const program = asProgram(subject);
  if (program.kind === 'err') return program;
  const missing = missingFunctions(program.value, options.functions ?? {});
  return missing === null ? ok(await simulateAndCheck(program.value, options)) : err([missing]);
}

/** A simulated run that can be asked about its facts. */
export interface ExplainedRun {
  readonly simulation: Simulation;
  /**
   * Both take a fact such as `reply@client:0(7, _)`. They return its derivation if it held, and else
   * what kept it from holding. They fail if it is malformed, with spans that refer to its text.
   */
  readonly why: (fact: string) => Result<Explanation, Diagnostics>;
  readonly whyNot: (fact: string) => Result<Explanation, Diagnostics>;
}

/**
 * Simulates the same run as `simulate`, and keeps what `sim --why` needs
 * (docs/reference/tools.md#provenance).
 *
 * @param subject The result of `load`, which has the source lines, or a plan.
 * @param options As for `simulate`. An explanation is cut off at about `stepsMax` steps (5,000).
 * @returns Fails if the plan is malformed or an `extern` function has no implementation.
 */
export async function explain(
  subject: Checked | PlanDocument,
  { stepsMax, ...options }: SimulateOptions & { readonly stepsMax?: number } = {},
): Promise<Result<ExplainedRun, Diagnostics>> {
  const loaded =
    'schema' in subject
      ? checkedPlan(subject, 'trusted')
      : ok({ texts: { running: subject, original: subject } });
  if (loaded.kind === 'err') return loaded;
  const { texts } = loaded.value;
  const explainer = createExplainer(texts, options);
  const ask = (question: Explanation['question']) => (fact: string) =>
    map(explainer.parse(fact), (query) => explainer.explain(question, query, stepsMax));
  const run = await simulate(texts.running.program, { ...options, log: explainer.log });
  return map(run, (simulation) => ({ simulation, why: ask('why'), whyNot: ask('why-not') }));
}

function checkedPlan(document: PlanDocument, use: PlanUse): Result<LoadedPlan, Diagnostics> {
  return mapErr(loadPlan(document, document.program.name, use), ({ diagnostics }) => diagnostics);
}

function asProgram(subject: Program | PlanDocument): Result<Program, Diagnostics> {
  if (!('schema' in subject)) return ok(subject);
  const plan = checkedPlan(subject, 'trusted');
  return plan.kind === 'ok' ? ok(plan.value.program) : plan;
}

function reportOf({ answered, ...results }: Proofs): Result<ProofReport, never> {
  return ok({ ...results, scripts: scriptFiles(answered) });
}

function neverAborted(): AbortSignal {
  return new AbortController().signal;
}
