/**
 * Enumerates the configurations of a scope, and searches one of them. A *configuration* fixes a
 * command set, a fault assignment, the member whose timers fire, and a start state.
 */

import { at, defined } from '../../../base/assert.ts';
import type { Program } from '../../../language/ir/program.ts';
import { safetyProperties } from '../../../language/ir/schema.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { addressedProgram, ClientInterface, sendChoices } from '../model/client-interface.ts';
import { ClosedLoopClients } from '../model/closed-loop-clients.ts';
import type { CommandSet } from '../model/command-set.ts';
import { makeEngine } from '../model/engine.ts';
import {
  crashLossesInOriginal,
  crashLossesInPlan,
  type FaultAssignment,
  faultAssignments,
  lostOutputs,
  originalCrashTargets,
} from '../model/faults.ts';
import type { GlobalState } from '../model/global-state.ts';
import type { LocalRun } from '../model/local-steps.ts';
import { scaleDown } from '../model/scale-down.ts';
import { type Scope, scopeOfPlan } from '../model/scope.ts';
import { System } from '../model/system.ts';
import type { Bounds, Environment } from '../model/transitions.ts';
import { advanceToTimeout, type WarmUpState, warmUp } from '../model/warm-up.ts';
import { AmpleSets } from '../reduction/partial-order/ample-sets.ts';
import { Symmetry } from '../reduction/symmetry.ts';
import {
  Specification,
  type SpecificationLimits,
  type SpecificationOptions,
} from '../refinement/specification.ts';
import { withStaleReads } from '../refinement/stale-reads.ts';
import { type ExploreOptions, explore } from './explicit-state.ts';
import type { Exploration } from './exploration.ts';
import { InvariantChecker, type InvariantContext, nothingExposed } from './invariant-checker.ts';

export interface Systems {
  readonly original: System;
  readonly plan: System;
}

/** Builds the transition systems of both programs, scaled down to the scope. */
export function systemsOf(
  original: Program,
  plan: Program,
  { scope, functions }: { readonly scope: Scope; readonly functions: ExternalFunctions },
): Systems {
  const clients = new ClientInterface(scaleDown(addressedProgram(original, plan), scope));
  const options = { scope, functions, clients };
  const planOptions = original === plan ? options : { ...options, scope: scopeOfPlan(scope) };
  const specification = original === plan ? original : withStaleReads(original);
  return { original: systemOf(specification, options), plan: systemOf(plan, planOptions) };
}

export interface SystemOptions {
  readonly scope: Scope;
  readonly functions: ExternalFunctions;
  /** Must be shared by all systems that are compared. */
  readonly clients: ClientInterface;
}

export function systemOf(program: Program, { scope, functions, clients }: SystemOptions): System {
  const engine = makeEngine(scaleDown(program, scope), { functions, clients: scope.clients });
  return new System(engine, clients, scope);
}

export interface Configuration {
  readonly commandSet: CommandSet;
  readonly assignment: FaultAssignment;
  /** The member whose periodic timers fire. Null if none fire. */
  readonly firingMember: string | null;
  /**
   * `marked` and `uncrashed` are the stricter checks for one independent key under a crash
   * (decomposition.ts).
   */
  readonly mode: 'plain' | 'marked' | 'uncrashed';
  /** The index of the start state. */
  readonly point: number;
  readonly from: GlobalState;
  /** The local runs of the warm-up that lead to `from`. */
  readonly before: readonly LocalRun[];
  /** Every state of the original's corresponding warm-up. */
  readonly starts: readonly GlobalState[];
}

/** Returns every combination of command set, fault assignment, firing member and start state. */
export function configurationsOf(
  systems: Systems,
  commandSets: readonly CommandSet[],
  scope: Scope,
): readonly Configuration[] {
  const points = startsOf(systems, scope);
  const assignments = faultAssignments(systems.plan, scope);
  const timed = systems.plan.engine.places.filter((place) => place.timers.length > 0);
  const members = [...new Set(timed.map((place) => place.origin))].filter(
    (member) => scope.firing === null || scope.firing === member,
  );
  const firing = members.length === 0 || scope.firings === 0 ? [null] : members;
  const configurations: Configuration[] = [];
  for (const commandSet of commandSets) {
    for (const assignment of assignments) {
      for (const firingMember of firing) {
        const chosen = { commandSet, assignment, firingMember, mode: 'plain' } as const;
        configurations.push(...points.map((start, point) => ({ ...chosen, point, ...start })));
      }
    }
  }
  return configurations;
}

type Start = Pick<Configuration, 'from' | 'before' | 'starts'>;

/**
 * Returns up to three start states: just before a timeout, after the warm-up, and the initial
 * state.
 */
function startsOf({ original, plan }: Systems, scope: Scope): readonly Start[] {
  const leader = scope.turns - 1;
  const warm = warmUp(plan, scope);
  const waited = advanceToTimeout(plan, warm, leader);
  const originalWarm = warmUp(original, scope);
  const originalWaited = advanceToTimeout(original, originalWarm, leader);
  const starts = [startAt(waited, originalWaited)];
  if (waited.length > warm.length) starts.push(startAt(warm, originalWarm));
  if (warm.length > 1) starts.push(startAt(warm.slice(0, 1), originalWarm.slice(0, 1)));
  return starts;
}

function startAt(path: readonly WarmUpState[], original: readonly WarmUpState[]): Start {
  return {
    from: defined(path.at(-1), 'a path has its start').state,
    before: path.flatMap(({ runs }) => runs),
    starts: original.map(({ state }) => state),
  };
}

/**
 * Searches one configuration, and repeats the search until its result is valid. A deep search uses
 * partial-order reduction.
 */
export function runSearch(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
  depth: 'shallow' | 'deep',
): Exploration {
  const { original, plan } = systems;
  const { assignment, from, mode } = configuration;
  const marksCrashes = mode === 'marked';
  const environment = environmentOf(systems, configuration, scope);
  const { bounds, crashes } = environment;
  const planFree = crashLossesInPlan(plan, assignment);
  const { reductions } = scope;
  const symmetry = new Symmetry(plan, { bounds, crashes, enabled: reductions !== 'none' });
  const usesAmpleSets = reductions === 'eager' || (reductions === 'all' && depth === 'deep');
  const reduction = { enabled: usesAmpleSets };
  const ampleSets = new AmpleSets(plan, { ...environment, free: planFree, symmetry, ...reduction });
  const specificationOptions = specificationOptionsOf(systems, configuration, scope, reduction);
  const invariantContext = invariantContextOf(systems, configuration);
  const isStrict = mode !== 'plain';
  const attempts = limitsOf(scope);
  for (let attempt = 0; ; ) {
    const isLast = attempt === attempts.length - 1;
    const options: ExploreOptions = {
      plan,
      specification: new Specification(original, {
        ...specificationOptions,
        limits: at(attempts, attempt),
      }),
      environment,
      marksCrashes,
      stopsWhenUnsure: isStrict || !isLast,
      stopsAtStall: isStrict,
      ampleSets,
      symmetry,
      invariantContext,
      clients: new ClosedLoopClients(plan.clients, configuration.commandSet),
      planFree,
      originalFree: specificationOptions.free,
      from,
      limits: scope,
    };
    const found = explore(options);
    if (found !== null && (found.unknown === null || isLast)) return found;
    // Null means that an ample set was invalid, and the search is repeated with the same limits.
    if (found !== null) attempt++;
    ampleSets.restart();
    for (const each of specificationOptions.ampleSets) each.restart();
  }
}

/**
 * Builds the options for using the original as the specification. `enabled` turns on ample sets.
 */
export function specificationOptionsOf(
  systems: Systems,
  configuration: Configuration,
  scope: Scope,
  { enabled }: { readonly enabled: boolean },
): Omit<SpecificationOptions, 'limits'> {
  const { original } = systems;
  const { assignment, mode, starts, firingMember } = configuration;
  const { bounds, choices } = environmentOf(systems, configuration, scope);
  const levels = levelsOf(configuration, scope, bounds);
  const crashes = originalCrashTargets(original, assignment);
  const free = crashLossesInOriginal(original, assignment);
  const symmetry = new Symmetry(original, {
    bounds: { ...defined(levels.at(-1), 'there is a level'), firingMember },
    crashes,
    enabled: scope.reductions !== 'none',
  });
  const shared = { crashes, free, choices, symmetry };
  return {
    ...shared,
    levels,
    marksCrashes: mode === 'marked',
    starts,
    ampleSets: levels.map((each) => new AmpleSets(original, { ...shared, bounds: each, enabled })),
    lostOutput: lostOutputs(original, assignment),
  };
}

/** Returns what clients, timers and faults may do to the plan in a configuration. */
export function environmentOf(
  { plan, original }: Systems,
  configuration: Configuration,
  scope: Scope,
): Environment {
  const { receivers } =
    original.engine.program.groups === undefined ? original.engine : plan.engine;
  const { commandSet, assignment } = configuration;
  return {
    bounds: boundsOf(configuration, scope),
    crashes: assignment.crash === null ? [] : [assignment.crash.target],
    choices: sendChoices(plan.clients, commandSet, receivers),
  };
}

/**
 * Returns the limits for successive attempts. The second, wider attempt is made only after an
 * `unknown` result.
 */
function limitsOf(scope: Scope): readonly SpecificationLimits[] {
  const { statesPerEventMax, statesUnsureMax } = scope;
  if (statesUnsureMax <= statesPerEventMax) return [scope];
  const wide = { statesPerEventMax: statesUnsureMax, statesPerWitnessMax: statesUnsureMax };
  return [scope, { ...scope, ...wide }];
}

function boundsOf({ assignment, firingMember }: Configuration, scope: Scope): Bounds {
  return {
    firings: scope.firings,
    expiries: scope.expiries,
    firingMember,
    duplicates: assignment.duplicates,
    losses: assignment.losses,
    crashes: assignment.crash === null ? 0 : 1,
    batch: scope.batchMax,
  };
}

/** Returns the original's bounds for each level, starting with those of the plan. */
function levelsOf({ mode }: Configuration, scope: Scope, bounds: Bounds): readonly Bounds[] {
  return Array.from({ length: scope.levels }, (_, level) => ({
    ...bounds,
    firings: bounds.firings + level,
    expiries: bounds.expiries + level,
    firingMember: level === 0 ? bounds.firingMember : null,
    duplicates: bounds.duplicates + level,
    losses: bounds.losses + level,
    // In `uncrashed` mode the original does not crash, and only loses the messages that a crash
    // would.
    crashes: mode === 'uncrashed' ? 0 : bounds.crashes,
    batch: bounds.batch + level,
  }));
}

/** Returns null if the plan declares no invariants. */
export function invariantContextOf(
  { plan }: Systems,
  { before }: Configuration,
): InvariantContext | null {
  if (safetyProperties(plan.engine.program).length === 0) return null;
  const checker = new InvariantChecker(plan);
  const from = checker.after(nothingExposed, { sends: [], runs: before }).exposed;
  return { checker, from };
}
