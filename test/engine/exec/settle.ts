/** Runs a process until it is settled, and keeps every tick for a test to inspect. */
import type { RuntimeFault } from '../../../src/engine/exec/fault.ts';
import { machineOf, step } from '../../../src/engine/exec/node.ts';
import type { NodeCode } from '../../../src/engine/exec/node-code.ts';
import type { NodeInput, NodeState, Stepped } from '../../../src/engine/exec/node-state.ts';
import { SettlingWatch } from '../../../src/engine/exec/settling.ts';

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
