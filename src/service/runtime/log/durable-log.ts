/**
 * The write-ahead log of one process. `append` takes the durable changes of a tick, and `onFlushed`
 * reports the last tick that is durable. A long log is compacted into a snapshot.
 *
 * A failed write or flush is final and is never retried, because the state of the file is unknown
 * after a failed fsync. The process stops, and the next start copies whatever is readable into a
 * new snapshot.
 */

import { ok, type Result } from '../../../base/result.ts';
import type { DiskChange } from '../../../engine/exec/node-state.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import type { FactCodec } from '../../wire/fact-codec.ts';
import type { Disk, DiskFile } from './disk.ts';
import {
  beginRecord,
  endRecord,
  fileName,
  type LogOwner,
  parseFileName,
  writeFileHeader,
  writeImage,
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
  /**
   * The log is replaced by a snapshot once it exceeds both this size and twice the last snapshot.
   */
  readonly bytesMax: number;
}

export interface LogEvents {
  /** Called when all ticks up to `tick` are durable. */
  readonly onFlushed: (tick: number) => void;
  readonly onFailed: (problem: string) => void;
  /**
   * Returns the contents for a snapshot: the facts of each durable relation after the last appended
   * tick.
   */
  readonly image: () => readonly (readonly Fact[])[];
}

/** An open log, with the results of recovery; see `Recovered`. */
export interface OpenLog {
  readonly log: DurableLog;
  readonly image: readonly (readonly Fact[])[] | null;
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
  #isBroken = false;
  #afterFlush: (() => void) | null = null;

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
    const { disk, owner, codecs } = options;
    const recovered = recover(disk, owner, codecs);
    if (recovered.kind === 'err') return recovered;
    const { image, tick, truncated } = recovered.value;
    let snapshotBytes = 0;
    if (image !== null) {
      // Recovery may have read data that was never flushed, so write all of it again.
      const bytes = encodeSnapshot(options, image);
      const name = fileName('snapshot', tick);
      writeDraft(options, name, bytes);
      disk.rename(`${name}.tmp`, name);
      snapshotBytes = bytes.length;
    }
    // An old log with this name holds no tick that the snapshot lacks, so it can be overwritten.
    const log = new DurableLog(options, tick, DurableLog.#createLogFile(options, tick));
    log.#snapshotBytes = snapshotBytes;
    log.#removeOld(tick);
    return ok({ log, image, truncated });
  }

  static #createLogFile({ disk, owner, durability }: LogOptions, tick: number): DiskFile {
    const header = new ByteWriter();
    writeFileHeader(header, owner);
    const file = disk.create(fileName('log', tick));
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
    else {
      if (this.#pendingTicks > 0) this.#flushBlocking();
      if (this.#needsSnapshot()) this.#snapshotBlocking();
    }
  }

  /**
   * Discards the ticks whose write has not begun. `onClosed` is called once no write is in progress,
   * and the folder can be recovered again.
   */
  close(onClosed: () => void = () => undefined): void {
    const finish = (): void => {
      this.#file.close();
      onClosed();
    };
    this.#isBroken = true;
    if (this.#isFlushing) this.#afterFlush = finish;
    else finish();
  }

  #flushBlocking(): void {
    if (this.#isBroken) return;
    try {
      const bytes = this.#seal();
      this.#file.appendBlocking(bytes);
      if (this.#options.durability !== 'none') this.#file.syncBlocking();
      this.#fileBytes += bytes.length;
      this.#pending.reset();
      this.#pendingTicks = 0;
      this.#markFlushed(this.#appended);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  async #flushAsync(): Promise<void> {
    this.#isFlushing = true;
    try {
      while (this.#pendingTicks > 0 && !this.#isBroken) {
        const tick = this.#appended;
        if (this.#needsSnapshot()) {
          await this.#snapshotAsync(tick);
        } else {
          const bytes = this.#seal();
          this.#swap();
          await this.#file.append(bytes);
          await this.#file.sync();
          this.#fileBytes += bytes.length;
        }
        this.#markFlushed(tick);
      }
    } catch (thrown) {
      this.#fail(thrown);
    }
    this.#isFlushing = false;
    this.#afterFlush?.();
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

  #needsSnapshot(): boolean {
    return this.#fileBytes > Math.max(this.#options.bytesMax, 2 * this.#snapshotBytes);
  }

  /** The snapshot includes the pending ticks, so their record is discarded. */
  async #snapshotAsync(tick: number): Promise<void> {
    const bytes = encodeSnapshot(this.#options, this.#events?.image() ?? []);
    this.#pending.reset();
    this.#pendingTicks = 0;
    const { disk } = this.#options;
    const name = fileName('snapshot', tick);
    const file = disk.create(`${name}.tmp`);
    await file.append(bytes);
    await file.sync();
    file.close();
    this.#installSnapshot(name, tick, bytes.length);
  }

  #snapshotBlocking(): void {
    if (this.#isBroken) return;
    try {
      const bytes = encodeSnapshot(this.#options, this.#events?.image() ?? []);
      const name = fileName('snapshot', this.#appended);
      writeDraft(this.#options, name, bytes);
      this.#installSnapshot(name, this.#appended, bytes.length);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #installSnapshot(name: string, tick: number, bytes: number): void {
    this.#options.disk.rename(`${name}.tmp`, name);
    this.#file.close();
    this.#file = DurableLog.#createLogFile(this.#options, tick);
    this.#fileBytes = 0;
    this.#snapshotBytes = bytes;
    this.#removeOld(tick);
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

/** Writes `name.tmp`, which the caller renames. */
function writeDraft({ disk, durability }: LogOptions, name: string, bytes: Buffer): void {
  const file = disk.create(`${name}.tmp`);
  file.appendBlocking(bytes);
  if (durability !== 'none') file.syncBlocking();
  file.close();
}

/** Returns the contents of a snapshot file. */
export function encodeSnapshot(
  { owner, codecs }: Pick<LogOptions, 'owner' | 'codecs'>,
  image: readonly (readonly Fact[])[],
): Buffer {
  const to = new ByteWriter();
  writeFileHeader(to, owner);
  const start = beginRecord(to);
  writeImage(to, codecs, image);
  endRecord(to, start);
  return to.written();
}
