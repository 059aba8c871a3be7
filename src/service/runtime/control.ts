/** The control messages that the supervisor and its nodes exchange over IPC. */

import type { MetricObjectWithValues, MetricValue } from 'prom-client';
import type { LocalNetwork } from '../wire/local-network.ts';
import type { SocketHandle } from '../wire/sockets.ts';
import type { Address } from '../wire/stream.ts';
import type { NodeFailure, NodeSettings } from './serve-node.ts';
import type { NodeStatus } from './status.ts';
import type { ThrottleSetting } from './throttle.ts';
import { recordBytes } from './volume.ts';

/** The argument of a child of the supervisor. Without it, importing its entry has no side effects. */
export const CHILD_FLAG = '--compart-node';

/** The first message to a node. */
export interface StartNode {
  readonly kind: 'start';
  readonly settings: NodeSettings;
  /** The node's name in the log of its host, which may have nodes of several groups. */
  readonly label: string;
  /** True if the node calls embedded code, which may run away (`node-thread.ts`). */
  readonly needsThread: boolean;
  /** Interval between status reports. */
  readonly statusMs: number;
}

/** One metric with its series, as `Registry.getMetricsAsJSON` returns it. */
export type MetricObject = MetricObjectWithValues<MetricValue<string>>;

/** The groups of a managed deployment have the same node names, so a label tells their series apart. */
export function withGroupLabel(metrics: readonly MetricObject[], group: string): MetricObject[] {
  return metrics.map((metric) => ({
    ...metric,
    values: metric.values.map((each) => ({ ...each, labels: { ...each.labels, group } })),
  }));
}

/** A message for a whole host (`shrink-heap.ts`). */
export interface Shrink {
  readonly kind: 'shrink';
}

export type ToNode = StartNode | NodeCommand;

/** A message to a node that has been started. */
export type NodeCommand =
  | { readonly kind: 'peers'; readonly addresses: readonly (Address | null)[] }
  /** Requests a status report now. */
  | { readonly kind: 'report' }
  | { readonly kind: 'metrics' }
  | { readonly kind: 'throttle'; readonly setting: ThrottleSetting }
  | { readonly kind: 'stop' };

/**
 * Encodes a message for a compiled engine, which has the program already
 * (docs/reference/dfir.md#the-host).
 */
export function controlLine(message: ToNode): string {
  if (message.kind !== 'start') return `${JSON.stringify(message)}\n`;
  const { program, sources: _, texts, plan, ...rest } = message.settings;
  const settings = {
    ...rest,
    programRecord: recordBytes(texts).toString(),
    retryMs: program.workload?.retryMs ?? null,
  };
  return `${JSON.stringify({ ...message, plan, settings })}\n`;
}

export type FromNode =
  | {
      readonly kind: 'listening';
      readonly address: Address;
      readonly metricsAddress: Address | null;
      /** Describes the torn write that recovery discarded, or null. */
      readonly cut: string | null;
    }
  | { readonly kind: 'status'; readonly status: ProcessStatus }
  | { readonly kind: 'metrics'; readonly metrics: readonly MetricObject[] }
  | { readonly kind: 'failed'; readonly failure: NodeFailure };

/**
 * Starts something other than a node in a host, such as a gateway. The message carries a listening
 * socket. `module` is the URL of a module that exports `startSidecar(settings, environment)`.
 */
export interface StartSidecar {
  readonly kind: 'sidecar';
  readonly module: string;
  readonly settings: unknown;
}

export interface SidecarEnvironment<From = unknown> {
  /** Connects to the nodes of this host. */
  readonly network: LocalNetwork;
  readonly listener: SocketHandle;
  readonly send: (message: From) => void;
}

/** It gets all later messages to its number, except `stop`. */
export interface Sidecar<To = unknown> {
  readonly handle: (message: To, socket?: SocketHandle) => unknown;
  readonly stop: () => Promise<void>;
}

/** A message for one node or sidecar of a host. The supervisor chooses the number at its start. */
export interface ToHost<Message = ToNode | StartSidecar | Shrink> {
  readonly node: number;
  readonly message: Message;
}

export interface FromHost<Message = FromNode> {
  readonly node: number;
  /** Null once the node has stopped or failed, and has released its folder and ports. */
  readonly message: Message | null;
}

/**
 * The status of a node, with the resource usage of its whole process. The field names appear in
 * `run --json`.
 */
export interface ProcessStatus extends NodeStatus {
  /** User plus system CPU time of the process, in microseconds. */
  readonly cpuUs: number;
  readonly residentBytes: number;
  /** Time of the reading, in milliseconds on a clock that all processes of the machine share. */
  readonly atMs: number;
}
