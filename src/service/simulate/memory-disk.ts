/** A folder in memory. It survives the crash of a process, with all that was written to it. */

import type { Disk, DiskFile } from '../runtime/log/disk.ts';

export function memoryDisk(): Disk {
  const files = new Map<string, { bytes: Buffer }>();
  const ignore = (): void => undefined;
  const create = (name: string): DiskFile => {
    const file = { bytes: Buffer.alloc(0) };
    files.set(name, file);
    const appendBlocking = (bytes: Uint8Array): void => {
      file.bytes = Buffer.concat([file.bytes, bytes]);
    };
    return {
      appendBlocking,
      overwriteBlocking: (bytes) => {
        file.bytes = Buffer.concat([bytes, file.bytes.subarray(bytes.length)]);
      },
      syncBlocking: ignore,
      append: async (bytes) => appendBlocking(bytes),
      sync: async () => undefined,
      close: ignore,
    };
  };
  return {
    name: 'the simulated disk',
    list: () => [...files.keys()],
    read: (name, from = 0, length = Infinity) =>
      (files.get(name)?.bytes ?? Buffer.alloc(0)).subarray(from, from + length),
    changedAt: () => '0',
    create,
    rename: (from, to) => {
      files.set(to, files.get(from) ?? { bytes: Buffer.alloc(0) });
      files.delete(from);
    },
    remove: (name) => void files.delete(name),
    syncFolder: ignore,
  };
}
