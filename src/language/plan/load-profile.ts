/**
 * Load profiles: the work that one command causes in each role, as counted by the simulator. A
 * profile is plain data, so extraction never has to run a program.
 */

/** The requests in flight when a deployment is saturated. Each has a client of its own. */
export const peakRequests = 4096;

export interface LoadProfile {
  /** Absent unless the cost model describes an engine that batches its inputs. */
  readonly saturation?: Saturation;
  /** The number of commands that were counted. */
  readonly commands: number;
  /**
   * The number of answered commands. It is less than `commands` if the program stops making
   * progress without faults.
   */
  readonly answered: number;
  /** The busiest process of each role. The profiler has no costs, so it counts messages and facts. */
  readonly roles: readonly RoleLoad[];
  /** The remaining processes by role, among which a cost model may find a busier one. */
  readonly otherMembers?: ReadonlyMap<string, readonly RoleLoad[]>;
  /** By role: the load of its second busiest member, as a share of the busiest one's. Absent means 1. */
  readonly followerShares?: Readonly<Record<string, number>>;
  /** For each channel, the distribution of each column over all messages. */
  readonly keys: Readonly<Record<string, readonly KeyDistribution[]>>;
  /**
   * The most frequent critical path, or null if no answer resulted from a chain that a command
   * began.
   */
  readonly path: CriticalPath | null;
}

/** The counts of a saturated run. */
export interface Saturation {
  /** By role. */
  readonly ticks: Readonly<Record<string, TickCounts>>;
  /** By role and clause id: the blocks of the clause's own code, without those of tables. */
  readonly clauseBlocks: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** Like `ticks`, if messages overtake each other, as those of partitions do. */
  readonly reordered: Readonly<Record<string, TickCounts>>;
  /** The relations, as `role.relation`, that are too large for the caches. */
  readonly largeRelations: readonly string[];
  /** By durable relation, as `role.relation`: what timers write to disk once the commands are answered. */
  readonly deferredWrites: Readonly<Record<string, DeferredWrites>>;
}

/** What the busiest process of a role does per command when the deployment is saturated. */
export interface TickCounts {
  /** The function calls, iterations and branches of the generated code, in all kinds of tick. */
  readonly blocks: number;
  /** The ticks off the fast path. Several inputs may share one. */
  readonly fullTicks: number;
  /** Facts that are written to disk, or erased there. */
  readonly records: number;
  readonly recordBytes: number;
  /** The times that the process takes its waiting inputs, and those of them that end in a flush. */
  readonly batches: number;
  readonly flushes: number;
  /** The connections that its batches write. */
  readonly sockets: number;
}

/** The writes per command of a relation's busiest process. */
export interface DeferredWrites extends Pick<TickCounts, 'records' | 'recordBytes'> {
  /**
   * False if facts are only erased, as when a log is truncated. A checkpoint adds facts, and its counts are
   * for one checkpoint after each client has sent one command.
   */
  readonly isCheckpoint: boolean;
}

export function mapTickCounts(value: (name: keyof TickCounts) => number): TickCounts {
  return {
    blocks: value('blocks'),
    fullTicks: value('fullTicks'),
    records: value('records'),
    recordBytes: value('recordBytes'),
    batches: value('batches'),
    flushes: value('flushes'),
    sockets: value('sockets'),
  };
}

/** The chain of messages that a command waited for, from the client back to the client. */
export interface CriticalPath {
  /** The number of messages, including the client's request and its answer. */
  readonly hops: number;
  /** The number of flushes that had to complete before the chain's next message could be sent. */
  readonly flushes: number;
  /** The channels, in chain order. */
  readonly channels: readonly string[];
  /** The names of the processes on the path. There is one fewer than channels. */
  readonly processes: readonly string[];
}

/** The load on one process of a role. All figures are per command. */
export interface RoleLoad {
  readonly role: string;
  /** The name of that process, such as `leader`, `acceptor:2` or `acceptorShard:2/1`. */
  readonly process: string;
  /** Inbound traffic, by channel. */
  readonly received: Readonly<Record<string, Traffic>>;
  /** Outbound traffic, by the id of the send clause. */
  readonly sent: Readonly<Record<string, Traffic>>;
  /** Newly derived facts, by the id of any other clause. */
  readonly derived: Readonly<Record<string, number>>;
  /** The net growth of each relation that grew, in facts. Absent if none did. */
  readonly grown?: Readonly<Record<string, number>>;
  /** Ticks that wrote to disk. */
  readonly syncs: number;
}

/** Messages and bytes per command. */
export interface Traffic {
  readonly messages: number;
  readonly bytes: number;
}

/** The distribution of one column's values over a run. */
export interface KeyDistribution {
  /** The number of distinct values. */
  readonly distinct: number;
  /**
   * The number of values that first occurred in the second half of the messages. It is about half
   * of `distinct` if values are always fresh.
   */
  readonly late: number;
  /**
   * An estimate of how many values there are, including those that did not occur. Absent if too few
   * values of the first half of the messages recur in the second.
   */
  readonly population?: number;
  /** The share of messages that carried the most frequent value, from 0 to 1. */
  readonly heaviest: number;
}
