/**
 * Runs the delay-bounded search on one configuration: on the plan for invariants, and on the
 * original to check liveness.
 */
import { defined } from '../../../base/assert.ts';
import { ClosedLoopClients } from '../model/closed-loop-clients.ts';
import { originalCrashTargets, processesOfMembers } from '../model/faults.ts';
import type { Scope } from '../model/scope.ts';
import type { System } from '../model/system.ts';
import type { Trail } from '../model/trail.ts';
import type { Environment } from '../model/transitions.ts';
import { Symmetry } from '../reduction/symmetry.ts';
import { Comparison } from '../refinement/comparison.ts';
import { fairRun } from '../refinement/fair-run.ts';
import { Specification } from '../refinement/specification.ts';
import {
  type Configuration,
  environmentOf,
  invariantContextOf,
  type Systems,
  specificationOptionsOf,
} from './configuration.ts';
import {
  type DelayBoundedOptions,
  type DelayBoundedResult,
  searchDelayBounded,
  type ViewKey,
} from './delay-bounded.ts';
import type { Compared } from './exploration.ts';

export type DelayBoundedLimits = Pick<DelayBoundedOptions, 'delaysMax' | 'statesMax'>;

/** Runs the delay-bounded search on the plan. `compared` is set if it has checked histories. */
export function searchPlanWithDelays(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
  limits: DelayBoundedLimits,
): DelayBoundedResult & { readonly compared?: Compared } {
  const { original, plan } = systems;
  const environment = environmentOf(systems, configuration, scope);
  const options: DelayBoundedOptions = {
    ...sharedOptions(plan, environment, configuration, scope),
    ...limits,
    invariantContext: invariantContextOf(systems, configuration),
    isSilent: (state) => fairRun(plan, state, scope.stalledRounds) === 'quiet',
    isLost: () => false,
    wanted: null,
    from: configuration.from,
  };
  if (original.engine.program.groups === undefined) return searchDelayBounded(options);
  const setting = specificationOptionsOf(systems, configuration, scope, { enabled: false });
  const comparison = new Comparison({
    plan,
    specification: new Specification(original, { ...setting, limits: scope }),
    environment,
    stopsWhenUnsure: true,
    stopsAtStall: false,
    planFree: () => false,
    originalFree: setting.free,
    limits: scope,
  });
  // No run counts as quiet, because liveness is not compared (`checksLiveness`).
  const found = searchDelayBounded({ ...options, comparison, isSilent: () => false });
  return { ...found, compared: comparison.result };
}

/**
 * Runs the delay-bounded search on the original under the same faults, until it has gone quiet in
 * all `wanted` views.
 */
function searchOriginalWithDelays(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
  limits: DelayBoundedLimits & { readonly wanted: ReadonlySet<ViewKey> },
): DelayBoundedResult {
  const { original } = systems;
  const crashes = originalCrashTargets(original, configuration.assignment);
  const environment = { ...environmentOf(systems, configuration, scope), crashes };
  return searchDelayBounded({
    ...sharedOptions(original, environment, configuration, scope),
    ...limits,
    invariantContext: null,
    isSilent: (state) => fairRun(original, state, scope.quietRounds) !== 'no',
    // A plan that contacts fewer members has fewer responses in flight when their receiver
    // restarts.
    isLost: ({ process }, { used }) =>
      used.crashes > 0 && crashes.some(({ processes }) => processes.includes(process)),
    from: defined(configuration.starts.at(-1), 'the original starts where the plan does'),
  });
}

function sharedOptions(
  system: System,
  environment: Environment,
  { commandSet }: Configuration,
  { reductions }: Scope,
): Pick<DelayBoundedOptions, 'system' | 'environment' | 'symmetry' | 'clients'> {
  return {
    system,
    environment: { ...environment, losesInFlight: true },
    symmetry: new Symmetry(system, { ...environment, enabled: reductions !== 'none' }),
    clients: new ClosedLoopClients(system.clients, commandSet),
  };
}

export interface LivenessResult {
  /** The number of states of the original that were explored. */
  readonly states: number;
  readonly stall: Trail | null;
}

/**
 * Checks liveness on the delay-bounded runs `found` of the plan. This covers protocols whose timers
 * never stop and whose runs are too many to search.
 *
 * If the plan goes quiet after some commands and outputs, the original must have a run that goes
 * quiet after the same ones. That run is searched for with increasing delay bounds. It is a
 * liveness violation if a complete search with a higher bound than the plan's reaches these
 * commands and outputs and always continues from them.
 *
 * A crash is checked only if the plan keeps the member in one process. Otherwise the crash also
 * loses internal messages, and the original may need more than these runs to match that.
 */
export function checkLivenessWithDelays(
  systems: Systems,
  configuration: Configuration,
  found: DelayBoundedResult,
  { scope, delaysMax, statesMax }: DelayBoundedLimits & { readonly scope: Scope },
): LivenessResult {
  if (!isSameFault(systems, configuration)) return { states: 0, stall: null };
  const budget = Math.min(statesMax, scope.statesPerWitnessMax);
  let wanted: readonly ViewKey[] = [...found.views.keys()].filter((view) => found.views.get(view));
  let lastComplete: DelayBoundedResult | null = null;
  let states = 0;
  for (let delays = delaysMax; states < budget; delays++) {
    const limits = { wanted: new Set(wanted), delaysMax: delays, statesMax: budget - states };
    const original = searchOriginalWithDelays(systems, configuration, scope, limits);
    states += original.states;
    wanted = wanted.filter((view) => !original.views.get(view));
    if (wanted.length === 0) return { states, stall: null };
    const isLarger = lastComplete === null || original.states > lastComplete.states;
    // The original may need more delays than the plan, because one relayed message can stand for
    // many.
    if (delays > delaysMax && original.complete) lastComplete = original;
    if (!original.complete || !isLarger) break;
  }
  const stalled = wanted.find((view) => lastComplete?.views.has(view));
  return { states, stall: stalled === undefined ? null : (found.views.get(stalled) ?? null) };
}

function isSameFault({ plan }: Systems, { assignment: { crash } }: Configuration): boolean {
  if (crash === null) return true;
  return processesOfMembers(plan, crash.origins).length === crash.origins.length;
}
