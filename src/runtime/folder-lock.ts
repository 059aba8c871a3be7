/** A lock file, which keeps two processes of one machine from writing to the same folder. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const LOCK = 'lock';

/**
 * Locks a folder, and returns a function that unlocks it. The lock of a dead process is taken over.
 * Throws if the folder is in use or is not writable.
 */
export function lockFolder(folder: string): () => void {
  const file = join(folder, LOCK);
  const holder = lockHolder(folder);
  if (holder !== null) throw new Error(`it is in use by process ${holder}`);
  rmSync(file, { force: true });
  writeFileSync(file, `${process.pid} ${startOf(process.pid)}`, { flag: 'wx', mode: 0o600 });
  return () => rmSync(file, { force: true });
}

/** Returns the id of the running process that has locked a folder, or null. */
export function lockHolder(folder: string): number | null {
  const [digits, start = ''] = readOrEmpty(join(folder, LOCK)).split(' ');
  const pid = Number(digits);
  // A restarted container or machine uses the same process ids again.
  return isRunning(pid) && [start, ''].includes(startOf(pid)) ? pid : null;
}

/** Returns the time at which a process started, in clock ticks, or `''` if the system has no /proc. */
function startOf(pid: number): string {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  return stat.slice(stat.lastIndexOf(')')).split(' ')[20] ?? '';
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

function isRunning(pid: number): boolean {
  try {
    return Number.isSafeInteger(pid) && pid > 0 && process.kill(pid, 0);
  } catch (thrown) {
    // EPERM means that the process exists but belongs to another user.
    return thrown instanceof Error && 'code' in thrown && thrown.code === 'EPERM';
  }
}
