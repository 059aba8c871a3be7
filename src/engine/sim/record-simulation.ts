/** Records the events of the simulator as a `RunRecord`. */

import { defined } from '../../base/assert.ts';
import type { Cluster } from './cluster.ts';
import { type RunRecord, RunRecorder, type RunStep, reachesNode } from './run-record.ts';
import { printFact, printMessage, type TraceEvent } from './trace.ts';

export class SimulationRecorder {
  readonly #cluster: Cluster;
  readonly #recorder: RunRecorder;
  /** The index of each process whose state is recorded, by name. */
  readonly #processes: ReadonlyMap<string, number>;
  readonly #senders = new Map<number, Pick<RunStep, 'from' | 'cause'>>();
  /** The messages that have not arrived yet. One of them may be what violates an invariant. */
  readonly #inFlight = new Map<number, RunStep>();

  constructor(cluster: Cluster, stepsMax: number, hasStates: boolean) {
    const { deployment } = cluster;
    const recorded = hasStates ? deployment.processes : [];
    this.#cluster = cluster;
    this.#recorder = new RunRecorder(deployment, stepsMax);
    this.#processes = new Map(recorded.map(({ name, index }) => [name, index]));
  }

  /** Must be called before the event takes effect. */
  add(event: TraceEvent): void {
    const { kind, node } = event;
    const atMs = event.at / 1000;
    if (kind === 'send') {
      const cause = this.#recorder.latestOf(node);
      this.#senders.set(event.message, { from: node, ...(cause !== undefined && { cause }) });
      this.#inFlight.set(event.message, { kind, node: event.to, ...this.#detailsOf(event), atMs });
      return;
    }
    const isDuplicate = 'message' in event && !this.#inFlight.has(event.message);
    if ('message' in event) this.#inFlight.delete(event.message);
    const details = { ...this.#detailsOf(event), ...(isDuplicate && { isDuplicate }), atMs };
    // A process changes only in its own steps, so its state now is the result of its previous one.
    if (reachesNode({ kind })) this.#saveState(node);
    const nodes = kind === 'isolate' || kind === 'heal' ? this.#processesOf(node) : [node];
    for (const each of nodes) this.#recorder.add({ kind, node: each, ...details });
  }

  finish(): RunRecord {
    for (const node of this.#processes.keys()) this.#saveState(node);
    for (const step of this.#inFlight.values()) this.#recorder.add(step);
    return this.#recorder.finish();
  }

  /** The event of a network partition lists members, and a diagram has a lifeline per process. */
  #processesOf(members: string): readonly string[] {
    const { domains, processes } = this.#cluster.deployment;
    const listed = new Set(members.split(', '));
    const isListed = (domain: number): boolean =>
      listed.has(defined(domains[domain], 'a domain').name);
    return processes.filter(({ domain }) => isListed(domain)).map(({ name }) => name);
  }

  #detailsOf(event: TraceEvent): Pick<RunStep, 'name' | 'fact' | 'from' | 'cause'> {
    if ('channel' in event) {
      const { channel: name, fact, message } = event;
      const { program } = this.#cluster.deployment;
      return { name, fact: printMessage(program, name, fact), ...this.#senders.get(message) };
    }
    if (!('name' in event)) return { name: '' };
    const { name, fact, kind } = event;
    return kind === 'timer' ? { name } : { name, fact: printFact(name, fact, []) };
  }

  #saveState(node: string): void {
    const index = this.#processes.get(node);
    if (index !== undefined) this.#recorder.setState(node, this.#cluster.machine(index).save());
  }
}
