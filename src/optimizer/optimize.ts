/**
 * The optimizer's pipeline, from source text to a plan document:
 *
 *     load -> expand and profile the designs -> search -> certify -> advise
 *
 * `search/plan-search.ts` saturates one e-graph on demand, and extracts its best plan. Only that plan is
 * certified. If the checker refuses one of its steps, the next best plan is extracted.
 */

import { at, invariant } from '../base/assert.ts';
import { type Diagnostic, hasErrors } from '../base/diagnostic.ts';
import { canonicalJson } from '../base/digest.ts';
import { err, ok, type Result } from '../base/result.ts';
import { CERTIFICATE_CONDITION } from '../base/search-record.ts';
import { runTimeSliced } from '../base/time-slice.ts';
import { withParameters } from '../language/ir/constant.ts';
import { planProblems } from '../language/plan/check.ts';
import type { PlanDocument, UncheckedPlan } from '../language/plan/document.ts';
import { survivalOf } from '../language/plan/survival.ts';
import { type Checked, loadProgram } from '../language/syntax/load.ts';
import { withCertificate } from '../proof/certify/chain.ts';
import type { StepCertificate } from '../proof/certify/proof.ts';
import { instancesIn, logStatus, logsOf, trustedParts } from '../proof/certify/records.ts';
import { createSolver, type Solver } from '../proof/smt/solver.ts';
import { adviceFor } from './advice/for-plan.ts';
import { requiringWitness } from './extract/exclusions.ts';
import type { Cluster } from './extract/on-machines.ts';
import {
  findShortage,
  findZoneShortage,
  machineLimit,
  onCluster,
  withPlacements,
} from './extract/on-machines.ts';
import { assess } from './extract/requirements.ts';
import { checkLaws } from './lattice/check.ts';
import type { ServiceSpace } from './rewrite/services.ts';
import { alternativesOf } from './search/alternatives.ts';
import { bottleneckTimeOf } from './search/bottleneck.ts';
import { assumedBy, bestCheckedPlan, type CheckedPlan } from './search/certified.ts';
import { type Attempt, type Solved, withOrWithoutBuckets } from './search/fixed-or-movable.ts';
import { type Found, PlanSearch } from './search/plan-search.ts';
import { allowsFixed, hasRequirements, type OptimizeRequest, report } from './search/request.ts';

export interface Optimized extends Found {
  readonly document: PlanDocument;
  /** The e-graph, with the terms of the services. */
  readonly services: ServiceSpace;
  /** False if the plan can only have a fixed deployment. */
  readonly hasBuckets: boolean;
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
  request: OptimizeRequest,
): Promise<Result<Optimized, readonly Diagnostic[]>> {
  const solver = createSolver();
  try {
    const solved = await solve(request, solver);
    return solved.kind === 'err' ? solved : ok(await complete(solved.value, request, solver));
  } finally {
    await solver.dispose();
  }
}

/** Returns the best certified plan. The advice calls this too, so its figures are what users get. */
async function solve(given: OptimizeRequest, solver: Solver): Promise<Attempt> {
  report(given, 'load', given.source.name);
  const loaded = loadProgram(given.source, { set: given.set ?? {} });
  if (loaded.kind === 'err') return loaded;
  const checked = (!allowsFixed(given) && given.withMoveTemplates?.(loaded.value)) || loaded.value;
  const model = { ...given.model, ...(given.load && { load: given.load }) };
  const request = acrossZones({ ...given, model });
  const layout = { cores: request.cores ?? 1, zones: request.zones?.count ?? 1 };
  const zoneShortage = findZoneShortage(checked, layout.zones);
  if (zoneShortage !== null) return err([zoneShortage]);
  const machines =
    request.cores === undefined
      ? request.machinesMax
      : machineLimit(checked.program, request, layout);
  const shortage = machines === null ? null : findShortage(checked.program, machines);
  if (shortage !== null) return err([shortage]);

  // The solver takes a second to start, so start it while the program is being measured.
  void solver.warm();
  const laws = await checkLaws(checked, solver, request.functions, request.signal);
  if (hasErrors(laws)) return err(laws);
  const inCores = { ...request, machinesMax: machines && machines * layout.cores };
  const search = (fixed: boolean): Promise<Attempt> => {
    const program = fixed ? loaded.value : checked;
    const each = { ...inCores, source: program.source, fixed };
    return searchAndCertify(program, { ...layout, machines }, each, solver);
  };
  const mayChoose = checked !== loaded.value && request.movable !== true;
  return mayChoose ? withOrWithoutBuckets(loaded.value, search) : search(allowsFixed(request));
}

async function searchAndCertify(
  checked: Checked,
  limit: Omit<Cluster, 'spares'>,
  request: OptimizeRequest,
  solver: Solver,
): Promise<Attempt> {
  const search = await PlanSearch.start(checked, limit, forSearch(request), solver);
  if (search.kind === 'err') return search;
  const best = await bestCheckedPlan(search.value, request, solver);
  return best.kind === 'err' ? best : ok({ best: best.value, search: search.value, request });
}

/** Clients and leaders may be anywhere, so any message may cross between zones. */
function acrossZones(request: OptimizeRequest): OptimizeRequest {
  const { zones, model, cores = 1 } = request;
  if (zones === undefined || zones.count === 1) return request;
  const latency = { ...model.latency, hopMs: model.latency.hopMs + zones.delayMs };
  return { ...request, cores, model: { ...model, latency } };
}

/** Both signals end the search, and it skips the matches that the checker could not certify. */
function forSearch(request: OptimizeRequest): OptimizeRequest {
  const { rules, allowUncertified, signal, searchSignal } = request;
  return {
    ...request,
    rules: allowUncertified ? rules : rules.map(requiringWitness),
    signal: AbortSignal.any([signal, searchSignal].filter((each) => each !== undefined)),
  };
}

/** Adds the alternatives, the advice, the placement and the certificate to a checked plan. */
async function complete(
  solved: Solved,
  given: OptimizeRequest,
  solver: Solver,
): Promise<Optimized> {
  const { best, search, request, withoutBuckets = solved } = solved;
  const { document: found, links: _, ...result } = best;
  const { original, services } = search.expansions;
  assertWellFormed(best);
  const planWith = async (changes: Partial<OptimizeRequest>) => {
    const trial = await solve({ ...given, ...changes, onProgress: () => undefined }, solver);
    return trial.kind === 'ok' ? trial.value.best.document : null;
  };
  const isAlternative = request.alternative !== undefined;
  // The advice is about the search without buckets, and may refer to its failed proofs.
  const listed = new Set(found.declined.map(canonicalJson));
  const failedProofs = withoutBuckets.best.document.declined.filter(
    (each) => each.condition === CERTIFICATE_CONDITION && !listed.has(canonicalJson(each)),
  );
  const plan: UncheckedPlan = {
    ...found,
    declined: [...found.declined, ...failedProofs],
    ...requirementsOf(best, search, request),
    ...bottleneckTimeOf(best, found.plan.predicted.bottleneck),
    ...(!isAlternative && {
      alternatives: await runTimeSliced(alternativesOf(best), search.request.signal),
      ...(await adviceFor(withoutBuckets.best, withoutBuckets.search, planWith, solver)),
    }),
    search: request.signal?.aborted ? { ...found.search, stop: 'interrupted' } : found.search,
  };
  const instances = instancesIn(best.certificates);
  const assumed = [...trustedParts(plan.logs ?? [], instances), ...assumedBy(best)];
  const restated = request.cores === undefined ? plan : onCluster(plan, search.cluster);
  const placed = withPlacements(restated, search.cluster);
  const document = withCertificate(placed, best.certificates, solver.engine, {
    assumed,
    open: request.openLinks?.(original.checked, plan.logs ?? [], instances) ?? [],
  });
  const { checked } = best.chosen.expansion;
  const hasBuckets = 'movable' in checked && checked.movable.length > 0;
  return { ...result, document, services, hasBuckets, reached: best.extracted.reached };
}

function assertWellFormed({ links, certificates, chosen, extracted, document }: CheckedPlan): void {
  const { after } = at(links, links.length - 1);
  const isFailed = certificates.some(({ status }) => status === 'failed');
  invariant(after.kind === 'ok' && !isFailed, 'printing a program keeps its meaning');
  const base = withParameters(chosen.expansion.program, extracted.table.chosen);
  const [problem] = planProblems(base, after.value, document.cost.routeClients);
  invariant(problem === undefined, problem ?? '');
}

function requirementsOf(
  { document, branches, extracted }: CheckedPlan,
  { expansions, cluster }: PlanSearch,
  request: OptimizeRequest,
): Pick<PlanDocument, 'cost' | 'logs' | 'survives' | 'requirements'> {
  const { zones } = request;
  const original: Checked = expansions.original.checked;
  const logs = logsOf(original).map((log) => logStatus(log, request.localRecords));
  const survives = survivalOf(original, zones?.count);
  const choices = { tables: branches.flatMap(({ tables }) => tables), cluster };
  const isAssessed = hasRequirements(request) || !extracted.reached;
  return {
    cost: { ...document.cost, ...(zones && { zones }) },
    ...(logs.length > 0 && { logs }),
    survives,
    ...(isAssessed && { requirements: assess(choices, extracted, (survives.machines ?? 0) > 0) }),
  };
}
