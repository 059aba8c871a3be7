/**
 * The contents of log and snapshot files. `log-N` holds the ticks after tick N, and `snapshot-N`
 * holds all facts as of tick N. Both start with a magic string and a record that names their owner.
 * A tick is stored as the removed and added facts of each durable relation.
 */

import type { DiskChange } from '../../../engine/exec/node-state.ts';
import type { Fact } from '../../../engine/exec/value.ts';
import { ByteReader } from '../../wire/byte-reader.ts';
import type { ByteWriter } from '../../wire/byte-writer.ts';
import type { FactCodec } from '../../wire/fact-codec.ts';
import { RECORD_HEADER, sealRecord } from './record.ts';

export const LOG_MAGIC: Buffer = Buffer.from('compart1');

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

/** Writes the payload of a snapshot record. */
export function writeImage(
  to: ByteWriter,
  codecs: readonly FactCodec[],
  image: readonly (readonly Fact[])[],
): void {
  for (const [at, codec] of codecs.entries()) writeFacts(to, codec, image[at] ?? []);
}

function writeFacts(to: ByteWriter, codec: FactCodec, facts: readonly Fact[]): void {
  to.varint(facts.length);
  for (const fact of facts) {
    codec.encode(fact, to);
    // A terminator makes even a fact without columns take a byte, which `ByteReader.count` relies
    // on.
    to.u8(0);
  }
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
export function readImage(payload: Buffer, codecs: readonly FactCodec[]): readonly Fact[][] {
  const from = new ByteReader();
  from.open(payload);
  const image = codecs.map((codec) => readFacts(from, codec));
  from.finish();
  return image;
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
