/** The control messages that the supervisor and a node process exchange over IPC. */
import type { RoleSource } from '../exec/codegen/compile-kernel.ts';
import type { Program } from '../ir/program.ts';
import type { Address } from '../wire/stream.ts';
import type { RuntimeLimits } from './limits.ts';
import type { Durability } from './log/durable-log.ts';
import type { Batching } from './node/dispatcher.ts';
import type { FatalKind } from './node/node.ts';
import type { NodeStatus } from './status.ts';
import type { ThrottleSetting } from './throttle.ts';

/** The first message to a process: which node to run, and with which settings. */
export interface StartNode {
  readonly kind: 'start';
  readonly program: Program;
  /** The code of the node's role. Generating it would be a third of the process's start-up. */
  readonly source: RoleSource;
  /**
   * Path of the module that implements the program's external functions, or null if there is none.
   */
  readonly functionsFile: string | null;
  /** The plan hash. */
  readonly plan: string;
  readonly clients: number;
  /** Index of the node in the topology. */
  readonly index: number;
  readonly incarnation: number;
  /** Serial number of the process; see `NodeSender.life`. */
  readonly life: number;
  readonly batching: Batching;
  readonly durability: Durability;
  readonly limits: RuntimeLimits;
  readonly seed: number;
  /** The address to listen on. Port 0 selects any free port. */
  readonly address: Address;
  readonly dataFolder: string;
  /**
   * True if an earlier process of this node wrote to disk, so that an empty folder means data loss.
   */
  readonly expectsData: boolean;
  /** Interval between status reports. */
  readonly statusMs: number;
}

export type ToNode =
  | StartNode
  | { readonly kind: 'peers'; readonly addresses: readonly (Address | null)[] }
  /** Starts evaluation, normally once all peers are connected. */
  | { readonly kind: 'go' }
  /** Requests a status report now. */
  | { readonly kind: 'report' }
  | { readonly kind: 'throttle'; readonly setting: ThrottleSetting }
  | { readonly kind: 'stop' };

/**
 * The reason why a process stopped itself. After `program`, `limit`, `disk` or `log` it is not
 * restarted.
 */
export type FailureKind =
  | FatalKind
  /** Recovery from disk failed. */
  | 'log'
  | 'port'
  | 'bug';

export type FromNode =
  | { readonly kind: 'listening'; readonly address: Address; readonly cut: string | null }
  /** All links to other nodes are open. */
  | { readonly kind: 'connected' }
  | { readonly kind: 'status'; readonly status: ProcessStatus }
  | { readonly kind: 'failed'; readonly why: FailureKind; readonly message: string };

/**
 * The status of a node, with the resource usage of its process. The field names appear in
 * `run --json`.
 */
export interface ProcessStatus extends NodeStatus {
  /** User plus system CPU time of the process, in microseconds. */
  readonly cpuUs: number;
  readonly residentBytes: number;
  /** Time of the reading, in milliseconds on a clock that all processes of the machine share. */
  readonly atMs: number;
}
