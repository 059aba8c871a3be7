/**
 * The high-water marks of a node: the last durable tick of its own log, and the last that it has
 * heard of from each peer (ADR 53). They tell lost data from a torn write, like the persist records
 * of Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage" (FAST 2018).
 *
 * The file `marks` has one slot for each node of the plan, and is overwritten in place:
 *
 *     [f64 life][f64 tick][u32 CRC of the preceding 16 bytes][12 unused bytes]
 *
 * A mark is written only after its tick is durable, so it is never ahead of an intact log. It is
 * written before any message that depends on the tick, so it survives the crash of a process. A
 * power failure can set it back to its last flush.
 *
 * The empty file `tick` repeats the node's own mark as its modification time, at 1 ms per tick. A tool
 * that restores the contents of changed files leaves it ahead of the log.
 */
import { viewOf } from '../wire/byte-writer.ts';
import { crc32c } from './log/crc32c.ts';
import type { Disk, DiskFile } from './log/disk.ts';

export const MARKS_FILE = 'marks';
const TICK_FILE = 'tick';
/** This divides the size of a sector, so that a torn write damages no slot. */
const slotBytes = 32;
const checkedBytes = 16;

/** The process `life` of a node has made its log durable up to `tick`. */
export interface Mark {
  readonly life: number;
  readonly tick: number;
}

/**
 * Checks whether a tool has replaced files of a folder whose log ends at `tick`. It has either restored
 * their times or not, and both leave a trace, unless a restored time is under a second old.
 * Throws system errors.
 */
export function wasRestored(disk: Disk, tick: number): boolean {
  if (!disk.list().includes(TICK_FILE)) return true;
  return disk.isBackdated(MARKS_FILE) || disk.modifiedMs(TICK_FILE) > tick;
}

export class Marks {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #file: DiskFile | null = null;
  #tickFile: DiskFile | null = null;
  #unwrittenTick: number | null = null;
  #isWritten = true;
  #isFlushed = true;
  #isFlushing = false;

  /** Reads the marks of a plan with this many nodes. Changes nothing. Throws system errors. */
  constructor(disk: Disk, nodes: number) {
    this.#bytes = Buffer.alloc(nodes * slotBytes);
    this.#view = viewOf(this.#bytes);
    if (disk.list().includes(MARKS_FILE)) disk.read(MARKS_FILE).copy(this.#bytes);
  }

  /** Returns the mark of the node with this index, or null if it is missing or damaged. */
  get(node: number): Mark | null {
    const at = node * slotBytes;
    const view = this.#view;
    const end = at + checkedBytes;
    if (view.getUint32(end, true) !== crc32c(view, at, end)) return null;
    return { life: view.getFloat64(at, true), tick: view.getFloat64(at + 8, true) };
  }

  /** Changes a mark in memory, until the next `write`. */
  set(node: number, { life, tick }: Mark): void {
    const at = node * slotBytes;
    const view = this.#view;
    view.setFloat64(at, life, true);
    view.setFloat64(at + 8, tick, true);
    view.setUint32(at + checkedBytes, crc32c(view, at, at + checkedBytes), true);
    this.#isWritten = false;
  }

  /** Like `set`, for the node that owns the folder. */
  setOwn(node: number, mark: Mark): void {
    this.set(node, mark);
    this.#unwrittenTick = mark.tick;
  }

  /** Replaces each file atomically and durably, and keeps it open. Throws system errors. */
  create(disk: Disk): void {
    this.close();
    this.#file = disk.create(`${MARKS_FILE}.new`);
    this.#tickFile = disk.create(`${TICK_FILE}.new`);
    this.#unwrittenTick ??= 0;
    this.write();
    this.flush();
    disk.rename(`${TICK_FILE}.new`, TICK_FILE);
    disk.rename(`${MARKS_FILE}.new`, MARKS_FILE);
    // After a slow flush, the renamed file would look backdated.
    this.#file.overwriteBlocking(this.#bytes);
  }

  /** Later changes stay in memory, until the next `create`. */
  close(): void {
    this.#file?.close();
    this.#tickFile?.close();
    this.#file = null;
    this.#tickFile = null;
  }

  /** Hands the changes to the operating system. Throws system errors. */
  write(): void {
    if (this.#isWritten) return;
    this.#file?.overwriteBlocking(this.#bytes);
    if (this.#unwrittenTick !== null) this.#tickFile?.setModifiedMs(this.#unwrittenTick);
    this.#unwrittenTick = null;
    this.#isWritten = true;
    this.#isFlushed = false;
  }

  /** Makes what was written durable. Throws system errors. */
  flush(): void {
    if (this.#isFlushed) return;
    this.#file?.syncBlocking();
    this.#isFlushed = true;
  }

  /** Like `flush`, without waiting. After a failure the marks only lag, so it is not reported. */
  async flushInBackground(): Promise<void> {
    if (this.#isFlushed || this.#isFlushing) return;
    this.#isFlushing = true;
    this.#isFlushed = true;
    await this.#file?.sync().catch(() => undefined);
    this.#isFlushing = false;
  }
}
