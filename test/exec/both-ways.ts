/** Inputs by the short way and by whole ticks, side by side. */
import { expect } from 'vitest';
import { Machine } from '../../src/exec/machine.ts';
import type { NodeCode } from '../../src/exec/node-code.ts';
import type { DiskChange, NodeInput, Outgoing } from '../../src/exec/node-state.ts';
import { keyOfFact } from '../../src/exec/value.ts';
import { stateKey } from './state-key.ts';

const settleTicksMax = 30;

/** By tick that sent anything, what it sent. */
type Sent = readonly (readonly string[])[];

function textsOf(outbox: readonly Outgoing[]): readonly string[] {
  return outbox.map((m) => `${m.channel}@${m.destination} ${keyOfFact(m.fact)}`).sort();
}

/** Ticks until the machine is settled; null if one fails, or if it never is. */
function settle(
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

/** What a log says that is on disk, as recovery reads it: what was removed goes first. */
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

/** A machine that takes as many inputs at once as have a short way, and all that it sent; the inputs can be taken. */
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
    const taken = machine.react(inputs, at);
    if (taken > 0) {
      log.add(machine.diskChangesBefore());
      sent.push([textsOf(machine.sentBefore), machine.settled ? textsOf(machine.sent) : []]);
    }
    if (taken === 0 || !machine.settled) {
      sent.push(settled(taken === 0 ? inputs.slice(at, at + 1) : []));
    }
    at += Math.max(taken, 1);
  }
  return { machine, sent: sent.flatMap((ticks) => ticks ?? []).flat(), log };
}

/** Both ways, input by input, then in runs; how many inputs had a short one. */
export function compare(code: NodeCode, member: number, inputs: readonly NodeInput[]): number {
  const [short, long] = [new Machine(code, member), new Machine(code, member)];
  let taken = 0;
  const first = settle(long, []);
  if (settle(short, []) === null || first === null) return taken;
  const all = first.flat();
  for (const input of inputs) {
    const expected = settle(long, [input]);
    if (expected === null) return taken;
    let sent: Sent | null;
    if (short.react([input], 0) === 1) {
      taken += 1;
      const before = textsOf(short.sentBefore);
      const rest = short.settled ? [textsOf(short.sent)] : settle(short, []);
      sent = [before, ...(rest ?? [])].filter((texts) => texts.length > 0);
    } else sent = settle(short, [input]);
    expect([input, sent]).toEqual([input, expected]);
    expect([input, stateKey(short.save())]).toEqual([input, stateKey(long.save())]);
    all.push(...expected.flat());
  }
  const { machine, sent, log } = inRuns(code, member, inputs);
  expect([...sent].sort()).toEqual(all.sort());
  const state = machine.save();
  expect(stateKey(state)).toBe(stateKey(long.save()));
  const disk = state.disk.map((facts) => facts.values().map(keyOfFact).sort());
  expect(log.disk.map((facts) => [...facts].sort())).toEqual(disk);
  return taken;
}
