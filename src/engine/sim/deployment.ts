/**
 * A program ready to be simulated or model checked: its topology, and the compiled code of every
 * node.
 */

import { defined } from '../../base/assert.ts';
import { runToCompletion, type TimeSliced } from '../../base/time-slice.ts';
import type { Program } from '../../language/ir/program.ts';
import { type CompileOptions, compileRole, defaultCompileOptions } from '../exec/compile.ts';
import type { RuntimeFault } from '../exec/fault.ts';
import { oversizeFault } from '../exec/message-limits.ts';
import type { NodeCode } from '../exec/node-code.ts';
import { simulatedLimits } from '../exec/node-code.ts';
import { TO_CLIENT, type Topology, type TopologyNode, topologyOf } from '../exec/topology.ts';
import type { Fact } from '../exec/value.ts';

/** A node of the topology, with the compiled code of its role. */
export interface Process extends TopologyNode {
  readonly code: NodeCode;
}

export type Address =
  | { readonly kind: 'process'; readonly process: number }
  /** A member of an external role. */
  | { readonly kind: 'client'; readonly client: number }
  | { readonly kind: 'nowhere'; readonly fault: RuntimeFault };

export interface Deployment extends Topology {
  /** In the order of `nodes`. */
  readonly processes: readonly Process[];
  /**
   * Returns the receiver of a fact sent on `channel` to member `destination` of the receiving role,
   * or the fault that keeps it from being sent. `group` is that of the sender, which clients omit.
   */
  readonly resolve: (channel: string, destination: number, fact: Fact, group?: number) => Address;
}

export interface DeployOptions extends Omit<CompileOptions, 'members'> {
  /** Members of external roles whose size the program doesn't fix. */
  readonly clients: number;
}

export const defaultDeployOptions: DeployOptions = {
  ...defaultCompileOptions,
  limits: simulatedLimits,
  clients: 2,
};

export function deploy(program: Program, options: DeployOptions): Deployment {
  return runToCompletion(deployTimeSliced(program, options));
}

/** The time-sliced form of `deploy`, which compiles one role per slice. */
export function* deployTimeSliced(
  program: Program,
  options: DeployOptions,
): TimeSliced<Deployment> {
  const topology = topologyOf(program, options);
  const codes = new Map<string, NodeCode>();
  for (const role of program.roles) {
    if (role.external) continue;
    yield;
    codes.set(role.name, compileRole(program, role, { ...options, members: topology.members }));
  }
  const processes = topology.nodes.map((node) => ({
    ...node,
    code: defined(codes.get(node.role), 'every role with nodes is compiled'),
  }));
  const resolve = (channel: string, destination: number, fact: Fact, group = 0): Address => {
    const receiver = topology.router(channel)(destination, fact, group);
    if (typeof receiver !== 'number') return { kind: 'nowhere', fault: receiver };
    const fault = oversizeFault(
      program,
      defined(topology.channels.get(channel), 'a channel'),
      fact,
    );
    if (fault !== null) return { kind: 'nowhere', fault };
    if (receiver === TO_CLIENT) return { kind: 'client', client: destination };
    return { kind: 'process', process: receiver };
  };
  return { ...topology, processes, resolve };
}
