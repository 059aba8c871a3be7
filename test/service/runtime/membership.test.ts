/** Nodes without a supervisor, in virtual time: shared fate, lost disks and readiness. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { topologyOf } from '../../../src/engine/exec/topology.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { MemberLease } from '../../../src/service/runtime/node/member-lease.ts';
import { root } from '../../support/files.ts';
import { MemoryCluster } from './support/memory-cluster.ts';
import { type MemoryDisk, memoryDisk } from './support/memory-disk.ts';
import { TestClock } from './support/memory-network.ts';
import { programOf } from './support/values.ts';

function loaded(text: string): MemoryCluster {
  const cluster = new MemoryCluster(programOf(text), { clients: 1, messageMs: 1 });
  cluster.load.start({ kind: 'closed', clients: 1, commands: null });
  expect(cluster.run(100)).toBeGreaterThan(0);
  return cluster;
}

const statusOf = (cluster: MemoryCluster, name: string) => cluster.process(name).node.status();

/** Each process remembers the first request, and replies stop for good if two of them disagree. */
const threeParts = `
role client external
role server {
  relation seen(id: int)
  seen(id) :- ask(_, id)
  first(min<id>) :- seen(id)
  persist seen(id) until first(f), f < id
  second@me(c, id, f) :~ ask(c, id), first(f)
}
role middle of server {
  relation seen(id: int)
  seen(id) :- second(_, id, _)
  first(min<id>) :- seen(id)
  persist seen(id) until first(f), f < id
  third@me(c, id, f) :~ second(c, id, f), first(f)
}
role last of server {
  relation seen(id: int)
  seen(id) :- third(_, id, _)
  first(min<id>) :- seen(id)
  persist seen(id) until first(f), f < id
  done@c(id) :~ third(c, id, f), first(f)
}
channel ask(c: client, id: int): client -> server
channel second(c: client, id: int, f: int): server -> middle reliable ordered
channel third(c: client, id: int, f: int): server -> last reliable ordered
channel done(id: int): server -> client
workload { issue ask(me, id) to server until done(id) retry 100 }
`;

describe('the processes of a member share their fate', () => {
  const names = ['server', 'middle', 'last'];

  test.each(names)('a restart of %s restarts the others in place', (name) => {
    const cluster = loaded(threeParts);
    cluster.restart(name);
    cluster.run(1500);
    expect(cluster.run(200)).toBeGreaterThan(0);
    const statuses = names.map((each) => statusOf(cluster, each));
    expect(statuses).toMatchObject(
      names.map(() => ({ incarnation: 1, starts: 2, waitsFor: null })),
    );
  });

  test.each([1, 2, 3])(
    'whatever is killed, stopped or wiped at whatever moment (seed %i)',
    (seed) => {
      const prng = Prng.fromSeed(seed);
      const cluster = loaded(threeParts);
      for (let round = 0; round < 12; round++) {
        for (let count = 1 + prng.below(4); count > 0; count--) {
          const name = prng.pick(names);
          prng.pick([
            () => cluster.restart(name),
            () => cluster.restart(name, memoryDisk()),
            () => cluster.process(name).network.breakAll(),
            () => Object.assign(cluster.process(name), { isStopped: true }),
          ])();
          cluster.run(2 + 2 * prng.below(40));
        }
        for (const process of cluster.processes) process.isStopped = false;
        cluster.run(3000);
        expect(cluster.run(200), `round ${round}`).toBeGreaterThan(0);
      }
    },
  );

  test('no process is ready while a sibling is away', () => {
    const cluster = loaded(threeParts);
    cluster.process('last').kill();
    cluster.run(1000);
    const reasons = ['server', 'middle'].map((name) => statusOf(cluster, name).waitsFor);
    expect(reasons).toEqual(['the rest of its member', 'the rest of its member']);
  });

  test("the answer to a probe does not renew a sibling's lease", () => {
    const topology = topologyOf(programOf(threeParts), { clients: 1, functions: {} });
    const clock = new TestClock();
    const lease = new MemberLease({
      topology,
      identity: at(topology.nodes, 1),
      limits: defaultRuntimeLimits,
      clock,
      send: () => undefined,
      isStalled: () => false,
      onRenewed: () => undefined,
    });
    lease.start();
    lease.handlePong(2);
    clock.advance(1000);
    expect(lease.isPaused).toBe(true);
  });

  test('a process without state restarts alone', () => {
    const cluster = loaded(readFileSync(join(root, 'test/data/runtime/voting.plan.ir'), 'utf8'));
    cluster.restart('participant:1/1');
    cluster.run(1500);
    expect(statusOf(cluster, 'participant:1/1')).toMatchObject({ incarnation: 0, waitsFor: null });
    expect(statusOf(cluster, 'participant:1/0')).toMatchObject({ starts: 1, waitsFor: null });
  });
});

const replicated = `
role client external
role front[3] {
  save@s(me, c, id) :~ ask(c, id), store(s)
  done@c(id) :~ saved(c, id)
}
role store[3] {
  durable relation latest(id: int)
  latest(id) :+ save(_, _, id)
  saved@f(c, id) :~ save(f, c, id)
}
channel ask(c: client, id: int): client -> front
channel save(f: front, c: client, id: int): front -> store
channel saved(c: client, id: int): store -> front
channel done(id: int): front -> client
workload { issue ask(me, id) to front until done(id) retry 100 }
`;

const copyOf = (disk: MemoryDisk): MemoryDisk => disk.crash((bytes) => bytes);

describe('a folder that is not the latest one', () => {
  test('an empty one is refused for good, before the node evaluates anything', () => {
    const cluster = loaded(replicated);
    const own = cluster.process('store:0').disk;
    cluster.restart('store:0', memoryDisk());
    expect(cluster.run(3000)).toBeGreaterThan(0);
    expect(cluster.process('store:0').failure).toMatch(
      /front:\d knew this node with another folder/,
    );
    expect(statusOf(cluster, 'store:0').counters.ticks).toBe(0);
    expect(() => cluster.restart('store:0')).toThrow('its durable state is lost');
    cluster.restart('store:0', own);
    cluster.run(1500);
    expect(statusOf(cluster, 'store:0').waitsFor).toBeNull();
  });

  test('a minority of peers that has lost its records too does not let it in', () => {
    const cluster = loaded(replicated);
    for (const name of ['front:1', 'front:2']) cluster.process(name).kill();
    for (const name of ['front:0', 'store:0']) cluster.restart(name, memoryDisk());
    cluster.run(5000);
    expect(statusOf(cluster, 'store:0')).toMatchObject({
      waitsFor: 'a majority of its peers to record its new folder',
      counters: { ticks: 0 },
    });
    cluster.restart('front:1');
    cluster.run(2000);
    expect(cluster.process('store:0').failure).toContain('front:1 knew this node');
  });

  test('a copy from before a restart is refused for good', () => {
    const cluster = loaded(replicated);
    const backup = copyOf(cluster.process('store:0').disk);
    cluster.restart('store:0');
    cluster.run(200);
    // These starts, which no peer sees, must not make the copy look new.
    for (const _ of [1, 2, 3]) {
      cluster.restart('store:0', backup);
      cluster.process('store:0').kill();
      cluster.run(10);
    }
    cluster.restart('store:0', backup);
    cluster.run(2000);
    expect(cluster.process('store:0').failure).toContain('this folder is an old copy');
    expect(() => cluster.restart('store:0')).toThrow('this folder is an old copy');
  });

  test("another node's folder, or one without its log, is refused at once", () => {
    const cluster = loaded(replicated);
    const disk = copyOf(cluster.process('store:1').disk);
    expect(() => cluster.restart('store:0', disk)).toThrow('belongs to store:1, not to store:0');
    for (const file of disk.list()) if (file !== 'node.json') disk.remove(file);
    expect(() => cluster.restart('store:1', disk)).toThrow(
      'the durable state of this node is lost',
    );
  });

  test('a process without durable state cannot displace its successor', () => {
    const cluster = loaded(replicated);
    const before = cluster.process('front:1');
    cluster.restart('front:1');
    cluster.run(500);
    before.isStopped = false;
    cluster.processes.push(before);
    cluster.run(2000);
    expect(before.failure).toContain('has seen a later start');
    expect(statusOf(cluster, 'front:1')).toMatchObject({
      connected: true,
      counters: { reconnects: 0 },
    });
  });

  test('a node without durable state may come back with an empty one', () => {
    const cluster = loaded(replicated);
    cluster.restart('front:0', memoryDisk());
    cluster.run(1500);
    expect(statusOf(cluster, 'front:0')).toMatchObject({ connected: true, waitsFor: null });
  });
});

test('a node is ready while it reaches half of the members that it sends to', () => {
  const cluster = loaded(replicated);
  const afterKilling = (name: string): string | null => {
    cluster.process(name).kill();
    cluster.run(100);
    return statusOf(cluster, 'front:0').waitsFor;
  };
  expect(['store:0', 'store:1'].map(afterKilling)).toEqual([null, 'half of the members of store']);
});
