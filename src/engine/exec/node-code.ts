/** The compiled form of a role (compile.ts), which all of its members and partitions share. */

import type { HostGate } from '../../language/ir/rejection.ts';
import type { Kernel } from './codegen/kernel.ts';
import type { Meter } from './codegen/runtime/meter.ts';
import type { FactSet, Merging } from './fact-set.ts';
import type { FaultHandler } from './fault.ts';
import type { ExpirySite } from './layout.ts';
import type { Fact } from './value.ts';

/** An `init` fact, as a function of the member. */
export interface InitialCode {
  readonly slot: number;
  readonly durable: boolean;
  readonly fact: (me: number) => Fact;
}

/** The slots of the relations in `RejectionPorts`, and the ids of its clauses. */
export interface RejectionCode extends HostGate<number> {
  readonly next: number;
  readonly executed: number;
  readonly serving: number;
  readonly clauses: ReadonlySet<string>;
}

/** A *slot* is the index of a set of facts in a process, such as a relation (layout.ts). */
export interface NodeCode {
  readonly role: string;
  /** Whether a tick may have only one input. Hosts must then divide their batches. */
  readonly isSequential: boolean;
  /** By slot: the name in the program, for messages and observers. */
  readonly names: readonly string[];
  /** The number of relations. They occupy the first slots, in declaration order. */
  readonly relationCount: number;
  /** By slot: how facts with the same key merge, or null if there is no lattice column. */
  readonly merging: readonly (Merging | null)[];
  /** The slot of each channel that the role receives, by name. */
  readonly channels: ReadonlyMap<string, number>;
  /** The channels that come from an external role. */
  readonly requests: ReadonlySet<string>;
  /** The channels on which the process may take its own messages at once (own-channels.ts). */
  readonly ownChannels: ReadonlySet<string>;
  /** The periodic timers, by name. */
  readonly timers: ReadonlyMap<string, { readonly slot: number; readonly periodMs: number }>;
  /** Returns the static tables and member lists of a member. */
  readonly staticFacts: (
    me: number,
  ) => readonly { readonly slot: number; readonly facts: FactSet }[];
  readonly durable: readonly {
    readonly slot: number;
    readonly stableSlot: number;
    /** Whether a `:+` clause derives it. If not, each tick writes the facts that it derives. */
    readonly carried: boolean;
  }[];
  /** The timers of the `after D since r` literals. An expiry names one by its index. */
  readonly sites: readonly ExpirySite[];
  readonly initial: readonly InitialCode[];
  /** The number of send clauses without an event. `NodeState.held` has what each last derived. */
  readonly heldCount: number;
  /** The ids of the send clauses. */
  readonly sends: readonly string[];
  /** The first send clause with an event, or null. A `never-settles` fault blames its id. */
  readonly eventSendClause: string | null;
  /** The slots that `:+` clauses derive. */
  readonly carried: ReadonlySet<number>;
  /** The ids of all clauses, in program order. */
  readonly clauseIds: readonly string[];
  /** By clause: whether it is evaluated from scratch in each tick, like a clause with an event. */
  readonly isEventClause: readonly boolean[];
  /** By slot: whether its facts last for one tick only. */
  readonly isEvent: readonly boolean[];
  /** Whether the code counts the facts that each clause derives, which makes it slower. */
  readonly measure: boolean;
  readonly limits: ExecLimits;
  /** Null unless `limits.onFault` is `reject`. */
  readonly rejection: RejectionCode | null;
  /** Null unless `limits.onFault` is `look-ahead`. */
  readonly gate: HostGate<number> | null;
  /** Creates the kernel of one member. */
  readonly kernel: (me: number, meter: Meter, onFault: FaultHandler) => Kernel;
  /** The generated JavaScript. */
  readonly text: string;
  /** The plain `persist r` clauses: the slot of `r` and the clause's index. */
  readonly persists: readonly { readonly slot: number; readonly index: number }[];
  /** The slots of the stable views that are materialized. */
  readonly watched: ReadonlySet<number>;
  /** Faster code for a process whose latches in `slots` are all set (latches.ts), or null. */
  readonly latched: { readonly slots: readonly number[]; readonly compile: () => NodeCode } | null;
}

/**
 * Limits that turn a diverging program into a `RuntimeFault`. The simulator, the model checker and
 * the runtime use the same ones. They leave room for a replica that catches up: it may need a tick
 * for each log entry that it missed, and a recursion may cover a whole relation.
 */
export interface ExecLimits {
  /** The number of facts that one recursive stratum may derive in a tick. */
  readonly factsPerTickMax: number;
  /** The number of facts that one relation may carry into the next tick. */
  readonly factsHeldMax: number;
  /** The number of facts that one join may examine in a tick. */
  readonly joinStepsMax: number;
  /** The number of ticks within which a process must settle. */
  readonly settleTicksMax: number;
  /**
   * - `report` is the language's meaning: what faults derives nothing, and the tick goes on.
   *   An exceeded limit fails the tick.
   * - `skip` treats faults alike, and also recovers from an exceeded limit.
   * - `reject` takes the place of `skip` in a replica that can reject a command. A fault fails its
   *   tick, and does so at every replica alike.
   * - `look-ahead` takes the place of `report` in a role that can reject a command. Each input is
   *   tried first, and rejected if it faults. Any other fault fails its tick.
   * - `stop` fails the tick, for a caller that gives up at the first fault.
   */
  readonly onFault: 'report' | 'skip' | 'reject' | 'look-ahead' | 'stop';
}

export const defaultExecLimits: ExecLimits = {
  factsPerTickMax: 1_000_000,
  factsHeldMax: 1_000_000,
  joinStepsMax: 20_000_000,
  settleTicksMax: 1_000_000,
  onFault: 'stop',
};

/** The limits of the simulator and the model checker. */
export const simulatedLimits: ExecLimits = { ...defaultExecLimits, onFault: 'report' };

/** The most inputs that a deployed process evaluates together, unless its limits say otherwise. */
export const defaultBatchMax = 1024;

/** A batch may have this many times more own messages than inputs. */
export const ownPerInput = 4;
