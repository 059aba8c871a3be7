/** Differential test helper: runs the same inputs on the fast path and as full ticks. */
import { expect } from 'vitest';
import { Machine } from '../../../../src/engine/exec/machine.ts';
import type { NodeCode } from '../../../../src/engine/exec/node-code.ts';
import type { DiskChange, NodeInput, Outgoing } from '../../../../src/engine/exec/node-state.ts';
import { keyOfFact } from '../../../../src/engine/exec/value.ts';
import { stateKey } from './state-key.ts';

const settleTicksMax = 30;

/** The sorted messages of each tick that sent any. */
type Sent = readonly (readonly string[])[];

function textsOf(outbox: readonly Outgoing[]): readonly string[] {
  return outbox.map((m) => `${m.channel}@${m.destination} ${keyOfFact(m.fact)}`).sort();
}

/**
 * Ticks until the machine is settled. Returns null if a tick fails or the machine never settles.
 */
export function settle(
  machine: Machine,
  inbox: readonly NodeInput[],
  onTick: () => void = () => undefined,
): Sent | null {
  const sent: (readonly string[])[] = [];
  let input = inbox;
  for (let tick = 0; tick < settleTicksMax; tick++) {
    const result = machine.tick(input);
    if (result.kind === 'fault') return null;
    onTick();
    sent.push(textsOf(result.outbox));
    if (machine.settled) return sent.filter((texts) => texts.length > 0);
    input = [];
  }
  return null;
}

/** Merges the ticks that sent the first `count` messages, as idle steps do in their outbox. */
function mergeFirstTicks(ticks: Sent, count: number): Sent {
  const [first = [], second, ...rest] = ticks;
  if (first.length >= count || second === undefined) return ticks;
  return mergeFirstTicks([[...first, ...second].sort(), ...rest], count);
}

/** Replays disk changes as recovery does, with removals before additions. */
class Replay {
  readonly disk: readonly Set<string>[];

  constructor(code: NodeCode) {
    this.disk = code.durable.map(() => new Set());
  }

  add(changes: readonly DiskChange[]): void {
    for (const [at, { added, removed }] of changes.entries()) {
      for (const fact of removed) this.disk[at]?.delete(keyOfFact(fact));
      for (const fact of added) this.disk[at]?.add(keyOfFact(fact));
    }
  }
}

/**
 * Feeds the inputs to a machine in fast-path runs of maximal length. No input may cause a fault.
 */
function inRuns(
  code: NodeCode,
  member: number,
  inputs: readonly NodeInput[],
): { readonly machine: Machine; readonly sent: readonly string[]; readonly log: Replay } {
  const machine = new Machine(code, member);
  const log = new Replay(code);
  const settled = (inbox: readonly NodeInput[]): Sent | null =>
    settle(machine, inbox, () => log.add(machine.diskChanges()));
  const sent = [settled([])];
  for (let at = 0; at < inputs.length; ) {
    const taken = machine.runFastPath(inputs, at);
    if (taken > 0) {
      log.add(machine.fastPathDiskChanges());
      sent.push([textsOf(machine.fastPathOutbox), machine.settled ? textsOf(machine.sent) : []]);
    }
    if (taken === 0 || !machine.settled) {
      sent.push(settled(taken === 0 ? inputs.slice(at, at + 1) : []));
    }
    at += Math.max(taken, 1);
  }
  return { machine, sent: sent.flatMap((ticks) => ticks ?? []).flat(), log };
}

/**
 * Checks that the fast path and full ticks agree on messages, state and disk, first input by input
 * and then in runs. Returns the number of inputs that took the fast path.
 */
export function compareFastPath(
  code: NodeCode,
  member: number,
  inputs: readonly NodeInput[],
): number {
  const [fast, full] = [new Machine(code, member), new Machine(code, member)];
  let taken = 0;
  const first = settle(full, []);
  if (settle(fast, []) === null || first === null) return taken;
  const all = first.flat();
  for (const input of inputs) {
    const expected = settle(full, [input]);
    if (expected === null) {
      // The fast path must not hide the failure.
      const isTaken = fast.runFastPath([input], 0) === 1;
      expect([input, isTaken && fast.settled ? [] : settle(fast, isTaken ? [] : [input])]).toEqual([
        input,
        null,
      ]);
      return taken;
    }
    let sent: Sent | null;
    let merged = expected;
    if (fast.runFastPath([input], 0) === 1) {
      taken += 1;
      const before = textsOf(fast.fastPathOutbox);
      const rest = fast.settled ? [textsOf(fast.sent)] : settle(fast, []);
      sent = [before, ...(rest ?? [])].filter((texts) => texts.length > 0);
      merged = mergeFirstTicks(expected, before.length);
    } else sent = settle(fast, [input]);
    expect([input, sent]).toEqual([input, merged]);
    expect([input, stateKey(fast.save())]).toEqual([input, stateKey(full.save())]);
    all.push(...expected.flat());
  }
  const { machine, sent, log } = inRuns(code, member, inputs);
  expect([...sent].sort()).toEqual(all.sort());
  const state = machine.save();
  expect(stateKey(state)).toBe(stateKey(full.save()));
  const disk = state.disk.map((facts) => facts.values().map(keyOfFact).sort());
  expect(log.disk.map((facts) => [...facts].sort())).toEqual(disk);
  return taken;
}
