/** Accumulates the messages, derived facts and flushes of each process for a load profile. */
import { at, defined } from '../../../base/assert.ts';
import { groupBy, sum } from '../../../base/collections.ts';
import { sortedBy } from '../../../base/order.ts';
import { type KeySketch, keySketch } from '../../../language/plan/key-sketch.ts';
import type {
  KeyDistribution,
  LoadProfile,
  RoleLoad,
  Traffic,
} from '../../../language/plan/load-profile.ts';
import type { TickStats } from '../../exec/node-state.ts';
import { type Fact, keyOfValue, sizeOfFact } from '../../exec/value.ts';
import type { Deployment, Process } from '../deployment.ts';

interface TrafficTotal {
  messages: number;
  bytes: number;
}

interface ProcessTotals {
  readonly received: Map<string, TrafficTotal>;
  readonly sent: Map<string, TrafficTotal>;
  /** Derived facts per clause, in the role's clause order. */
  readonly derived: number[];
  syncs: number;
}

export class LoadCounter {
  readonly #deployment: Deployment;
  readonly #totals: readonly ProcessTotals[];
  readonly #sizesOf: (process: Process) => readonly number[];
  readonly #initialSizes: readonly (readonly number[])[];
  readonly #keys = new Map<string, KeySketch>();

  /** `sizesOf` returns the number of facts that a process now keeps in each of its relations. */
  constructor(deployment: Deployment, sizesOf: (process: Process) => readonly number[]) {
    this.#deployment = deployment;
    this.#sizesOf = sizesOf;
    this.#initialSizes = deployment.processes.map(sizesOf);
    this.#totals = deployment.processes.map(({ code }) => ({
      received: new Map(),
      sent: new Map(),
      derived: code.clauseIds.map(() => 0),
      syncs: 0,
    }));
  }

  recordReceive(process: number, channel: string, fact: Fact): void {
    addTo(this.#totalsOf(process).received, channel, { messages: 1, bytes: sizeOfFact(fact) });
  }

  recordSend(process: number, channel: string, clause: string, fact: Fact): void {
    const flow = { messages: 1, bytes: sizeOfFact(fact) };
    addTo(this.#totalsOf(process).sent, clause, flow);
    this.recordKeys(channel, fact);
  }

  /** Records a message's column values for the key distributions of its channel. */
  recordKeys(channel: string, fact: Fact): void {
    const sketch = this.#keys.get(channel) ?? keySketch();
    this.#keys.set(channel, sketch);
    sketch.add(fact.map(keyOfValue));
  }

  recordTicks(process: Process, ticks: readonly { readonly stats: TickStats | null }[]): void {
    const sums = this.#totalsOf(process.index);
    for (const { stats } of ticks) {
      if (stats === null) continue;
      if (stats.flushed) sums.syncs += 1;
      stats.derived.forEach((count, place) => {
        if (count > 0) sums.derived[place] = (sums.derived[place] ?? 0) + count;
      });
    }
  }

  /** Returns the load per command of each role's members, with the roles in program order. */
  members(commands: number): Pick<LoadProfile, 'roles' | 'otherMembers'> {
    const byRole = groupBy(this.processes(commands), (load) => load.role);
    const ranked = [...byRole.values()].map((loads) => sortedBy(loads, (load) => -workOf(load)));
    return {
      roles: ranked.map((loads) => at(loads, 0)),
      otherMembers: new Map(ranked.map((loads) => [at(loads, 0).role, loads.slice(1)])),
    };
  }

  /** Returns the load per command of every process. */
  processes(commands: number): readonly RoleLoad[] {
    return this.#deployment.processes.map((process) => {
      const { index, name, role, code } = process;
      const { received, sent, derived, syncs } = this.#totalsOf(index);
      const sends = new Set(code.sends);
      const rates: [clause: string, facts: number][] = [];
      for (const [place, clause] of code.clauseIds.entries()) {
        const count = derived[place] ?? 0;
        if (count > 0 && !sends.has(clause)) rates.push([clause, count / commands]);
      }
      const initialSizes = at(this.#initialSizes, index);
      const grown: [relation: string, facts: number][] = [];
      for (const [slot, size] of this.#sizesOf(process).entries()) {
        const growth = size - at(initialSizes, slot);
        if (growth > 0) grown.push([at(code.names, slot), growth / commands]);
      }
      return {
        role,
        process: name,
        received: trafficPerCommand(received, commands),
        sent: trafficPerCommand(sent, commands),
        derived: Object.fromEntries(sortedBy(rates, ([clause]) => clause)),
        ...(grown.length === 0 ? {} : { grown: Object.fromEntries(grown) }),
        syncs: syncs / commands,
      };
    });
  }

  keys(): Readonly<Record<string, readonly KeyDistribution[]>> {
    const sketches = sortedBy(this.#keys, ([channel]) => channel);
    return Object.fromEntries(
      sketches.map(([channel, sketch]) => [channel, sketch.distributions()]),
    );
  }

  #totalsOf(process: number): ProcessTotals {
    return defined(this.#totals[process], 'a process of the deployment');
  }
}

/** A rough measure of work, messages plus derived facts. A cost model may rank members otherwise. */
function workOf(load: RoleLoad): number {
  const flows = [...Object.values(load.received), ...Object.values(load.sent)];
  const derived = sum(Object.values(load.derived));
  return flows.reduce((sum, { messages }) => sum + messages, derived);
}

function addTo(sums: Map<string, TrafficTotal>, name: string, { messages, bytes }: Traffic): void {
  const sum = sums.get(name) ?? { messages: 0, bytes: 0 };
  sums.set(name, sum);
  sum.messages += messages;
  sum.bytes += bytes;
}

function trafficPerCommand(
  sums: ReadonlyMap<string, Traffic>,
  commands: number,
): Readonly<Record<string, Traffic>> {
  return Object.fromEntries(
    sortedBy(sums, ([name]) => name).map(([name, { messages, bytes }]) => [
      name,
      { messages: messages / commands, bytes: bytes / commands },
    ]),
  );
}
