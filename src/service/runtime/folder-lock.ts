/**
 * Keeps two processes of one machine from writing to the same folder. Node.js has no file locks, so
 * each process announces itself with a file of its own, and then looks for the files of others. Of
 * two processes that start together, at least one sees the other.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

interface Lock {
  readonly file: string;
  readonly pid: number;
  readonly isHeld: boolean;
}

/**
 * Locks a folder, and returns a function that unlocks it. The locks of dead processes are removed.
 * Throws if the folder is in use or is not writable.
 */
export function lockFolder(folder: string): () => void {
  const own = join(folder, `lock-${process.pid}-${startOf(process.pid)}`);
  const unlock = (): void => rmSync(own, { force: true });
  const inUse = (pid: number): Error => new Error(`it is in use by process ${pid}`);
  const earlier = lockHolder(folder);
  if (earlier !== null) throw inUse(earlier);
  writeFileSync(own, '', { mode: 0o600 });
  const others = locksIn(folder).filter(({ file }) => file !== own);
  const rival = others.find(({ isHeld }) => isHeld);
  if (rival !== undefined) {
    unlock();
    throw inUse(rival.pid);
  }
  for (const { file } of others) rmSync(file, { force: true });
  return unlock;
}

/** Returns the id of a running process that has locked a folder, or null. */
export function lockHolder(folder: string): number | null {
  return locksIn(folder).find(({ isHeld }) => isHeld)?.pid ?? null;
}

function locksIn(folder: string): readonly Lock[] {
  return (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => {
    const [, digits, start = ''] = /^lock-(\d+)-(\d*)$/.exec(name) ?? [];
    if (digits === undefined) return [];
    const pid = Number(digits);
    // A restarted container or machine uses the same process ids again.
    const isHeld = isRunning(pid) && [start, ''].includes(startOf(pid));
    return [{ file: join(folder, name), pid, isHeld }];
  });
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
