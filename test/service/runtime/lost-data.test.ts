/** A node that has lost durable ticks never evaluates again, in virtual time. */

import { describe, expect, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { at } from '../../../src/base/assert.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { Marks } from '../../../src/service/runtime/marks.ts';
import {
  newVolume,
  readVolume,
  recordBytes,
  withOrigin,
} from '../../../src/service/runtime/volume.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryCluster } from './support/memory-cluster.ts';
import { type MemoryDisk, memoryDisk } from './support/memory-disk.ts';
import { programOf } from './support/values.ts';

const copyOf = (disk: MemoryDisk): MemoryDisk => disk.crash((bytes) => bytes);

/** Returns a copy in which the last file with this prefix is edited, or is missing after null. */
function edited(disk: MemoryDisk, prefix: string, edit: (bytes: Buffer) => Buffer | null) {
  const files = new Map(disk.list().map((file) => [file, disk.read(file)]));
  const file = [...files.keys()].sort().findLast((each) => each.startsWith(prefix)) ?? '';
  const bytes = edit(Buffer.from(disk.read(file)));
  if (bytes === null) files.delete(file);
  else files.set(file, bytes);
  return memoryDisk(files);
}

describe('Paxos', () => testsOf('paxos', 'acceptor:0', ['proposer:0', 'proposer:1']));
describe('Raft', soak, () => testsOf('raft', 'store:0', ['store:1', 'store:2']));

/** `peers` are nodes that the victim sends to. */
function testsOf(protocol: string, victim: string, peers: readonly string[]): void {
  const program = programOf(shippedText(protocol), protocol);

  /** Returns a cluster that has just been killed, and a copy of the victim's disk from its run. */
  function killed(ageMs = 300): {
    cluster: MemoryCluster;
    old: MemoryDisk;
    others: readonly string[];
  } {
    const cluster = new MemoryCluster(program, { clients: 1, messageMs: 0.1 });
    cluster.load.start({ kind: 'closed', clients: 1, commands: null });
    expect(cluster.run(2000)).toBeGreaterThan(0);
    const old = copyOf(cluster.process(victim).disk);
    expect(cluster.run(ageMs)).toBeGreaterThan(0);
    for (const process of cluster.processes) process.kill();
    const others = cluster.topology.nodes.map(({ name }) => name).filter((name) => name !== victim);
    return { cluster, old, others };
  }

  test('a node refuses a folder whose damage looks like a torn write, or hides one', () => {
    const { cluster } = killed();
    const { disk } = cluster.process(victim);
    const cut = edited(disk, 'log-', (bytes) => bytes.subarray(0, -1));
    const zeroed = edited(disk, 'log-', (bytes) => bytes.fill(0, bytes.length >> 1));
    for (const [damaged, problem] of [
      [cut, 'has lost data'],
      [zeroed, /has lost data|is corrupt/],
      [edited(disk, 'log-', () => Buffer.alloc(0)), 'has lost data'],
      [edited(cut, 'marks', () => null), 'marks is missing or damaged'],
      [edited(cut, 'marks', (bytes) => bytes.fill(0)), 'marks is missing or damaged'],
      [edited(disk, 'node.json', () => null), 'node.json is missing'],
    ] as const) {
      expect(() => cluster.restart(victim, damaged)).toThrow(problem);
      expect(() => cluster.restart(victim, damaged)).toThrow('leave this node stopped');
    }
  });

  test('a copy from the last run is refused before it evaluates, and the others go on', () => {
    const { cluster, old, others } = killed();
    for (const name of others) cluster.restart(name);
    cluster.restart(victim, old);
    cluster.run(3000);
    const { failure, node } = cluster.process(victim);
    expect(failure).toContain('has seen later writes of this node');
    expect(node.status().counters.ticks).toBe(0);
    expect(cluster.run(2000)).toBeGreaterThan(0);
    expect(() => cluster.restart(victim)).toThrow('this folder is an old copy');
  });

  test('a peer that has acted on a write refuses a copy without it, however young', () => {
    const { cluster, old, others } = killed(30);
    for (const name of others) cluster.restart(name);
    cluster.restart(victim, old);
    cluster.run(3000);
    expect(cluster.process(victim).failure).toContain('has seen later writes of this node');
  });

  test('any one peer that it sends to refuses the copy, however late that peer returns', () => {
    for (const peer of peers) {
      const { cluster, old } = killed();
      cluster.restart(victim, old);
      cluster.run(2000);
      cluster.restart(peer);
      cluster.run(2000);
      expect(cluster.process(victim).failure).toContain(`${peer} has seen later writes`);
    }
  });

  test('a copy of the files waits for every peer, even after a restart, unless vouched for', () => {
    const { cluster, others } = killed();
    const last = at(peers, 0);
    const status = () => cluster.process(victim).node.status();
    const restartOn = (disk: MemoryDisk, changedAt: string): void => {
      cluster.process(victim).kill();
      cluster.restart(victim, { ...copyOf(disk), changedAt: () => changedAt });
      cluster.run(8000);
    };
    for (const name of others) if (name !== last) cluster.restart(name);
    for (let start = 0; start < 2; start++) {
      restartOn(cluster.process(victim).disk, 'once copied');
      expect(status().waitsFor).toContain('its folder is the latest');
      expect(status().counters.ticks).toBe(0);
    }
    restartOn(
      edited(cluster.process(victim).disk, 'origin', () => null),
      'without empty files',
    );
    expect(status().counters.ticks).toBe(0);
    cluster.process(victim).disk.create('vouched');
    restartOn(cluster.process(victim).disk, 'without empty files');
    expect(status().counters.ticks).toBeGreaterThan(0);
    restartOn(cluster.process(victim).disk, 'twice copied');
    expect(status().counters.ticks).toBe(0);
    cluster.restart(last);
    cluster.run(3000);
    expect(status().counters.ticks).toBeGreaterThan(0);
  });

  test.each([true, false])(
    'a node that waits for its peers never runs a snapshot (%s)',
    (isOld) => {
      const { cluster, old, others } = killed();
      const ticks = () => cluster.process(victim).node.status().counters.ticks;
      cluster.restart(victim, isOld ? old : undefined, { waitsForPeers: true });
      cluster.run(8000);
      expect(ticks()).toBe(0);
      for (const name of others) cluster.restart(name, undefined, { waitsForPeers: true });
      cluster.run(3000);
      expect(ticks() === 0).toBe(isOld);
    },
  );

  test('intact folders raise no alarm, even if a power failure has set the marks back', () => {
    const { cluster, old, others } = killed();
    const { disk } = cluster.process(victim);
    for (const name of others) cluster.restart(name);
    const lagging = edited(disk, 'marks', () => old.read('marks'));
    cluster.restart(victim, lagging);
    cluster.run(3000);
    expect(cluster.run(2000)).toBeGreaterThan(0);
    expect(cluster.processes.flatMap(({ failure }) => failure ?? [])).toEqual([]);
  });

  test('the marks become durable in the background', async () => {
    const { cluster, others } = killed();
    for (const name of [victim, ...others]) cluster.restart(name);
    const { disk } = cluster.process(victim);
    const index = cluster.processes.indexOf(cluster.process(victim));
    const tickOn = (from: MemoryDisk) => new Marks(from, cluster.processes.length).get(index)?.tick;
    const recovered = tickOn(disk) ?? Infinity;
    for (let round = 0; round < 4; round++) {
      cluster.run(defaultRuntimeLimits.housekeepingMs);
      await new Promise(setImmediate);
    }
    expect(tickOn(disk.crash(() => 0))).toBeGreaterThan(recovered);
  });
}

test('no flipped bit of node.json goes unnoticed', () => {
  const record = newVolume('acceptor:0', 'plan');
  const good = recordBytes(record);
  const read = (bytes: Buffer) => readVolume(memoryDisk(new Map([['node.json', bytes]])));
  expect(read(good)).toEqual({ kind: 'ok', value: record });
  for (let bit = 0; bit < 8 * good.length; bit++) {
    const bytes = Buffer.from(good);
    bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit % 8)), bit >> 3);
    expect(read(bytes).kind, `bit ${bit}`).toBe('err');
  }
});

test('a folder that has joined without a start, as after `migrate`, may be a copy', () => {
  const record = newVolume('acceptor:0', 'plan');
  expect(withOrigin(memoryDisk(), record).isCopy).toBe(false);
  expect(withOrigin(memoryDisk(), { ...record, hasJoined: true }).isCopy).toBe(true);
});
