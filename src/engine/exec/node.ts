/**
 * A tick as a pure function of a process's state and inbox (docs/language.md, Meaning). It wraps
 * the in-place evaluator of machine.ts.
 *
 * After a tick, the disk holds the facts that each durable relation carries into the next one, and
 * `stable r` reads those (docs/correctness.md#durability). A durable relation that no clause
 * carries writes the facts that the tick derives. An initial fact of a durable relation holds only
 * in the very first tick. Other initial facts hold again after a restart, because everything
 * derived from them is lost.
 */
import { defined } from '../../base/assert.ts';
import type { RuntimeFault } from './fault.ts';
import { freshState, Machine } from './machine.ts';
import type { NodeCode } from './node-code.ts';
import type { NodeInput, NodeState, Stepped, StepResult } from './node-state.ts';
import { SettlingWatch } from './settling.ts';
import { compareFacts, type Fact } from './value.ts';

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
  const { outbox, stats } = result;
  return { kind: 'stepped', state: machine.save(), outbox, stats };
}

/** Returns the facts that a slot held in the last tick that `step` ran for this member. */
export function factsOfLastStep(code: NodeCode, me: number, slot: number): readonly Fact[] {
  return machineOf(code, me).facts(slot);
}

/**
 * Returns the machine that runs all states of a member. `step` loads a state into it when needed.
 */
function machineOf(code: NodeCode, me: number): Machine {
  const members = machines.get(code) ?? new Map<number, Machine>();
  machines.set(code, members);
  const machine = members.get(me) ?? new Machine(code, me);
  members.set(me, machine);
  return machine;
}

const machines = new WeakMap<NodeCode, Map<number, Machine>>();

export type SettleResult =
  /** `ticks` lists every tick in order, and the last one's state is settled. */
  | { readonly kind: 'settled'; readonly ticks: readonly Stepped[]; readonly state: NodeState }
  | { readonly kind: 'fault'; readonly ticks: readonly Stepped[]; readonly fault: RuntimeFault };

/** Runs a tick with the inbox, then empty ticks until the state is settled or a fault occurs. */
export function settle(
  code: NodeCode,
  state: NodeState,
  inbox: readonly NodeInput[],
): SettleResult {
  const ticks: Stepped[] = [];
  let current = state;
  let input = inbox;
  const watch = new SettlingWatch(machineOf(code, state.me));
  for (;;) {
    const result = step(code, current, input);
    if (result.kind === 'fault') return { kind: 'fault', ticks, fault: result.fault };
    ticks.push(result);
    current = result.state;
    if (current.settled) return { kind: 'settled', ticks, state: current };
    const fault = watch.faultAfter(ticks.length);
    if (fault !== null) return { kind: 'fault', ticks, fault };
    input = [];
  }
}

/** Returns the armed timers, ordered by site and then by fact. */
export function armedTimers(state: NodeState): readonly { site: number; fact: Fact }[] {
  return state.armed.flatMap((facts, site) =>
    facts
      .values()
      .toSorted(compareFacts)
      .map((fact) => ({ site, fact })),
  );
}
