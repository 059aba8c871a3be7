/** Puts the nodes of a program that has no plan on as few hosts as its fault budget allows (ADR 67). */

import { join } from 'node:path';
import { wireTopology } from '../../../engine/exec/topology.ts';
import type { Program } from '../../../language/ir/program.ts';
import { Host } from './child.ts';
import type { DeploymentOptions } from './deployment-options.ts';

/** The number of each node's host, by node index. A node with null has a process to itself. */
export type Colocation = readonly (number | null)[];

/**
 * Follows the hosts of a plan. Without those, host N gets member N of every role, so its loss costs
 * each role one member at most.
 */
export function colocate(program: Program, hosts: Program['hosts'] = program.hosts): Colocation {
  return wireTopology(program, {}).nodes.map(
    ({ name, member }) => hosts?.findIndex((nodes) => nodes.includes(name)) ?? member,
  );
}

/** A small service is mostly idle, so its young generation may shrink. The size is in MiB. */
const sharedHostFlags = ['--min-semi-space-size=2'];

/** The hosts of one deployment, which its groups share. Each logs to `logs/NAME.log`. */
export class HostPool {
  readonly #options: Pick<DeploymentOptions, 'folder' | 'entry' | 'execArgv'>;
  readonly #hosts = new Map<string, Host>();

  constructor(options: Pick<DeploymentOptions, 'folder' | 'entry' | 'execArgv'>) {
    this.#options = options;
  }

  /**
   * Returns the option `hostOf` of a group. `shift` rotates its members over the hosts, because every
   * log tends to elect the same member. Groups with different values of `prefix` share no host.
   */
  place(
    colocation: Colocation,
    shift: number = 0,
    prefix: string = '',
  ): DeploymentOptions['hostOf'] {
    const count = 1 + Math.max(...colocation.map((host) => host ?? 0));
    return ({ index }) => {
      const host = colocation[index] ?? null;
      return host === null ? null : this.#named(`${prefix}host-${(host + shift) % count}`);
    };
  }

  #named(name: string): Host {
    const logFile = join(this.#options.folder, 'logs', `${name}.log`);
    const { entry, execArgv } = this.#options;
    const flags = [...sharedHostFlags, ...(execArgv ?? process.execArgv)];
    const host = this.#hosts.get(name) ?? new Host({ entry, logFile, execArgv: flags });
    this.#hosts.set(name, host);
    return host;
  }
}
