/**
 * A tick as a pure function of a process's state and inbox (docs/reference/language.md#semantics).
 * It wraps the in-place evaluator of machine.ts.
 *
 * After a tick, the disk holds the facts that each durable relation carries into the next one, and
 * `stable r` reads those. A durable relation that no clause carries writes the facts that the tick
 * derives. An initial fact of a durable relation holds only in the very first tick. Other initial
 * facts hold again after a restart, because everything derived from them is lost.
 */
import { defined } from '../../base/assert.ts';
import { freshState, Machine } from './machine.ts';
import type { NodeCode } from './node-code.ts';
import type { NodeInput, NodeState, StepResult } from './node-state.ts';

/** Returns the state before the first tick. */
export function initialState(code: NodeCode, me: number): NodeState {
  return freshState(code, me);
}

/**
 * Returns the state after a crash and restart, which keeps only the disk. With `lost`, the crash
 * precedes the last tick's flush. A process that never flushed starts fresh.
 */
export function restart(
  code: NodeCode,
  state: NodeState,
  options: { readonly lastFlush: 'kept' | 'lost' },
): NodeState {
  const fresh = initialState(code, state.me);
  const disk = options.lastFlush === 'kept' ? state.disk : state.diskBefore;
  if (state.phase === 'fresh' || disk === null) return fresh;
  const carried = [...fresh.carried];
  for (const [at, { slot, carried: kept }] of code.durable.entries()) {
    if (kept) carried[slot] = defined(disk[at], 'states and code have one layout');
  }
  return { ...fresh, carried, disk, diskBefore: disk, phase: 'restarted' };
}

/** Runs one tick and returns the new state or a fault. `state` is not modified. */
export function step(code: NodeCode, state: NodeState, inbox: readonly NodeInput[]): StepResult {
  const machine = machineOf(code, state.me);
  if (!machine.isAt(state)) machine.load(state);
  const result = machine.tick(inbox);
  if (result.kind === 'fault') return result;
  const { outbox, stats, skipped } = result;
  return { kind: 'stepped', state: machine.save(), outbox, stats, skipped };
}

/**
 * Returns the machine that runs all states of a member. `step` loads a state into it when needed.
 */
export function machineOf(code: NodeCode, me: number): Machine {
  const members = machines.get(code) ?? new Map<number, Machine>();
  machines.set(code, members);
  const machine = members.get(me) ?? new Machine(code, me);
  members.set(me, machine);
  return machine;
}

const machines = new WeakMap<NodeCode, Map<number, Machine>>();
