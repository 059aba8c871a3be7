/** Breaks the steps of a system down into the runs of single processes. */

import { at } from '../../../base/assert.ts';
import { type GlobalState, stopped } from './global-state.ts';
import type { LocalRun } from './local-steps.ts';
import type { System } from './system.ts';
import type { Transition } from './transitions.ts';

/** Returns the local runs that lead to the initial state. */
export function startingRuns(system: System): readonly LocalRun[] {
  return system.engine.places.map((_, process) => {
    return { process, local: system.fresh(process), batch: [], ticks: null };
  });
}

/** Returns the local runs that make up a transition. */
export function runsOf(
  system: System,
  globalState: GlobalState,
  { move }: Transition,
): readonly LocalRun[] {
  const localOf = (process: number): number => at(globalState.nodes, process);
  switch (move.kind) {
    case 'take': {
      const { process, inputs, ticks } = move;
      return [{ process, local: localOf(process), batch: inputs, ticks }];
    }
    case 'crash': {
      if (move.target.how === 'stop') return [];
      const alive = move.target.processes.filter((process) => localOf(process) !== stopped);
      return alive.map((process) => {
        const local = system.afterRestart(process, localOf(process));
        return { process, local, batch: [], ticks: null };
      });
    }
    case 'lose':
      return [];
  }
}
