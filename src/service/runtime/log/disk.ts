/**
 * The file system operations that the log needs. Tests substitute a disk that fills up, fails or
 * loses writes.
 */
import {
  closeSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  futimesSync,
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
  /** Sets the time of the last write, in milliseconds since 1970. */
  readonly setModifiedMs: (ms: number) => void;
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
  /** Returns the time of the file's last write, in whole milliseconds since 1970. */
  readonly modifiedMs: (file: string) => number;
  /** Checks whether a tool has set the time of the file's last write back, as `rsync -a` does. */
  readonly isBackdated: (file: string) => boolean;
  /** Creates an empty file, replacing any file of that name. */
  readonly create: (file: string) => DiskFile;
  /** Renames a file. The new name is durable on return. */
  readonly rename: (from: string, to: string) => void;
  readonly remove: (file: string) => void;
  /** Makes earlier creations and removals of files durable. */
  readonly syncFolder: () => void;
}

/** A rename also changes the status of a file, but this soon after its last write. */
const renameMs = 1_000;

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
    modifiedMs: (file) => Math.round(statSync(join(folder, file)).mtimeMs),
    isBackdated: (file) => {
      const status = statSync(join(folder, file), { throwIfNoEntry: false });
      return status !== undefined && status.ctimeMs - status.mtimeMs > renameMs;
    },
    create: (file) => openedFile(openSync(join(folder, file), 'w', 0o600)),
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

function openedFile(handle: number): DiskFile {
  return {
    append: async (bytes) => {
      // A nearly full disk accepts some of the bytes and fails on the rest.
      for (let at = 0; at < bytes.length; ) {
        const { bytesWritten } = await writeAsync(handle, bytes, at, bytes.length - at);
        at += bytesWritten;
      }
    },
    sync: () => fdatasyncAsync(handle),
    appendBlocking: (bytes) => {
      for (let at = 0; at < bytes.length; ) at += writeSync(handle, bytes, at, bytes.length - at);
    },
    overwriteBlocking: (bytes) => {
      for (let at = 0; at < bytes.length; ) {
        at += writeSync(handle, bytes, at, bytes.length - at, at);
      }
    },
    setModifiedMs: (ms) => futimesSync(handle, ms / 1000, ms / 1000),
    syncBlocking: () => fdatasyncSync(handle),
    close: () => closeSync(handle),
  };
}
