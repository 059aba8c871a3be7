/** The effect of a crash on a global state. */
import { at } from '../../../base/assert.ts';
import { type GlobalState, stopped } from './global-state.ts';
import type { Emission } from './local-steps.ts';
import type { System } from './system.ts';

/**
 * Applies a crash. If a whole member crashes, the messages between its processes are lost. If one
 * process restarts alone, they may still arrive.
 */
export function applyCrash(system: System, state: GlobalState, target: CrashTarget): GlobalState {
  const survives = (id: number): boolean => {
    const info = system.input(id);
    return info.kind !== 'message' || !info.internal || !isWholeMember(system, target, info.from);
  };
  let next: GlobalState = {
    ...state,
    used: { ...state.used, crashes: state.used.crashes + 1 },
    flight: state.flight.filter(survives),
    queued: state.queued.filter(survives),
  };
  const silence: Emission = { flight: [], queued: [], outputs: [] };
  for (const process of target.processes) {
    const local = at(next.nodes, process);
    if (local === stopped) continue;
    if (target.how === 'stop') next = system.applied(next, process, stopped, silence);
    else {
      const step = system.restarted(process, local);
      next = system.applied(next, process, step.next, step);
    }
  }
  return next;
}

/** Returns whether the target includes every process of the member numbered `group`. */
export function isWholeMember(system: System, target: CrashTarget, group: number): boolean {
  return system.engine.places.every(
    (place, process) => place.group !== group || target.processes.includes(process),
  );
}

/** Drops the messages addressed to stopped processes. */
export function dropUndeliverable(system: System, state: GlobalState): GlobalState {
  const alive = (id: number): boolean => state.nodes[system.input(id).process] !== stopped;
  if (!state.nodes.includes(stopped)) return state;
  return { ...state, flight: state.flight.filter(alive), queued: state.queued.filter(alive) };
}

/** The processes that crash together: one process, a whole member, or the members of a host. */
export interface CrashTarget {
  readonly processes: readonly number[];
  /** `restart` recovers from disk. `stop` is permanent. */
  readonly how: 'restart' | 'stop';
}
