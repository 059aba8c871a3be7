/**
 * The interface of generated code. A kernel holds the tables of one process and runs its ticks;
 * `Machine` wraps it. Generated code refers to all fields in this file by name.
 */
import type { FaultHandler } from '../fault.ts';
import type { HeadPlan } from '../head.ts';
import type { DiskChange, NodeInput, Outgoing } from '../node-state.ts';
import type { Fact, Value } from '../value.ts';
import type { GroupTable } from './runtime/group-table.ts';
import { runtime } from './runtime/helpers.ts';
import type { Meter } from './runtime/meter.ts';

/** The values that generated code receives when a kernel is created. */
export interface KernelEnvironment {
  /** The member's number. */
  readonly ME: number;
  /** The external functions, in the order in which the code numbers them. */
  readonly CALL: readonly ((args: readonly Value[]) => Value)[];
  /** By slot with lattice columns: merges two facts that agree on the other columns. */
  readonly MERGE: Readonly<Record<number, (a: Fact, b: Fact) => Fact>>;
  /** By clause: the plan of its head. */
  readonly HEADS: Readonly<Record<number, HeadPlan>>;
  /** By aggregate clause without generated group records: its groups. */
  readonly GROUPS: Readonly<Record<number, GroupTable>>;
  /** The id of each clause. */
  readonly CLAUSES: readonly string[];
  readonly METER: Meter;
  readonly FAULT: FaultHandler;
}

/** Loads and reads the table of one slot. */
export interface SlotHandle {
  /** Inserts an initial fact. */
  readonly input: (fact: Fact) => void;
  /** Inserts a fact as carried into this tick. */
  readonly load: (fact: Fact) => void;
  /** Returns the facts that held in the last tick. */
  readonly facts: () => readonly Fact[];
  /** Returns the facts that are carried into the next tick. */
  readonly carried: () => readonly Fact[];
  readonly changed: () => boolean;
  /** Returns the number of the last tick in which the carried facts changed. */
  readonly flippedAt: () => number;
  readonly added: () => readonly Fact[];
  readonly removed: () => readonly Fact[];
  readonly count: () => number;
  readonly carriedCount: () => number;
}

/** A full tick is `begin`, `deliver`, `run`, `end`. */
export interface Kernel {
  readonly begin: () => void;
  /** Inserts the inputs of the tick. */
  readonly deliver: (inbox: readonly NodeInput[]) => void;
  /**
   * Evaluates the clauses. It may throw `EvaluationAbort`, which leaves the carried facts intact.
   * With `skipsRecursion`, a recursion that exceeds a limit derives nothing instead. Without
   * `isLimited`, there are no limits.
   */
  readonly run: (skipsRecursion: boolean, isLimited: boolean) => void;
  readonly end: () => void;
  readonly wipe: () => void;
  /**
   * Handles the inputs from index `from` until one has no fast path. Each stands for two ticks: one
   * with that input alone, and the next. The kernel must be settled. May throw `EvaluationAbort`.
   * `endFastPath` must be called afterwards in either case.
   *
   * With `own`, which must be `inputs` itself, the messages on `ownChannels` are also appended to
   * it, and the run ends at the index `end`. They stay in the outbox.
   */
  readonly runFastPath: (
    inputs: readonly NodeInput[],
    from: number,
    own: NodeInput[] | null,
    end: number,
  ) => void;
  /** Returns the number of inputs that the fast path handled. The next input has had no effect. */
  readonly endFastPath: () => number;
  /** Whether the second tick of the last handled input has begun and must finish as a full tick. */
  readonly isTickOpen: () => boolean;
  /**
   * Returns the messages of the fast-path run, except those of its last tick, which are in `sent`.
   */
  readonly fastPathOutbox: () => readonly Outgoing[];
  /** Returns how many of those messages, from the first, depend on no disk write of the run. */
  readonly earlySendCount: () => number;
  /** Returns the index of the clause being evaluated, or -1. */
  readonly at: () => number;
  readonly changed: () => boolean;
  readonly flushed: () => boolean;
  /**
   * Whether an empty tick would change and send nothing, and the last tick wrote nothing to disk.
   */
  readonly idle: () => boolean;
  /** Returns the number of records in all tables. */
  readonly records: () => number;
  /** Returns the number of the current tick. */
  readonly now: () => number;
  /**
   * Returns the disk changes of this tick or the previous one, by durable relation. The list is
   * empty if nothing changed.
   */
  readonly diskChanges: (tick: number) => readonly DiskChange[];
  readonly sent: () => readonly Outgoing[];
  readonly slots: readonly SlotHandle[];
  readonly held: readonly {
    readonly load: (fact: Fact) => void;
    readonly facts: () => readonly Fact[];
    readonly flippedAt: () => number;
  }[];
  /** The timers of each expiry site. Phase 1 is armed, and phase 2 is expired. */
  readonly sites: readonly {
    readonly load: (fact: Fact, phase: 1 | 2) => void;
    readonly facts: (phase: 1 | 2) => readonly Fact[];
    readonly flippedAt: () => number;
    readonly has: (fact: Fact) => boolean;
  }[];
  /** Returns the timers that were armed in this tick. */
  readonly armed: () => readonly { readonly site: number; readonly fact: Fact }[];
}

export const environmentNames: readonly (keyof KernelEnvironment)[] = [
  'ME',
  'CALL',
  'MERGE',
  'HEADS',
  'GROUPS',
  'CLAUSES',
  'METER',
  'FAULT',
];

/** Evaluates the code from `emitModule` and returns its kernel factory. */
export function instantiate(text: string): (environment: KernelEnvironment) => Kernel {
  const names = Object.keys(runtime);
  // Program text reaches the code only as identifiers, JSON and comments escaped by js-source.ts.
  const module = new Function(...names, text);
  return module(...Object.values(runtime)) as (environment: KernelEnvironment) => Kernel;
}
