/** The supervisor's state for each node and each member. */

import type { FaultDomain, TopologyNode } from '../../exec/topology.ts';
import type { Address } from '../../wire/stream.ts';
import type { FailureKind, ProcessStatus } from '../control.ts';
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
}

/** The mutable state of a node, across all processes that run it. */
export interface NodeRecord {
  readonly identity: TopologyNode;
  child: NodeChild | null;
  /** Serial number of the current process; see `NodeSender.life`. */
  life: number;
  /** True once the node has written durable state, which it must then find after a restart. */
  hasData: boolean;
  phase: NodePhase;
  address: Address | null;
  isConnected: boolean;
  hasStarted: boolean;
  status: ProcessStatus | null;
  lastMessageAt: number;
  /** When the current process began to listen, or null if it has not. */
  upSince: number | null;
  failure: FailureKind | null;
  failureText: string | null;
  restarts: number;
  soloRestarts: number;
}

export interface MemberRecord {
  readonly domain: FaultDomain;
  incarnation: number;
  /**
   * A member is `stopping` until its last process has exited, then `backing-off` until it restarts.
   */
  phase: 'up' | 'stopping' | 'backing-off' | 'failed';
  backoffMs: number;
  /** Restarts since the member was last healthy. */
  restarts: number;
}

/** The reason why a deployment did not start. `time` means that `startMs` passed. */
export interface StartProblem {
  readonly kind: FailureKind | 'spawn' | 'time';
  readonly message: string;
}

export function newNodeRecord(identity: TopologyNode, hasData: boolean): NodeRecord {
  return {
    identity,
    child: null,
    life: 0,
    hasData,
    phase: 'down',
    address: null,
    isConnected: false,
    hasStarted: false,
    status: null,
    lastMessageAt: 0,
    upSince: null,
    failure: null,
    failureText: null,
    restarts: 0,
    soloRestarts: 0,
  };
}

export function newMemberRecord(domain: FaultDomain): MemberRecord {
  return { domain, incarnation: 0, phase: 'up', backoffMs: 0, restarts: 0 };
}
