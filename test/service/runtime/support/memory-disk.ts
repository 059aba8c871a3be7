/** An in-memory disk that can fill up, fail, and lose unflushed writes. */
import type { Disk, DiskFile } from '../../../../src/service/runtime/log/disk.ts';

interface Content {
  /** The bytes that survive a power failure. */
  safe: Buffer;
  /** All bytes written. */
  all: Buffer;
}

export interface MemoryDisk extends Disk {
  readonly files: Map<string, Content>;
  /** While this is set, writes or flushes fail with its error code. */
  fail: { readonly at: 'write' | 'sync'; readonly code: string } | null;
  /** Free space in bytes. */
  freeBytes: number;
  /**
   * Returns the disk after a power failure. `keep(n)` returns how many of a file's n unflushed
   * bytes survive. An overwrite counts as one byte.
   */
  readonly crash: (keep: (unflushed: number) => number) => MemoryDisk;
}

export function memoryDisk(before: ReadonlyMap<string, Buffer> = new Map()): MemoryDisk {
  const files = new Map<string, Content>();
  for (const [name, bytes] of before) files.set(name, { safe: bytes, all: bytes });
  const check = (at: 'write' | 'sync'): void => {
    if (disk.fail?.at === at) throw new Error(`${disk.fail.code}: the disk failed`);
  };
  const fileOf = (name: string): DiskFile => {
    const content: Content = { safe: Buffer.alloc(0), all: Buffer.alloc(0) };
    files.set(name, content);
    const appendNow = (bytes: Uint8Array): void => {
      check('write');
      const part = bytes.subarray(0, Math.max(0, disk.freeBytes));
      disk.freeBytes -= bytes.length;
      content.all = Buffer.concat([content.all, part]);
      if (part.length < bytes.length) throw new Error('ENOSPC: no space left on device');
    };
    const syncNow = (): void => {
      check('sync');
      content.safe = content.all;
    };
    return {
      appendBlocking: appendNow,
      overwriteBlocking: (bytes) => {
        content.all = Buffer.from(bytes);
      },
      syncBlocking: syncNow,
      append: async (bytes) => {
        const copy = Buffer.from(bytes);
        await Promise.resolve();
        appendNow(copy);
      },
      sync: async () => {
        await Promise.resolve();
        syncNow();
      },
      close: () => undefined,
    };
  };
  const disk: MemoryDisk = {
    name: 'disk',
    files,
    fail: null,
    freeBytes: Number.MAX_SAFE_INTEGER,
    list: () => [...files.keys()],
    read: (name, from = 0, length = Infinity) =>
      (files.get(name)?.all ?? Buffer.alloc(0)).subarray(from, from + length),
    changedAt: () => '0',
    create: fileOf,
    rename: (from, to) => {
      const content = files.get(from);
      if (content === undefined) throw new Error(`ENOENT: ${from}`);
      files.delete(from);
      files.set(to, content);
    },
    remove: (name) => void files.delete(name),
    syncFolder: () => undefined,
    crash: (keep) => {
      const surviving = new Map<string, Buffer>();
      for (const [name, { safe, all }] of files) {
        const unflushed = all.length - safe.length;
        if (unflushed > 0) surviving.set(name, all.subarray(0, safe.length + keep(unflushed)));
        else surviving.set(name, all.equals(safe) || keep(1) > 0 ? all : safe);
      }
      return memoryDisk(surviving);
    },
  };
  return disk;
}
