/**
 * The optimizer's pipeline, from source text to a plan document:
 *
 *     load -> design -> measure -> saturate -> measure the cuts -> extract -> certify -> advise
 *
 * Each design of the replicated roles expands to a variant, and one extraction compares them all.
 * The search is repeated without each pass that was applied by default, and the better plan
 * is kept. With `routeClients`, it also runs with and without redirecting clients, because a relay
 * may still be the better choice. Only the best plan is certified. If the checker refuses one of its
 * steps, the step is excluded and the next best plan is extracted.
 */

import { at, defined, invariant } from '../base/assert.ts';
import { counted } from '../base/counted.ts';
import { type Diagnostic, hasErrors } from '../base/diagnostic.ts';
import { memoized } from '../base/memoized.ts';
import { err, ok, type Result } from '../base/result.ts';
import { CERTIFICATE_CONDITION, type RejectedRewrite } from '../base/search-record.ts';
import type { Source } from '../base/source.ts';
import { runTimeSliced } from '../base/time-slice.ts';
import type { ExternalFunctions } from '../engine/exec/functions.ts';
import {
  measureAtLowRate,
  measureEach,
  measureWorkload,
} from '../engine/sim/profile/measure-workload.ts';
import type { MeasuredLoad } from '../engine/sim/profile/profiler.ts';
import { verify } from '../engine/verify/verify.ts';
import { withParameters } from '../language/ir/constant.ts';
import type { Program } from '../language/ir/program.ts';
import { isReplicated } from '../language/ir/schema.ts';
import { machinesOf } from '../language/ir/size.ts';
import { staleStores } from '../language/ir/stale.ts';
import { planProblems } from '../language/plan/check.ts';
import { describeRoles } from '../language/plan/describe.ts';
import type {
  FrontierPoint,
  Objective,
  PlanDocument,
  UncheckedPlan,
  Zones,
} from '../language/plan/document.ts';
import { placeOnMachines } from '../language/plan/machines.ts';
import { survivalOf } from '../language/plan/survival.ts';
import { type Checked, type Designed, loadProgram } from '../language/syntax/load.ts';
import { printChecked } from '../language/syntax/round-trip.ts';
import { certifyLink, type Link, linksOf, withCertificate } from '../proof/certify/chain.ts';
import type { StepCertificate } from '../proof/certify/proof.ts';
import { certifyStep } from '../proof/certify/step.ts';
import { logStatuses, trustedParts } from '../proof/certify/trusted.ts';
import { createSolver, type Solver } from '../proof/smt/solver.ts';
import { advise } from './advice/advise.ts';
import type { TrialContext } from './advice/trials.ts';
import { documentOf } from './extract/build-document.ts';
import { withBusiestMembers } from './extract/busiest-members.ts';
import { predictClientRouting } from './extract/client-routing.ts';
import type { Measured } from './extract/component-load.ts';
import type { CostModel } from './extract/cost-model.ts';
import { tableWithRouteCosts } from './extract/costly-routes.ts';
import { Exclusions, requiringWitness } from './extract/exclusions.ts';
import { type Extracted, machineCap } from './extract/extract.ts';
import { isBetter, onlyIfCheaper } from './extract/if-cheaper.ts';
import { functionKeys, instrument } from './extract/instrument.ts';
import { factsOf, rateOf } from './extract/measured-facts.ts';
import {
  type Cluster,
  extractFitting,
  findShortage,
  findZoneShortage,
  machineLimit,
  onCluster,
  withPlacements,
} from './extract/on-machines.ts';
import { stepsOf } from './extract/place.ts';
import type { PlanRoot, PlanTable } from './extract/plan-table.ts';
import { checkedPrediction } from './extract/predict.ts';
import { bestReplicaCount } from './extract/replica-count.ts';
import { assess, type Choices } from './extract/requirements.ts';
import { checkLaws } from './lattice/check.ts';
import { findRefutation, type Verifier } from './refute.ts';
import { type Rule, replicates } from './rewrite/rule.ts';
import {
  type Application,
  type Progress,
  type Saturated,
  type SearchLimits,
  saturate,
} from './rewrite/saturate.ts';
import {
  type ServiceRule,
  type ServiceSpace,
  type ServiceTerm,
  saturateServices,
} from './rewrite/services.ts';
import { usedCuts } from './rewrite/used-cuts.ts';
import {
  batchSizeOf,
  canMove,
  isRedesigned,
  isWorthSearching,
  lineageOf,
  scalableRoles,
  sparesOf,
  type Variant,
  variantsOf,
} from './variants.ts';

export interface OptimizeRequest {
  /** The program's text, which includes the files that it imports (see `linkImports`). */
  readonly source: Source;
  /** Links the files that a program without a log needs for buckets. The optimizer itself reads none. */
  readonly withMoveTemplates?: (program: Checked) => Checked;
  /** Values that override the program's parameters. */
  readonly set?: Readonly<Record<string, number>>;
  readonly objective: Objective;
  readonly model: CostModel;
  readonly rules: readonly Rule[];
  /** The rules for replicated roles. Without any, those have the direct expansion. */
  readonly serviceRules?: readonly ServiceRule[];
  /** The machine limit. Null means three times the machines of the original. */
  readonly machinesMax: number | null;
  /** The most hosts on one machine. The default is 1. */
  readonly cores?: number;
  /** Whether the nodes of a replicated service may share hosts. The default is `savesMachines`. */
  readonly sharesHosts?: boolean;
  /** The target throughput in commands per second. Null means as high as possible. */
  readonly target: number | null;
  /** The highest predicted latency of one command without load, in milliseconds. */
  readonly latencyMs?: number;
  /** With several zones, the plan must survive the loss of any one. */
  readonly zones?: Zones;
  readonly seed: number;
  readonly limits: SearchLimits;
  readonly functions: ExternalFunctions;
  /** Keeps rewrites with an open obligation, which may be wrong. By default all are certified. */
  readonly allowUncertified?: boolean;
  /**
   * Allows plans in which clients address components and partitions themselves. If the plan does,
   * it has `cost.routeClients`, and its certificate lists the routes as assumptions.
   */
  readonly routeClients?: boolean;
  /** Allows plans without buckets, which `apply` cannot change. So does `routeClients`. */
  readonly fixed?: boolean;
  /** The ids of the proofs of logs that the user has recorded. Shipped records always count. */
  readonly localRecords?: readonly string[];
  /** Aborting it ends the job at once. Steps that are not checked yet count as uncertified. */
  readonly signal?: AbortSignal;
  /** Aborting it ends only the search. The best plan so far is still certified. */
  readonly searchSignal?: AbortSignal;
  readonly onProgress?: (event: OptimizeEvent) => void;
}

export type Phase = 'load' | 'measure' | 'saturate' | 'extract' | 'certify' | 'advise';

export type OptimizeEvent =
  | { readonly kind: 'phase'; readonly phase: Phase; readonly text: string }
  | { readonly kind: 'progress'; readonly progress: Progress };

export interface Optimized {
  readonly document: PlanDocument;
  /** The e-graph of the services, and the terms of it that the plan uses. */
  readonly services: ServiceSpace;
  readonly terms: readonly ServiceTerm[];
  /** False if the plan can only have a fixed deployment. */
  readonly hasBuckets: boolean;
  /** The search of their expansion. */
  readonly saturated: Saturated;
  readonly extracted: Extracted;
  /** False if no plan within the machine limit reaches the target throughput. */
  readonly reached: boolean;
  /** The checker's results, with the queries that `document` only names. */
  readonly certificates: readonly StepCertificate[];
}

/**
 * Finds the best plan for a program under the request's objective and cost model. Returns
 * diagnostics if the program does not load, violates a lattice law, or cannot be measured or
 * costed.
 */
export async function optimize(
  given: OptimizeRequest,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  report(given, 'load', given.source.name);
  const loaded = loadProgram(given.source, { set: given.set ?? {} });
  if (loaded.kind === 'err') return loaded;
  const checked = (!allowsFixed(given) && given.withMoveTemplates?.(loaded.value)) || loaded.value;
  const request = acrossZones({ ...given, source: checked.source });
  const base = checked.program;
  const { cores } = request;
  const zones = request.zones?.count ?? 1;
  const zoneShortage = findZoneShortage(checked, zones);
  if (zoneShortage !== null) return err([zoneShortage]);
  const layout = { cores: cores ?? 1, zones };
  const machines = cores === undefined ? request.machinesMax : machineLimit(base, request, layout);
  const shortage = machines === null ? null : findShortage(base, machines);
  if (shortage !== null) return err([shortage]);

  // The solver takes a second to start, so start it while the program is being measured.
  const solver = createSolver();
  void solver.warm();
  try {
    const laws = await checkLaws(checked, solver, request.functions, request.signal);
    if (hasErrors(laws)) return err(laws);
    report(request, 'measure', `${base.name} as written`);
    const input = await measuredVariants(checked, { ...layout, machines }, request, solver);
    if (input.kind === 'err') return input;
    const inCores = { ...request, machinesMax: machines && machines * layout.cores };
    return await bestCheckedPlan(input.value, inCores, solver);
  } finally {
    await solver.dispose();
  }
}

/** Clients and leaders may be anywhere, so any message may cross between zones. */
function acrossZones(request: OptimizeRequest): OptimizeRequest {
  const { zones, model, cores = 1 } = request;
  if (zones === undefined || zones.count === 1) return request;
  const latency = { ...model.latency, hopMs: model.latency.hopMs + zones.delayMs };
  return { ...request, cores, model: { ...model, latency } };
}

function hasRequirements({ target, latencyMs, zones }: Omit<OptimizeRequest, 'source'>): boolean {
  return (target ?? latencyMs ?? zones) !== undefined;
}

function report(request: OptimizeRequest, phase: Phase, text: string): void {
  request.onProgress?.({ kind: 'phase', phase, text });
}

/** The nodes of a host pause and restart together, so only such a request lets them share one. */
export function savesMachines(request: Omit<OptimizeRequest, 'source'>): boolean {
  const { objective, machinesMax, cores } = request;
  const isLimited = machinesMax !== null || cores !== undefined || hasRequirements(request);
  return isLimited || objective === 'machines' || objective === 'dollars';
}

function allowsFixed({ fixed, routeClients }: Omit<OptimizeRequest, 'source'>): boolean {
  return fixed === true || routeClients === true;
}

/**
 * Only a log says which failures it tolerates. Other roles may be meant to fail independently, as a
 * primary and its backup are, so they share hosts only if the program does not fit otherwise.
 */
function mayShareHosts({ written, program }: Checked, cluster: Cluster, request: OptimizeRequest) {
  if (isReplicated(written)) return request.sharesHosts ?? savesMachines(request);
  return placeOnMachines(describeRoles(program), cluster).length > (cluster.machines ?? Infinity);
}

function batchesInputs({ work }: CostModel): boolean {
  return work.batch > 0;
}

function hasTicks({ saturated = {} }: MeasuredLoad): boolean {
  return Object.keys(saturated).length > 0;
}

/** The variants of a program, and the e-graph that they come from. */
interface Variants {
  /** The baseline. It is the first variant too, unless that has buckets. */
  readonly original: Variant;
  readonly variants: readonly Variant[];
  readonly services: ServiceSpace;
  readonly declined: readonly RejectedRewrite[];
  /** It has the limit in machines. That of the request counts cores. */
  readonly cluster: Cluster;
  readonly sharesHosts: boolean;
}

/** Profiles the original, and the expansions of its designs. */
async function measuredVariants(
  checked: Checked,
  limit: Omit<Cluster, 'spares'>,
  request: OptimizeRequest,
  solver: Solver,
): Promise<Result<Variants, readonly Diagnostic[]>> {
  const { model, limits, signal } = request;
  const hasDesigns = isReplicated(checked.written) || canMove(checked);
  const serviceRules = (hasDesigns && request.serviceRules) || [];
  const saturates = batchesInputs(model);
  const profile = await measureWorkload(checked.program, { ...request, saturates });
  if (profile.kind === 'err') return profile;
  const measured = {
    program: checked.program,
    profile: withBusiestMembers(checked.program, profile.value, model),
  };
  const costs = checkedPrediction(measured, model);
  if (costs.kind === 'err') return costs;
  const services = await saturateServices(checked.written, serviceRules, {
    solver,
    limits,
    ...(signal && { signal }),
  });
  const terms = services.services.map((each) => at(each, 0));
  const original = { ...measured, checked, terms, design: {}, step: null };
  const measure = async ({ program, services }: Designed): Promise<MeasuredLoad | string> => {
    report(request, 'measure', `a design of ${program.name}`);
    const hasBursts = saturates && services.length > 0;
    const options = { ...request, saturates: hasTicks(profile.value), hasBursts };
    const found = await measureWorkload(program, options);
    // A profile without ticks would seem far cheaper than one with them.
    if (found.kind === 'ok' && hasTicks(found.value) === options.saturates) {
      return withBusiestMembers(program, found.value, model);
    }
    return signal?.aborted ? 'the search stopped first' : 'its workload cannot be profiled';
  };
  const { variants, declined } = await variantsOf(original, services, {
    ...request,
    measure,
    solver,
    isFixed: allowsFixed(request),
  });
  const cluster = { ...limit, spares: sparesOf(variants) };
  return ok({
    original,
    variants,
    services,
    declined: [...services.declined, ...declined],
    cluster,
    sharesHosts: mayShareHosts(checked, cluster, request),
  });
}

/** The best plan of one search, before its steps are checked. */
interface Candidate {
  readonly document: UncheckedPlan;
  readonly variant: Variant;
  readonly saturated: Saturated;
  readonly extracted: Extracted;
  readonly reached: boolean;
  /** The refinement that each step after the passes makes, or prepares by an equation. */
  readonly refinements: readonly Application[];
  readonly choices: Choices;
  /** Predicts the best plan of the same search if clients routed their own messages. */
  readonly ifClientsRouted: () => Promise<FrontierPoint | null>;
}

/** Extracts plans until the checker accepts one. Each round excludes a rewrite, so this ends. */
async function bestCheckedPlan(
  input: Variants,
  given: OptimizeRequest,
  solver: Solver,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const { allowUncertified = false, signal, searchSignal } = given;
  const request = {
    ...given,
    rules: allowUncertified ? given.rules : given.rules.map(requiringWitness),
    signal: AbortSignal.any([signal, searchSignal].filter((each) => each !== undefined)),
  };
  const exclusions = new Exclusions();
  const bestCandidate = candidateFinder(input, request, solver);
  for (;;) {
    const found = await bestCandidate(exclusions);
    if (found.kind === 'err') return found;
    const best = found.value;
    // The front and the runner-up must not rest on doubted rewrites that nobody has checked.
    const isDoubted = best.refinements.some(({ doubt }) => doubt !== null);
    if (!isDoubted && exclusions.closeDoubts(best.saturated)) continue;
    const { trace } = best.document;
    report(request, 'certify', counted(trace.length, 'rewrite'));
    // After an interrupt, a plan without rewrites is the last resort, so it is always checked.
    const stop = trace.length === 0 ? undefined : signal;
    const links = linksOf(best.document);
    const results = await Promise.all(links.map((link) => certifyLink(link, solver, stop)));
    if (await excludeRefused(best, { links, results }, exclusions, given)) continue;
    if (exclusions.closeDoubts(best.saturated)) continue;

    const { after } = at(links, links.length - 1);
    const isFailed = results.some(({ status }) => status === 'failed');
    invariant(after.kind === 'ok' && !isFailed, 'printing a program keeps its meaning');
    const base = withParameters(best.variant.program, best.extracted.table.chosen);
    const [problem] = planProblems(base, after.value, best.document.cost.routeClients);
    invariant(problem === undefined, problem ?? '');
    const { declined, search: stopped } = best.document;
    const original = input.original.checked;
    const plan: UncheckedPlan = {
      ...best.document,
      ...requirementsOf(best, original, request),
      ...(await adviceFor(best, input, request, solver)),
      declined: [
        ...exclusions.rejected,
        ...declined.filter((each) => !exclusions.isOverruled(each)),
      ],
      search: signal?.aborted === true ? { ...stopped, stop: 'interrupted' } : stopped,
    };
    const assumed = [...trustedParts(original, plan.logs ?? []), ...assumedBy(best, results)];
    const restated = request.cores === undefined ? plan : onCluster(plan, input.cluster);
    const placed = withPlacements(restated, input.cluster);
    const document = withCertificate(placed, results, solver.engine, assumed);
    const { variant, saturated, extracted, reached } = best;
    const hasBuckets = 'movable' in variant.checked && variant.checked.movable.length > 0;
    const services = { services: input.services, terms: variant.terms, hasBuckets };
    return ok({ document, ...services, saturated, extracted, reached, certificates: results });
  }
}

function requirementsOf(
  { document, choices, extracted }: Candidate,
  original: Checked,
  request: OptimizeRequest,
): Pick<PlanDocument, 'cost' | 'logs' | 'survives' | 'requirements'> {
  const { zones } = request;
  const logs = logStatuses(original, request.localRecords);
  const survives = survivalOf(original, zones?.count);
  const isAssessed = hasRequirements(request) || !extracted.reached;
  return {
    cost: { ...document.cost, ...(zones && { zones }) },
    ...(logs.length > 0 && { logs }),
    survives,
    ...(isAssessed && { requirements: assess(choices, extracted, (survives.machines ?? 0) > 0) }),
  };
}

/** Excludes the steps of a plan that the checker has refused. Returns true if there were any. */
async function excludeRefused(
  { document, refinements }: Candidate,
  { links, results }: { links: readonly Link[]; results: readonly StepCertificate[] },
  exclusions: Exclusions,
  { allowUncertified, functions }: OptimizeRequest,
): Promise<boolean> {
  const verifier: Verifier = async (original, plan, options) =>
    verify(original, plan, { ...options, functions }).counterexample;
  let isAnyRefused = false;
  for (const [index, step] of document.trace.entries()) {
    const { status, problems } = at(results, index);
    // The designs and the passes come first in the trace, and have no application.
    const application = refinements[index - (document.trace.length - refinements.length)] ?? null;
    if (application?.doubt != null) {
      exclusions.resolve(application.doubt, status === 'certified');
      if (status !== 'certified') isAnyRefused = true;
      continue;
    }
    if (status === 'certified' || (status === 'uncertified' && allowUncertified)) continue;
    const refutation =
      status === 'failed' ? await findRefutation(at(links, index), verifier) : null;
    const record = {
      rule: step.rule,
      at: step.at,
      condition: CERTIFICATE_CONDITION,
      reason: `${step.summary}: ${problems.join('; ')}`,
      verdict: refutation === null ? 'unknown' : 'refuted',
      counterexample: refutation === null ? [] : [refutation],
    } as const;
    exclusions.add(record, application);
    isAnyRefused = true;
  }
  return isAnyRefused;
}

/** Finds the blocked rewrites of a plan. Edited programs are searched, but not certified. */
function adviceFor(
  best: Candidate,
  { variants, cluster }: Variants,
  request: OptimizeRequest,
  solver: Solver,
): ReturnType<typeof advise> {
  const { seed, functions, signal, routeClients = false } = request;
  const { checked, profile } = best.variant;
  const load = (text: string): Checked | null => {
    const loaded = loadProgram({ ...request.source, text }, { set: request.set ?? {} });
    return loaded.kind === 'ok' ? loaded.value : null;
  };
  const planOf: TrialContext['planOf'] = async (edited, overrides) => {
    report(request, 'advise', 'the gain of an edit');
    const silent = {
      ...request,
      source: edited.source,
      routeClients: overrides?.routeClients ?? routeClients,
      onProgress: () => undefined,
    };
    const input = await measuredVariants(edited, cluster, silent, solver);
    if (input.kind === 'err') return null;
    const bestCandidate = candidateFinder(input.value, silent, solver);
    const found = await bestCandidate(Exclusions.withoutDoubted());
    return found.kind === 'ok' ? found.value.document : null;
  };
  const options = {
    seed,
    functions,
    signal,
    routeClients,
    replicates: request.rules.some(replicates),
    scalable: new Set(variants.flatMap(scalableRoles)),
  };
  return advise({ ...best, ...options, checked, profile, solver, load, planOf });
}

/** If the checker has refused even the buckets, the original takes their place. */
function allowedVariants({ original, variants }: Variants, exclusions: Exclusions) {
  const isAllowed = (variant: Variant): boolean =>
    lineageOf(variant).every(({ step }) => exclusions.allows(step.rule));
  return [...(isAllowed(at(variants, 0)) ? [] : [original]), ...variants.filter(isAllowed)];
}

/** Returns a function that finds the best plan without the excluded steps. It reuses searches. */
function candidateFinder(
  input: Variants,
  request: OptimizeRequest,
  solver: Solver,
): (exclusions: Exclusions) => Promise<Result<Candidate, readonly Diagnostic[]>> {
  const searches = new Map<string, Result<Searched, readonly Diagnostic[]>>();
  const { original } = input;
  const maximizes = request.objective === 'throughput' && request.target === null;
  const cap =
    maximizes && request.latencyMs === undefined
      ? machineCap(request, machinesOf(original.program))
      : null;
  // Three nested choices: the number of replicas, the default passes, and the plan of one search.
  const best = async (exclusions: Exclusions, { routeClients }: { routeClients: boolean }) => {
    const bestWith = async (rules: readonly Rule[], replicas: number) => {
      const variants = allowedVariants(input, exclusions);
      const found: Searched[] = [];
      for (const variant of variants) {
        const used = isWorthSearching(variant, variants, { ...request, cap }) ? rules : [];
        const usedReplicas = used.some(replicates) ? replicas : null;
        const names = used.map(({ name }) => name);
        const key = JSON.stringify([variant.design, routeClients, usedReplicas, names]);
        // The searches for further numbers of replicas share one line of progress.
        const quiet = replicas > 2 || used.length === 0 ? { onProgress: () => undefined } : {};
        const options = { ...request, rules: used, routeClients, ...quiet };
        const searched = searches.get(key) ?? (await search(variant, options, replicas, solver));
        searches.set(key, searched);
        if (searched.kind === 'err') return searched;
        found.push(used.length < rules.length ? asSkipped(searched.value) : searched.value);
      }
      return ok(await extract(found, input, exclusions, request));
    };
    const withBestPasses = async (rules: readonly Rule[], replicas: number) => {
      const found = await bestWith(rules, replicas);
      if (found.kind === 'err') return found;
      const searchWith = (fewer: readonly Rule[]) => bestWith(fewer, replicas);
      return ok(await onlyIfCheaper(found.value, { ...request, rules }, searchWith));
    };
    const rules = request.rules.filter(({ name }) => exclusions.allows(name));
    // A search with two replicas shows whether the pass applies, and so whether to try other numbers.
    const twice = staleStores(original.program).length > 0 ? await bestWith(rules, 2) : null;
    const steps = twice?.kind === 'ok' ? twice.value.saturated.normalized.steps : [];
    if (!steps.some(({ rule }) => replicates(rule))) return withBestPasses(rules, 2);
    const withoutReplication = rules.filter((rule) => !replicates(rule));
    const single = await withBestPasses(withoutReplication, 1);
    if (single.kind === 'err') return single;
    const withReplicas = (count: number) => withBestPasses(rules, count);
    return ok(await bestReplicaCount(single.value, withReplicas, request.signal));
  };
  return async (exclusions) => {
    if (request.routeClients !== true) return best(exclusions, { routeClients: false });
    const routed = await best(exclusions, { routeClients: true });
    if (routed.kind === 'err' || request.signal?.aborted === true) return routed;
    const fixed = await best(exclusions, { routeClients: false });
    if (fixed.kind === 'err' || isBetter(routed.value, fixed.value, request)) return routed;
    // In a tie, clients need not learn routes. If neither plan has any, the routed search has the
    // better reasons for its rejections.
    const needsRoutes = routed.value.document.cost.routeClients === true;
    return needsRoutes || isBetter(fixed.value, routed.value, request) ? fixed : routed;
  };
}

/**
 * Lists what the side conditions of uncertified steps assume. The analyses do not record which
 * declared dependencies they use, so all unproved ones are listed.
 */
function assumedBy(
  { variant, saturated, refinements }: Candidate,
  results: readonly StepCertificate[],
): readonly string[] {
  const open = [...saturated.normalized.steps, ...refinements].filter(
    (_, index) => at(results, lineageOf(variant).length + index).status !== 'certified',
  );
  if (open.length === 0) return [];
  const declared = saturated.dependencies
    .filter(({ standing }) => standing === 'given' || standing === 'monitored')
    .map(({ text, relation, role }) => `\`${text}\` of \`${relation}\` at \`${role}\``);
  return [...open.flatMap(({ assumed }) => assumed), ...declared];
}

/** Saturates with the request's rules, and gives them the measurements and the checker. */
function saturateInput(
  { program: base, profile: original }: Variant,
  request: OptimizeRequest,
  replicas: number,
  solver: Solver,
): Promise<Saturated> {
  const slowProfile = memoized((changed: Program) => measureAtLowRate(changed, request));
  // The search asks about guesses, and the slow strategies would spend minutes on a wrong one.
  const quick: Solver = {
    ...solver,
    checkValidity: (query, options) => solver.checkValidity(query, { ...options, isQuick: true }),
  };
  report(request, 'saturate', `${request.rules.length} rules`);
  return saturate(base, {
    rules: request.rules,
    solver,
    limits: request.limits,
    // Clients select either a group or a partition.
    routeClients: request.routeClients === true && base.roles.every(({ groups }) => !groups),
    certifies: async (before, after, witness) => {
      const { status } = await certifyStep(before, after, witness, quick, request.signal);
      return status === 'certified';
    },
    rate: (role, clause) => rateOf(original, role, clause),
    facts: {
      ...factsOf(original),
      rateWithTimeouts: (after, role, clause) => {
        const profile = slowProfile(after);
        return profile === null ? null : rateOf(profile, role, clause);
      },
      certify: certifyStep,
      replicas,
    },
    ...(request.signal === undefined ? {} : { signal: request.signal }),
    onProgress: (progress) => request.onProgress?.({ kind: 'progress', progress }),
  });
}

/** A variant after saturation, with the profile of the cuts that were found. */
interface Searched {
  readonly variant: Variant;
  readonly saturated: Saturated;
  readonly roots: readonly PlanRoot[];
  readonly measured: Measured;
  /** The input of each pass. */
  readonly passInputs: readonly Measured[];
  /** The reason why the variant has no rewrites, if their profile failed. */
  readonly unsearched?: RejectedRewrite;
}

/** A design whose rewrites cannot be profiled still competes, as it was expanded. */
async function search(
  variant: Variant,
  request: OptimizeRequest,
  replicas: number,
  solver: Solver,
): Promise<Result<Searched, readonly Diagnostic[]>> {
  const found = await saturateAndProfile(variant, request, replicas, solver);
  if (found.kind === 'ok' || variant.step === null) return found;
  const plain = await saturateAndProfile(variant, { ...request, rules: [] }, replicas, solver);
  if (plain.kind === 'err') return plain;
  const unsearched: RejectedRewrite = {
    rule: variant.step.rule,
    at: variant.step.role,
    condition: 'profile',
    reason: `no further rewrite of this design is used: ${at(found.error, 0).message}`,
    verdict: 'unknown',
    counterexample: [],
  };
  return ok({ ...asSkipped(plain.value), unsearched });
}

/** A search without its rules ends at once, which is not saturation. */
function asSkipped(searched: Searched): Searched {
  const { saturated } = searched;
  if (saturated.report.stop !== 'saturated') return searched;
  const report = { ...saturated.report, stop: 'skipped' } as const;
  return { ...searched, saturated: { ...saturated, report } };
}

async function saturateAndProfile(
  variant: Variant,
  request: OptimizeRequest,
  replicas: number,
  solver: Solver,
): Promise<Result<Searched, readonly Diagnostic[]>> {
  const saturated = await saturateInput(variant, request, replicas, solver);
  const { forwards, constructions } = usedCuts(saturated.space, saturated.applications.values());
  report(request, 'measure', counted(forwards.length + constructions.length, 'possible cut'));
  const { program, steps } = saturated.normalized;
  const keys = functionKeys(saturated.applications.values());
  const observed = instrument(program, forwards, constructions, saturated.space.introduced, keys);
  const cuts = forwards.length + constructions.length + keys.length;
  const isAsWritten = cuts === 0 && steps.length === 0;
  const { counts = [] } = variant;
  const hasBatchers = variant.terms.some(({ isBatched }) => isBatched);
  const options = { ...request, hasBursts: hasBatchers && batchesInputs(request.model) };
  const profile = isAsWritten ? ok(variant.profile) : await measureWorkload(observed, options);
  if (profile.kind === 'err') return profile;
  const betweenPasses = steps.slice(0, -1).map(({ match }) => match.after);
  const intermediate = await measureEach(betweenPasses, options);
  if (intermediate.kind === 'err') return intermediate;

  // Observers would keep every input off the fast path, so changed programs inherit the ticks.
  const { saturated: ticks = {} } = variant.profile;
  const inheriting = (each: Measured): Measured => ({
    program: each.program,
    profile: withBusiestMembers(each.program, { ...each.profile, saturated: ticks }, request.model),
    counts,
  });
  return ok({
    variant,
    saturated,
    roots: [...saturated.roots].map(([role, plan]) => ({ role, plan })),
    measured: inheriting({ program, profile: profile.value }),
    passInputs: steps.length === 0 ? [] : [variant, ...intermediate.value.map(inheriting)],
  });
}

/** Extracts the best plan of all variants. */
async function extract(
  searches: readonly Searched[],
  { original, services, declined, cluster, sharesHosts }: Variants,
  exclusions: Exclusions,
  request: OptimizeRequest,
): Promise<Candidate> {
  report(request, 'extract', `the plan for ${request.objective}`);
  const spaceOf = ({ measured, saturated, roots }: Searched) => {
    return { base: measured.program, space: exclusions.spaceLeft(saturated), roots };
  };
  const tables: PlanTable[] = [];
  for (const each of searches) {
    const table = tableWithRouteCosts(spaceOf(each), each.measured, original, request);
    const built = await runTimeSliced(table, request.signal);
    tables.push(sharesHosts ? { ...built, sharedOn: cluster } : built);
  }
  const extraction = extractFitting(tables, original, request, cluster);
  const extracted = await runTimeSliced(extraction, request.signal);
  const chosen = defined(
    searches.find(({ roots }) => roots === extracted.table.searched.roots),
    'a plan belongs to a variant',
  );
  const { variant, saturated, measured, passInputs } = chosen;
  const rewritten = lineageOf(variant);
  const found = documentOf(extracted, saturated, {
    source: request.source,
    seed: request.seed,
    print: printChecked,
    run: original.profile,
    serviceSteps: rewritten.map((each) => {
      const { rule, role, summary } = each.step;
      const batchSize = batchSizeOf(each, role);
      const step = { rule, at: role, summary, design: each.design, after: each.program };
      return batchSize === null ? step : { ...step, batchSize };
    }),
    before: [...rewritten.map(({ step }) => step.before), ...passInputs],
  });
  const skipped = searches.filter((each) => each.saturated.report.stop === 'skipped').length;
  const cutOff = { ...found.search.cutOff, ...(skipped > 0 && { 'search of a design': skipped }) };
  const document = {
    ...found,
    declined: [
      ...declined,
      ...searches.flatMap(({ unsearched }) => unsearched ?? []),
      ...found.declined,
    ],
    search: { ...found.search, cutOff, rules: { ...services.applied, ...found.search.rules } },
  };
  const refinements = stepsOf(extracted.forest).flatMap(({ node }) => {
    const application = defined(saturated.applications.get(node), 'a step has an application');
    return [...application.respellings.map(() => application), application];
  });
  const ifClientsRouted = async (): Promise<FrontierPoint | null> => {
    if (isRedesigned(variant)) return null;
    const searched = { ...spaceOf(chosen), introduced: saturated.space.introduced };
    const routed = predictClientRouting(extracted, searched, measured, original);
    return runTimeSliced(routed, request.signal);
  };
  const { reached } = extracted;
  const choices = { tables, cluster };
  return {
    document,
    variant,
    saturated,
    extracted,
    reached,
    refinements,
    choices,
    ifClientsRouted,
  };
}
