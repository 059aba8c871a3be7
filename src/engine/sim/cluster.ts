/**
 * The state machines of all processes of a deployment. A cluster has no clock or network: its
 * callers decide which inputs, crashes and restarts each process sees.
 */
import { defined } from '../../base/assert.ts';
import type { Channel } from '../../language/ir/program.ts';
import type { RuntimeFault } from '../exec/fault.ts';
import { type ArmedTimer, Machine } from '../exec/machine.ts';
import { restart } from '../exec/node.ts';
import type { NodeInput, NodeState, Outgoing, TickStats } from '../exec/node-state.ts';
import { SettlingWatch } from '../exec/settling.ts';
import { compareFacts, type Fact, keyOfFact } from '../exec/value.ts';
import type { Address, Deployment, Process } from './deployment.ts';

export interface SentMessage {
  readonly channel: Channel;
  /** The member id that the message is addressed to. `address` is the resolved receiver. */
  readonly destination: number;
  readonly address: Exclude<Address, { readonly kind: 'nowhere' }>;
  readonly fact: Fact;
  /** Id of the send clause. */
  readonly clause: string;
}

/** The output of one tick. `stats` is null unless the code was compiled for measurement. */
export interface TickOutput {
  readonly sent: readonly SentMessage[];
  readonly stats: TickStats | null;
  /** The first few faults that the tick skipped. */
  readonly skipped: readonly RuntimeFault[];
  /** The fault for which the host rejected the tick's command, or null. */
  readonly rejected: RuntimeFault | null;
}

/** The result of feeding a batch of inputs to a process and ticking it until it settles. */
export interface Reaction {
  readonly ticks: number;
  /** Per-fact timers that were armed during the reaction and still are, in canonical order. */
  readonly armed: readonly ArmedTimer[];
  /** The runtime fault that ended the reaction, if any. */
  readonly fault: RuntimeFault | null;
}

export class Cluster {
  readonly deployment: Deployment;
  /** Machines by process index. They are created lazily, because large roles are slow to set up. */
  readonly #machines: Machine[] = [];
  /** The current incarnation of each fault domain. */
  readonly #incarnations: number[];

  constructor(deployment: Deployment) {
    this.deployment = deployment;
    this.#incarnations = deployment.domains.map(() => 0);
  }

  process(index: number): Process {
    return defined(this.deployment.processes[index], 'a process of the deployment');
  }

  machine(index: number): Machine {
    const cached = this.#machines[index];
    if (cached !== undefined) return cached;
    const { code, member } = this.process(index);
    const machine = new Machine(code, member);
    this.#machines[index] = machine;
    return machine;
  }

  incarnation(domain: number): number {
    return defined(this.#incarnations[domain], 'a domain of the deployment');
  }

  /**
   * Feeds `inputs` to a process and ticks it until it settles or has run `ticksMax` ticks. `onTick`
   * is called after each tick, while the machine is still in the state that the tick produced.
   */
  react(
    index: number,
    inputs: readonly NodeInput[],
    options: { readonly ticksMax: number | null; readonly onTick: (tick: TickOutput) => void },
  ): Reaction {
    const process = this.process(index);
    const machine = this.machine(index);
    const watch = new SettlingWatch(machine);
    const armed: ArmedTimer[] = [];
    const reaction = (ticks: number, fault: RuntimeFault | null): Reaction => ({
      ticks,
      armed: stillArmed(machine, armed),
      fault: fault === null ? null : { ...fault, node: process.name },
    });
    let inbox = inputs;
    for (let tick = 0; tick !== options.ticksMax; tick++) {
      const result = machine.tick(inbox);
      if (result.kind === 'fault') return reaction(tick, result.fault);
      inbox = [];
      armed.push(...machine.newlyArmed());
      const skipped = [...result.skipped];
      const sent = this.#resolveAddresses(result.outbox, process, skipped);
      const { stats, rejection } = result;
      const rejected = rejection?.fault ?? null;
      options.onTick({ sent: Array.isArray(sent) ? sent : [], stats, skipped, rejected });
      if (!Array.isArray(sent)) return reaction(tick + 1, sent);
      if (machine.settled) return reaction(tick + 1, null);
      const fault = watch.faultAfter(tick + 1);
      if (fault !== null) return reaction(tick + 1, fault);
    }
    return reaction(options.ticksMax ?? 0, null);
  }

  /** Loads the state that the process recovers after crashing in state `at`. */
  restartProcess(index: number, at: NodeState, lastFlush: 'kept' | 'lost'): void {
    const { code } = this.process(index);
    this.machine(index).load(restart(code, at, { lastFlush }));
  }

  /**
   * Starts a new incarnation of a member. Messages in flight between its processes become stale
   * (docs/explanations/arguments.md#real-crashes).
   */
  newIncarnation(domain: number): void {
    this.#incarnations[domain] = this.incarnation(domain) + 1;
  }

  /** Returns the messages, or the fault that ends the run. Adds other faults to `skipped`. */
  #resolveAddresses(
    outbox: readonly Outgoing[],
    { group, code }: Process,
    skipped: RuntimeFault[],
  ): SentMessage[] | RuntimeFault {
    const sent: SentMessage[] = [];
    for (const { channel, destination, fact, clause } of outbox) {
      const address = this.deployment.resolve(channel, destination, fact, group);
      if (address.kind === 'nowhere') {
        const fault = { ...address.fault, clause };
        if (fault.kind === 'message-too-large' || code.limits.onFault === 'stop') return fault;
        skipped.push(fault);
        continue;
      }
      const declared = defined(
        this.deployment.channels.get(channel)?.channel,
        'every sent channel is declared',
      );
      sent.push({ channel: declared, destination, address, fact, clause });
    }
    return sent;
  }
}

function stillArmed(machine: Machine, armed: readonly ArmedTimer[]): readonly ArmedTimer[] {
  if (armed.length === 0) return armed;
  const unique = new Map(armed.map((timer) => [`${timer.site} ${keyOfFact(timer.fact)}`, timer]));
  return [...unique.values()]
    .filter(({ site, fact }) => machine.isArmed(site, fact))
    .sort((a, b) => a.site - b.site || compareFacts(a.fact, b.fact));
}
