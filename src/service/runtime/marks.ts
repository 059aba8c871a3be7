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
 */
import { viewOf } from '../wire/byte-writer.ts';
import { crc32c } from './log/crc32c.ts';
import type { Disk, DiskFile } from './log/disk.ts';

export const MARKS_FILE = 'marks';
/** This divides the size of a sector, so that a torn write damages no slot. */
const slotBytes = 32;
const checkedBytes = 16;

/** The process `life` of a node has made its log durable up to `tick`. */
export interface Mark {
  readonly life: number;
  readonly tick: number;
}

export class Marks {
  readonly #bytes: Buffer;
  readonly #view: DataView;
  #file: DiskFile | null = null;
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

  /** Replaces the file atomically and durably, and keeps it open. Throws system errors. */
  create(disk: Disk): void {
    this.close();
    this.#file = disk.create(`${MARKS_FILE}.new`);
    this.write();
    this.flush();
    disk.rename(`${MARKS_FILE}.new`, MARKS_FILE);
  }

  /** Later changes stay in memory, until the next `create`. */
  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  /** Hands the changes to the operating system. Throws system errors. */
  write(): void {
    if (this.#isWritten) return;
    this.#file?.overwriteBlocking(this.#bytes);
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
