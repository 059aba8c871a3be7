/** Records a run of the model checker as a `RunRecord`. */

import { type RunRecord, RunRecorder, type RunStep } from '../sim/run-record.ts';
import { printFact, printMessage } from '../sim/trace.ts';
import { type GlobalState, stopped } from './model/global-state.ts';
import { without } from './model/sorted-lists.ts';
import type { System } from './model/system.ts';
import type { Trail } from './model/trail.ts';

type Origin = Pick<RunStep, 'from' | 'cause'>;

/** A transition becomes one step for each input, each crashed process and each output. */
export function recordTrail(system: System, start: GlobalState, { transitions }: Trail): RunRecord {
  const recorder = new RunRecorder(system.engine.deployment);
  const origins = new Map<number, Origin>();
  const duplicated = new Set<number>();
  const labelOf = (process: number): string => system.place(process).label;
  const originAt = (from: string): Origin => {
    const cause = recorder.latestOf(from);
    return { from, ...(cause !== undefined && { cause }) };
  };
  const saveStates = ({ nodes }: GlobalState): void => {
    for (const [process, local] of nodes.entries()) {
      recorder.setState(labelOf(process), system.localState(local));
    }
  };
  saveStates(start);
  let before = start;
  for (const { move, next } of transitions) {
    if (move.kind === 'lose') {
      recorder.add({ ...inputStep(system, move.input), ...origins.get(move.input), kind: 'lost' });
      before = next;
      continue;
    }
    for (const input of move.kind === 'take' ? move.inputs : []) {
      const mark = duplicated.has(input) ? { isDuplicate: true as const } : {};
      duplicated.delete(input);
      recorder.add({ ...inputStep(system, input), ...origins.get(input), ...mark });
    }
    if (move.kind === 'take') duplicated.add(move.duplicated);
    const crashed = (move.kind === 'take' ? move.crash : move.target)?.processes ?? [];
    const origin = move.kind === 'take' ? originAt(labelOf(move.process)) : {};
    for (const step of crashed.flatMap((each) => crashSteps(system, each, before, next))) {
      recorder.add(step);
    }
    for (const input of newMessages(before, next)) origins.set(input, origin);
    for (const output of newOutputs(before, next)) {
      const { channel: name, client, fact } = system.clients.output(output);
      const text = system.clients.printFact(name, fact);
      recorder.add({ kind: 'receive', node: `client:${client}`, name, fact: text, ...origin });
    }
    saveStates(next);
    before = next;
  }
  for (const input of [...before.flight, ...before.queued]) {
    recorder.add({ ...inputStep(system, input), ...origins.get(input), kind: 'send' });
  }
  return recorder.finish();
}

/** A crash in the middle of a step and the restart after it are two transitions. */
function crashSteps(
  system: System,
  process: number,
  before: GlobalState,
  after: GlobalState,
): readonly RunStep[] {
  const isUp = ({ nodes }: GlobalState): boolean => !system.isCrashing(nodes[process] ?? stopped);
  const place = { node: system.place(process).label, name: '' };
  return [
    ...(isUp(before) ? [{ kind: 'crash', ...place } as const] : []),
    ...(isUp(after) ? [{ kind: 'restart', ...place } as const] : []),
  ];
}

function inputStep(system: System, input: number): RunStep {
  const info = system.input(input);
  const node = system.place(info.process).label;
  if (info.kind === 'timer') return { kind: 'timer', node, name: info.timer };
  if (info.kind === 'expiry') {
    const { sites } = system.engine.deployment.processes[info.process]?.code ?? {};
    const name = sites?.[info.site]?.relation ?? '';
    return { kind: 'expiry', node, name, fact: printFact(name, info.fact, []) };
  }
  const { name } = info.channel;
  const fact = printMessage(system.engine.program, name, info.fact);
  return { kind: 'receive', node, name, fact, from: info.sender };
}

/** Returns the messages that are in flight after a step and were not before it. */
export function newMessages(before: GlobalState, after: GlobalState): readonly number[] {
  return without([...after.flight, ...after.queued], [...before.flight, ...before.queued]);
}

/** Returns the outputs to clients that a step has sent. */
export function newOutputs(before: GlobalState, after: GlobalState): readonly number[] {
  return without(after.emitted, before.emitted);
}
