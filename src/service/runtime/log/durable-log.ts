/**
 * The write-ahead log of one process. `append` takes the durable changes of a tick, and `onFlushed`
 * reports the last tick that is durable. A long log is compacted into a snapshot, which is written
 * in the background while the next log takes the new ticks.
 *
 * A failed write or flush is final and is never retried, because the state of the file is unknown
 * after a failed fsync. The process stops, and the next start copies whatever is readable into a
 * new snapshot.
 */

import { ok, type Result } from '../../../base/result.ts';
import type { DiskChange } from '../../../engine/exec/node-state.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import type { FactCodec } from '../../wire/fact-codec.ts';
import type { Disk, DiskFile } from './disk.ts';
import {
  beginRecord,
  endRecord,
  fileName,
  type Image,
  type LogOwner,
  parseFileName,
  snapshotParts,
  writeFileHeader,
  writeTick,
} from './log-files.ts';
import { RECORD_HEADER } from './record.ts';
import { recover } from './recovery.ts';

/**
 * When a tick counts as durable:
 *
 * - `group`: group commit. Ticks accumulate while one flush is in progress, and are written as one
 *   record.
 * - `each`: every commit is its own record, and is flushed before the next one.
 * - `none`: records are written but not flushed. They survive a process crash but not a power
 *   failure.
 */
export type Durability = 'none' | 'group' | 'each';

export interface LogOptions {
  readonly disk: Disk;
  readonly owner: LogOwner;
  /** One codec per durable relation. */
  readonly codecs: readonly FactCodec[];
  readonly durability: Durability;
  /** A tick that is known to have been durable. A log that ends earlier is refused. */
  readonly tickMin: number;
  /**
   * The log is replaced by a snapshot once it exceeds both this size and twice the last snapshot.
   */
  readonly bytesMax: number;
}

export interface LogEvents {
  /** Called when all ticks up to `tick` are durable. */
  readonly onFlushed: (tick: number) => void;
  readonly onFailed: (problem: string) => void;
  /** Returns the state after the last appended tick. Later ticks must not change the result. */
  readonly image: () => Image;
}

/** An open log, with the results of recovery; see `Recovered`. */
export interface OpenLog {
  readonly log: DurableLog;
  readonly image: Image | null;
  readonly truncated: string | null;
}

export class DurableLog {
  readonly #options: LogOptions;
  #events: LogEvents | null = null;
  #file: DiskFile;
  #fileBytes = 0;
  #snapshotBytes = 0;
  #pending = new ByteWriter();
  #spare = new ByteWriter();
  #pendingTicks = 0;
  #recordStart = 0;
  #appended: number;
  #flushed: number;
  #isFlushing = false;
  #isCompacting = false;
  #isBroken = false;
  #afterWrites: (() => void) | null = null;

  private constructor(options: LogOptions, tick: number, file: DiskFile) {
    this.#options = options;
    this.#appended = tick;
    this.#flushed = tick;
    this.#file = file;
  }

  /**
   * Recovers from disk and starts a new log file. Returns an error message for the user if the
   * files are unusable. Throws system errors.
   */
  static open(options: LogOptions): Result<OpenLog, string> {
    const { disk, owner, codecs, tickMin } = options;
    const recovered = recover(disk, owner, codecs, tickMin);
    if (recovered.kind === 'err') return recovered;
    const { image, tick, truncated } = recovered.value;
    // Recovery may have read data that was never flushed, so write all of it again.
    const snapshotBytes = image === null ? 0 : writeSnapshotBlocking(options, tick, image);
    // An old log with this name holds no tick that the snapshot lacks, so it can be overwritten.
    const log = new DurableLog(options, tick, DurableLog.#createLogFile(options, tick));
    log.#snapshotBytes = snapshotBytes;
    log.#removeOld(tick);
    return ok({ log, image, truncated });
  }

  static #createLogFile({ disk, owner, durability }: LogOptions, tick: number): DiskFile {
    const header = new ByteWriter();
    writeFileHeader(header, owner);
    const file = disk.create(fileName('log', tick), durability === 'group');
    file.appendBlocking(header.written());
    if (durability !== 'none') file.syncBlocking();
    disk.syncFolder();
    return file;
  }

  /** Must be called before the first `append`. */
  start(events: LogEvents): void {
    this.#events = events;
  }

  /** The number of the last durable tick. */
  get flushed(): number {
    return this.#flushed;
  }

  get appended(): number {
    return this.#appended;
  }

  get isIdle(): boolean {
    return this.#pendingTicks === 0 && !this.#isFlushing;
  }

  /** Bytes that have not been written yet. */
  get pendingBytes(): number {
    return this.#pending.at;
  }

  /** Buffers the changes of a tick until the next `commit`, and returns the tick's number. */
  append(changes: readonly DiskChange[]): number {
    const to = this.#pending;
    if (this.#pendingTicks === 0) {
      this.#recordStart = beginRecord(to);
      // A record starts with the number of its first tick, and the count that `#seal` fills in.
      to.f64(this.#appended + 1);
      to.u32(0);
    }
    this.#appended += 1;
    this.#pendingTicks += 1;
    writeTick(to, this.#options.codecs, changes);
    return this.#appended;
  }

  /**
   * Writes the appended ticks: asynchronously with `group`, and before returning otherwise. This
   * may take a snapshot, so `image` must reflect exactly the last appended tick.
   */
  commit(): void {
    if (this.#isBroken || this.#isFlushing) return;
    if (this.#options.durability === 'group') void this.#flushAsync();
    else if (this.#pendingTicks > 0) this.#flushBlocking();
  }

  /**
   * Discards the ticks whose write has not begun. `onClosed` is called once no write is in progress,
   * and the folder can be recovered again.
   */
  close(onClosed: () => void = () => undefined): void {
    this.#isBroken = true;
    this.#afterWrites = () => {
      this.#file.close();
      onClosed();
    };
    this.#finishClosing();
  }

  #finishClosing(): void {
    if (!this.#isFlushing && !this.#isCompacting) this.#afterWrites?.();
  }

  #flushBlocking(): void {
    try {
      const image = this.#imageIfDue();
      const bytes = this.#seal();
      this.#file.appendBlocking(bytes);
      if (this.#options.durability !== 'none') this.#file.syncBlocking();
      this.#fileBytes += bytes.length;
      this.#pending.reset();
      this.#pendingTicks = 0;
      this.#markFlushed(this.#appended);
      if (image !== null) void this.#compact(image);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  async #flushAsync(): Promise<void> {
    this.#isFlushing = true;
    try {
      while (this.#pendingTicks > 0 && !this.#isBroken) {
        const tick = this.#appended;
        const image = this.#imageIfDue();
        const bytes = this.#seal();
        this.#swap();
        await this.#file.append(bytes);
        await this.#file.sync();
        this.#fileBytes += bytes.length;
        this.#markFlushed(tick);
        if (image !== null) void this.#compact(image);
      }
    } catch (thrown) {
      this.#fail(thrown);
    }
    this.#isFlushing = false;
    this.#finishClosing();
  }

  /** Finishes and returns the record that holds all pending ticks. */
  #seal(): Buffer {
    const { view, bytes, at } = this.#pending;
    const countAt = this.#recordStart + RECORD_HEADER + Float64Array.BYTES_PER_ELEMENT;
    view.setUint32(countAt, this.#pendingTicks, true);
    endRecord(this.#pending, this.#recordStart);
    return bytes.subarray(0, at);
  }

  #swap(): void {
    const full = this.#pending;
    this.#pending = this.#spare;
    this.#pending.reset();
    this.#spare = full;
    this.#pendingTicks = 0;
  }

  /** Returns the contents of the next snapshot, or null if none is needed yet. */
  #imageIfDue(): Image | null {
    const isLong = this.#fileBytes > Math.max(this.#options.bytesMax, 2 * this.#snapshotBytes);
    return isLong && !this.#isCompacting ? (this.#events?.image() ?? null) : null;
  }

  /**
   * Starts a new log at once, and then replaces the older files by a snapshot. `image` is the state
   * after the last flushed tick.
   */
  async #compact(image: Image): Promise<void> {
    if (this.#isBroken) return;
    const { disk, owner, codecs } = this.#options;
    const tick = this.#flushed;
    const name = fileName('snapshot', tick);
    this.#isCompacting = true;
    try {
      const full = this.#file;
      this.#file = DurableLog.#createLogFile(this.#options, tick);
      full.close();
      this.#fileBytes = 0;
      this.#snapshotBytes = 0;
      const file = disk.create(`${name}.tmp`);
      for (const part of snapshotParts(owner, codecs, image)) {
        await file.append(part);
        this.#snapshotBytes += part.length;
      }
      await file.sync();
      file.close();
      disk.rename(`${name}.tmp`, name);
      this.#removeOld(tick);
    } catch (thrown) {
      this.#fail(thrown);
    }
    this.#isCompacting = false;
    this.#finishClosing();
  }

  #removeOld(tick: number): void {
    const { disk } = this.#options;
    for (const name of disk.list()) {
      const file = parseFileName(name);
      if (name.endsWith('.tmp') || (file !== null && file.tick < tick)) disk.remove(name);
    }
  }

  #markFlushed(tick: number): void {
    this.#flushed = tick;
    this.#events?.onFlushed(tick);
  }

  #fail(thrown: unknown): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#events?.onFailed(thrown instanceof Error ? thrown.message : String(thrown));
  }
}

/** Returns the size of the file in bytes. */
function writeSnapshotBlocking(options: LogOptions, tick: number, image: Image): number {
  const { disk, owner, codecs, durability } = options;
  const name = fileName('snapshot', tick);
  const file = disk.create(`${name}.tmp`);
  let bytes = 0;
  for (const part of snapshotParts(owner, codecs, image)) {
    file.appendBlocking(part);
    bytes += part.length;
  }
  if (durability !== 'none') file.syncBlocking();
  file.close();
  disk.rename(`${name}.tmp`, name);
  return bytes;
}
