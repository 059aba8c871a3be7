/** The searches that make up a scope: pools of commands, faults, members whose timers fire, states to start from. */

import { at, defined } from '../../base/assert.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import type { Program } from '../../ir/program.ts';
import { exploreByMembers } from '../compositional/explore.ts';
import type { Setting } from '../compositional/member.ts';
import { ClientInterface, sendChoices } from '../model/client-interface.ts';
import type { ClientPool } from '../model/client-pool.ts';
import { cutProgram } from '../model/cut-program.ts';
import { makeEngine } from '../model/engine.ts';
import {
  type FaultAssignment,
  faultAssignments,
  lostOutputs,
  lostWithMember,
  lostWithParts,
  originOf,
} from '../model/faults.ts';
import type { LocalRun } from '../model/local-steps.ts';
import type { Scope } from '../model/scope.ts';
import { System } from '../model/system.ts';
import type { Bounds, Policy } from '../model/transitions.ts';
import { WaitingClients } from '../model/waiting-clients.ts';
import { type Warmed, waitOut, warmUp } from '../model/warm-up.ts';
import type { WorldState } from '../model/world-state.ts';
import { Independence } from '../reduction/independence.ts';
import { rehearse } from '../reduction/rehearsal.ts';
import { Symmetry } from '../reduction/symmetry.ts';
import { Reference } from '../refinement/reference.ts';
import type { ReferenceLimits, ReferenceOptions } from '../refinement/reference-options.ts';
import type { Exploration } from './exploration.ts';
import { type ExploreOptions, explore } from './explore.ts';
import { InvariantWatch, type Watching } from './invariant-watch.ts';

export interface Systems {
  readonly original: System;
  readonly plan: System;
}

/** Both programs at the size of the scope. */
export function systemsOf(
  original: Program,
  plan: Program,
  { scope, functions }: { readonly scope: Scope; readonly functions: ExternalFunctions },
): Systems {
  const clients = new ClientInterface(cutProgram(original, scope));
  const options = { scope, functions, clients };
  return { original: systemOf(original, options), plan: systemOf(plan, options) };
}

export interface SystemOptions {
  readonly scope: Scope;
  readonly functions: ExternalFunctions;
  /** Shared by all that are compared. */
  readonly clients: ClientInterface;
}

export function systemOf(program: Program, { scope, functions, clients }: SystemOptions): System {
  const engine = makeEngine(cutProgram(program, scope), { functions, clients: scope.clients });
  return new System(engine, clients, scope);
}

export interface Search {
  readonly pool: ClientPool;
  readonly assignment: FaultAssignment;
  /** The logical member whose timers fire; null when no process has any. */
  readonly firingMember: string | null;
  /** `marked`, `uncrashed`: a part of a search that is judged by its parts, where the plan crashes (composition.ts). */
  readonly mode: 'plain' | 'marked' | 'uncrashed';
  /** Number of the states that it starts from. */
  readonly point: number;
  readonly from: WorldState;
  /** What processes did by then. */
  readonly before: readonly LocalRun[];
  /** The states of the original on the way to the same point. */
  readonly starts: readonly WorldState[];
}

/** Every pool under every assignment of faults, from the first states and after the warm-up. */
export function searchesOf(
  systems: Systems,
  pools: readonly ClientPool[],
  scope: Scope,
): readonly Search[] {
  const points = startsOf(systems, scope);
  const assignments = faultAssignments(systems.plan, scope);
  const timed = systems.plan.engine.places.filter((place) => place.timers.length > 0);
  const members = [...new Set(timed.map((place) => place.origin))].filter(
    (member) => scope.firing === null || scope.firing === member,
  );
  const firing = members.length === 0 || scope.firings === 0 ? [null] : members;
  return pools.flatMap((pool) =>
    assignments.flatMap((assignment) =>
      firing.flatMap((firingMember) =>
        points.map((start, point) => {
          const chosen = { pool, assignment, firingMember, mode: 'plain', point } as const;
          return { ...chosen, ...start };
        }),
      ),
    ),
  );
}

type Start = Pick<Search, 'from' | 'before' | 'starts'>;

/** The first states, those after the warm-up, and those in which the other members are about to act. */
function startsOf({ original, plan }: Systems, scope: Scope): readonly Start[] {
  const leader = scope.turns - 1;
  const warm = warmUp(plan, scope);
  const waited = waitOut(plan, warm, leader);
  const originalWarm = warmUp(original, scope);
  const originalWaited = waitOut(original, originalWarm, leader);
  const starts = [startAt(waited, originalWaited)];
  if (waited.length > warm.length) starts.push(startAt(warm, originalWarm));
  if (warm.length > 1) starts.push(startAt(warm.slice(0, 1), originalWarm.slice(0, 1)));
  return starts;
}

function startAt(path: readonly Warmed[], original: readonly Warmed[]): Start {
  return {
    from: defined(path.at(-1), 'a path has its start').world,
    before: path.flatMap(({ runs }) => runs),
    starts: original.map(({ world }) => world),
  };
}

/** With fewer states a search by states gets further: its states take longer, but it leaves more out within a member. */
const byMembersFrom = 100_000;

/** States of the search that follows one by members which was cut off: some minutes. */
const secondTryMax = 400_000;

/**
 * A deep search goes member by member (members/walk.ts). Where it has few states, crashes are marked, or a role never settles, it
 * goes state by state, and leaves out what messages taken alone make superfluous (independence.ts). So it does after a walk
 * that was cut off: one member that talks to itself may have used up all states before it has sent anything.
 */
export function runSearch(
  systems: Systems,
  search: Search,
  scope: Scope,
  reach: 'shallow' | 'deep',
): Exploration {
  const { reductions } = scope;
  const enabled = reductions === 'eager' || (reductions === 'all' && reach === 'deep');
  const isLarge = reach === 'deep' && scope.statesPerSearchMax >= byMembersFrom;
  const fits = search.mode !== 'marked' && systems.plan.restless.size === 0;
  const isByMembers = fits && (reductions === 'all' ? isLarge : reductions === 'members');
  const first = searched(systems, search, scope, { enabled, isByMembers });
  if (!isByMembers || isConclusive(first)) return first;
  const fewer = { ...scope, statesMax: Math.min(scope.statesMax, secondTryMax) };
  const second = searched(systems, search, fewer, { enabled, isByMembers: false });
  if (!isConclusive(second)) {
    return {
      ...first,
      stall: first.stall ?? second.stall,
      unknown: first.unknown ?? second.unknown,
    };
  }
  return { ...second, stall: second.stall ?? first.stall };
}

function isConclusive({ complete, violation, broken }: Exploration): boolean {
  return complete || violation !== null || broken !== null;
}

/** `enabled`: messages are taken alone, wherever it goes state by state. */
function searched(
  systems: Systems,
  search: Search,
  scope: Scope,
  { enabled, isByMembers }: { readonly enabled: boolean; readonly isByMembers: boolean },
): Exploration {
  const { original, plan } = systems;
  const { assignment, from, mode } = search;
  const marksCrashes = mode === 'marked';
  const policy = policyOf(systems, search, scope);
  const { bounds, crashes, choices } = policy;
  const planFree = lostWithParts(plan, assignment);
  const { reductions } = scope;
  const symmetry = new Symmetry(plan, { bounds, crashes, enabled: reductions !== 'none' });
  const independence = new Independence(plan, {
    bounds,
    crashes,
    free: planFree,
    choices,
    symmetry,
    enabled,
  });
  const referred = referredTo(systems, search, scope, { enabled });
  const watching = watchingOf(systems, search);
  if (enabled && !isByMembers) rehearse(independence, plan, policy, from);
  const isStrict = mode !== 'plain';
  const widths = limitsOf(scope);
  for (let width = 0; ; ) {
    const isLast = width === widths.length - 1;
    const options: ExploreOptions = {
      plan,
      reference: new Reference(original, { ...referred, limits: at(widths, width) }),
      policy,
      marksCrashes,
      stopsWhenUnsure: isStrict || !isLast,
      stopsAtStall: isStrict,
      independence,
      symmetry,
      watching,
      clients: new WaitingClients(plan.clients, search.pool),
      planFree,
      originalFree: referred.free,
      from,
      limits: scope,
    };
    const found =
      isByMembers && plan.restless.size === 0
        ? exploreByMembers(options, plainRunsOf(original, referred))
        : explore(options);
    if (found !== null && (found.unknown === null || isLast)) return found;
    if (found !== null) width++;
    independence.restart();
    for (const each of referred.independence) each.restart();
  }
}

/** Runs of the original that have nearly all its histories: within the plan's bounds, and one input a tick. */
function plainRunsOf(system: System, referred: Omit<ReferenceOptions, 'limits'>): Setting {
  const { levels, crashes, choices, free, starts } = referred;
  const policy = { bounds: { ...at(levels, 0), batch: 1 }, crashes, choices };
  return { system, policy, free, from: defined(starts.at(-1), 'the original starts somewhere') };
}

/** The original as the search compares the plan with it; `enabled`: it takes messages alone where it may. */
export function referredTo(
  systems: Systems,
  search: Search,
  scope: Scope,
  { enabled }: { readonly enabled: boolean },
): Omit<ReferenceOptions, 'limits'> {
  const { original } = systems;
  const { assignment, mode, starts, firingMember } = search;
  const { bounds, choices } = policyOf(systems, search, scope);
  const levels = levelsOf(search, scope, bounds);
  const crashes = originOf(original, assignment);
  const free = lostWithMember(original, assignment);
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
    independence: levels.map(
      (each) => new Independence(original, { ...shared, bounds: each, enabled }),
    ),
    lostOutput: lostOutputs(original, assignment),
  };
}

/** What clients and faults may do to the plan. */
export function policyOf({ plan, original }: Systems, search: Search, scope: Scope): Policy {
  const { pool, assignment } = search;
  return {
    bounds: boundsOf(search, scope),
    crashes: assignment.crash === null ? [] : [assignment.crash.target],
    choices: sendChoices(plan.clients, pool, original.engine.receivers),
  };
}

/**
 * All states after each event are found only where they are few; where those of one run are too many as well, they are
 * looked for after all.
 */
function limitsOf(scope: Scope): readonly ReferenceLimits[] {
  const { statesPerEventMax, statesUnsureMax } = scope;
  if (statesUnsureMax <= statesPerEventMax) return [scope];
  const wide = { statesPerEventMax: statesUnsureMax, statesPerWitnessMax: statesUnsureMax };
  return [scope, { ...scope, ...wide }];
}

function boundsOf({ assignment, firingMember }: Search, scope: Scope): Bounds {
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

/** What the original may do: as much as the plan, then more and more. */
function levelsOf({ mode }: Search, scope: Scope, bounds: Bounds): readonly Bounds[] {
  return Array.from({ length: scope.levels }, (_, level) => ({
    ...bounds,
    firings: bounds.firings + level,
    expiries: bounds.expiries + level,
    firingMember: level === 0 ? bounds.firingMember : null,
    duplicates: bounds.duplicates + level,
    losses: bounds.losses + level,
    // It only loses what a crash would.
    crashes: mode === 'uncrashed' ? 0 : bounds.crashes,
    batch: bounds.batch + level,
  }));
}

/** Null where there is nothing to watch. */
export function watchingOf({ plan }: Systems, { before }: Search): Watching | null {
  if (plan.engine.program.invariants.length === 0) return null;
  const watch = new InvariantWatch(plan);
  const from = watch.after(0, { sends: [], runs: before }).ever;
  return { watch, from };
}
