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
  const own = ownLock(folder);
  const unlock = (): void => unlockFolder(folder);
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

/** Removes the lock of this process, if there is one. */
export function unlockFolder(folder: string): void {
  rmSync(ownLock(folder), { force: true });
}

function ownLock(folder: string): string {
  return join(folder, `lock-${process.pid}-${startOf(process.pid)}`);
}

/** Returns the id of a running process that has locked a folder, or null. */
export function lockHolder(folder: string): number | null {
  return locksIn(folder).find(({ isHeld }) => isHeld)?.pid ?? null;
}

function locksIn(folder: string): readonly Lock[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder).flatMap((name) => {
    const owner = /^lock-(?<id>\d+)-(?<start>\d*)$/.exec(name)?.groups;
    if (owner === undefined) return [];
    const { id, start } = owner;
    const pid = Number(id);
    const isHeld = isRunning(pid) && mayHaveStartedAt(pid, start);
    return [{ file: join(folder, name), pid, isHeld }];
  });
}

/** A restarted container or machine uses the same process ids again, but not the start times. */
function mayHaveStartedAt(pid: number, recorded: string | undefined): boolean {
  const actual = startOf(pid);
  const isUnknown = actual === '';
  return isUnknown || actual === recorded;
}

/** Returns the time at which a process started, in clock ticks, or `''` if the system has no /proc. */
function startOf(pid: number): string {
  const stat = readOrEmpty(`/proc/${pid}/stat`);
  // Field 2 is the command in parentheses, which may contain spaces. Field 22 is the start time.
  const fieldsFromSecond = stat.slice(stat.lastIndexOf(')')).split(' ');
  return fieldsFromSecond[22 - 2] ?? '';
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
