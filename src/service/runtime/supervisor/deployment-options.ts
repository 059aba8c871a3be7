/** Options for running a program as processes on this machine. */

import type { ClausePlaces } from '../../../engine/exec/fault.ts';
import type { ExternalFunctions } from '../../../engine/exec/functions.ts';
import type { TopologyNode } from '../../../engine/exec/topology.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { Address } from '../../wire/stream.ts';
import type { Authority } from '../authority.ts';
import { defaultRuntimeLimits, type RuntimeLimits } from '../limits.ts';
import type { Durability } from '../log/durable-log.ts';
import type { Batching } from '../node/dispatcher.ts';
import type { Lineage } from '../volume.ts';
import type { Host } from './child.ts';
import type { RoleSources } from './code-generator.ts';
import { defaultRestartOptions, type RestartOptions } from './restart-policy.ts';

export interface DeploymentOptions {
  /** The number of logical clients that get credentials, unless the program declares it. */
  readonly clients: number;
  readonly batching: Batching;
  readonly durability: Durability;
  /** The port of the first node; the others use consecutive ports. Null selects free ports. */
  readonly portBase: number | null;
  readonly limits: RuntimeLimits;
  readonly restart: RestartOptions;
  readonly seed: number;
  /** The deployment folder; see `deployment-folder.ts`. */
  readonly folder: string;
  readonly functions: ExternalFunctions;
  /** Path of the module that `functions` was loaded from. Each process loads it again. */
  readonly functionsFile: string | null;
  /** How the program came about, for `migrate`. Null stands for a program that is run as written. */
  readonly origin: Omit<Lineage, 'program'> | null;
  /** Reports of faults name these places. */
  readonly places: ClausePlaces;
  /** False turns off TLS, and with it all authentication. */
  readonly isSecure: boolean;
  /**
   * Present for a group of a managed deployment. It starts even if some disks are lost, because only a
   * running group can be replaced.
   */
  readonly group?: {
    /** For example `g2`. */
    readonly name: string;
    readonly authority: Authority | null;
    readonly revokedFile: string;
    /** The generated code by role, which all groups of one release share. */
    readonly sources: RoleSources;
  };
  /** Deadline for all processes to start and connect. */
  readonly startMs: number;
  /**
   * A process is killed if it does not listen this long after a restart (longer after repeated
   * ones), or if it belongs to a member with several processes and reports nothing for this long.
   */
  readonly leaseMs: number;
  /** Time between the request to stop and SIGKILL. */
  readonly graceMs: number;
  /** Interval between the status reports of each process. */
  readonly statusMs: number;
  /** Returns the path of the compiled engine that runs a node, or null to run it on Node.js. */
  readonly binaryOf: (program: Program, node: TopologyNode) => string | null;
  /** Returns the host that a node on Node.js shares with others, or null for a process of its own. */
  readonly hostOf: (node: TopologyNode) => Host | null;
  /** Path of the entry module of the processes, or null for `host-process.ts`. */
  readonly entry: string | null;
  /** Node.js flags for the processes, or null to inherit those of this process. */
  readonly execArgv: readonly string[] | null;
  readonly onEvent: (event: DeploymentEvent) => void;
  /**
   * Maps the real addresses to those that the node at `index` receives. Tests use it to insert
   * relays.
   */
  readonly seenBy: (
    index: number,
    addresses: readonly (Address | null)[],
  ) => readonly (Address | null)[];
}

/** A change in the state of a node. The field names appear in `run --json`. */
export interface DeploymentEvent {
  readonly kind: 'exited' | 'restarting' | 'up' | 'failed' | 'fault' | 'controller' | 'autoscaler';
  readonly node: string;
  /** A phrase for the user, without a final full stop. */
  readonly text: string;
}

export const defaultDeploymentOptions: Omit<DeploymentOptions, 'folder'> = {
  clients: 4096,
  batching: 'tick',
  durability: 'group',
  portBase: null,
  limits: defaultRuntimeLimits,
  restart: defaultRestartOptions,
  seed: 0,
  functions: {},
  functionsFile: null,
  origin: null,
  places: {},
  isSecure: true,
  startMs: 60_000,
  leaseMs: 15_000,
  graceMs: 5_000,
  statusMs: 1_000,
  binaryOf: () => null,
  hostOf: () => null,
  entry: null,
  execArgv: null,
  onEvent: () => undefined,
  seenBy: (_, addresses) => addresses,
};
