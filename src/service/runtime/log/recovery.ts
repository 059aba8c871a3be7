/**
 * Crash recovery: loads the latest snapshot and replays the logs. A torn last write is discarded.
 * Any other damage is an error, because continuing with less than was once durable could contradict
 * earlier replies. A lost tail looks like a torn write, and only the node's mark tells them apart.
 */
import { err, ok, type Result } from '../../../base/result.ts';
import { type Fact, keyOfFact } from '../../../engine/exec/value.ts';
import type { FactCodec } from '../../wire/fact-codec.ts';
import { WireFault } from '../../wire/wire-fault.ts';
import type { Disk } from './disk.ts';
import {
  fileName,
  type Image,
  LOG_MAGIC,
  type LogFile,
  type LogOwner,
  parseFileName,
  readSnapshotPart,
  readTicks,
} from './log-files.ts';
import { isZero, type Scanned, scanRecords } from './record.ts';

/** An older copy of the folder is no remedy, because it has lost state too. */
export const damagedFolderRemedy =
  'leave this node stopped; a member that has lost state could break earlier promises (docs/reference/runtime.md#a-damaged-folder)';

export interface Recovered {
  /** The facts of each durable relation, or null if nothing was ever written. */
  readonly image: Image | null;
  /** The number of the last recovered tick. */
  readonly tick: number;
  /** Describes the torn write that was discarded, or null if there was none. */
  readonly truncated: string | null;
}

/**
 * Reads the durable state, which must include the tick `tickMin`. An error is a message that states
 * the problem, its location and the remedy.
 */
export function recover(
  disk: Disk,
  owner: LogOwner,
  codecs: readonly FactCodec[],
  tickMin: number,
): Result<Recovered, string> {
  const files = disk
    .list()
    .map(parseFileName)
    .filter((file) => file !== null)
    .sort((a, b) => a.tick - b.tick);
  const snapshot = files.findLast(({ kind }) => kind === 'snapshot') ?? null;
  const logs = files.filter(({ kind }) => kind === 'log');
  const missing = missingFile(snapshot, logs[0]);
  if (missing !== null) {
    return err(`${disk.name}/${missing} is missing; ${damagedFolderRemedy}`);
  }
  const recovery: Recovery = { disk, owner, codecs, image: codecs.map(() => new Map()), tick: 0 };
  if (snapshot !== null) {
    const read = readSnapshot(recovery, snapshot);
    if (read.kind === 'err') return read;
  }
  let truncated: string | null = null;
  for (const log of logs) {
    const read = readLog(recovery, log, log === logs.at(-1));
    if (read.kind === 'err') return read;
    truncated ??= read.value;
  }
  if (recovery.tick < tickMin) {
    const end = `the log ends at tick ${recovery.tick}, but tick ${tickMin} was durable`;
    return err(`${disk.name} has lost data: ${end}; ${damagedFolderRemedy}`);
  }
  const isEmpty = snapshot === null && recovery.tick === 0;
  const image = isEmpty ? null : recovery.image.map((facts) => [...facts.values()]);
  return ok({ image, tick: recovery.tick, truncated });
}

/** A log is removed only once the next log and its snapshot exist. */
function missingFile(snapshot: LogFile | null, oldestLog: LogFile | undefined): string | null {
  if (oldestLog === undefined) return snapshot === null ? null : fileName('log', snapshot.tick);
  return oldestLog.tick > (snapshot?.tick ?? 0) ? fileName('snapshot', oldestLog.tick) : null;
}

interface Recovery {
  readonly disk: Disk;
  readonly owner: LogOwner;
  readonly codecs: readonly FactCodec[];
  readonly image: readonly Map<string, Fact>[];
  tick: number;
}

function readSnapshot(recovery: Recovery, file: LogFile): Result<null, string> {
  const scan = scanFile(recovery, file);
  if (scan.kind === 'err') return scan;
  let isComplete = false;
  for (const found of scan.value ?? []) {
    // A snapshot is renamed only after it is durable, so it cannot be torn.
    if (found.kind !== 'record') {
      return corruptionError(recovery, file, found.at, 'the snapshot is damaged');
    }
    try {
      const { image, hasMore } = readSnapshotPart(found.payload, recovery.codecs);
      for (const [at, facts] of image.entries()) {
        for (const fact of facts) recovery.image[at]?.set(keyOfFact(fact), fact);
      }
      isComplete = !hasMore;
    } catch (thrown) {
      return decodingError(recovery, file, thrown);
    }
  }
  if (!isComplete) return corruptionError(recovery, file, 0, 'the snapshot is damaged');
  recovery.tick = file.tick;
  return ok(null);
}

/** Replays one log file. Returns a description of its torn tail, or null if it is intact. */
function readLog(
  recovery: Recovery,
  file: LogFile,
  isLast: boolean,
): Result<string | null, string> {
  if (file.tick > recovery.tick) {
    const gap = `the previous log ends at tick ${recovery.tick}, so ticks are missing`;
    return corruptionError(recovery, file, 0, gap);
  }
  const scan = scanFile(recovery, file);
  if (scan.kind === 'err') return scan;
  if (scan.value === null) {
    if (isLast) return ok(`${file.file} has no header`);
    return corruptionError(recovery, file, 0, 'the header of the log is missing');
  }
  for (const found of scan.value) {
    if (found.kind === 'corrupt') return corruptionError(recovery, file, found.at, found.reason);
    if (found.kind === 'torn') {
      if (isLast) return ok(`the last record of ${file.file}, at byte ${found.at}`);
      const reason = 'the record is truncated, but another log follows';
      return corruptionError(recovery, file, found.at, reason);
    }
    const applied = replayRecord(recovery, file, found);
    if (applied.kind === 'err') return applied;
  }
  return ok(null);
}

function replayRecord(
  recovery: Recovery,
  file: LogFile,
  record: Extract<Scanned, { kind: 'record' }>,
): Result<null, string> {
  try {
    const { first, ticks } = readTicks(record.payload, recovery.codecs);
    for (const [at, changes] of ticks.entries()) {
      const tick = first + at;
      // The snapshot already includes older ticks.
      if (tick <= recovery.tick) continue;
      if (tick !== recovery.tick + 1) {
        const gap = `tick ${tick} follows tick ${recovery.tick}, so ticks are missing`;
        return corruptionError(recovery, file, record.at, gap);
      }
      recovery.tick = tick;
      for (const [relation, { removed, added }] of changes.entries()) {
        for (const fact of removed) recovery.image[relation]?.delete(keyOfFact(fact));
        for (const fact of added) recovery.image[relation]?.set(keyOfFact(fact), fact);
      }
    }
    return ok(null);
  } catch (thrown) {
    return decodingError(recovery, file, thrown);
  }
}

/**
 * Checks the owner of a file, and returns its other records. Returns null if not even the header was
 * written.
 */
function scanFile(recovery: Recovery, file: LogFile): Result<Iterable<Scanned> | null, string> {
  const read = (from: number, length: number): Buffer =>
    recovery.disk.read(file.file, from, length);
  const start = read(0, LOG_MAGIC.length);
  if (isZero(start) && isZero(recovery.disk.read(file.file))) return ok(null);
  if (!start.equals(LOG_MAGIC.subarray(0, start.length))) {
    return corruptionError(recovery, file, 0, 'the file does not start with a log header');
  }
  const scan = scanRecords(read, LOG_MAGIC.length);
  const { value: first } = scan.next();
  if (first?.kind === 'corrupt') return corruptionError(recovery, file, first.at, first.reason);
  if (first?.kind !== 'record') return ok(null);
  const header = first.payload;
  if (header.toString() !== JSON.stringify(recovery.owner)) {
    const { node } = recovery.owner;
    const text = `the file belongs to ${header.toString()}, not to this plan's ${node}`;
    return err(`${recovery.disk.name}/${file.file}: ${text}; use another folder`);
  }
  return ok(scan);
}

function decodingError(recovery: Recovery, file: LogFile, thrown: unknown): Result<never, string> {
  if (!(thrown instanceof WireFault)) throw thrown;
  const reason = `a record has a valid checksum but cannot be decoded (${thrown.problem})`;
  return corruptionError(recovery, file, 0, reason);
}

function corruptionError(
  { disk }: Recovery,
  file: LogFile,
  at: number,
  reason: string,
): Result<never, string> {
  const problem = `${disk.name}/${file.file} is corrupt at byte ${at}: ${reason}`;
  return err(`${problem}; ${damagedFolderRemedy}`);
}
