/** The supervisor's state for each node. */

import type { TopologyNode } from '../../../engine/exec/topology.ts';
import type { Credentials } from '../../wire/identity.ts';
import type { Address } from '../../wire/stream.ts';
import type { MetricObject, ProcessStatus } from '../control.ts';
import type { NodeFailure } from '../serve-node.ts';
import type { NodeChild } from './child.ts';

/** A `failed` node is never restarted. */
export type NodePhase = 'down' | 'starting' | 'up' | 'failed';

/** The public, read-only state of a node. */
export interface NodeView {
  readonly identity: TopologyNode;
  readonly phase: NodePhase;
  readonly pid: number | null;
  readonly address: Address | null;
  readonly incarnation: number;
  readonly restarts: number;
  /** The latest status report, or null if the current process has not sent one. */
  readonly status: ProcessStatus | null;
  /** The faults that all processes of this node have survived. Null if there was none. */
  readonly faults: SurvivedFaults | null;
}

export interface SurvivedFaults {
  readonly count: number;
  readonly latest: string;
  /** True if the process that had the latest fault has diverged from the other replicas. */
  readonly hasDiverged: boolean;
}

/** The mutable state of a node, across all processes that run it. */
export interface NodeRecord {
  readonly identity: TopologyNode;
  credentials: Credentials | null;
  child: NodeChild | null;
  /** True once the node has written durable state, which it must then find after a restart. */
  hasData: boolean;
  phase: NodePhase;
  address: Address | null;
  metricsAddress: Address | null;
  status: ProcessStatus | null;
  faults: SurvivedFaults | null;
  /** True once the node has been connected and ready. On a busy machine, not all are at once. */
  wasReady: boolean;
  /** The callers that wait for the metrics of the current process. */
  onMetrics: ((metrics: readonly MetricObject[]) => void)[];
  lastMessageAt: number;
  /** When the current process began to listen, or null if it has not. */
  upSince: number | null;
  failure: NodeFailure | null;
  restarts: number;
  /** Restarts since the node was last healthy. */
  recentRestarts: number;
}

/** The reason why a deployment did not start. `time` means that `startMs` passed. */
export interface StartProblem {
  readonly kind: NodeFailure['kind'] | 'spawn' | 'time';
  readonly message: string;
}

export function newNodeRecord(identity: TopologyNode, hasData: boolean): NodeRecord {
  return {
    identity,
    credentials: null,
    child: null,
    hasData,
    phase: 'down',
    address: null,
    metricsAddress: null,
    status: null,
    faults: null,
    wasReady: false,
    onMetrics: [],
    lastMessageAt: 0,
    upSince: null,
    failure: null,
    restarts: 0,
    recentRestarts: 0,
  };
}
