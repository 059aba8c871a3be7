/**
 * Builds the plan document of an extracted plan: the original and planned deployments, the Pareto
 * front, and the trace of rewrites with their witnesses.
 */

import { at, defined, invariant } from '../../base/assert.ts';
import { canonicalJson, sha256 } from '../../base/digest.ts';
import type { Source } from '../../base/source.ts';
import { runToCompletion } from '../../base/time-slice.ts';
import type { NodeId } from '../../egraph/ids.ts';
import { parameterValues, withParameters } from '../../language/ir/constant.ts';
import type { Design } from '../../language/ir/design.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { Program } from '../../language/ir/program.ts';
import { isExternal, roleNamed } from '../../language/ir/schema.ts';
import {
  describeChannels,
  describeGroups,
  describeRoles,
  summarize,
} from '../../language/plan/describe.ts';
import {
  type BrokenDependencyText,
  type CostRequest,
  type Deployment,
  type DeploymentSummary,
  type FrontierPoint,
  PLAN_SCHEMA,
  type PlanDocument,
  type PlanRole,
  type TraceStep,
  type UncheckedPlan,
  VERSION,
} from '../../language/plan/document.ts';
import { lowerPlacement } from '../../language/plan/lower.ts';
import { splitsOf } from '../rewrite/clause-splits.ts';
import type { PassStep } from '../rewrite/normalize.ts';
import type { Application, Saturated } from '../rewrite/saturate.ts';
import type { RespellingStep } from '../rewrite/spellings.ts';
import { baselineOf } from './baseline.ts';
import { leavesOfTree, type PlacedLeaf, type PlanForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import { breakEvenClients } from './concurrency.ts';
import { toleranceOf } from './cost-model.ts';
import type { Extracted } from './extract.ts';
import { forestAfterSteps, originalForest, placeForest, respelled, stepsOf } from './place.ts';
import type { PlanTable } from './plan-table.ts';
import { type Forecast, predictForest } from './predict.ts';
import { withCounts } from './service-counts.ts';
import { passWitness, refinementWitness } from './step-witness.ts';
import { trafficOf } from './traffic.ts';

export interface DocumentContext {
  readonly source: Source;
  readonly seed: number;
  /** Prints the plan, and checks that its text means the same. */
  readonly print: (plan: Program) => string;
  /** Findings from profiling the original program. */
  readonly run: RunFindings;
  /** The rewrites of services that lead from the original to the searched program. */
  readonly serviceSteps: readonly DesignStep[];
  /** The input of each of those steps and of each whole-program pass, starting with the original. */
  readonly before: readonly Measured[];
}

export interface DesignStep extends Pick<TraceStep, 'rule' | 'at' | 'summary' | 'batchSize'> {
  /** The design after the step, and its expansion. */
  readonly design: Design;
  readonly after: Program;
}

export interface RunFindings {
  readonly brokenDependencies: readonly BrokenDependencyText[];
  /** The number of commands that the profiler skipped. */
  readonly commandsLeftOut: number;
  /** True if the program was too large to run, so that its profile is nominal. */
  readonly isNominal: boolean;
}

type UncheckedStep = UncheckedPlan['trace'][number];

/** Describes an extracted plan. The certificate and the advice are added later. */
export function documentOf(
  extracted: Extracted,
  saturated: Saturated,
  { source, seed, print, serviceSteps, before, run }: DocumentContext,
): UncheckedPlan {
  const { table, request } = extracted;
  const { base } = table.searched;
  const uncut = lowerForest(originalForest(withCounts(table.inOrder ?? table, table.chosen)));
  const baselines = [...before.map((each) => lowerBaseline(each, table)), uncut];
  const original = baselines[0] ?? uncut;
  const refinements = traceOf(extracted, saturated, uncut);
  // Without a refinement, the plan is exactly the program that the last pass produced.
  const chosen =
    refinements.length > 0 || extracted.forest.shared ? lowerForest(extracted.forest) : uncut;
  const plan = refinements.length === 0 ? { ...chosen, program: { ...base, lemmas: [] } } : chosen;
  const design = serviceSteps.at(-1)?.design ?? {};
  const changes = [
    ...serviceSteps.map(designChange),
    ...saturated.normalized.steps.map(passChange),
  ];
  const cost: CostRequest = {
    objective: request.objective,
    model: table.model.name,
    tolerance: toleranceOf(request.model, request.machinesMax),
    ...(extracted.isCapped ? { machinesMax: extracted.machinesMax } : {}),
    ...(request.target === null ? {} : { target: request.target }),
    ...(request.latencyMs !== undefined && { latencyMs: request.latencyMs }),
    ...request.model.load,
    ...(saturated.space.introduced.routeClients === true && redirectsClients(base, plan.program)
      ? { routeClients: true }
      : {}),
  };
  const breakEven = breakEvenClients(original.forecast, plan.forecast);
  return {
    schema: PLAN_SCHEMA,
    version: VERSION,
    seed,
    program: {
      name: base.name,
      parameters: Object.fromEntries(parameterValues(original.base)),
      sha256: sha256(source.text),
      text: source.text,
    },
    ir: print(plan.program),
    cost,
    ...(serviceSteps.length > 0 && { design }),
    original: { ...deploymentOf(original), ...groupsIn(original.base, {}) },
    plan: {
      ...deploymentOf(withServiceRules(plan, original.base, serviceSteps)),
      ...groupsIn(plan.base, design),
      channels: describeChannels(original.program, plan.program),
    },
    ...(breakEven !== null && { breakEvenClients: breakEven }),
    frontier: extracted.front.map((forest) => frontierPoint(lowerForest(forest))),
    trace: [...wholeProgramSteps(changes, baselines, table), ...refinements],
    declined: saturated.declined,
    ...(run.brokenDependencies.length === 0 ? {} : { brokenDependencies: run.brokenDependencies }),
    search: searchReportOf(extracted, saturated, run),
    blocked: [],
    diagnoses: [],
  };
}

/** Attributes the batchers to the first step that has them. */
function withServiceRules(
  plan: LoweredPlan,
  original: Program,
  steps: readonly DesignStep[],
): LoweredPlan {
  const added = plan.base.roles.filter(({ name }) => roleNamed(original, name) === undefined);
  const creators = added.flatMap(({ name }) => {
    const step = steps.find(({ after }) => roleNamed(after, name) !== undefined);
    return step === undefined ? [] : [[name, step.rule] as const];
  });
  return { ...plan, by: new Map([...plan.by, ...creators]) };
}

function groupsIn(program: Program, design: Design): Pick<Deployment, 'groups'> {
  const groups = describeGroups(program, design);
  return groups.length === 0 ? {} : { groups };
}

function redirectsClients(base: Program, plan: Program): boolean {
  const addresses = (program: Program): string =>
    canonicalJson(
      program.channels
        .filter(({ from }) => isExternal(program, from))
        .map(({ to, route }) => [to, route]),
    );
  return addresses(base) !== addresses(plan);
}

/** Reports how the search ended, including what the profiler and the extraction cut off. */
function searchReportOf(
  { optimal, placementGap, interrupted, pointsLeftOut }: Extracted,
  { report }: Saturated,
  { commandsLeftOut, isNominal }: RunFindings,
): PlanDocument['search'] {
  return {
    ...report,
    stop: interrupted ? 'interrupted' : report.stop,
    cutOff: {
      ...report.cutOff,
      ...(commandsLeftOut === 0 ? {} : { [commandsKey(isNominal)]: commandsLeftOut }),
      ...(pointsLeftOut ? { 'parts of the front': 1 } : {}),
    },
    optimal,
    ...(placementGap > 0 && { placementGap }),
  };
}

function commandsKey(isNominal: boolean): string {
  const measured = 'commands of the measured run';
  return isNominal
    ? `${measured} (too long a program: each clause counts once a command)`
    : measured;
}

/** Describes a plan without its clauses. */
export function summaryOfForest(forest: PlanForest): DeploymentSummary {
  return summaryOfPlan(lowerForest(forest));
}

function frontierPoint(plan: LoweredPlan): FrontierPoint {
  const { forecast } = plan;
  const { throughput, latencyMs, dollarsPerHour } = forecast.prediction;
  return {
    machines: forecast.machines,
    throughput,
    ...(latencyMs === undefined ? {} : { latencyMs }),
    ...(dollarsPerHour === undefined ? {} : { dollarsPerHour }),
    deployment: summaryOfPlan(plan),
  };
}

function summaryOfPlan(plan: LoweredPlan): DeploymentSummary {
  return summarize(deploymentOf(plan), describeChannels(plan.base, plan.program));
}

function deploymentOf({ program, forecast, by, leaves, placement }: LoweredPlan): Deployment {
  const predicted = new Map(forecast.roles.map((each) => [each.role, each]));
  const roles = describeRoles(program).map((role): PlanRole => {
    const { name, origin, ...facts } = role;
    const { utilization, hostUtilization } = predicted.get(name) ?? {};
    const placed = leaves.get(name);
    return {
      name,
      origin,
      by: by.get(name) ?? 'original',
      ...facts,
      ...(utilization !== undefined && { utilization }),
      ...(hostUtilization !== undefined && { hostUtilization }),
      ...(placed && messageCounts(placed)),
    };
  });
  const traffic = trafficOf(program, leaves);
  const { machines, prediction } = forecast;
  return {
    machines,
    roles,
    predicted: prediction,
    traffic,
    processes: machines,
    ...(placement && { placement }),
  };
}

function messageCounts({
  leaf,
  processes,
}: PlacedLeaf): Pick<PlanRole, 'messages' | 'inputsAtOnce'> {
  const { receive, batch } = leaf.load.work;
  const messages = leaf.messages * leaf.shareOf(processes);
  return batch === 0 ? { messages } : { messages, inputsAtOnce: Math.ceil(receive / batch) };
}

interface LoweredPlan {
  readonly program: Program;
  readonly forecast: Forecast;
  /** The name of each component's role, in placement order. */
  readonly roles: readonly string[];
  readonly by: ReadonlyMap<string, string>;
  readonly leaves: ReadonlyMap<string, PlacedLeaf>;
  /** The program before any refinement. */
  readonly base: Program;
  /** Present if nodes share hosts. */
  readonly placement: Deployment['placement'];
}

/**
 * Lowers a plan to a program, and predicts its performance from the loads that it was chosen by.
 */
function lowerForest(forest: PlanForest): LoweredPlan {
  const { table } = forest;
  const { base } = table.searched;
  const placed = placeForest(table, forest);
  const { program, roles } = lowerPlacement(base, placed.placement);
  const { components } = placed.placement;
  const by = new Map(roles.map((role, index) => [role, at(components, index).by]));
  const forecast = predictForest(forest);
  const inOrder = forest.trees.flatMap(leavesOfTree);
  const leaves = new Map(roles.map((role, index) => [role, at(inOrder, index)]));
  return { program, forecast, roles, by, leaves, base, placement: forest.shared?.placement };
}

function lowerBaseline(measured: Measured, { model, chosen }: PlanTable): LoweredPlan {
  return lowerForest(runToCompletion(baselineOf(measured, model, chosen)));
}

/** A step that changes the whole program. */
interface Change extends Pick<TraceStep, 'rule' | 'at' | 'summary' | 'witness' | 'batchSize'> {
  readonly after: Program;
}

function designChange({ design, ...step }: DesignStep): Change {
  return { ...step, witness: { subject: null, roles: {}, argument: { kind: 'design', design } } };
}

function passChange(step: PassStep): Change {
  const { rule, at: role, summary, match } = step;
  return { rule: rule.name, at: role, summary, witness: passWitness(step), after: match.after };
}

/** Returns the trace steps of the changes. `baselines` has one more entry than `changes`. */
function wholeProgramSteps(
  changes: readonly Change[],
  baselines: readonly LoweredPlan[],
  { chosen }: PlanTable,
): readonly UncheckedStep[] {
  return changes.map(({ after: program, ...step }, index): UncheckedStep => {
    const before = defined(baselines[index], 'the program before each step is measured');
    const after = defined(baselines[index + 1], 'the program after each step is measured');
    return {
      ...step,
      before: figures(before),
      after: figures(after),
      deployment: summaryOfPlan(after),
      ir: printProgram(withParameters(program, chosen)),
    };
  });
}

/**
 * Returns the trace steps of the plan's rewrites, each with its witness, the predictions before and
 * after it, and the resulting program.
 */
function traceOf(
  extracted: Extracted,
  saturated: Saturated,
  uncut: LoweredPlan,
): readonly UncheckedStep[] {
  const { table, forest } = extracted;
  const steps = stepsOf(forest);
  let before = uncut;
  const trace: UncheckedStep[] = [];
  for (const [index, step] of steps.entries()) {
    const after = lowerForest(forestAfterSteps(table, forest, index + 1));
    const { equations, application } = rewritesAt(saturated, step.node);
    const at = defined(before.roles[step.position], 'a step rewrites a component');
    const placed = placeForest(table, forestAfterSteps(table, forest, index));
    const { forwards } = placed.placement;
    for (const [count, { view, ...equation }] of equations.entries()) {
      const { base } = table.searched;
      const { placement } = respelled(base, placed, step.position, view);
      // Lowering drops the invariants that a cut may invalidate, but an equation keeps all.
      const { invariants } = index === 0 ? base : before.program;
      const program = { ...lowerPlacement(base, placement).program, invariants };
      // Only the result of all rewrites at an e-node has a prediction.
      const isLast = application === null && count === equations.length - 1;
      const next = isLast ? after : { ...before, program };
      const change = { before: figures(before), after: figures(next) };
      const ir = printProgram(next.program);
      trace.push({ ...equation, at, ...change, deployment: summaryOfPlan(next), ir });
      before = next;
    }
    if (application === null) continue;
    trace.push({
      rule: application.rule.name,
      at,
      summary: summaryOf(application),
      witness: refinementWitness(application, before, after.roles, step.position, forwards),
      before: figures(before),
      after: figures(after),
      deployment: summaryOfPlan(after),
      ir: printProgram(after.program),
    });
    before = after;
  }
  return trace;
}

/** Returns the equations that lead to an e-node of a plan, and the refinement that follows them, if any. */
export function rewritesAt(
  { applications, spellings }: Saturated,
  node: NodeId,
): { readonly equations: readonly RespellingStep[]; readonly application: Application | null } {
  const application = applications.get(node) ?? null;
  const equations = spellings.get(application?.component ?? node) ?? [];
  invariant(application !== null || equations.length > 0, 'a rule has added the e-node');
  return { equations, application };
}

/** Summarizes a rewrite, including each clause that it split and the operator where it did so. */
function summaryOf({ match }: Application): string {
  const splits = splitsOf(match).map(
    ({ clause, below, forward }) => `splits ${clause} above \`${below}\` (\`${forward}\`)`,
  );
  return [match.proposal.summary, ...splits].join('; ');
}

function figures({ forecast }: LoweredPlan): TraceStep['before'] {
  return { throughput: forecast.prediction.throughput, machines: forecast.machines };
}
