/** `optimize migrate` on folders: its refusals, and its behaviour when it is killed. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { wireTopology } from '../../../src/engine/exec/topology.ts';
import { migrate } from '../../../src/service/migrate/migrate.ts';
import { openSource, readImages } from '../../../src/service/migrate/source.ts';
import { diskCodecs } from '../../../src/service/migrate/storage.ts';
import { lockFolder } from '../../../src/service/runtime/folder-lock.ts';
import { folderDisk } from '../../../src/service/runtime/log/disk.ts';
import { DurableLog } from '../../../src/service/runtime/log/durable-log.ts';
import { Marks } from '../../../src/service/runtime/marks.ts';
import {
  dataFolderOf,
  newVolume,
  programRecord,
  readVolume,
  type VolumeRecord,
  writeRecord,
} from '../../../src/service/runtime/volume.ts';
import { planHash } from '../../../src/service/wire/plan-hash.ts';
import { load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from '../../tools/cli/support.ts';
import { asWritten, migrationOptions } from './support.ts';

const text = `
param n = 2
role client external
role server[n] {
  durable relation seen(c: client, id: int)
  seen(c, id) :- put(c, id)
  persist seen
}
channel put(c: client, id: int): client -> server`;

const lineage = asWritten(load(text));
const facts = [1, 2, 3].map((id) => [5_000_000, id]);
const [first, second] = ['old/data/server-0/server-0', 'old/data/server-1/server-0'];
const log = `${first}/log-0000000000000000`;

/** Writes the folders that a killed deployment leaves: a log with one record per fact. */
function writeDeployment(folder: string): void {
  const topology = wireTopology(lineage.program, {});
  const plan = planHash(lineage.program);
  const volumes = topology.nodes.map(({ name }) => newVolume(name, plan));
  const peers = Object.fromEntries(volumes.map(({ node, id }) => [node, { volume: id, life: 0 }]));
  for (const node of topology.nodes) {
    const disk = folderDisk(join(folder, dataFolderOf(topology, node)));
    writeRecord(disk, { ...(volumes[node.index] ?? newVolume('', '')), life: 0, peers });
    writeRecord(disk, programRecord(lineage));
    const [owner, codecs] = [{ plan, node: node.name }, diskCodecs(topology, node)];
    const opened = DurableLog.open({
      disk,
      owner,
      codecs,
      durability: 'none',
      tickMin: 0,
      bytesMax: 1e6,
    });
    if (opened.kind === 'err') throw new Error(opened.error);
    for (const fact of facts) {
      opened.value.log.append([{ added: [fact], removed: [] }]);
      opened.value.log.commit();
    }
    opened.value.log.close();
  }
}

/** Returns the mode and the contents of everything in a folder. */
function contents(folder: string): Record<string, string> {
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return Object.fromEntries(
    ['.', ...names].map((name) => {
      const stat = fs.statSync(join(folder, name));
      const bytes = stat.isFile() ? fs.readFileSync(join(folder, name), 'hex') : 'folder';
      return [name, `${(stat.mode & 0o777).toString(8)} ${bytes}`];
    }),
  );
}

function storedIn(folder: string): unknown {
  const source = openSource(folder);
  const images = source.kind === 'ok' ? readImages(source.value, {}) : source;
  return images.kind === 'ok' ? [...images.value.values()] : images.error;
}

const command = ['migrate', '--from', 'old', '--to', 'new', 'p.ir'];

beforeEach(() => {
  const folder = freshFolder();
  fs.writeFileSync('p.ir', text);
  writeDeployment('old');
  return () => fs.rmSync(folder, { recursive: true });
});

test('it writes private folders with the same facts, and a second run changes nothing', async () => {
  const source = contents('old');
  const { status, out } = await run(...command);
  expect(status).toBe(0);
  expectOneScreen(out, /^\[ok\] Carried 6 facts from 2 disks in old to 2 disks in new\.$/);
  expect(storedIn('new')).toEqual([[facts], [facts]]);
  const target = contents('new');
  expect(Object.values(target).filter((each) => !/^(700 folder|600 \w+)$/.test(each))).toEqual([]);
  const again = JSON.parse((await run(...command, '--json')).out);
  expect(again).toMatchObject({ schema: 'compart/migration@1', wasDone: true });
  expect([contents('old'), contents('new')]).toEqual([source, target]);
  expect(fs.readdirSync('.').sort()).toEqual(['new', 'old', 'p.ir']);
});

test('it finds collected volumes under any names, and discards a torn last write', async () => {
  fs.truncateSync(log, fs.statSync(log).size - 3);
  fs.mkdirSync('volumes/a/b', { recursive: true });
  fs.renameSync(first, 'volumes/a/b/pvc');
  fs.symlinkSync(fs.realpathSync(second), 'volumes/link');
  fs.symlinkSync('..', 'volumes/a/loop');
  expect((await run('migrate', '--from', 'volumes', '--to', 'x/y', 'p.ir')).status).toBe(0);
  expect(storedIn('x/y')).toEqual([[facts.slice(0, 2)], [facts]]);
});

const replace = (file: string, from: string, to: string): void =>
  fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace(from, to));

function flipByte(file: string, fromEnd: number): void {
  const bytes = fs.readFileSync(file);
  bytes.writeUInt8(bytes.readUInt8(bytes.length - fromEnd) ^ 1, bytes.length - fromEnd);
  fs.writeFileSync(file, bytes);
}

function editVolume(changes: Partial<VolumeRecord>): void {
  const disk = folderDisk(first);
  const read = readVolume(disk);
  if (read.kind === 'ok' && read.value !== null) writeRecord(disk, { ...read.value, ...changes });
}

/** Records in a folder that the first node has made this tick durable. */
function markTick(folder: string, tick: number): void {
  const marks = new Marks(folderDisk(folder), 2);
  marks.set(0, { life: 0, tick });
  marks.create(folderDisk(folder));
}

function mixDeployments(): void {
  writeDeployment('other');
  fs.cpSync(second.replace('old', 'other'), second, { recursive: true });
}

test.each<[string, () => unknown, number, RegExp]>([
  ['a running deployment', () => lockFolder('old'), 4, /old is in use by process/],
  ['a running node', () => lockFolder(second), 4, /server-0 is in use by process/],
  ['a missing node', () => fs.rmSync(second, { recursive: true }), 2, /folder of server:1/],
  ['no node', () => fs.rmSync('old/data', { recursive: true }), 2, /contains no folder of a node/],
  ['a node that never ran', () => fs.rmSync(log), 2, /server:0 has never run/],
  ['a corrupt log', () => flipByte(log, 50), 4, /is corrupt at byte/],
  ['a damaged node.json', () => replace(`${first}/node.json`, '{', ''), 4, /node.json is damaged/],
  [
    'an edited program.json',
    () => replace(`${first}/program.json`, 'n = 2', 'n = 1'),
    4,
    /damaged/,
  ],
  ['a retired node', () => editVolume({ retired: 'lost' }), 4, /not be used: lost/],
  ['a node twice', () => fs.cpSync(first, 'old/copy', { recursive: true }), 2, /both belong to/],
  ['nodes of two deployments', mixDeployments, 2, /knew server:1 with another folder/],
  ['an old copy', () => editVolume({ life: 7 }), 2, /old copy/],
  ['a log that ends before its mark', () => markTick(first, 4), 4, /has lost data/],
  ["a log that ends before a peer's mark", () => markTick(second, 4), 2, /has seen later writes/],
  ['another program', () => replace('p.ir', 'persist seen', ''), 2, /ran another program/],
  [
    'groups',
    () => fs.appendFileSync('p.ir', '\nrole spare groups n {\n}\n'),
    2,
    /with groups of spare/,
  ],
  [
    'a replicated role',
    () => fs.writeFileSync('p.ir', shippedText('raft')),
    2,
    /use `optimize apply`/,
  ],
  ['other parameters', () => replace('p.ir', 'n = 2', 'n = 3'), 2, /give the target --set n=2/],
  ['a target with data', () => fs.mkdirSync('new/x', { recursive: true }), 2, /new is not empty/],
  ['a target that is a file', () => fs.writeFileSync('new', ''), 2, /new is a file/],
  ['a target in the source', () => fs.symlinkSync('old/data', 'new'), 2, /inside the source/],
])('it refuses %s, and writes nothing', async (_, prepare, status, message) => {
  prepare();
  const before = contents('.');
  const result = await run(...command);
  expect([result.status, result.out, result.err]).toEqual([
    status,
    '',
    expect.stringMatching(message),
  ]);
  expect(contents('.')).toEqual(before);
});

describe('at each file operation', () => {
  const operations = [
    'mkdirSync',
    'openSync',
    'writeSync',
    'writeFileSync',
    'fsyncSync',
    'fdatasyncSync',
    'renameSync',
    'rmSync',
  ] as const;

  /** Migrates, and calls `before` with the number and name of each operation. */
  function migrateWith(before: (count: number, operation: string) => void) {
    const real = { ...fs };
    let count = 0;
    for (const name of operations) {
      Reflect.set(fs, name, (...args: unknown[]) => {
        before(count++, name);
        return Reflect.apply(real[name], fs, args);
      });
    }
    syncBuiltinESMExports();
    try {
      return migrate({ ...migrationOptions, from: 'old', to: 'new', target: lineage });
    } catch (thrown) {
      if (thrown !== injected) throw thrown;
      return null;
    } finally {
      for (const name of operations) Reflect.set(fs, name, real[name]);
      syncBuiltinESMExports();
    }
  }

  const injected = new Error('injected');

  test(
    'a kill leaves the source as it was, the target absent or whole, and a rerun works',
    soak,
    () => {
      const source = contents('old');
      let total = 0;
      migrateWith(() => total++);
      const whole = contents('new');
      const outcomes = new Set<boolean>();
      for (let fatal = 0; fatal < total; fatal++) {
        fs.rmSync('new', { recursive: true });
        // A dead process performs no later operation either, so it cannot clean up.
        migrateWith((count) => {
          if (count >= fatal) throw injected;
        });
        // Another start time turns this process's lock into that of a dead process.
        const workshop = '.new.migrating';
        for (const name of fs.existsSync(workshop) ? fs.readdirSync(workshop) : []) {
          if (name.startsWith('lock-'))
            fs.renameSync(`${workshop}/${name}`, `${workshop}/${name}1`);
        }
        outcomes.add(fs.existsSync('new'));
        if (fs.existsSync('new')) expect(contents('new'), `operation ${fatal}`).toEqual(whole);
        expect(migrateWith(() => undefined)?.kind, `operation ${fatal}`).toBe('ok');
        expect([contents('old'), contents('new')], `operation ${fatal}`).toEqual([source, whole]);
        expect(fs.existsSync('.new.migrating')).toBe(false);
      }
      expect(outcomes.size).toBe(2);
    },
  );

  test('every file and folder is flushed before the rename, and the rename after it', () => {
    const seen: string[] = [];
    migrateWith((_, name) => seen.push(name));
    const flushes = (names: readonly string[]) => names.filter((name) => /^f\w*sync/.test(name));
    const rename = seen.indexOf('renameSync');
    expect(flushes(seen.slice(0, rename))).toHaveLength(Object.keys(contents('new')).length);
    expect(flushes(seen.slice(rename))).not.toEqual([]);
  });

  test('a source that changes meanwhile is refused', () => {
    let isChanged = false;
    const result = migrateWith((_, name) => {
      if (name !== 'fsyncSync' || isChanged) return;
      isChanged = true;
      fs.appendFileSync(log, 'x');
    });
    expect(result).toMatchObject({ error: { message: expect.stringMatching(/changed during/) } });
    expect(fs.readdirSync('.').sort()).toEqual(['old', 'p.ir']);
  });
});
