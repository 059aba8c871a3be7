/**
 * Differential testing of the evaluator of deployed nodes.
 *
 * The simulator runs full ticks, because invariants read every tick. Beside each process, a twin
 * gives the same inputs to that evaluator. It divides a batch in its own way, so the twin repeats
 * its steps with full ticks, and compares the effects. Nothing that a twin sends is delivered.
 */

import { at } from '../../base/assert.ts';
import { CompiledEvaluator, type TickOutcome } from '../exec/evaluator.ts';
import { type ArmedTimer, Machine } from '../exec/machine.ts';
import type { NodeCode } from '../exec/node-code.ts';
import type { NodeInput } from '../exec/node-state.ts';
import { type Fact, printValue } from '../exec/value.ts';
import type { Deployment, Process } from './deployment.ts';

/** The most messages to itself that a twin takes after a batch. */
const ownMax = 8;

export class EvaluatorMonitor {
  /** The number of inputs whose effects were compared. */
  compared = 0;
  readonly #deployed: Deployment;
  readonly #twins = new Map<Process, Twin>();

  /** `deployed` has the code that real nodes run. */
  constructor(deployed: Deployment) {
    this.#deployed = deployed;
  }

  /** Must be called before the first tick of a process, and before that of each restart. */
  boot(process: Process, machine: Machine): void {
    this.#twins.set(process, new Twin(at(this.#deployed.processes, process.index).code, machine));
  }

  /** Returns what the evaluator does wrong with these inputs, or null. */
  afterBatch(process: Process, inputs: readonly NodeInput[]): string | null {
    const twin = this.#twins.get(process);
    if (twin === undefined || twin.hasEnded) return null;
    let problem: string | null;
    try {
      problem = twin.compare(inputs);
    } catch (thrown) {
      problem = `throws ${thrown}`;
    }
    if (!twin.hasEnded) this.compared += inputs.length;
    if (problem === null) return null;
    this.#twins.delete(process);
    return `At ${process.name}, the evaluator of deployed nodes ${problem}. This is a bug in compart`;
  }
}

class Twin {
  /** True after a fault from which only a deployed node recovers, in its own way. */
  hasEnded = false;
  readonly #evaluator: CompiledEvaluator;
  readonly #reference: Machine;
  /** The facts on disk, as the changes of each side have left them. */
  readonly #disks: Readonly<Record<'actual' | 'expected', Set<string>>>;

  constructor(code: NodeCode, booting: Machine) {
    const state = booting.save();
    const recovered = state.phase === 'fresh' ? null : booting.durableFacts();
    this.#evaluator = new CompiledEvaluator(code, booting.me, recovered);
    // Otherwise a short run would never reach the specialized code.
    if (recovered === null) this.#evaluator.resume(state);
    this.#reference = new Machine(booting.code, booting.me);
    this.#reference.load(state);
    const rows = (recovered ?? []).flatMap((facts, table) => this.#rows(table, facts));
    this.#disks = { actual: new Set(rows), expected: new Set(rows) };
  }

  compare(given: readonly NodeInput[]): string | null {
    const evaluator = this.#evaluator;
    const isArmed = ({ site, fact }: ArmedTimer): boolean => this.#reference.isArmed(site, fact);
    const inputs = given.filter((each) => each.kind !== 'expiry' || isArmed(each));
    const steps: (readonly NodeInput[])[] = inputs.length === 0 ? [[]] : [];
    const { ticks, fault, own } = evaluator.evaluate(inputs, ownMax, steps);
    const full = this.#runFullTicks(steps);
    this.hasEnded = full === null || fault?.kind === 'tick-diverges';
    if (full === null || this.hasEnded) return null;
    if (fault !== null) return `fails where full ticks do not: ${fault.message}`;

    const actual = this.#effectsOf(ticks, this.#disks.actual);
    const expected = this.#effectsOf(full.ticks, this.#disks.expected);
    // Each input and each message must be taken, left for later or sent, exactly once.
    const queued = [...steps.flat(), ...(own?.left ?? [])];
    const armed = evaluator.newlyArmed().filter(({ site, fact }) => evaluator.isArmed(site, fact));
    const difference = firstDifference(
      this.#describe(actual, queued, armed),
      this.#describe(expected, inputs, full.armed.filter(isArmed)),
    );
    if (difference !== null) return `differs from full ticks: ${difference}`;
    const late = [...actual.writes].find(([row, sent]) => sent > (expected.writes.get(row) ?? 0));
    return late === undefined ? null : `sends a message before ${late[0]} is flushed`;
  }

  /** Returns null if a step fails, is rejected or does not settle. */
  #runFullTicks(steps: readonly (readonly NodeInput[])[]) {
    const machine = this.#reference;
    const ticks: TickOutcome[] = [];
    const armed: ArmedTimer[] = [];
    for (const step of steps) {
      for (let count = 0; count === 0 || !machine.settled; count++) {
        if (count >= this.#evaluator.code.limits.settleTicksMax) return null;
        const result = machine.tick(count === 0 ? step : []);
        if (result.kind === 'fault' || result.rejection !== null) return null;
        ticks.push({ outbox: result.outbox, changes: machine.diskChanges() });
        armed.push(...machine.newlyArmed());
      }
    }
    return { ticks, armed };
  }

  /** Also applies the changes to `disk`. */
  #effectsOf(ticks: readonly TickOutcome[], disk: Set<string>): Effects {
    const sent: string[] = [];
    const writes = new Map<string, number>();
    for (const { outbox, changes } of ticks) {
      for (const each of outbox) sent.push(messageText(each, each.destination));
      for (const [table, { added, removed }] of (changes ?? []).entries()) {
        const kept = new Set(this.#rows(table, added));
        for (const row of [...this.#rows(table, removed), ...kept]) {
          if (disk.has(row) === kept.has(row)) continue;
          if (!disk.delete(row)) disk.add(row);
          if (!writes.delete(row)) writes.set(row, sent.length);
        }
      }
    }
    return { sent, writes };
  }

  #describe({ sent, writes }: Effects, inputs: readonly NodeInput[], armed: readonly ArmedTimer[]) {
    const { me, code } = this.#reference;
    const timeout = ({ site, fact }: ArmedTimer): string =>
      `the timeout of ${at(code.sites, site).relation}${printValue(fact)}`;
    return [
      ...sent,
      ...inputs.map((each) => (each.kind === 'message' ? messageText(each, me) : 'a timer')),
      ...Array.from(writes.keys(), (row) => `the change of ${row} on disk`),
      ...new Set(armed.map(timeout)),
    ];
  }

  #rows(table: number, facts: readonly Fact[]): readonly string[] {
    const { names, durable } = this.#reference.code;
    return facts.map((fact) => names[at(durable, table).slot] + printValue(fact));
  }
}

interface Effects {
  readonly sent: readonly string[];
  /** The facts that end up written or erased, each with the number of messages that precede that. */
  readonly writes: ReadonlyMap<string, number>;
}

function messageText({ channel, fact }: { channel: string; fact: Fact }, to: number): string {
  return `the message ${channel}@${to}${printValue(fact)}`;
}

/** Compares two multisets. */
function firstDifference(actual: readonly string[], expected: readonly string[]): string | null {
  const surplus = new Map<string, number>();
  for (const each of expected) surplus.set(each, (surplus.get(each) ?? 0) - 1);
  for (const each of actual) surplus.set(each, (surplus.get(each) ?? 0) + 1);
  const found = [...surplus].find(([, count]) => count !== 0);
  return found === undefined ? null : `it ${found[1] > 0 ? 'adds' : 'omits'} ${found[0]}`;
}
