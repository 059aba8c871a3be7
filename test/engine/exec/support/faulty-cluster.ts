/**
 * Runs all processes of a program in memory, with fault injection. Messages are reordered, and on
 * lossy channels also lost and duplicated. Processes crash and restart from their disks.
 */
import { defined } from '../../../../src/base/assert.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import type { BatchEvaluator, EvaluatorFactory } from '../../../../src/engine/exec/evaluator.ts';
import type { NodeInput, Outgoing } from '../../../../src/engine/exec/node-state.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { Clients } from '../../../../src/engine/sim/clients.ts';
import {
  type Deployment,
  defaultDeployOptions,
  deploy,
} from '../../../../src/engine/sim/deployment.ts';
import type { History } from '../../../../src/engine/sim/history.ts';
import type { Program } from '../../../../src/language/ir/program.ts';

interface InFlight {
  readonly to: { readonly kind: 'process' | 'client'; readonly index: number };
  readonly channel: string;
  readonly fact: Fact;
  readonly isReliable: boolean;
}

export interface Workload {
  readonly clients: number;
  readonly commands: number;
  /** The number of steps after which the run stops. */
  readonly steps: number;
}

/** Inverse probabilities: loss and duplication per delivery, crashes and retries per step. */
const lossOdds = 20;
const duplicationOdds = 20;
const crashOdds = 700;
const retryOdds = 600;

export class FaultyCluster {
  readonly #program: Program;
  readonly #make: EvaluatorFactory;
  readonly #prng: Prng;
  #clients: Clients;
  #deployment: Deployment;
  #machines: BatchEvaluator[] = [];
  #inFlight: InFlight[] = [];
  #now = 0;

  constructor(program: Program, make: EvaluatorFactory, prng: Prng) {
    this.#program = program;
    this.#make = make;
    this.#prng = prng;
    this.#deployment = deploy(program, defaultDeployOptions);
    this.#clients = new Clients(program, { clients: 0, commands: 0 }, prng.split());
  }

  get history(): History {
    return this.#clients.history;
  }

  run({ clients, commands, steps }: Workload): void {
    this.#clients = new Clients(this.#program, { clients, commands }, this.#prng.split());
    this.#deployment = deploy(this.#program, { ...defaultDeployOptions, clients });
    const { processes } = this.#deployment;
    this.#machines = processes.map(({ code, member }) => this.#make(code, member, null));
    for (const { index } of processes) this.#react(index, []);
    for (let client = 0; client < clients; client++) this.#issue(client);
    while (this.#now < steps && !this.#clients.isDone) {
      this.#now += 1;
      for (const { index, code } of processes) {
        for (const [timer, { periodMs }] of code.timers) {
          // A step is 0.1 ms. Timers fire at random, so that processes are not synchronized.
          if (this.#prng.below(10 * periodMs) === 0) this.#react(index, [{ kind: 'timer', timer }]);
        }
        if (this.#prng.below(crashOdds * processes.length) === 0) this.#restart(index);
      }
      for (let client = 0; client < clients; client++) {
        if (this.#prng.below(retryOdds) === 0) this.#retry(client);
      }
      for (let count = 0; count < 3; count++) this.#deliver();
    }
  }

  #deliver(): void {
    if (this.#inFlight.length === 0) return;
    const at = this.#prng.below(this.#inFlight.length);
    const message = defined(this.#inFlight[at], 'a message in flight');
    const isDuplicated = !message.isReliable && this.#prng.below(duplicationOdds) === 0;
    if (!isDuplicated) this.#inFlight.splice(at, 1);
    if (!message.isReliable && this.#prng.below(lossOdds) === 0) return;
    const { to, channel, fact } = message;
    if (to.kind === 'process') this.#react(to.index, [{ kind: 'message', channel, fact }]);
    else if (this.#clients.receive(to.index, channel, fact, this.#now)) this.#issue(to.index);
  }

  /**
   * Restarts a process between two batches, when all of its writes are on disk. The other processes
   * of its member restart with it, and the messages between them are lost, as in a deployment.
   */
  #restart(index: number): void {
    const { processes } = this.#deployment;
    const { domain } = defined(processes[index], 'a process');
    const parts = processes.filter((each) => each.domain === domain);
    const isInternal = ({ to, isReliable }: InFlight): boolean =>
      isReliable && to.kind === 'process' && parts.some((each) => each.index === to.index);
    if (parts.length > 1) this.#inFlight = this.#inFlight.filter((each) => !isInternal(each));
    for (const { index: part, code, member } of parts) {
      const kept = defined(this.#machines[part], 'a process').durableFacts();
      this.#machines[part] = this.#make(code, member, kept);
    }
    for (const part of parts) this.#react(part.index, []);
  }

  #react(index: number, inputs: readonly NodeInput[]): void {
    const { ticks, fault } = defined(this.#machines[index], 'a process').evaluate(inputs);
    if (fault !== null) throw new Error(fault.message);
    const { group } = defined(this.#deployment.processes[index], 'a process');
    for (const { outbox } of ticks) for (const each of outbox) this.#send(each, group);
  }

  #send({ channel, destination, fact }: Outgoing, group = 0): void {
    const address = this.#deployment.resolve(channel, destination, fact, group);
    if (address.kind === 'nowhere') throw new Error(address.fault.message);
    const isReliable =
      this.#program.channels.find(({ name }) => name === channel)?.flags.lossy !== true;
    const { kind } = address;
    const to = { kind, index: kind === 'process' ? address.process : address.client };
    this.#inFlight.push({ to, channel, fact, isReliable });
  }

  #issue(client: number): void {
    const message = this.#clients.issue(client, this.#now);
    if (message !== null) this.#send({ ...message, clause: '' });
  }

  #retry(client: number): void {
    const open = this.#clients.history.findLast(
      (each) => each.kind === 'send' && each.client === client,
    );
    if (open?.command === null || open === undefined) return;
    const message = this.#clients.retry(client, open.command, this.#now);
    if (message !== null) this.#send({ ...message, clause: '' });
  }
}
