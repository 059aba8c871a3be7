/**
 * A branch of the search is an expansion after some passes. It is one e-node of the root, whose
 * children are the plans of its roles. Equal clauses have different loads in different branches, so
 * these share their clauses, but no plans.
 */

import { counted } from '../../base/counted.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import { ok, type Result } from '../../base/result.ts';
import type { NodeId } from '../../egraph/ids.ts';
import {
  measureAtLowRate,
  measureEach,
  measureWorkload,
} from '../../engine/sim/profile/measure-workload.ts';
import type { Program } from '../../language/ir/program.ts';
import { certifyStep } from '../../proof/certify/step.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { withBusiestMembers } from '../extract/busiest-members.ts';
import type { Measured } from '../extract/component-load.ts';
import { batchesInputs } from '../extract/cost-model.ts';
import { functionKeys, instrument } from '../extract/instrument.ts';
import { factsOf, rateOf } from '../extract/measured-facts.ts';
import type { PlanRoot } from '../extract/plan-table.ts';
import { type Normalized, normalize } from '../rewrite/normalize.ts';
import type { ProgramFacts } from '../rewrite/program-facts.ts';
import type { PassRule } from '../rewrite/rule.ts';
import { type Saturated, saturateNormalized } from '../rewrite/saturate.ts';
import type { ServiceSpace } from '../rewrite/services.ts';
import { usedCuts } from '../rewrite/used-cuts.ts';
import { type Expansion, labelsOf } from './expansions.ts';
import { type OptimizeRequest, report } from './request.ts';
import { shapeName } from './shapes.ts';

export interface Branch {
  readonly node: NodeId;
  readonly expansion: Expansion;
  /** The words for its design and its passes in the name of a plan. */
  readonly labels: readonly string[];
  readonly saturated: Saturated;
  readonly roots: readonly PlanRoot[];
  /** The profile has the loads of all cuts. */
  readonly measured: Measured;
  /** The input of each pass. */
  readonly passInputs: readonly Measured[];
}

/** The passes of one branch, applied. */
export interface Prepared {
  readonly expansion: Expansion;
  /** The rules that were offered. */
  readonly passes: readonly PassRule[];
  readonly facts: ProgramFacts;
  readonly normalized: Normalized;
}

export interface SearchContext {
  readonly services: ServiceSpace;
  readonly request: OptimizeRequest;
  readonly solver: Solver;
}

export async function applyPasses(
  expansion: Expansion,
  { passes, replicas }: { readonly passes: readonly PassRule[]; readonly replicas: number },
  { request, solver }: SearchContext,
): Promise<Prepared> {
  const slowProfile = memoized((changed: Program) => measureAtLowRate(changed, request));
  const facts: ProgramFacts = {
    ...factsOf(expansion.profile),
    rateWithTimeouts: (after, role, clause) => {
      const profile = slowProfile(after);
      return profile === null ? null : rateOf(profile, role, clause);
    },
    certify: certifyStep,
    replicas,
  };
  const { signal } = request;
  const options = { rules: passes, solver, facts, ...(signal && { signal }) };
  return { expansion, passes, facts, normalized: await normalize(expansion.program, options) };
}

/** Returns the distinct rules that have changed the program. */
export function passesOf({ steps }: Normalized): readonly PassRule[] {
  return [...new Set(steps.map(({ rule }) => rule))];
}

/** Returns the results of all sets of passes that change the program, with the fewest passes first. */
export async function applyEachSetOfPasses(
  expansion: Expansion,
  context: SearchContext,
): Promise<readonly Prepared[]> {
  const found = new Map<string, Prepared>();
  const visit = async (passes: readonly PassRule[]): Promise<void> => {
    const prepared = await applyPasses(expansion, { passes, replicas: 2 }, context);
    const used = passesOf(prepared.normalized);
    const key = used.map(({ name }) => name).join();
    if (found.has(key)) return;
    found.set(key, prepared);
    for (const rule of used) await visit(passes.filter((each) => each !== rule));
  };
  await visit(context.request.rules.filter((rule) => rule.kind === 'program'));
  return sortedBy(found.values(), ({ normalized }) => passesOf(normalized).length);
}

/** Adds a branch to the e-graph, saturates it with the request's rules, and profiles its cuts. */
export async function searchBranch(
  prepared: Prepared,
  context: SearchContext,
): Promise<Result<Branch, readonly Diagnostic[]>> {
  const { expansion, normalized, facts } = prepared;
  const { request, services } = context;
  const passes = passesOf(normalized);
  const labels = [...labelsOf(expansion), ...passes.flatMap(({ label }) => label ?? [])];
  // Clients select either a group or a partition.
  const routeClients =
    request.routeClients === true && expansion.program.roles.every(({ groups }) => !groups);
  const name = [
    shapeName(labels),
    ...passes.flatMap((rule) => (rule.label === undefined ? rule.name : [])),
    ...(passes.some(({ replicates }) => replicates) ? [counted(facts.replicas, 'replica')] : []),
    ...(routeClients ? ['clients route'] : []),
  ].join(', ');
  report(request, 'saturate', name);
  const saturated = await saturateBranch(prepared, { name, routeClients }, context);
  const roots = Array.from(saturated.roots, ([role, plan]) => ({ role, plan }));
  const { egraph, root } = services;
  const node = egraph.add('expansion', [...saturated.roots.values()], name);
  egraph.union(root, node);
  egraph.rebuild();
  const profiles = await profileCuts(expansion, saturated, request);
  if (profiles.kind === 'err') return profiles;
  return ok({ node, expansion, labels, saturated, roots, ...profiles.value });
}

function saturateBranch(
  { expansion, normalized, facts }: Prepared,
  { name, routeClients }: { readonly name: string; readonly routeClients: boolean },
  { services, request, solver }: SearchContext,
): Promise<Saturated> {
  const { rules, limits, signal } = request;
  // The search asks about guesses, and a full attempt would spend minutes on a wrong one.
  const quick: Solver = {
    ...solver,
    checkValidity: (query, options) =>
      solver.checkValidity(query, { ...options, isQuick: true, budgetShare: 1 / 8 }),
  };
  return saturateNormalized(normalized, {
    within: { egraph: services.egraph, branch: name },
    rules,
    solver,
    limits,
    routeClients,
    certifies: async (before, after, witness) => {
      const { status } = await certifyStep(before, after, witness, quick, signal);
      return status === 'certified';
    },
    rate: (role, clause) => rateOf(expansion.profile, role, clause),
    facts,
    ...(signal && { signal }),
    onProgress: (progress) => request.onProgress?.({ kind: 'progress', progress }),
  });
}

async function profileCuts(
  expansion: Expansion,
  { space, applications, normalized }: Saturated,
  request: OptimizeRequest,
): Promise<Result<Pick<Branch, 'measured' | 'passInputs'>, readonly Diagnostic[]>> {
  const { forwards, constructions } = usedCuts(space, applications.values());
  report(request, 'measure', counted(forwards.length + constructions.length, 'possible cut'));
  const { program, steps } = normalized;
  const keys = functionKeys(applications.values());
  const observed = instrument(program, forwards, constructions, space.introduced, keys);
  const isAsExpanded = forwards.length + constructions.length + keys.length + steps.length === 0;
  const hasBatchers = expansion.terms.some(({ design }) => design.isBatched);
  const options = { ...request, hasBursts: hasBatchers && batchesInputs(request.model) };
  const profile = isAsExpanded ? ok(expansion.profile) : await measureWorkload(observed, options);
  if (profile.kind === 'err') return profile;
  const betweenPasses = steps.slice(0, -1).map(({ match }) => match.after);
  const intermediate = await measureEach(betweenPasses, options);
  if (intermediate.kind === 'err') return intermediate;

  // Observers would keep every input off the fast path, so changed programs inherit the ticks.
  const { saturation, followerShares = {} } = expansion.profile;
  const inheriting = (each: Measured): Measured => ({
    program: each.program,
    profile: {
      ...withBusiestMembers(each.program, each.profile, request.model),
      ...(saturation && { saturation }),
      followerShares,
    },
    counts: expansion.counts ?? [],
  });
  return ok({
    measured: inheriting({ program, profile: profile.value }),
    passInputs: steps.length === 0 ? [] : [expansion, ...intermediate.value.map(inheriting)],
  });
}
