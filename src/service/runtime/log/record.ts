/**
 * Checksummed records, and the distinction between a torn write and corruption.
 *
 *     [u32 length][u32 CRC of the payload][u32 CRC of the preceding 8 bytes][payload]
 *
 * Each record is one write, and the next starts only after it is durable, so only the last record
 * can be torn. A damaged record was once durable if an intact record follows it, or if all of its
 * bytes are present. That is corruption and must not be truncated, because a reply may already
 * depend on the record. Zeros after the last record are space that was reserved for the next ones.
 */
import { viewOf } from '../../wire/byte-writer.ts';
import { crc32c } from './crc32c.ts';

export const RECORD_HEADER = 12;
const sectorBytes = 512;
const windowBytes = 4 << 20;
/**
 * Maximum bytes to checksum when searching past a damaged record. Exceeding it counts as
 * corruption.
 */
const searchBytesMax = 1 << 30;

/** Fills in the header of the record that occupies [start, end). */
export function sealRecord(bytes: Uint8Array, start: number, end: number): void {
  const view = viewOf(bytes);
  view.setUint32(start, end - start - RECORD_HEADER, true);
  view.setUint32(start + 4, crc32c(view, start + RECORD_HEADER, end), true);
  view.setUint32(start + 8, crc32c(view, start, start + 8), true);
}

/** What a file has at the offset `at`. */
export type Scanned =
  | { readonly kind: 'record'; readonly at: number; readonly payload: Buffer }
  /** A crash interrupted the write of the last record. */
  | { readonly kind: 'torn'; readonly at: number }
  | { readonly kind: 'corrupt'; readonly at: number; readonly reason: string };

/** Returns `length` bytes of a file from the offset `from`, or fewer at its end. */
export type ReadBytes = (from: number, length: number) => Buffer;

/**
 * Yields the records from the offset `from`, up to the end of the file or the first damaged one.
 * Only a window of the file is in memory at a time.
 */
export function* scanRecords(read: ReadBytes, from: number): Generator<Scanned, void> {
  let start = from;
  for (let length = windowBytes; ; ) {
    const bytes = read(start, length);
    const view = viewOf(bytes);
    let at = 0;
    let found = recordAt(view, at);
    for (; found.kind === 'record'; found = recordAt(view, at)) {
      const payload = bytes.subarray(at + RECORD_HEADER, found.end);
      yield { kind: 'record', payload, at: start + at };
      at = found.end;
    }
    start += at;
    const isLastWindow = bytes.length < length;
    if (isLastWindow && at === bytes.length) return;
    if (isLastWindow || found.kind !== 'short') {
      const rest = read(start, searchBytesMax);
      if (!isZero(rest)) yield classifyDamage(rest, start, found.kind);
      return;
    }
    // One record can be larger than the window.
    if (at === 0) length *= 2;
  }
}

type RecordCheck =
  | { readonly kind: 'record'; readonly end: number }
  | { readonly kind: 'short' | 'header' | 'payload' };

function recordAt(view: DataView, at: number): RecordCheck {
  if (at + RECORD_HEADER > view.byteLength) return { kind: 'short' };
  if (view.getUint32(at + 8, true) !== crc32c(view, at, at + 8)) return { kind: 'header' };
  const end = at + RECORD_HEADER + view.getUint32(at, true);
  if (end > view.byteLength) return { kind: 'short' };
  const isIntact = view.getUint32(at + 4, true) === crc32c(view, at + RECORD_HEADER, end);
  return isIntact ? { kind: 'record', end } : { kind: 'payload' };
}

/** `bytes` starts with the damaged record, which is at the offset `at` of its file. */
function classifyDamage(bytes: Buffer, at: number, kind: 'short' | 'header' | 'payload'): Scanned {
  const evidence = findLaterRecord(viewOf(bytes), at);
  if (evidence !== null) return { kind: 'corrupt', at, reason: evidence };
  // An intact header has lost no sector, even if its part of one is all zeros.
  const from = kind === 'payload' ? RECORD_HEADER : 0;
  const to = RECORD_HEADER + (kind === 'payload' ? viewOf(bytes).getUint32(0, true) : 0);
  if (kind === 'short' || hasEmptySector(bytes, at, from, to)) return { kind: 'torn', at };
  return { kind: 'corrupt', at, reason: 'the record is complete but its checksum is wrong' };
}

/**
 * Looks for an intact record after a damaged one. Returns the evidence of corruption, or null if
 * there is none.
 */
function findLaterRecord(view: DataView, at: number): string | null {
  let checked = 0;
  for (let offset = 1; offset + RECORD_HEADER <= view.byteLength; offset++) {
    checked += RECORD_HEADER;
    if (view.getUint32(offset + 8, true) === crc32c(view, offset, offset + 8)) {
      const found = recordAt(view, offset);
      if (found.kind === 'record') return `an intact record follows at byte ${at + offset}`;
      if (found.kind === 'payload') checked += view.getUint32(offset, true);
    }
    if (checked > searchBytesMax) return 'too much data follows for this to be a torn write';
  }
  return null;
}

/**
 * Checks the sectors that hold the bytes [from, to) of the record. One that a crash has kept from being
 * written reads as zeros, from the start of the record on.
 */
function hasEmptySector(bytes: Buffer, at: number, from: number, to: number): boolean {
  for (let start = from - ((at + from) % sectorBytes); start < to; start += sectorBytes) {
    if (isZero(bytes.subarray(Math.max(0, start), start + sectorBytes))) return true;
  }
  return false;
}

export function isZero(bytes: Buffer): boolean {
  return bytes.every((byte) => byte === 0);
}
