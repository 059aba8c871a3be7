/**
 * The file system operations that the log needs. Tests substitute a disk that fills up, fails or
 * loses writes.
 */
import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  write,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { spendIdleTime, systemClock } from '../../wire/event-loop.ts';
import { makeFolder } from '../make-folder.ts';

/** A file that is either appended to or overwritten. Every operation may throw or reject with a system error. */
export interface DiskFile {
  readonly append: (bytes: Uint8Array) => Promise<void>;
  /** Resolves when all appended bytes are durable. */
  readonly sync: () => Promise<void>;
  readonly appendBlocking: (bytes: Uint8Array) => void;
  /** Replaces the start of the file. */
  readonly overwriteBlocking: (bytes: Uint8Array) => void;
  readonly syncBlocking: () => void;
  readonly close: () => void;
}

/** One folder of files. */
export interface Disk {
  /** The name used in error messages. */
  readonly name: string;
  readonly list: () => readonly string[];
  /** Returns at most `length` bytes from the offset `from`. The default is the whole file. */
  readonly read: (file: string, from?: number, length?: number) => Buffer;
  /** Returns the time of the file's last change of status, which no copy can preserve. */
  readonly changedAt: (file: string) => string;
  /**
   * Creates an empty file, replacing any file of that name. `isAlwaysSynced` announces a `sync` after
   * every write, so that both can share a system call. A crash may leave zeros after its end.
   */
  readonly create: (file: string, isAlwaysSynced?: boolean) => DiskFile;
  /** Renames a file. The new name is durable on return. */
  readonly rename: (from: string, to: string) => void;
  readonly remove: (file: string) => void;
  /** Makes earlier creations and removals of files durable. */
  readonly syncFolder: () => void;
}

/** On other systems, this flag is missing or promises less than a flush. */
const hasSyncedWrites = process.platform === 'linux';

/** Returns the disk backed by `folder`, which is created if necessary. Its files are private. */
export function folderDisk(folder: string): Disk {
  makeFolder(folder, 0o700);
  const syncFolder = (): void => {
    const handle = openSync(folder, 'r');
    try {
      fsyncSync(handle);
    } finally {
      closeSync(handle);
    }
  };
  return {
    name: folder,
    list: () => readdirSync(folder),
    read: (file, from = 0, length = Infinity) => readRange(join(folder, file), from, length),
    changedAt: (file) => `${statSync(join(folder, file), { bigint: true }).ctimeNs}`,
    create: (file, isAlwaysSynced = false) =>
      new (isAlwaysSynced && hasSyncedWrites ? SyncedFile : PlainFile)(join(folder, file)),
    rename: (from, to) => {
      renameSync(join(folder, from), join(folder, to));
      syncFolder();
    },
    remove: (file) => rmSync(join(folder, file), { force: true }),
    syncFolder,
  };
}

function readRange(path: string, from: number, length: number): Buffer {
  const handle = openSync(path, 'r');
  try {
    const bytes = Buffer.allocUnsafe(Math.min(length, Math.max(0, fstatSync(handle).size - from)));
    for (let at = 0; at < bytes.length; ) {
      const count = readSync(handle, bytes, at, bytes.length - at, from + at);
      if (count === 0) return bytes.subarray(0, at);
      at += count;
    }
    return bytes;
  } finally {
    closeSync(handle);
  }
}

const writeAsync = promisify(write);
const fdatasyncAsync = promisify(fdatasync);

/** A small append that extends a synced file adds this many zeros, which later appends overwrite. */
const reserveBytes = 256 << 10;
const smallBytes = 16 << 10;

/**
 * A write may block its thread only if the previous one took less than this. On a busy machine, a hand-off
 * alone takes 1 ms, so a lower limit would keep a fast disk on the thread pool.
 */
const fastWriteMs = 3;

class PlainFile implements DiskFile {
  protected readonly handle: number;
  /** The number of bytes appended. */
  protected end = 0;

  constructor(path: string, flags = 0) {
    const { O_WRONLY, O_CREAT, O_TRUNC } = constants;
    this.handle = openSync(path, O_WRONLY | O_CREAT | O_TRUNC | flags, 0o600);
  }

  async append(bytes: Uint8Array): Promise<void> {
    await this.write(bytes, this.end);
    this.end += bytes.length;
  }

  sync(): Promise<void> {
    return fdatasyncAsync(this.handle);
  }

  appendBlocking(bytes: Uint8Array): void {
    this.#writeBlocking(bytes, this.end);
    this.end += bytes.length;
  }

  overwriteBlocking(bytes: Uint8Array): void {
    this.#writeBlocking(bytes, 0);
  }

  syncBlocking(): void {
    fdatasyncSync(this.handle);
  }

  close(): void {
    closeSync(this.handle);
  }

  protected async write(bytes: Uint8Array, position: number): Promise<void> {
    // A nearly full disk accepts some of the bytes and fails on the rest.
    for (let at = 0; at < bytes.length; ) {
      const written = await writeAsync(this.handle, bytes, at, bytes.length - at, position + at);
      at += written.bytesWritten;
    }
  }

  #writeBlocking(bytes: Uint8Array, position: number): void {
    for (let at = 0; at < bytes.length; ) {
      at += writeSync(this.handle, bytes, at, bytes.length - at, position + at);
    }
  }
}

/** Each write is durable on return. One that keeps the size of the file need not also flush its inode. */
class SyncedFile extends PlainFile {
  /** The offset at which the reserve of zeros ends. */
  #reserved = 0;
  #lastWriteMs = Infinity;

  constructor(path: string) {
    super(path, constants.O_DSYNC);
  }

  override async append(bytes: Uint8Array): Promise<void> {
    if (bytes.length > smallBytes) return super.append(bytes);
    if (this.end + bytes.length > this.#reserved) return this.#appendWithReserve(bytes);
    // The other nodes of this thread first finish their turn, so that their messages need not wait.
    await Promise.resolve();
    const began = systemClock.now();
    // A hand-off to the thread pool costs more than a write to a fast disk.
    const mayBlock = this.#lastWriteMs < fastWriteMs && spendIdleTime(this.#lastWriteMs);
    if (mayBlock) this.appendBlocking(bytes);
    else await super.append(bytes);
    this.#lastWriteMs = systemClock.now() - began;
  }

  override sync(): Promise<void> {
    return Promise.resolve();
  }

  override close(): void {
    try {
      if (this.#reserved > this.end) ftruncateSync(this.handle, this.end);
    } catch {
      // Recovery skips a reserve that is left.
    }
    super.close();
  }

  async #appendWithReserve(bytes: Uint8Array): Promise<void> {
    await this.write(Buffer.concat([bytes], bytes.length + reserveBytes), this.end);
    this.end += bytes.length;
    this.#reserved = this.end + reserveBytes;
  }
}
