/**
 * An entry module for node processes that intercepts their file system calls, so that a test can
 * make them fail.
 */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compiledPath } from '../../../support/compiled.ts';

export interface DiskFault {
  /** The fault applies to files whose path contains this text. */
  readonly match: string;
  /** A failing `write` first writes half of its bytes. With `O_DSYNC`, a flush follows each write. */
  readonly call: 'write' | 'fdatasync';
  /** The error code, or `stall` for a call that never returns. */
  readonly code: string;
}

export class FaultyDisk {
  /** Path of the entry module of the processes. */
  readonly entry: string;
  readonly #faultFile: string;

  constructor() {
    const folder = mkdtempSync(join(tmpdir(), 'compart-'));
    this.entry = join(folder, 'faulty-disk.mjs');
    this.#faultFile = join(folder, 'disk-fault.json');
    writeFileSync(this.entry, moduleText(this.#faultFile));
    this.heal();
  }

  /**
   * Activates a fault. The file is replaced atomically, because processes may read it at any time.
   */
  fail(fault: DiskFault): void {
    writeFileSync(`${this.#faultFile}.tmp`, JSON.stringify(fault));
    renameSync(`${this.#faultFile}.tmp`, this.#faultFile);
  }

  heal(): void {
    rmSync(this.#faultFile, { force: true });
  }
}

const moduleText = (faultFile: string): string => `
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { promisify } from 'node:util';

const files = new Map();
const synced = new Set();
const { openSync, readFileSync, writeSync } = fs;
fs.openSync = (file, ...rest) => {
  const handle = openSync(file, ...rest);
  files.set(handle, String(file));
  if (rest[0] & fs.constants.O_DSYNC) synced.add(handle);
  else synced.delete(handle);
  return handle;
};

function ordered() {
  try {
    return readFileSync(${JSON.stringify(faultFile)}, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT') return 'null';
    throw error;
  }
}

function faultAt(call, handle) {
  const fault = JSON.parse(ordered());
  if (fault === null) return null;
  const isIt = fault.call === call && (files.get(handle) ?? '').includes(fault.match);
  return isIt ? fault.code : null;
}

function failWrite(code, handle, bytes, from, length, position) {
  // A write that does not extend its file can only end between two sectors.
  const extendsFile = position + length > fs.fstatSync(handle).size;
  const half = Math.floor(length / 2);
  const written = extendsFile ? half : Math.max(0, half - ((position + half) % 512));
  writeSync(handle, bytes, from, written, position);
  throw new Error(code + ': the disk failed');
}

for (const call of ['write', 'fdatasync']) {
  const real = promisify(fs[call]);
  const faulty = () => { throw new Error('only through promises'); };
  faulty[promisify.custom] = async (handle, ...rest) => {
    const code = faultAt(call, handle);
    if (code === null) {
      const result = await real(handle, ...rest);
      if (call === 'write' && synced.has(handle)) await promisify(fs.fdatasync)(handle);
      return result;
    }
    if (code === 'stall') return new Promise(() => undefined);
    if (call === 'write') failWrite(code, handle, ...rest);
    throw new Error(code + ': the disk failed');
  };
  fs[call] = faulty;
}

// A host with time to spare makes its synced writes itself.
fs.writeSync = (handle, ...rest) => {
  if (!synced.has(handle)) return writeSync(handle, ...rest);
  const code = faultAt('write', handle);
  if (code === 'stall') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  if (code !== null) failWrite(code, handle, ...rest);
  const written = writeSync(handle, ...rest);
  const flushCode = faultAt('fdatasync', handle);
  if (flushCode !== null) throw new Error(flushCode + ': the disk failed');
  return written;
};
syncBuiltinESMExports();
await import('${compiledPath('src/service/runtime/host-process.ts')}');
`;
