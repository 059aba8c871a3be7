/** Decides which nodes share a host, and starts those hosts (ADR 67). */

import { join } from 'node:path';
import { wireTopology } from '../../../engine/exec/topology.ts';
import type { Program } from '../../../language/ir/program.ts';
import { Host } from './child.ts';
import type { DeploymentOptions } from './deployment-options.ts';

/** The number of each node's host, by node index. It is empty if no host is shared. */
export type Colocation = readonly number[];

/**
 * Follows the hosts of a plan. Without those, host N gets member N of every role, so its loss costs
 * each role one member at most.
 */
export function colocate(program: Program): Colocation {
  const { hosts } = program;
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

  /** Returns the option `hostOf` of a group. The hosts of an `owner` are apart from all others. */
  place(colocation: Colocation, owner: string | null = null): DeploymentOptions['hostOf'] {
    return ({ index }) => {
      const host = colocation[index];
      if (host === undefined) return null;
      return owner === null
        ? this.#named(`host-${host}`, sharedHostFlags)
        : this.#named(`${owner}-host-${host}`, []);
    };
  }

  #named(name: string, ownFlags: readonly string[]): Host {
    const logFile = join(this.#options.folder, 'logs', `${name}.log`);
    const { entry, execArgv } = this.#options;
    const flags = [...ownFlags, ...(execArgv ?? process.execArgv)];
    const host = this.#hosts.get(name) ?? new Host({ entry, logFile, execArgv: flags });
    this.#hosts.set(name, host);
    return host;
  }
}
