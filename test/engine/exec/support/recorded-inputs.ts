/**
 * Records the input batches of a role's busiest process while clients run a workload.
 *
 * All processes run in memory, and messages arrive without delay. Timers fire on a virtual clock
 * that advances at a nominal rate of commands.
 */

import { Prng } from '../../../../src/base/prng.ts';
import {
  type BatchEvaluator,
  CompiledEvaluator,
  type EvaluatorFactory,
} from '../../../../src/engine/exec/evaluator.ts';
import type { NodeInput } from '../../../../src/engine/exec/node-state.ts';
import { type ClientMessage, Clients } from '../../../../src/engine/sim/clients.ts';
import {
  type Deployment,
  defaultDeployOptions,
  deploy,
  type Process,
} from '../../../../src/engine/sim/deployment.ts';
import type { History } from '../../../../src/engine/sim/history.ts';
import type { Program } from '../../../../src/language/ir/program.ts';

export interface Recorded {
  readonly process: Process;
  readonly clients: number;
  /** The inputs of the process, one list per batch. */
  readonly batches: readonly (readonly NodeInput[])[];
  /** By batch: the number of commands answered before it. */
  readonly answered: readonly number[];
  /** The clients' history. */
  readonly history: History;
}

export interface RecordOptions {
  readonly role: string;
  readonly commands: number;
  /** The number of concurrent commands, which may share a batch. */
  readonly clients: number;
  /** Creates the code that a process runs. The default is the compiled role. */
  readonly make?: EvaluatorFactory;
}

const compiled: EvaluatorFactory = (code, me, recovered) =>
  new CompiledEvaluator(code, me, recovered);

/** The virtual time per command, which gives 10,000 commands per second. */
const commandUs = 100;
const warmUpUs = 3_000_000;

class Recorder {
  readonly deployment: Deployment;
  readonly clients: Clients;
  readonly #machines: readonly BatchEvaluator[];
  readonly #inboxes: NodeInput[][];
  readonly #due: { process: number; timer: string; periodUs: number; at: number }[] = [];
  readonly #toClients: {
    client: number;
    channel: string;
    fact: NodeInput & { kind: 'message' };
  }[] = [];
  readonly batches: NodeInput[][][];
  readonly answered: number[][];
  #now = 0;

  constructor(program: Program, options: RecordOptions, clients: Clients) {
    this.deployment = deploy(program, { ...defaultDeployOptions, clients: options.clients });
    this.clients = clients;
    const { processes } = this.deployment;
    const make = options.make ?? compiled;
    this.#machines = processes.map(({ code, member }) => make(code, member, null));
    this.#inboxes = processes.map(() => []);
    this.batches = processes.map(() => []);
    this.answered = processes.map(() => []);
    for (const { index, code } of processes) {
      for (const [timer, { periodMs }] of code.timers) {
        // Stagger the timers, so that one member wins the election.
        const at = periodMs * 1000 + index;
        this.#due.push({ process: index, timer, periodUs: periodMs * 1000, at });
      }
    }
  }

  run(clients: number): void {
    for (const { index } of this.deployment.processes) this.#runBatch(index, []);
    while (this.#now < warmUpUs) {
      this.#advanceClock(1000);
      this.#deliver();
    }
    for (let client = 0; client < clients; client++) this.#issue(client);
    while (!this.clients.isDone) {
      const before = this.clients.answered;
      this.#deliver();
      this.#answerAll();
      this.#advanceClock(Math.max(this.clients.answered - before, 1) * commandUs);
    }
  }

  #advanceClock(us: number): void {
    this.#now += us;
    for (const due of this.#due) {
      if (due.at > this.#now) continue;
      due.at = this.#now + due.periodUs;
      this.#inboxes[due.process]?.push({ kind: 'timer', timer: due.timer });
      this.#deliver();
    }
  }

  /** Runs the processes until all inboxes are empty. */
  #deliver(): void {
    for (let busy = true; busy; ) {
      busy = false;
      for (const [index, inbox] of this.#inboxes.entries()) {
        if (inbox.length === 0) continue;
        busy = true;
        this.#inboxes[index] = [];
        this.#runBatch(index, inbox);
      }
    }
  }

  #runBatch(index: number, inbox: NodeInput[]): void {
    const machine = this.#machines[index];
    if (machine === undefined) throw new Error('a process of the deployment');
    this.batches[index]?.push(inbox);
    this.answered[index]?.push(this.clients.answered);
    const { ticks, fault } = machine.evaluate(inbox);
    if (fault !== null) throw new Error(fault.message);
    for (const { channel, destination, fact } of ticks.flatMap(({ outbox }) => outbox)) {
      const address = this.deployment.resolve(channel, destination, fact);
      if (address.kind === 'nowhere') throw new Error(address.fault.message);
      const message = { kind: 'message', channel, fact } as const;
      if (address.kind === 'process') this.#inboxes[address.process]?.push(message);
      else this.#toClients.push({ client: address.client, channel, fact: message });
    }
  }

  #answerAll(): void {
    for (const { client, channel, fact } of this.#toClients.splice(0)) {
      if (this.clients.receive(client, channel, fact.fact, this.#now)) this.#issue(client);
    }
  }

  #issue(client: number): void {
    const message: ClientMessage | null = this.clients.issue(client, this.#now);
    if (message === null) return;
    const { channel, destination, fact } = message;
    const address = this.deployment.resolve(channel, destination, fact);
    if (address.kind !== 'process') throw new Error('a client must send to a process');
    this.#inboxes[address.process]?.push({ kind: 'message', channel, fact });
  }
}

/**
 * Runs the program's workload and returns the inputs of the process of `role` that received the
 * most.
 */
export function recordInputs(program: Program, options: RecordOptions): Recorded {
  const clients = new Clients(program, options, Prng.fromSeed(1));
  const recorder = new Recorder(program, options, clients);
  recorder.run(options.clients);
  const size = (index: number): number =>
    (recorder.batches[index] ?? []).reduce((sum, inputs) => sum + inputs.length, 0);
  const candidates = recorder.deployment.processes.filter(({ role }) => role === options.role);
  const busiest = candidates.reduce((a, b) => (size(b.index) > size(a.index) ? b : a));
  return {
    process: busiest,
    clients: options.clients,
    batches: recorder.batches[busiest.index] ?? [],
    answered: recorder.answered[busiest.index] ?? [],
    history: clients.history,
  };
}
