/**
 * Replaces a configuration with several independent keys by one smaller configuration per key
 * (independent-keys.ts).
 *
 * Multi-key runs are interleavings of single-key runs, so safety carries over. So does liveness,
 * because a run is complete when it is complete for each key. Only faults couple the keys:
 *
 * - A duplicate or a loss affects one message and so one key. Each key gets the full budget, which
 *   covers more runs than the combined search.
 * - A runtime error stops a process for all keys. Nothing is decomposed once one has occurred.
 * - A crash hits all keys at once. If a whole member crashes, the crash becomes an event of each
 *   history (`marked`), so that the original's runs can be combined. If one process restarts alone,
 *   the original may only lose messages (`uncrashed`). These checks are stricter than refinement,
 *   so after a failure the configuration is searched as a whole.
 */
import { keyOfFact } from '../../exec/value.ts';
import { type FaultAssignment, processesOfMembers } from '../model/faults.ts';
import type { Scope } from '../model/scope.ts';
import type { Configuration, Systems } from '../search/configuration.ts';
import { keyColumnsOf, splitByKey } from './independent-keys.ts';

/** A configuration, with the per-key configurations that can replace it. */
export interface Decomposition {
  readonly whole: Configuration;
  /** One configuration per key. Empty if the configuration cannot be split. */
  readonly parts: readonly Configuration[];
}

export function decompose(
  systems: Systems,
  searches: readonly Configuration[],
  scope: Scope,
): readonly Decomposition[] {
  const programs = [systems.original.engine.program, systems.plan.engine.program];
  const columns = scope.reductions === 'none' ? [] : keyColumnsOf(programs);
  return searches.map((whole) => {
    const mode = modeOf(systems, whole.assignment);
    if (mode === null) return { whole, parts: [] };
    const subsets = splitByKey(whole.commandSet, columns);
    if (subsets.length < 2) return { whole, parts: [] };
    return { whole, parts: subsets.map((commandSet) => ({ ...whole, commandSet, mode })) };
  });
}

/** Returns whether decomposition is still sound: no runtime error has been seen so far. */
export function mayDecompose({ plan }: Systems): boolean {
  return !plan.clients.hasFailures;
}

/** Returns a key that is equal for configurations with the same runs. */
export function keyOf({
  commandSet,
  assignment,
  firingMember,
  mode,
  point,
}: Configuration): string {
  const commands = commandSet.commands.map(
    ({ client, channel, fact, member }) => `${client} ${channel} ${keyOfFact(fact)} ${member}`,
  );
  const setting = [mode, assignment.name, firingMember ?? '', point, commandSet.retries];
  return [...setting, ...commands].join('\n');
}

/**
 * Returns the mode of the per-key configurations, or null if the crash does not allow
 * decomposition.
 */
function modeOf({ plan }: Systems, { crash }: FaultAssignment): Configuration['mode'] | null {
  if (crash === null) return 'plain';
  const { target, origins } = crash;
  const isWhole = processesOfMembers(plan, origins).every((each) =>
    target.processes.includes(each),
  );
  if (!isWhole) return target.how === 'restart' ? 'uncrashed' : null;
  return 'marked';
}
