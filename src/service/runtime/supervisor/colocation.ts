/** Puts the nodes of a program that has no plan on as few hosts as its fault budget allows (ADR 67). */

import { join } from 'node:path';
import { wireTopology } from '../../../engine/exec/topology.ts';
import { expressionsOf } from '../../../language/ir/pattern.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import { calledFunctions, isEmbedded } from '../../../language/ir/schema.ts';
import { Host } from './child.ts';
import type { DeploymentOptions } from './deployment-options.ts';

/** The number of each node's host, by node index. A node with null has a process to itself. */
export type Colocation = readonly (number | null)[];

/**
 * Host N gets member N of every role, so its loss costs each role one member at most. A role that runs
 * a user's class stays apart, because a call that runs away is stopped by killing its process.
 */
export function colocate(program: Program, hosts: Program['hosts'] = program.hosts): Colocation {
  if (hosts !== undefined)
    return wireTopology(program, {}).nodes.map(({ name }) =>
      hosts.findIndex((nodes) => nodes.includes(name)),
    );
  const apart = program.roles.filter((role) => callsEmbeddedCode(program, role));
  return wireTopology(program, {}).nodes.map(({ role, member }) =>
    apart.some(({ name }) => name === role) ? null : member,
  );
}

function callsEmbeddedCode(program: Program, { clauses }: Role): boolean {
  const called = calledFunctions(program, clauses.flatMap(expressionsOf));
  return [...called].some((name) => isEmbedded(program, name));
}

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
    const host = this.#hosts.get(name) ?? new Host({ ...this.#options, logFile });
    this.#hosts.set(name, host);
    return host;
  }
}
