/**
 * The types of cost models, which price processor work, network hops and machine hours.
 *
 * The figures are in JSON files under `cost-models/`, with their provenance. `cost-model-file.ts`
 * reads them, `component-load.ts` counts the work, and `predict.ts` makes the predictions.
 */

import type { Load } from '../../language/plan/document.ts';

/** All work terms, in the order in which reports list them. */
export const workTerms = [
  'wake',
  'receive',
  'send',
  'fromClient',
  'toClient',
  'held',
  'byte',
  'fact',
  'aggregate',
  'sync',
  'stored',
  'replaced',
  'inserted',
  'retained',
  'retainedByte',
  'own',
  'pack',
  'packedByte',
  'timeout',
  'record',
  'recordByte',
  'block',
  'fullTick',
  'clause',
  'batch',
  'socket',
  'flush',
] as const;

/**
 * A unit of work of one process. The terms add up, since a process runs one tick at a time.
 *
 * - `wake`: a command that the process takes part in. It covers waking up, reading the inbox and
 *   scheduling the tick, and is shared by all messages of the command.
 * - `receive`, `send`: one message.
 * - `fromClient`, `toClient`: a surcharge for a message from or to a client, because client
 *   connections are many and each carries little traffic.
 * - `held`: a surcharge for a send that depends on `stable r`. The message is held until the flush
 *   completes, and then handled again.
 * - `byte`: one byte received or sent.
 * - `fact`: one derived fact, including the operators of the clause's body.
 * - `aggregate`: a surcharge for a fact whose head aggregates or numbers, which rereads its group.
 * - `sync`: a tick that writes to disk. It covers the log record and the system call; waiting for
 *   the disk takes no processor time.
 * - `stored`: a surcharge for a fact that outlives its tick, and so is indexed and later deleted.
 * - `replaced`: a further surcharge if it overwrites a fact of a large table, which misses the caches.
 * - `inserted`: a further surcharge if its key is new, so that a hash table grows and shrinks.
 * - `retained`: a further surcharge for a fact that outlives many commands, such as an entry of a
 *   log. Its table outgrows the caches, and the garbage collector copies and traces it.
 * - `retainedByte`: one byte of a value that such a table or a ring buffer keeps.
 * - `own`: a message of a process to itself, which is neither sent nor received.
 * - `pack`: a value that is packed.
 * - `packedByte`: one byte that is packed or unpacked.
 * - `timeout`: a surcharge for a stored fact that `after .. since` watches. Its host keeps a timer for it.
 * - `record`, `recordByte`: a fact that is written to disk or erased there, and one byte of it. Checkpoints
 *   and the truncation of a log count too.
 * - `block`: a function call, iteration or branch of the generated code.
 * - `fullTick`: a tick off the fast path.
 * - `clause`: one clause that such a tick runs or skips.
 * - `batch`: waking up with cold caches, and reading all inputs that have queued up.
 * - `socket`: one connection that a batch writes.
 * - `flush`: one group commit.
 */
export type WorkTerm = (typeof workTerms)[number];

/** A value per term: either units per command, or microseconds of processor time per unit. */
export type Work = Readonly<Record<WorkTerm, number>>;

export interface LatencyCosts {
  /** One-way delay of a message on an unloaded network, in milliseconds. */
  readonly hopMs: number;
  /** Mean of the random part of `hopMs`, in milliseconds. It determines the wait for a quorum. */
  readonly jitterMs: number;
  /** Duration of a flush to disk, in milliseconds. */
  readonly syncMs: number;
}

/** A cost model. The field names are those of the `compart/cost-model@1` file format. */
export interface CostModel {
  readonly name: string;
  /** A description of the machine that the figures apply to. */
  readonly machine: string;
  /** Microseconds of processor time per unit of each term. */
  readonly work: Work;
  readonly latency: LatencyCosts;
  /** Microseconds that the gateway spends on one HTTP request. */
  readonly httpMicroseconds?: number;
  readonly dollarsPerMachineHour: number;
  /**
   * The model's relative error in throughput or latency, as a fraction. No machines are added for a
   * gain within the tolerance.
   */
  readonly tolerance: number;
  /**
   * True if plans use machines as published studies do. A cap that the user sets then overrides the
   * tolerance, and each part of a cut role has a machine.
   */
  readonly spendsWholeCap: boolean;
  /** For each group of figures, its source and how it was measured or fitted. */
  readonly provenance: Readonly<Record<string, string>>;
  /** The load that the predictions are for. A request sets it, and a file has none. */
  readonly load?: Load;
}

export const NO_WORK: Work = mapWork(() => 0);

export function mapWork(value: (term: WorkTerm) => number): Work {
  const entries = workTerms.map((term) => [term, value(term)] as const);
  return Object.fromEntries(entries) as Record<WorkTerm, number>;
}

/** Returns the relative gain that does not justify more machines under the given cap, or none. */
export function toleranceOf(
  { tolerance, spendsWholeCap }: Pick<CostModel, 'tolerance' | 'spendsWholeCap'>,
  machinesMax: number | null,
): number {
  return machinesMax !== null && spendsWholeCap ? 0 : tolerance;
}

/** Returns the processor time that `work` takes at the given unit costs, in microseconds. */
export function timeOf(work: Work, costs: Work): number {
  return workTerms.reduce((sum, term) => sum + work[term] * costs[term], 0);
}

/** Returns the part of `timeOf` that a process spends per batch. More partitions do not divide it. */
export function fixedTimeOf(work: Work, costs: Work): number {
  return work.batch * costs.batch + work.socket * costs.socket + work.flush * costs.flush;
}

/** Returns the microseconds per command that the planned load costs at the gateways. */
export function gatewayTimeOf({ load, httpMicroseconds = 0 }: CostModel): number {
  return load?.via === 'http' ? httpMicroseconds : 0;
}

/** Checks whether a model prices the work of a process whose inputs have queued up. */
export function batchesInputs({ work }: CostModel): boolean {
  return work.batch > 0;
}

/** The gain that pays for further groups. They run the same code, so the model's errors cancel. */
export const groupGainMin = 0.05;
