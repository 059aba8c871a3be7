/**
 * Adapts a deployed program to the model checker: process metadata, a pure tick function, and
 * message routing.
 */
import { defined } from '../../../base/assert.ts';
import type { Channel, Program } from '../../../language/ir/program.ts';
import type { RuntimeFault } from '../../exec/fault.ts';
import type { ExternalFunctions } from '../../exec/functions.ts';
import { initialState, restart, step } from '../../exec/node.ts';
import type { NodeInput, NodeState, Outgoing, StepResult } from '../../exec/node-state.ts';
import { restartsAlone } from '../../exec/restarts-alone.ts';
import { memberCount } from '../../exec/topology.ts';
import {
  type Deployment,
  defaultDeployOptions,
  deploy,
  type Process,
} from '../../sim/deployment.ts';
import { eagerChannels } from '../reduction/eager-channels.ts';
import { StateStore } from './state-store.ts';

/** The static description of one process. */
export interface Place {
  readonly role: string;
  /**
   * The name of the process's logical member, such as `leader 0`, or `acceptor.1 2` in group 1. It
   * is the same in a program and in its plans.
   */
  readonly origin: string;
  /** The index of the logical member. All processes of a member share it. */
  readonly group: number;
  /** The value of `me`. `part` is as in `TopologyNode`. */
  readonly member: number;
  readonly part: number;
  /** The display name, such as `leader`, `participant:1` or `collector:0/1`. */
  readonly label: string;
  readonly timers: readonly string[];
  /** True if every batch is a single input. */
  readonly sequential: boolean;
  /** The inbound channels whose messages can be delivered eagerly (eager-channels.ts). */
  readonly eager: ReadonlySet<string>;
  /**
   * True if all state that outlives a tick is on disk, so that the process can restart without the
   * rest of its member.
   */
  readonly durable: boolean;
}

/** Returns the base role in an origin. */
export function roleOfOrigin(origin: string): string {
  return origin.replace(/[. ].*/, '');
}

export type RouteTarget =
  | { readonly kind: 'process'; readonly process: number; readonly channel: Channel }
  | { readonly kind: 'client'; readonly channel: Channel }
  | { readonly kind: 'fault'; readonly fault: RuntimeFault };

/** A fact addressed to a logical member. */
export type Addressed = Pick<Outgoing, 'channel' | 'destination' | 'fact'>;

export interface Engine {
  readonly program: Program;
  readonly deployment: Deployment;
  readonly functions: ExternalFunctions;
  readonly places: readonly Place[];
  readonly initial: (process: number) => NodeState;
  readonly step: (process: number, state: NodeState, inbox: readonly NodeInput[]) => StepResult;
  readonly restart: (process: number, state: NodeState, flush: 'kept' | 'lost') => NodeState;
  readonly states: StateStore;
  /** `sender` is the sending process, which clients omit. */
  readonly route: (message: Addressed, sender?: number) => RouteTarget;
  /** Returns the number of members of the role that receives the channel. */
  readonly receivers: (channel: string) => number;
}

export interface EngineOptions {
  readonly functions: ExternalFunctions;
  readonly clients: number;
}

export function makeEngine(program: Program, options: EngineOptions): Engine {
  const deployment = deploy(program, { ...defaultDeployOptions, ...options });
  const { processes, domains, channels } = deployment;
  const at = (index: number): Process => defined(processes[index], 'a process of the program');
  const roles = new Map(program.roles.map((role) => [role.name, role]));
  const isGroup = (role: string): boolean => program.groups?.includes(role) === true;
  const places = processes.map((process): Place => {
    const role = defined(roles.get(process.role), 'every process has a role');
    const domain = defined(domains[process.domain], 'a process is in a domain');
    return {
      role: role.name,
      // No member of a deployment has the origin of a group, so no crash is mapped to it.
      origin: isGroup(domain.role) ? `${domain.role} group` : domain.name.replace(':', ' '),
      group: process.domain,
      member: process.member,
      part: process.part,
      label: process.name,
      timers: role.timers.map((timer) => timer.name),
      sequential: process.code.isSequential,
      eager: eagerChannels(program, role),
      durable: restartsAlone(program, process.code),
    };
  });
  return {
    program,
    deployment,
    functions: options.functions,
    places,
    initial: (process) => initialState(at(process).code, at(process).member),
    step: (process, state, inbox) => step(at(process).code, state, inbox),
    restart: (process, state, flush) => restart(at(process).code, state, { lastFlush: flush }),
    states: new StateStore(),
    receivers: (name) =>
      memberCount(program, channels.get(name)?.channel.to ?? '', options.clients),
    route: ({ channel: name, destination, fact }, sender) => {
      const channel = defined(channels.get(name)?.channel, 'a message names a channel');
      const group = sender === undefined ? 0 : at(sender).group;
      const address = deployment.resolve(name, isGroup(channel.to) ? 0 : destination, fact, group);
      switch (address.kind) {
        case 'process':
          return { kind: 'process', process: address.process, channel };
        case 'client':
          return { kind: 'client', channel };
        case 'nowhere':
          return { kind: 'fault', fault: address.fault };
      }
    },
  };
}
