/**
 * Simulates one fair run without faults. In each round, every timer fires and every message is
 * delivered.
 */
import { defined } from '../../../base/assert.ts';
import { type GlobalState, stopped } from '../model/global-state.ts';
import { sameNumbers } from '../model/sorted-lists.ts';
import { type System, withoutMessage } from '../model/system.ts';

/** The maximum number of deliveries after one timer firing. */
const deliveriesMax = 1_000;

/**
 * Simulates `rounds` rounds from a state with no messages in flight. Returns `no` (not quiescent)
 * if there is a new output, and `quiet` if there is none. Returns `unknown` if the deliveries do
 * not end.
 */
export function fairRun(
  system: System,
  from: GlobalState,
  rounds: number,
): 'no' | 'quiet' | 'unknown' {
  let state = from;
  for (let round = 0; round < rounds; round++) {
    const { nodes } = state;
    for (const [process, local] of state.nodes.entries()) {
      for (const timer of system.ownInputs(process, local)) {
        const settled = delivered(system, fired(system, state, process, timer));
        if (settled === null) return 'unknown';
        if (!sameNumbers(settled.emitted, from.emitted)) return 'no';
        state = settled;
      }
    }
    // A round that changes nothing repeats indefinitely.
    if (sameNumbers(nodes, state.nodes)) return 'quiet';
  }
  return 'quiet';
}

/** Fires a timer, unless an earlier step of the round has cancelled it. */
function fired(system: System, state: GlobalState, process: number, timer: number): GlobalState {
  const local = defined(state.nodes[process], 'a process of the global state');
  return system.ownInputs(process, local).includes(timer)
    ? taken(system, state, process, timer)
    : state;
}

/** Delivers messages until none is in flight. Returns null if that exceeds `deliveriesMax`. */
function delivered(system: System, from: GlobalState): GlobalState | null {
  let state = from;
  for (let count = 0; count <= deliveriesMax; count++) {
    const next = state.flight[0] ?? state.queued[0];
    if (next === undefined) return state;
    state = taken(system, withoutMessage(state, next), system.input(next).process, next);
  }
  return null;
}

/** Delivers one input. An input to a stopped process is dropped. */
function taken(system: System, state: GlobalState, process: number, input: number): GlobalState {
  const local = defined(state.nodes[process], 'a process of the global state');
  if (local === stopped) return state;
  const step = system.advance(process, local, [input]);
  return system.applied(state, process, step.next, step);
}
