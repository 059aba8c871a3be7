/**
 * Builds the plan document of an extracted plan: the original and planned deployments, the Pareto
 * front, and the trace of rewrites with their proofs.
 */

import { defined } from '../base/assert.ts';
import { sha256 } from '../base/digest.ts';
import type { Source } from '../base/source.ts';
import { runToCompletion } from '../base/time-slice.ts';
import { printProgram } from '../ir/print/program.ts';
import type { Program } from '../ir/program.ts';
import { partitionsOf } from '../ir/size.ts';
import { describeChannels, describeRoles } from '../plan/describe.ts';
import {
  type BrokenDependencyText,
  type CostRequest,
  type Deployment,
  type FrontierPoint,
  PLAN_SCHEMA,
  type PlanDocument,
  type PlanRole,
  type RunnerUp,
  type TraceStep,
  VERSION,
} from '../plan/document.ts';
import { lowerPlacement } from '../plan/lower.ts';
import { explainRunnerUp } from '../plan/runner-up.ts';
import { splitsOf } from '../rewrite/clause-splits.ts';
import type { PassStep } from '../rewrite/normalize.ts';
import type { Application, Saturated } from '../rewrite/saturate.ts';
import { baselineOf } from './baseline.ts';
import type { PlanForest } from './cheapest-plan.ts';
import type { Measured } from './component-load.ts';
import type { CostModel } from './cost-model.ts';
import type { Extracted } from './extract.ts';
import { forestAfterSteps, originalForest, placeForest, stepsOf } from './place.ts';
import { type Forecast, predictPlacement } from './predict.ts';

export interface DocumentContext {
  readonly source: Source;
  readonly seed: number;
  /** Findings from profiling the original program. */
  readonly run: RunFindings;
  /**
   * The input of each whole-program pass, starting with the original. Empty if no pass was applied.
   */
  readonly before: readonly Measured[];
}

export interface RunFindings {
  readonly brokenDependencies: readonly BrokenDependencyText[];
  /** The number of commands that the profiler skipped. */
  readonly commandsLeftOut: number;
  /** True if the program was too large to run, so that its profile is nominal. */
  readonly isNominal: boolean;
}

export function documentOf(
  extracted: Extracted,
  saturated: Saturated,
  { source, seed, before, run }: DocumentContext,
): PlanDocument {
  const { table, request } = extracted;
  const { base } = table.searched;
  const uncut = lowerForest(extracted, originalForest(table));
  const baselines = [...before.map((each) => lowerBaseline(each, table.model)), uncut];
  const original = baselines[0] ?? uncut;
  const plan = lowerForest(extracted, extracted.forest);
  const cost: CostRequest = {
    objective: request.objective,
    model: table.model.name,
    ...(extracted.isCapped ? { machinesMax: extracted.machinesMax } : {}),
    ...(request.target === null ? {} : { target: request.target }),
  };
  return {
    schema: PLAN_SCHEMA,
    version: VERSION,
    seed,
    program: {
      name: base.name,
      parameters: Object.fromEntries(base.parameters.map(({ name, value }) => [name, value])),
      sha256: sha256(source.text),
      text: source.text,
    },
    ir: printProgram(plan.program),
    cost,
    original: deploymentOf(original),
    plan: { ...deploymentOf(plan), channels: describeChannels(original.program, plan.program) },
    ...runnerUpOf(extracted, plan, cost),
    frontier: extracted.front.map((forest) => frontierPoint(lowerForest(extracted, forest))),
    trace: [...passSteps(saturated.normalized.steps, baselines), ...traceOf(extracted, saturated)],
    declined: saturated.declined,
    ...(run.brokenDependencies.length === 0 ? {} : { brokenDependencies: run.brokenDependencies }),
    search: searchReportOf(extracted, saturated, run),
  };
}

/** Reports how the search ended, including what the profiler and the extraction cut off. */
function searchReportOf(
  { optimal, interrupted, pointsLeftOut }: Extracted,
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
  };
}

function commandsKey(isNominal: boolean): string {
  const measured = 'commands of the measured run';
  return isNominal
    ? `${measured} (too long a program: each clause counts once a command)`
    : measured;
}

/**
 * Describes the second-best plan. If the cap leaves no equally good plan and there is no target, it
 * is the next slower plan on the Pareto front.
 */
function runnerUpOf(
  extracted: Extracted,
  plan: LoweredPlan,
  cost: CostRequest,
): { readonly runnerUp?: RunnerUp } {
  const { front, forest, machinesMax } = extracted;
  const slower = front.filter(
    (each) => each.machines <= machinesMax && each.period > forest.period,
  );
  const next = extracted.runnerUp ?? (cost.target === undefined ? slower.at(-1) : undefined);
  if (next === undefined || !extracted.reached) return {};
  const { machines, roles, predicted } = deploymentOf(lowerForest(extracted, next));
  return {
    runnerUp: {
      machines,
      roles: roles.map(({ clauses: _, ...role }) => role),
      predicted,
      lost: explainRunnerUp(deploymentOf(plan), { machines, roles, predicted }, cost),
    },
  };
}

function frontierPoint({ forecast }: LoweredPlan): FrontierPoint {
  const { throughput, latencyMs, dollarsPerHour } = forecast.prediction;
  return {
    machines: forecast.machines,
    throughput,
    ...(latencyMs === undefined ? {} : { latencyMs }),
    ...(dollarsPerHour === undefined ? {} : { dollarsPerHour }),
  };
}

function deploymentOf({ program, forecast, by }: LoweredPlan): Deployment {
  const predicted = new Map(forecast.roles.map((each) => [each.role, each]));
  const roles = describeRoles(program).map((role): PlanRole => {
    const { name, origin, ...facts } = role;
    const prediction = predicted.get(name);
    return {
      name,
      origin,
      by: by.get(name) ?? 'original',
      ...facts,
      ...(prediction === undefined ? {} : { utilization: prediction.utilization }),
    };
  });
  return { machines: forecast.machines, roles, predicted: forecast.prediction };
}

interface LoweredPlan {
  readonly program: Program;
  readonly forecast: Forecast;
  readonly by: ReadonlyMap<string, string>;
}

/**
 * Lowers a plan to a program, and predicts its performance from the loads that it was chosen by.
 */
function lowerForest(
  { table, path }: Pick<Extracted, 'table' | 'path'>,
  forest: PlanForest,
): LoweredPlan {
  const { base } = table.searched;
  const placed = placeForest(table, forest);
  const { program, roles } = lowerPlacement(base, placed.placement);
  const by = new Map(
    roles.map((role, at) => [
      role,
      defined(placed.placement.components[at], 'every role comes from a component').by,
    ]),
  );
  const forecast = predictPlacement(base, placed, path, table.model);
  return { program, forecast, by };
}

function lowerBaseline(measured: Measured, model: CostModel): LoweredPlan {
  const baseline = runToCompletion(baselineOf(measured, model));
  return lowerForest(baseline, baseline.forest);
}

/**
 * Returns the trace steps of the whole-program passes. `baselines` has one more entry than `steps`.
 */
function passSteps(
  steps: readonly PassStep[],
  baselines: readonly LoweredPlan[],
): readonly TraceStep[] {
  return steps.map(({ rule, at, summary, proofs, match }, index): TraceStep => {
    const before = defined(baselines[index], 'the program before each step is measured');
    const after = defined(baselines[index + 1], 'the program after each step is measured');
    return {
      rule: rule.name,
      at,
      summary,
      obligations: proofs,
      before: figures(before),
      after: figures(after),
      ir: printProgram(match.after),
    };
  });
}

/**
 * Returns the trace steps of the plan's rewrites, each with its proofs, the predictions before and
 * after it, and the resulting program.
 */
function traceOf(extracted: Extracted, saturated: Saturated): readonly TraceStep[] {
  const { table, forest } = extracted;
  const steps = stepsOf(table, forest);
  let before = lowerForest(extracted, forestAfterSteps(table, forest, 0));
  return steps.map((step, index): TraceStep => {
    const after = lowerForest(extracted, forestAfterSteps(table, forest, index + 1));
    const application = defined(
      saturated.applications.get(step.node),
      'every step has an application',
    );
    const traceStep: TraceStep = {
      rule: step.rule,
      at: changedRoleName(before, after, application) ?? step.role,
      summary: summaryOf(application),
      obligations: application.proofs,
      before: figures(before),
      after: figures(after),
      ir: printProgram(after.program),
    };
    before = after;
    return traceStep;
  });
}

/** Returns the role that a step changed, as named before the step, or null if none changed. */
function changedRoleName(
  before: LoweredPlan,
  after: LoweredPlan,
  { match }: Application,
): string | null {
  const changed = before.program.roles.filter((role) => {
    const updated = after.program.roles.find((each) => each.name === role.name);
    const sameSize =
      partitionsOf(before.program, role.name) === partitionsOf(after.program, role.name);
    return updated === undefined || updated.clauses.length !== role.clauses.length || !sameSize;
  });
  const own = changed.filter((role) => (role.of ?? role.name) === match.site.component.role);
  return (own[0] ?? changed[0])?.name ?? null;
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
