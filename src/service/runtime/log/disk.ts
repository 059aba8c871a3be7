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
   * every write, so that both can share a system call.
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
      createFile(join(folder, file), isAlwaysSynced && hasSyncedWrites),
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

function createFile(path: string, writesThrough: boolean): DiskFile {
  const { O_WRONLY, O_CREAT, O_TRUNC, O_DSYNC } = constants;
  const handle = openSync(
    path,
    O_WRONLY | O_CREAT | O_TRUNC | (writesThrough ? O_DSYNC : 0),
    0o600,
  );
  return {
    append: async (bytes) => {
      // A nearly full disk accepts some of the bytes and fails on the rest.
      for (let at = 0; at < bytes.length; ) {
        const { bytesWritten } = await writeAsync(handle, bytes, at, bytes.length - at);
        at += bytesWritten;
      }
    },
    sync: () => (writesThrough ? Promise.resolve() : fdatasyncAsync(handle)),
    appendBlocking: (bytes) => {
      for (let at = 0; at < bytes.length; ) at += writeSync(handle, bytes, at, bytes.length - at);
    },
    overwriteBlocking: (bytes) => {
      for (let at = 0; at < bytes.length; ) {
        at += writeSync(handle, bytes, at, bytes.length - at, at);
      }
    },
    syncBlocking: () => fdatasyncSync(handle),
    close: () => closeSync(handle),
  };
}
