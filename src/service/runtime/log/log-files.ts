/**
 * The contents of log and snapshot files. `log-N` holds the ticks after tick N, and `snapshot-N`
 * holds all facts as of tick N. Both start with a magic string and a record that names their owner.
 * A tick is stored as the removed and added facts of each durable relation. A record of a snapshot
 * has some facts of each durable relation, and then one more byte unless it is the last.
 */

import type { DiskChange } from '../../../engine/exec/node-state.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { ByteReader } from '../../wire/byte-reader.ts';
import { ByteWriter } from '../../wire/byte-writer.ts';
import type { FactCodec } from '../../wire/fact-codec.ts';
import { RECORD_HEADER, sealRecord } from './record.ts';

export const LOG_MAGIC: Buffer = Buffer.from('compart1');

/** The facts of each durable relation. */
export type Image = readonly (readonly Fact[])[];

/** A record of a snapshot ends with the fact that takes it past this size. */
const partBytes = 256 << 10;

/** The owner of the files. Another plan stores other relations, so its files cannot be read. */
export interface LogOwner {
  readonly plan: string;
  /** The node name. */
  readonly node: string;
}

export interface LogFile {
  readonly kind: 'log' | 'snapshot';
  readonly file: string;
  /** The N in the file name. */
  readonly tick: number;
}

export function fileName(kind: LogFile['kind'], tick: number): string {
  return `${kind}-${String(tick).padStart(16, '0')}`;
}

/** Returns null if the name is not that of a log or snapshot. */
export function parseFileName(file: string): LogFile | null {
  const [, kind, digits] = /^(log|snapshot)-(\d{16})$/.exec(file) ?? [];
  if (kind === undefined || digits === undefined) return null;
  return { kind: kind === 'log' ? 'log' : 'snapshot', file, tick: Number(digits) };
}

export function writeFileHeader(to: ByteWriter, owner: LogOwner): void {
  to.raw(LOG_MAGIC);
  const start = beginRecord(to);
  to.raw(Buffer.from(JSON.stringify(owner)));
  endRecord(to, start);
}

/** Reserves a record header, and returns its offset for `endRecord`. */
export function beginRecord(to: ByteWriter): number {
  to.ensure(RECORD_HEADER);
  const start = to.at;
  to.at += RECORD_HEADER;
  return start;
}

export function endRecord(to: ByteWriter, start: number): void {
  sealRecord(to.bytes, start, to.at);
}

export function writeTick(
  to: ByteWriter,
  codecs: readonly FactCodec[],
  changes: readonly DiskChange[],
): void {
  for (const [at, codec] of codecs.entries()) {
    writeFacts(to, codec, changes[at]?.removed ?? []);
    writeFacts(to, codec, changes[at]?.added ?? []);
  }
}

/** Yields the bytes of a snapshot file in parts, and encodes each only when it is asked for. */
export function* snapshotParts(
  owner: LogOwner,
  codecs: readonly FactCodec[],
  image: Image,
): Generator<Buffer> {
  const header = new ByteWriter();
  writeFileHeader(header, owner);
  yield header.written();
  const encoded = new ByteWriter();
  // By relation: the position of the first fact that is not written yet.
  const positions = codecs.map(() => 0);
  for (let hasMore = true; hasMore; ) {
    const to = new ByteWriter();
    const start = beginRecord(to);
    hasMore = false;
    for (const [at, codec] of codecs.entries()) {
      const facts = image[at] ?? [];
      const first = positions[at] ?? 0;
      let end = first;
      encoded.reset();
      while (end < facts.length && to.at + encoded.at < partBytes) {
        writeFact(encoded, codec, facts[end++] as Fact);
      }
      to.varint(end - first);
      to.raw(encoded.written());
      positions[at] = end;
      hasMore ||= end < facts.length;
    }
    if (hasMore) to.u8(1);
    endRecord(to, start);
    yield to.written();
  }
}

function writeFacts(to: ByteWriter, codec: FactCodec, facts: readonly Fact[]): void {
  to.varint(facts.length);
  for (const fact of facts) writeFact(to, codec, fact);
}

function writeFact(to: ByteWriter, codec: FactCodec, fact: Fact): void {
  codec.encode(fact, to);
  // A terminator makes even a fact without columns take a byte, which `ByteReader.count` relies on.
  to.u8(0);
}

/** The payload of a log record: consecutive ticks, starting with number `first`. */
export interface TickRecord {
  readonly first: number;
  readonly ticks: readonly (readonly DiskChange[])[];
}

/** Decodes the payload of a log record. Throws `WireFault`. */
export function readTicks(payload: Buffer, codecs: readonly FactCodec[]): TickRecord {
  const from = new ByteReader();
  from.open(payload);
  const first = from.f64();
  const count = from.u32();
  const ticks: DiskChange[][] = [];
  for (let tick = 0; tick < count; tick++) {
    ticks.push(
      codecs.map((codec) => {
        const removed = readFacts(from, codec);
        return { removed, added: readFacts(from, codec) };
      }),
    );
  }
  from.finish();
  return { first, ticks };
}

/** Decodes the payload of a snapshot record. Throws `WireFault`. */
export function readSnapshotPart(
  payload: Buffer,
  codecs: readonly FactCodec[],
): { readonly image: Image; readonly hasMore: boolean } {
  const from = new ByteReader();
  from.open(payload);
  const image = codecs.map((codec) => readFacts(from, codec));
  const hasMore = from.at < from.end && from.u8() === 1;
  from.finish();
  return { image, hasMore };
}

function readFacts(from: ByteReader, codec: FactCodec): Fact[] {
  const count = from.count();
  const facts: Fact[] = [];
  for (let at = 0; at < count; at++) {
    facts.push(codec.decode(from));
    from.u8();
  }
  return facts;
}
