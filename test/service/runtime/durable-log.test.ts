/** The write-ahead log: recovery, snapshots, disk failures, power failures and corruption. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import type { DiskChange } from '../../../src/engine/exec/node-state.ts';
import { type Fact, keyOfFact } from '../../../src/engine/exec/value.ts';
import { crc32c } from '../../../src/service/runtime/log/crc32c.ts';
import { type Disk, folderDisk } from '../../../src/service/runtime/log/disk.ts';
import { type Durability, DurableLog } from '../../../src/service/runtime/log/durable-log.ts';
import { LOG_MAGIC } from '../../../src/service/runtime/log/log-files.ts';
import { RECORD_HEADER, scanRecords, sealRecord } from '../../../src/service/runtime/log/record.ts';
import { viewOf } from '../../../src/service/wire/byte-writer.ts';
import { factCodec } from '../../../src/service/wire/fact-codec.ts';
import { type MemoryDisk, memoryDisk } from './support/memory-disk.ts';
import { programOf } from './support/values.ts';

const program = programOf(
  'role client external\nrole node { pong@c(x) :~ ping(c, x) }\nchannel ping(c: client, x: string): client -> node\nchannel pong(x: string): node -> client',
);
const codec = factCodec(program.channels[1]?.columns ?? [], { program, members: () => 1 });
const owner = { plan: 'p', node: 'acceptor:0' };

/** A log that records its state after every tick, as text. */
class Writer {
  readonly log: DurableLog;
  readonly image: Map<string, Fact>;
  readonly truncated: string | null;
  readonly states: string[] = [];
  flushed = 0;
  failed: string | null = null;

  constructor(disk: Disk, durability: Durability, bytesMax = 1 << 20) {
    const opened = DurableLog.open({
      disk,
      owner,
      codecs: [codec],
      durability,
      tickMin: 0,
      bytesMax,
    });
    if (opened.kind === 'err') throw new Error(opened.error);
    this.log = opened.value.log;
    this.truncated = opened.value.truncated;
    this.image = new Map((opened.value.image?.[0] ?? []).map((fact) => [keyOfFact(fact), fact]));
    this.flushed = this.log.flushed;
    this.states[this.flushed] = this.text();
    this.log.start({
      onFlushed: (tick) => {
        this.flushed = tick;
      },
      onFailed: (problem) => {
        this.failed = problem;
      },
      image: () => [[...this.image.values()]],
    });
  }

  text(): string {
    return [...this.image.keys()].sort().join(' ');
  }

  tick(added: readonly string[], removed: readonly string[] = []): number {
    const change: DiskChange = { added: added.map((x) => [x]), removed: removed.map((x) => [x]) };
    for (const fact of change.removed) this.image.delete(keyOfFact(fact));
    for (const fact of change.added) this.image.set(keyOfFact(fact), fact);
    const tick = this.log.append([change]);
    this.states[tick] = this.text();
    this.log.commit();
    return tick;
  }

  async idle(): Promise<void> {
    while (!this.log.isIdle && this.failed === null) await new Promise(setImmediate);
  }
}

function openError(disk: Disk, tickMin = 0): string {
  const options = {
    disk,
    owner,
    codecs: [codec],
    durability: 'group',
    tickMin,
    bytesMax: 1,
  } as const;
  const opened = DurableLog.open(options);
  return opened.kind === 'err' ? opened.error : 'opened';
}

test('the checksum matches the test vectors of RFC 3720, B.4', () => {
  const rising = Buffer.from(Array.from({ length: 32 }, (_, at) => at));
  expect(crc32c(viewOf(Buffer.alloc(32)))).toBe(0x8a9136aa);
  expect(crc32c(viewOf(Buffer.alloc(32, 0xff)))).toBe(0x62a8ab43);
  expect(crc32c(viewOf(rising))).toBe(0x46dd794e);
  expect(crc32c(viewOf(Buffer.from('123456789')))).toBe(0xe3069283);
  expect(crc32c(viewOf(Buffer.from('abc123456789d')), 3, 12)).toBe(0xe3069283);
});

test('small and large records follow each other across the reserves of a file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'log-test-'));
  const disk = folderDisk(folder);
  const writer = new Writer(disk, 'group', 1 << 30);
  for (let at = 0; at < 100; at++) {
    writer.tick([`${at}`.padEnd(at % 20 === 9 ? 100_000 : 9_000)]);
    await writer.idle();
    // An idle thread makes the next write a blocking one.
    await pause(2);
  }
  const name = 'log-0000000000000000';
  const afterCrash = disk.read(name);
  writer.log.close();
  expect(disk.read(name).equals(afterCrash.subarray(0, disk.read(name).length))).toBe(true);
  for (const bytes of [afterCrash, disk.read(name)]) {
    const recovered = new Writer(memoryDisk(new Map([[name, bytes]])), 'group');
    expect([recovered.image.size, recovered.truncated]).toEqual([100, null]);
  }
});

describe.each(['none', 'group', 'each'] as const)('durability %s', (durability) => {
  test('recovers what was written and continues from there', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'log-test-'));
    try {
      const first = new Writer(folderDisk(folder), durability);
      expect(first.image.size).toBe(0);
      first.tick(['a', 'b']);
      first.tick(['c'], ['a']);
      await first.idle();
      const second = new Writer(folderDisk(folder), durability);
      expect(second.text()).toBe(first.text());
      second.tick(['d']);
      await second.idle();
      const third = new Writer(folderDisk(folder), durability);
      expect([...third.image.values()].flat().sort()).toEqual(['b', 'c', 'd']);
      expect(third.log.appended).toBe(3);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test('a snapshot replaces a long log', async () => {
    const disk = memoryDisk();
    const writer = new Writer(disk, durability, 500);
    for (let at = 0; at < 200; at++) {
      writer.tick([`fact ${at % 7}`], [`fact ${(at + 3) % 7}`]);
      await writer.idle();
    }
    expect(
      disk
        .list()
        .map((name) => name.replace(/-\d+/, ''))
        .sort(),
    ).toEqual(['log', 'snapshot']);
    expect([...disk.files.values()].reduce((sum, { all }) => sum + all.length, 0)).toBeLessThan(
      2000,
    );
    expect(new Writer(disk, durability).text()).toBe(writer.text());
  });

  test.each(['write', 'sync'] as const)('no tick becomes durable after a failed %s', async (at) => {
    const disk = memoryDisk();
    const writer = new Writer(disk, durability);
    writer.tick(['a']);
    await writer.idle();
    const safe = writer.flushed;
    disk.fail = { at, code: 'EIO' };
    writer.tick(['b']);
    await writer.idle();
    // Durability `none` never calls sync.
    if (durability === 'none' && at === 'sync') return;
    expect(writer.failed).toContain('EIO');
    disk.fail = null;
    writer.tick(['c']);
    await new Promise(setImmediate);
    expect(writer.flushed).toBe(safe);
  });

  test('recovers the durable ticks after the disk fills up', async () => {
    const disk = memoryDisk();
    const writer = new Writer(disk, durability);
    writer.tick(['a']);
    await writer.idle();
    disk.freeBytes = 20;
    writer.tick(['b']);
    await writer.idle();
    expect(writer.failed).toContain('ENOSPC');
    const after = new Writer(
      disk.crash((unflushed) => unflushed),
      durability,
    );
    expect([...after.image.values()]).toEqual([['a']]);
    expect(after.truncated).toContain('log-');
  });
});

test('a power failure leaves an earlier state that includes every flushed tick', async () => {
  // The runs are long enough for several snapshots.
  const lengths = { maxLength: 60, size: 'max' } as const;
  const ops = fc.array(fc.tuple(fc.nat(9), fc.nat(9), fc.nat(12)), lengths);
  await fc.assert(
    fc.asyncProperty(
      ops,
      fc.integer(),
      fc.constantFrom('group', 'each'),
      async (ticks, seed, durability) => {
        const prng = Prng.fromSeed(seed);
        let disk: MemoryDisk = memoryDisk();
        for (let restart = 0; restart < 3; restart++) {
          const writer = new Writer(disk, durability, 60);
          for (const [added, removed, waits] of ticks) {
            writer.tick([`x${added}`], [`x${removed}`]);
            // Each step of a flush or a snapshot takes a few promises, so this can stop at any.
            for (let step = 0; step < waits; step++) await Promise.resolve();
          }
          const { flushed, states } = writer;
          const surviving = disk.crash((unflushed) => prng.below(unflushed + 1));
          const after = new Writer(surviving, durability, 60);
          expect(after.flushed).toBeGreaterThanOrEqual(flushed);
          expect(after.text()).toBe(states[after.flushed]);
          disk = surviving;
          await writer.idle();
        }
      },
    ),
    { seed: 11, numRuns: 60 },
  );
});

describe('a large state', () => {
  /** Together they exceed the window in which a file is read, and so does the first one alone. */
  const values = [
    'x'.repeat(5 << 20),
    ...Array.from({ length: 8 }, (_, at) => `${at}`.repeat(2e5)),
  ];

  async function compacted(): Promise<{ disk: MemoryDisk; writer: Writer; snapshot: string }> {
    const disk = memoryDisk();
    const writer = new Writer(disk, 'each');
    writer.tick(values);
    writer.tick(['starts the snapshot']);
    const tick = writer.tick(['during the snapshot'], values.slice(-1));
    expect(writer.flushed).toBe(tick);
    expect(disk.list().filter((name) => name.endsWith('.tmp'))).toHaveLength(1);
    await new Promise(setImmediate);
    return { disk, writer, snapshot: 'snapshot-0000000000000002' };
  }

  test('ticks become durable while its snapshot is written', async () => {
    const { disk, writer, snapshot } = await compacted();
    expect(disk.list()).toEqual(['log-0000000000000002', snapshot]);
    expect(new Writer(disk, 'each').text() === writer.text()).toBe(true);
  });

  test('a snapshot that lacks its last record is refused', async () => {
    const { disk, snapshot } = await compacted();
    const read = (from: number, length: number) => disk.read(snapshot, from, length);
    const records = [...scanRecords(read, LOG_MAGIC.length)];
    expect(records.length).toBeGreaterThan(3);
    const cut = read(0, records.at(-1)?.at ?? 0);
    disk.files.set(snapshot, { safe: cut, all: cut });
    expect(openError(disk)).toContain('the snapshot is damaged');
  });
});

describe('a damaged log', () => {
  async function written(repeats = 100): Promise<Buffer> {
    const disk = memoryDisk();
    const writer = new Writer(disk, 'each');
    for (const name of ['one', 'two', 'three']) writer.tick([name.repeat(repeats)]);
    return disk.files.get('log-0000000000000000')?.all ?? Buffer.alloc(0);
  }
  const diskWith = (bytes: Buffer): MemoryDisk =>
    memoryDisk(new Map([['log-0000000000000000', bytes]]));

  const reserve = Buffer.alloc(2048);

  test.each([0, reserve.length])(
    'one flipped bit anywhere is reported, before %i zeros',
    async (zeros) => {
      const good = await written();
      for (let at = 0; at < good.length; at++) {
        const bytes = Buffer.concat([good], good.length + zeros);
        bytes[at] = (bytes[at] ?? 0) ^ 4;
        const error = openError(diskWith(bytes));
        // A flip in the length of the last record must not pass for a torn write.
        if (error === 'opened') throw new Error(`a flip at byte ${at} was not detected`);
        expect(error).toContain('disk/log-0000000000000000');
        expect(error).toMatch(/at byte \d+.*leave this node stopped|belongs to/);
      }
    },
  );

  test('yields the earlier ticks when it is truncated anywhere', async () => {
    const good = await written();
    const sizes = new Set<number>();
    for (let end = 0; end <= good.length; end++) {
      sizes.add(new Writer(diskWith(good.subarray(0, end)), 'each').image.size);
    }
    expect([...sizes]).toEqual([0, 1, 2, 3]);
  });

  test('a tail that was durable is lost data, wherever it is cut or zeroed', async () => {
    const good = await written();
    expect(openError(diskWith(good), 3)).toBe('opened');
    for (let end = 1; end < good.length; end++) {
      const disk = diskWith(good.subarray(0, end));
      expect(openError(disk, 3)).toMatch(/has lost data: the log ends at tick [0-2], but tick 3/);
      expect(disk.list()).toEqual(['log-0000000000000000']);
      expect(openError(diskWith(Buffer.from(good).fill(0, end - 1)), 3)).not.toBe('opened');
    }
  });

  test('zeroed sectors are a torn write at the end and corruption elsewhere', async () => {
    const good = await written();
    const tail = Buffer.from(good);
    tail.fill(0, good.length - 250);
    expect(new Writer(diskWith(tail), 'each').image.size).toBe(2);
    const middle = Buffer.from(good);
    middle.fill(0, 200, 400);
    expect(openError(diskWith(middle))).toContain('corrupt at byte');
    // A zeroed sector looks like a torn write, but another record follows it.
    const sector = await written(400);
    sector.fill(0, 512, 1024);
    expect(openError(diskWith(sector))).toContain('an intact record follows');
  });

  test('any sectors of a write into the reserve may be missing', async () => {
    const good = Buffer.concat([await written(400), reserve]);
    const read = (from: number, length: number): Buffer => good.subarray(from, from + length);
    const { at: last = 0 } = [...scanRecords(read, LOG_MAGIC.length)].at(-1) ?? {};
    const first = Math.floor(last / 512);
    const sectors = Math.ceil((good.length - reserve.length) / 512) - first;
    expect(sectors).toBeGreaterThan(3);
    for (let missing = 0; missing < 2 ** sectors; missing++) {
      const bytes = Buffer.from(good);
      for (let at = 0; at < sectors; at++) {
        const start = (first + at) * 512;
        if (missing & (1 << at)) bytes.fill(0, Math.max(last, start), start + 512);
      }
      const { image, truncated } = new Writer(diskWith(bytes), 'each');
      expect(image.size).toBe(missing === 0 ? 3 : 2);
      expect(truncated === null).toBe(missing === 0 || missing === 2 ** sectors - 1);
    }
  });

  test('a flipped bit in the last record is corruption, wherever that record starts', () => {
    // The first byte of this record is 0, because its payload has 256 bytes.
    const record = Buffer.alloc(RECORD_HEADER + 256, 1);
    sealRecord(record, 0, record.length);
    record[100] = 3;
    for (let at = 0; at < 512; at++) {
      const file = Buffer.concat([Buffer.alloc(at), record, reserve]);
      const read = (from: number, length: number): Buffer => file.subarray(from, from + length);
      expect([...scanRecords(read, at)]).toMatchObject([{ kind: 'corrupt', at }]);
    }
  });

  test('the zeroed end of a log is no reserve if the next log starts later', async () => {
    const good = await written();
    const next = diskWith(good);
    expect(openError(next)).toBe('opened');
    const third = 'log-0000000000000003';
    const withBoth = (bytes: Buffer): MemoryDisk =>
      memoryDisk(
        new Map([
          ['log-0000000000000000', Buffer.concat([bytes, reserve])],
          [third, next.read(third)],
        ]),
      );
    expect(openError(withBoth(good))).toBe('opened');
    const header = good.subarray(0, next.read(third).length);
    expect(openError(withBoth(header))).toContain('the previous log ends at tick 0');
  });

  test('a file of another plan or node, or a missing file, is refused', async () => {
    const good = await written();
    const files = {
      disk: diskWith(good),
      codecs: [codec],
      durability: 'each',
      tickMin: 0,
      bytesMax: 1,
    } as const;
    const other = DurableLog.open({ ...files, owner: { plan: 'q', node: 'acceptor:0' } });
    expect(other).toMatchObject({ kind: 'err', error: expect.stringContaining('belongs to') });
    const gap = memoryDisk(new Map([['log-0000000000000000', good.subarray(0, 8 + 12 + 36)]]));
    gap.files.set('log-0000000000000002', { safe: good, all: good });
    expect(openError(gap)).not.toBe('opened');
  });

  test.each(['log', 'snapshot'])('a folder without its %s is refused', async (kind) => {
    const disk = diskWith(await written());
    expect(openError(disk)).toBe('opened');
    const file = disk.list().find((name) => name.startsWith(kind)) ?? '';
    disk.remove(file);
    expect(openError(disk)).toContain(`${file} is missing`);
  });
});
