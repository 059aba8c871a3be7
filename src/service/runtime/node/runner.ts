/**
 * Runs the successive lives of one node inside one process. When the node's member begins a
 * new incarnation, the runner discards the node and recovers another from the folder. That takes only
 * the time to read the log. An orchestrator would delay the restart of a process by up to minutes.
 */

import { defined } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { restartsAlone } from '../../../engine/exec/restarts-alone.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import { factCodec } from '../../wire/fact-codec.ts';
import type { Accept, Address } from '../../wire/stream.ts';
import type { Disk } from '../log/disk.ts';
import { DurableLog, type OpenLog } from '../log/durable-log.ts';
import { parseFileName } from '../log/log-files.ts';
import { damagedFolderRemedy } from '../log/recovery.ts';
import { Marks } from '../marks.ts';
import { type NodeStatus, newCounters } from '../status.ts';
import {
  lastDurableTick,
  newVolume,
  readVolume,
  VOLUME_FILE,
  type VolumeRecord,
  withNextLife,
  withOrigin,
  writeRecord,
} from '../volume.ts';
import { type EndReason, Node, type NodeOptions } from './node.ts';

/** The reasons for which a node stays down: a restart would fail again, or do harm. */
export type RunnerFailure =
  /** The program failed and `onFault` is `stop`, or it fails without any input. */
  | 'program'
  /** The same, for the limit on ticks without input. The program may well be correct. */
  | 'limit'
  /** A write or flush failed. */
  | 'disk'
  /** The folder is damaged, lost, outdated, or that of another node. */
  | 'log';

export interface RunnerOptions
  extends Omit<
    NodeOptions,
    | 'log'
    | 'volume'
    | 'marks'
    | 'counters'
    | 'rejected'
    | 'restartsAlone'
    | 'onRejected'
    | 'onEnded'
  > {
  readonly disk: Disk;
  /** True if the node is known to have written durable state, so an empty folder means its loss. */
  readonly expectsData: boolean;
  /** Treats the folder as a copy, because a snapshot of a volume leaves no trace. */
  readonly waitsForPeers?: boolean;
  readonly onFailed: (kind: RunnerFailure, message: string) => void;
}

/** The delay before a restart after a fault doubles between these bounds, in milliseconds. */
const backoffMs = { first: 100, longest: 5_000 };

const lostDiskRemedy =
  'move its latest folder here; a member without its state could break earlier promises (docs/reference/runtime.md)';

const copyWarning =
  'the folder may be a copy, so every peer must find it up to date (docs/reference/runtime.md#a-damaged-folder)';

export class NodeRunner {
  readonly #options: RunnerOptions;
  readonly #marks: Marks;
  readonly #counters = newCounters();
  readonly #rejected: Fact[] = [];
  #rejectedAtStart = 0;
  #record: VolumeRecord;
  #node: Node;
  #addresses: readonly (Address | null)[] | null = null;
  #startedAt = 0;
  #backoffMs = 0;
  #isOver = false;
  /** Describes the torn write that the first recovery discarded, or null. */
  readonly truncated: string | null;

  /** Recovers the node from its folder. An error is a message for the user. */
  static open(options: RunnerOptions): Result<NodeRunner, string> {
    return orSystemError(options.disk, () => {
      const record = checkedVolume(options);
      if (record.kind === 'err') return record;
      const marks = new Marks(options.disk, options.topology.nodes.length);
      const life = beginLife(options, record.value, marks);
      return life.kind === 'err' ? life : ok(new NodeRunner(options, marks, life.value));
    });
  }

  private constructor(options: RunnerOptions, marks: Marks, { record, log }: Life) {
    this.#options = options;
    this.#marks = marks;
    this.#record = record;
    this.#node = this.#newNode(log);
    this.truncated = log?.truncated ?? null;
  }

  readonly accept: Accept = (stream, identities) => this.#node.accept(stream, identities);

  /** Sets the addresses of the other nodes. The node starts after the first call. */
  setPeers(addresses: readonly (Address | null)[]): void {
    this.#addresses = addresses;
    this.#node.setPeers(addresses);
  }

  status(): NodeStatus {
    return this.#node.status();
  }

  /** Stops gracefully; see `Node.stop`. */
  stop(onStopped: () => void): void {
    this.#isOver = true;
    this.#node.stop(() => {
      this.#marks.close();
      onStopped();
    });
  }

  #newNode(opened: OpenLog | null): Node {
    const log = opened?.log ?? null;
    const options = this.#options;
    this.#startedAt = options.clock.now();
    this.#rejectedAtStart = this.#rejected.length;
    const nodeOptions: NodeOptions = {
      ...options,
      log,
      marks: this.#marks,
      counters: this.#counters,
      rejected: this.#rejected,
      restartsAlone: restartsAlone(options.topology.program, options.code),
      volume: { read: () => this.#record, update: (changes) => this.#update(changes) },
      onRejected: (slot) => this.#rejected.push(slot),
      onEnded: (reason, message) => this.#handleEnd(reason, message, log),
    };
    return new Node(nodeOptions, opened?.image ?? null);
  }

  #update(changes: Partial<VolumeRecord>): boolean {
    const record = { ...this.#record, ...changes };
    const { disk } = this.#options;
    const written = orSystemError(disk, () => ok(writeRecord(disk, record)));
    if (written.kind === 'ok') this.#record = record;
    else this.#node.abort('disk', written.error);
    return written.kind === 'ok';
  }

  #handleEnd(reason: EndReason, message: string, log: DurableLog | null): void {
    const { clock, logger, disk, onFailed } = this.#options;
    const isFinal = reason !== 'sibling' && reason !== 'recoverable';
    // The process may go on with its other nodes.
    if (isFinal) log?.close();
    if (reason === 'outdated') {
      // Otherwise an old copy would be accepted once it had been started often enough.
      if (log !== null) this.#update({ retired: message });
      onFailed('log', `${disk.name}: ${message}; ${lostDiskRemedy}`);
      return;
    }
    if (isFinal) {
      onFailed(reason, message);
      return;
    }
    // The fault of a rejected command does not recur.
    const hasRejected = this.#rejected.length > this.#rejectedAtStart;
    if (hasRejected || clock.now() - this.#startedAt > backoffMs.longest) this.#backoffMs = 0;
    const delayMs = reason === 'sibling' ? 0 : this.#backoffMs;
    if (reason === 'recoverable') {
      this.#backoffMs = Math.min(backoffMs.longest, Math.max(backoffMs.first, 2 * delayMs));
    }
    logger.warn({ cause: message, delayMs }, 'restarting in place');
    const restart = (): void => void clock.after(delayMs, () => this.#restart());
    if (log === null) restart();
    else log.close(restart);
  }

  #restart(): void {
    if (this.#isOver) return;
    const options = this.#options;
    const life = orSystemError(options.disk, () => beginLife(options, this.#record, this.#marks));
    if (life.kind === 'err') {
      options.onFailed('log', life.error);
      return;
    }
    this.#record = life.value.record;
    this.#node = this.#newNode(life.value.log);
    if (this.#addresses !== null) this.#node.setPeers(this.#addresses);
  }
}

interface Life {
  readonly record: VolumeRecord;
  /** Null if the role has no durable relation. */
  readonly log: OpenLog | null;
}

/** Reads the folder's record, or makes one, and checks that this node may use the folder. */
function checkedVolume(options: RunnerOptions): Result<VolumeRecord, string> {
  const { disk, identity, plan, code, expectsData } = options;
  const read = readVolume(disk);
  if (read.kind === 'err') return read;
  const record = read.value;
  const hasLog = disk.list().some((file) => parseFileName(file) !== null);
  const isDurable = code.durable.length > 0;
  if (record !== null && record.node !== identity.name) {
    return err(
      `${disk.name} belongs to ${record.node}, not to ${identity.name}; use another folder`,
    );
  }
  if (record !== null && record.plan !== plan && (hasLog || isDurable)) {
    return err(
      `${disk.name} holds the state of another plan; start it with the plan and the version of compart that wrote it. \`optimize migrate\` carries over a program without a log`,
    );
  }
  if (isDurable && !hasLog && (expectsData || record !== null)) {
    return err(
      `${disk.name} is empty, so the durable state of this node is lost; ${lostDiskRemedy}`,
    );
  }
  if (record === null || record.plan !== plan) return ok(newVolume(identity.name, plan));
  if (record.retired !== null) return err(`${disk.name}: ${record.retired}; ${lostDiskRemedy}`);
  return ok(isDurable && options.waitsForPeers ? { ...record, isCopy: true } : record);
}

/** Recovers the log, and makes the numbers of the next life durable before anyone can see them. */
function beginLife(
  options: RunnerOptions,
  before: VolumeRecord,
  marks: Marks,
): Result<Life, string> {
  const { disk, identity } = options;
  const opened = openLog(options, before, marks);
  if (opened.kind === 'err') return opened;
  const log = opened.value;
  const tick = log?.log.flushed ?? 0;
  // The first start creates `node.json` before it logs any tick.
  if (tick > 0 && !disk.list().includes(VOLUME_FILE)) {
    return err(`${disk.name}/${VOLUME_FILE} is missing; ${damagedFolderRemedy}`);
  }
  const located = log === null ? before : withOrigin(disk, before);
  if (located.isCopy) options.logger.warn({ folder: disk.name }, copyWarning);
  const record = withNextLife(located, options.wallClockMs(), tick);
  marks.set(identity.index, { life: record.life, tick });
  marks.create(disk);
  writeRecord(disk, record);
  return ok({ record, log });
}

function openLog(
  options: RunnerOptions,
  record: VolumeRecord,
  marks: Marks,
): Result<OpenLog | null, string> {
  const { topology, identity, code, disk, plan, durability, limits } = options;
  if (code.durable.length === 0) return ok(null);
  const relations = roleNamed(topology.program, identity.role)?.relations ?? [];
  const codecs = code.durable.map(({ slot }) => {
    const relation = relations.find(({ name }) => name === code.names[slot]);
    return factCodec(defined(relation, 'durable relations are declared').columns, topology);
  });
  const last = lastDurableTick(disk, record, marks, identity.index);
  if (last.kind === 'err') return last;
  const owner = { plan, node: identity.name };
  const bytesMax = limits.logBytesMax;
  return DurableLog.open({ disk, owner, codecs, durability, tickMin: last.value, bytesMax });
}

/** Turns an error of the operating system that `call` throws into a message for the user. */
export function orSystemError<T>(disk: Disk, call: () => Result<T, string>): Result<T, string> {
  try {
    return call();
  } catch (thrown) {
    if (!(thrown instanceof Error && 'code' in thrown)) throw thrown;
    return err(`cannot use ${disk.name}: ${thrown.message}`);
  }
}
