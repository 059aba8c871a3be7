/**
 * The search for the best plan, by branch and bound over one e-graph (ADR 46).
 *
 * Every design enters it uncut. One extraction chooses among all branches. The flat rules then saturate
 * a design whose bound could beat that plan, until there is no such design.
 */

import { at, defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { sortedBy } from '../../base/order.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import { runTimeSliced } from '../../base/time-slice.ts';
import type { NodeId } from '../../egraph/ids.ts';
import { isReplicated } from '../../language/ir/schema.ts';
import { describeRoles } from '../../language/plan/describe.ts';
import { placeOnMachines } from '../../language/plan/machines.ts';
import { maximizesThroughput } from '../../language/plan/wording.ts';
import type { Checked } from '../../language/syntax/load.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import type { PlanForest } from '../extract/cheapest-plan.ts';
import { tablesWithRouteCosts } from '../extract/costly-routes.ts';
import { Exclusions } from '../extract/exclusions.ts';
import { type Extracted, PICOSECONDS_PER_SECOND } from '../extract/extract.ts';
import { type Cluster, extractFitting } from '../extract/on-machines.ts';
import { type PlanSpace, type PlanTable, spaceWithout } from '../extract/plan-table.ts';
import { tablesWithReordering } from '../extract/reordering.ts';
import { cheapestPlan } from '../extract/throughput.ts';
import type { RespellingStep } from '../rewrite/spellings.ts';
import { bestOf, idealTable, mayWin } from './bound.ts';
import {
  applyEachSetOfPasses,
  applyPasses,
  type Branch,
  type Prepared,
  passesOf,
  type SearchContext,
  searchBranch,
} from './branch.ts';
import {
  type Expansion,
  type Expansions,
  expandDesigns,
  labelsOf,
  lineageOf,
} from './expansions.ts';
import { sampleReplicaCounts } from './replica-counts.ts';
import { type OptimizeRequest, report } from './request.ts';
import { isKnownWord, isRefinementKind, noSuchShape, tablesOfShape, wordsOf } from './shapes.ts';

/** A branch with the costs of its plans. Expensive routes and reordered messages add tables. */
export interface CostedBranch extends Branch {
  readonly usable: PlanSpace;
  readonly tables: readonly PlanTable[];
  /** Bounds the plans of a design that was not saturated. */
  readonly ideal: PlanTable | null;
}

/** The result of a search, before the steps of its plan are checked. */
export interface Found {
  readonly extracted: Extracted;
  readonly chosen: CostedBranch;
  readonly branches: readonly CostedBranch[];
}

/** The costs of a branch's plans, without the refinements that the checker has refused. */
type Costs = Pick<CostedBranch, 'usable' | 'tables'>;

export class PlanSearch {
  readonly expansions: Expansions;
  /** It has the limit in machines. That of the request counts cores. */
  readonly cluster: Cluster;
  readonly request: OptimizeRequest;
  /** The designs that compete uncut, because their cuts could not be profiled. */
  readonly unprofiled: RejectedRewrite[] = [];
  readonly #context: SearchContext;
  readonly #branches = new Map<Expansion, readonly Branch[]>();
  readonly #saturated = new Set<Expansion>();
  /** The latest costs of each branch, with a list of the refinements that they include. */
  readonly #costs = new Map<Branch, Costs & { readonly key: string }>();

  private constructor(expansions: Expansions, cluster: Cluster, context: SearchContext) {
    this.expansions = expansions;
    this.cluster = cluster;
    this.request = context.request;
    this.#context = context;
  }

  /** Profiles the program and its designs. The errors are those of the original's profile, and CM0009. */
  static async start(
    checked: Checked,
    limit: Omit<Cluster, 'spares'>,
    request: OptimizeRequest,
    solver: Solver,
  ): Promise<Result<PlanSearch, readonly Diagnostic[]>> {
    const words = request.alternative === undefined ? null : wordsOf(request.alternative);
    if (words?.some((word) => !isKnownWord(word, request))) return err([noSuchShape(request)]);
    const isWanted = (labels: readonly string[]) =>
      labels.every((each) => words?.includes(each) ?? true);
    const found = await expandDesigns(checked, request, solver, isWanted);
    if (found.kind === 'err') return found;
    const { all, services } = found.value;
    const counts = all.flatMap((each) => each.counts ?? []);
    const spares = new Map(counts.flatMap(({ role, min }) => (role === null ? [] : [[role, min]])));
    return ok(new PlanSearch(found.value, { ...limit, spares }, { services, request, solver }));
  }

  /** Returns the best plan without the excluded steps. Later calls reuse all work. */
  async best(exclusions: Exclusions): Promise<Result<Found, readonly Diagnostic[]>> {
    const allowed = this.#allowed(exclusions);
    for (const expansion of allowed.filter((each) => !this.#branches.has(each))) {
      const added = await (this.#isAlwaysSaturated(expansion)
        ? this.#saturate(expansion)
        : this.#addUncut(expansion));
      if (added.kind === 'err') return added;
    }
    for (;;) {
      const found = await this.#extract(allowed, exclusions);
      if (found.kind === 'err' || this.request.signal?.aborted) return found;
      const promising = this.#promising(found.value);
      if (promising === undefined) return found;
      const added = await this.#saturate(promising);
      if (added.kind === 'err') return added;
    }
  }

  /** If the checker has refused even the buckets, the original takes their place. */
  #allowed(exclusions: Exclusions): readonly Expansion[] {
    const { original, all } = this.expansions;
    const isAllowed = (expansion: Expansion): boolean =>
      lineageOf(expansion).every(({ step }) => exclusions.allows(step.rule));
    return [...(isAllowed(at(all, 0)) ? [] : [original]), ...all.filter(isAllowed)];
  }

  /** The report explains every rejection in a program without a log, because the user wrote all of it. */
  #isAlwaysSaturated(expansion: Expansion): boolean {
    const { alternative } = this.request;
    if (!isReplicated(expansion.checked.written)) return true;
    const words = wordsOf(alternative ?? 'direct');
    const labels = labelsOf(expansion);
    const inside = words.filter((word) => !labels.includes(word));
    const isOtherDesign = this.expansions.all
      .flatMap(labelsOf)
      .some((each) => inside.includes(each));
    return inside.length > 0 && !isOtherDesign;
  }

  #promising({ extracted, branches }: Found): Expansion | undefined {
    const { objective, latencyMs, alternative } = this.request;
    if (alternative !== undefined) return undefined;
    // The bound says nothing of latency, for which only the cuts of the first design are enumerated.
    const isTooSlow = extracted.latencyBinds || (latencyMs !== undefined && !extracted.reached);
    const first = at(branches, 0);
    if (first.ideal && (objective === 'latency' || isTooSlow)) return first.expansion;
    const open = branches.flatMap(({ expansion, ideal, tables }) => {
      const bound = ideal && mayWin(ideal, at(tables, 0), extracted) && bestOf([ideal], extracted);
      return bound ? [{ expansion, bound }] : [];
    });
    // The design with the best bound is the most likely to rule out the others.
    const rank = ({ period, machines }: PlanForest) =>
      maximizesThroughput(this.request) ? period : machines;
    return sortedBy(open, ({ bound }) => rank(bound))[0]?.expansion;
  }

  async #addUncut(expansion: Expansion): Promise<Result<null, readonly Diagnostic[]>> {
    const context = this.#contextWith({
      rules: [],
      routeClients: false,
      onProgress: () => undefined,
    });
    const prepared = await applyPasses(expansion, { passes: [], replicas: 1 }, context);
    const branch = await searchBranch(prepared, context);
    if (branch.kind === 'err') return branch;
    this.#branches.set(expansion, [branch.value]);
    return ok(null);
  }

  /** Adds all branches of a design. Only one without passes must succeed. */
  async #saturate(expansion: Expansion): Promise<Result<null, readonly Diagnostic[]>> {
    this.#saturated.add(expansion);
    const [plain, ...others] = await applyEachSetOfPasses(expansion, this.#context);
    const first = await this.#searchRoutes(defined(plain, 'some set of passes is empty'));
    if (first.kind === 'err') return this.#leaveUncut(expansion, first.error);
    const branches = [...first.value];
    const add = async (prepared: Prepared, isQuiet: boolean): Promise<readonly Branch[]> => {
      const found = await this.#searchRoutes(prepared, isQuiet);
      if (found.kind === 'err') return [];
      branches.push(...found.value);
      return found.value;
    };
    for (const prepared of others) {
      if (passesOf(prepared.normalized).every(({ replicates }) => !replicates)) {
        await add(prepared, false);
        continue;
      }
      await sampleReplicaCounts(expansion, this.request, async (replicas) => {
        const isFirst = replicas === prepared.facts.replicas;
        const options = { passes: prepared.passes, replicas };
        const each = isFirst ? prepared : await applyPasses(expansion, options, this.#context);
        // The searches for further numbers share one line of progress.
        return this.#reachesTarget(await add(each, !isFirst));
      });
    }
    this.#branches.set(expansion, branches);
    return ok(null);
  }

  /** Searches with fixed addresses too if clients may route, because a relay may be the better choice. */
  async #searchRoutes(
    prepared: Prepared,
    isQuiet = false,
  ): Promise<Result<readonly Branch[], readonly Diagnostic[]>> {
    const quiet = isQuiet && { onProgress: () => undefined };
    const first = await searchBranch(prepared, this.#contextWith({ ...quiet }));
    if (first.kind === 'err') return first;
    if (!first.value.saturated.space.introduced.routeClients) return ok([first.value]);
    const fixed = await searchBranch(
      prepared,
      this.#contextWith({ ...quiet, routeClients: false }),
    );
    return fixed.kind === 'err' ? fixed : ok([fixed.value, first.value]);
  }

  #leaveUncut(expansion: Expansion, problems: readonly Diagnostic[]) {
    const { step } = expansion;
    if (step === null) return err(problems);
    this.unprofiled.push({
      rule: step.rule,
      at: step.role,
      condition: 'profile',
      reason: `no further rewrite of this design is used: ${at(problems, 0).message}`,
      verdict: 'unknown',
      counterexample: [],
    });
    return this.#branches.has(expansion) ? ok(null) : this.#addUncut(expansion);
  }

  #contextWith(changes: Partial<OptimizeRequest>): SearchContext {
    return { ...this.#context, request: { ...this.request, ...changes } };
  }

  async #reachesTarget(branches: readonly Branch[]): Promise<boolean> {
    const { target, machinesMax } = this.request;
    if (target === null) return false;
    const tables: PlanTable[] = [];
    for (const each of branches)
      tables.push(...(await this.#costsOf(each, Exclusions.withoutDoubted())).tables);
    const plan = cheapestPlan(tables, PICOSECONDS_PER_SECOND / target);
    return plan !== null && plan.machines <= (machinesMax ?? Infinity);
  }

  async #costsOf(branch: Branch, exclusions: Exclusions): Promise<Costs> {
    const { request, cluster, expansions } = this;
    const { measured, roots } = branch;
    const { applications, space, normalized } = branch.saturated;
    const allowed = [...applications].filter(([, each]) => !exclusions.excludes(each));
    const nodes = new Set(allowed.map(([node]) => node));
    const spellings = usableSpellings(branch, exclusions);
    const key = [...nodes, ...spellings].join();
    const known = this.#costs.get(branch);
    if (known?.key === key) return known;
    const usable = spaceWithout(space, (node) => !nodes.has(node));
    const searched = { base: measured.program, space: usable, roots, spellings };
    const costing = tablesWithReordering(measured, request.model, (loads) =>
      tablesWithRouteCosts(searched, loads, expansions.original, request),
    );
    const extras = passesOf(normalized).length + Number(space.introduced.routeClients === true);
    const built = await runTimeSliced(costing, request.signal);
    const tables = built.map((table, index) => ({
      ...table,
      extras,
      ...sharingOf(expansions.original.checked, cluster, request, index),
    }));
    const costs = { key, usable, tables };
    this.#costs.set(branch, costs);
    return costs;
  }

  async #extract(
    expansions: readonly Expansion[],
    exclusions: Exclusions,
  ): Promise<Result<Found, readonly Diagnostic[]>> {
    const { request } = this;
    report(request, 'extract', `the plan for ${request.objective}`);
    const branches: CostedBranch[] = [];
    for (const branch of expansions.flatMap((each) => this.#branches.get(each) ?? [])) {
      const { expansion, saturated } = branch;
      if (!passesOf(saturated.normalized).every(({ name }) => exclusions.allows(name))) continue;
      const { usable, tables } = await this.#costsOf(branch, exclusions);
      const ideal = this.#saturated.has(expansion) ? null : idealTable(at(tables, 0), expansion);
      branches.push({ ...branch, usable, tables, ideal });
    }
    const extracted = await (request.alternative === undefined
      ? this.#extractFrom(
          branches.flatMap(({ tables }) => tables),
          request,
        )
      : this.#extractShape(branches, wordsOf(request.alternative)));
    if (extracted === null) return err([noSuchShape(request)]);
    return ok({ extracted, chosen: branchOf(extracted.forest, branches), branches });
  }

  /** A bound is listed even if no refined plan fits the machines. Its name then selects the uncut design. */
  async #extractShape(
    branches: readonly CostedBranch[],
    words: readonly string[],
  ): Promise<Extracted | null> {
    // An alternative is shown at its best, however small the gain of its last machine.
    const exact = { ...this.request, model: { ...this.request.model, tolerance: 0 } };
    const tables = branches.flatMap((branch) => tablesOfShape(branch, words));
    const extracted = await this.#extractFrom(tables, exact);
    if (extracted?.reached !== false || !words.some(isRefinementKind)) return extracted;
    const unrefined = words.filter((word) => !isRefinementKind(word));
    const uncut = await this.#extractShape(branches, unrefined);
    return uncut?.reached ? uncut : extracted;
  }

  async #extractFrom(
    tables: readonly PlanTable[],
    request: OptimizeRequest,
  ): Promise<Extracted | null> {
    if (tables.length === 0) return null;
    const extraction = extractFitting(tables, this.expansions.original, request, this.cluster);
    return runTimeSliced(extraction, request.signal);
  }
}

/** Returns the spellings that may run uncut. The profile has no count for a clause that an equation adds. */
function usableSpellings({ saturated }: Branch, exclusions: Exclusions): readonly NodeId[] {
  const { space, spellings } = saturated;
  const profiled = new Set(space.base.roles.flatMap(({ clauses }) => clauses.map(({ id }) => id)));
  const isUsable = ({ rule, view }: RespellingStep): boolean =>
    exclusions.allows(rule) && view.component.clauses.every(({ id }) => profiled.has(id));
  return [...spellings].flatMap(([node, steps]) => (steps.every(isUsable) ? [node] : []));
}

export function branchOf({ table }: PlanForest, branches: readonly CostedBranch[]): CostedBranch {
  const found = branches.find(({ roots }) => roots === table.searched.roots);
  return defined(found, 'a plan belongs to a branch');
}

/**
 * Says which plans of a branch's table may share hosts. The first table has the cheapest plain plans.
 *
 * Only a log says which failures it tolerates. Other roles may be meant to fail independently, as a
 * primary and its backup are. They share hosts only if the program does not fit otherwise, and are then
 * not spread over more of them.
 */
function sharingOf(
  { written, program }: Checked,
  sharedOn: Cluster,
  { sharesHosts = true, model }: OptimizeRequest,
  index: number,
): Pick<PlanTable, 'sharedOn' | 'packsOnly'> {
  const hasLog = isReplicated(written);
  const needed = () => placeOnMachines(describeRoles(program), sharedOn).length;
  if (hasLog ? !sharesHosts : needed() <= (sharedOn.machines ?? Infinity)) return {};
  const packsCuts = hasLog && !model.spendsWholeCap;
  if (index > 0) return packsCuts ? { sharedOn, packsOnly: 'refined' } : {};
  return packsCuts ? { sharedOn } : { sharedOn, packsOnly: 'plain' };
}
