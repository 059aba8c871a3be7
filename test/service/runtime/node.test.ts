/**
 * One node without processes or sockets: write-ahead ordering, disk failures, timers, stopping and
 * back-pressure.
 */

import { describe, expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../../src/engine/exec/compile.ts';
import { defaultExecLimits } from '../../../src/engine/exec/node-code.ts';
import { topologyOf } from '../../../src/engine/exec/topology.ts';
import type { Fact } from '../../../src/engine/exec/value.ts';
import { componentRole } from '../../../src/language/ir/build.ts';
import { ClientConnection } from '../../../src/service/client/connection.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import type { Durability } from '../../../src/service/runtime/log/durable-log.ts';
import type { Batching } from '../../../src/service/runtime/node/dispatcher.ts';
import type { NodeRunner } from '../../../src/service/runtime/node/runner.ts';
import { newCounters } from '../../../src/service/runtime/status.ts';
import { InboundConnections } from '../../../src/service/runtime/transport/inbound.ts';
import { type MemoryDisk, memoryDisk } from './support/memory-disk.ts';
import { MemoryNetwork, TestClock } from './support/memory-network.ts';
import { openMembership, openRunner, silentLogger } from './support/runners.ts';
import { programOf } from './support/values.ts';

const program = programOf(`
role client external
role server {
  durable relation cell(k: int, v: string)
  relation asked(c: client, k: int)
  relation waiting(c: client, k: int)
  timer beat every 100

  cell(k, v) :- put(_, k, v)
  persist cell
  asked(c, k) :+ put(c, k, _)
  got@c(k) :~ put(c, k, _)
  done@c(k) :~ asked(c, k), stable cell(k, _)
  value@c(k, v) :~ get(c, k), cell(k, v)
  waiting(c, k) :- wait(c, k)
  persist waiting(c, k) until stop(c, k)
  rang@c(k) :~ after 1000 since waiting(c, k)
  alive@c() :~ beat(), client(c)
  to@c(k, 10 / k) :~ divide(c, k)
}
channel put(c: client, k: int, v: string): client -> server
channel got(k: int): server -> client
channel done(k: int): server -> client
channel get(c: client, k: int): client -> server
channel value(k: int, v: string): server -> client
channel wait(c: client, k: int): client -> server
channel stop(c: client, k: int): client -> server
channel rang(k: int): server -> client
channel alive(): server -> client
channel divide(c: client, k: int): client -> server
channel to(k: int, v: int): server -> client
`);
const topology = topologyOf(program, { clients: 1, functions: {} });
const role = defined(
  program.roles.find(({ name }) => name === 'server'),
  'a role',
);
const roles = [...program.roles, componentRole('server', 'helper', [])];
const split = topologyOf({ ...program, roles }, { clients: 1, functions: {} });
const stopsOnFault = { ...defaultRuntimeLimits, exec: defaultExecLimits };

/** A node with one client, an in-memory disk and a manual clock. */
class NodeFixture {
  readonly clock = new TestClock();
  readonly network = new MemoryNetwork(Prng.fromSeed(1));
  readonly disk: MemoryDisk;
  readonly node: NodeRunner;
  /** The `isPaused` of each ping that the node's sibling has received, if it has a sibling. */
  readonly pings: boolean[] = [];
  readonly #siblingNetwork = new MemoryNetwork(Prng.fromSeed(3));
  readonly client: ClientConnection;
  readonly answers: string[] = [];
  readonly fatal: string[] = [];
  #deferred: (() => void)[] = [];

  constructor(
    durability: Durability,
    batching: Batching = 'tick',
    disk = memoryDisk(),
    limits = defaultRuntimeLimits,
    deployed = topology,
  ) {
    this.disk = disk;
    const shared = {
      topology: deployed,
      plan: 'plan',
      limits,
      clock: this.clock,
      dial: this.network.dial,
      prng: Prng.fromSeed(2),
      defer: (call: () => void) => void this.#deferred.push(call),
    };
    const { members } = topology;
    this.node = openRunner({
      ...shared,
      identity: at(deployed.nodes, 0),
      code: compileRole(program, role, { ...defaultCompileOptions, limits: limits.exec, members }),
      batching,
      disk,
      durability,
      dial: this.#siblingNetwork.dial,
      wallClockMs: this.clock.now,
      onFailed: (kind, message) => this.fatal.push(`${kind}: ${message}`),
    });
    this.network.accept = (stream) => this.node.accept(stream, null);
    const sibling = new InboundConnections({
      ...shared,
      wallClockMs: this.clock.now,
      topology: split,
      identity: at(split.nodes, 1),
      membership: openMembership(2),
      codecs: [],
      counters: newCounters(),
      onMessage: () => undefined,
      onRequest: () => undefined,
      onPeer: () => undefined,
      onSignal: (signal, reply) => {
        if (signal.kind === 'ping') this.pings.push(signal.isPaused);
        reply({ kind: 'pong' });
      },
      logger: silentLogger,
    });
    this.#siblingNetwork.accept = (stream) => sibling.accept(stream, null);
    this.node.setPeers([null, { kind: 'unix', path: 'helper' }]);
    this.run();
    this.client = new ClientConnection({
      ...shared,
      addresses: () => [{ kind: 'unix', path: 'server' }],
      role: 'client',
      first: 0,
      count: 1,
      token: 'test',
      onAnswer: (_, channel, fact) => this.answers.push(`${channel}(${fact.join(', ')})`),
    });
    this.run();
  }

  send(channel: string, ...fact: Fact): void {
    this.client.send(channel, 0, [0, ...fact]);
  }

  /** Runs everything that needs neither time nor the disk. */
  run(): void {
    for (;;) {
      const calls = this.#deferred;
      this.#deferred = [];
      for (const call of calls) call();
      this.#siblingNetwork.settle();
      if (!this.network.step() && this.#deferred.length === 0) return;
    }
  }

  /** Also lets asynchronous disk operations complete. */
  async flush(): Promise<void> {
    for (let round = 0; round < 5; round++) {
      await new Promise(setImmediate);
      this.run();
    }
  }
}

describe.each(['tick', 'none'] as const)('batching %s', (batching) => {
  test('a message waits for the flush only if it may depend on it', async () => {
    const fixture = new NodeFixture('group', batching);
    await fixture.flush();
    fixture.send('put', 1, 'one');
    fixture.run();
    expect(fixture.answers).toEqual(['got(1)']);
    await fixture.flush();
    expect(fixture.answers).toEqual(['got(1)', 'done(1)']);
  });

  test('in a member with several processes, a message waits for its own tick too', async () => {
    const fixture = new NodeFixture('group', batching, memoryDisk(), defaultRuntimeLimits, split);
    await fixture.flush();
    fixture.send('put', 1, 'one');
    fixture.run();
    expect(fixture.answers).toEqual([]);
    await fixture.flush();
    expect(fixture.answers).toEqual(['got(1)', 'done(1)']);
  });

  test.each(['none', 'each'] as const)('no message waits with durability %s', (durability) => {
    const fixture = new NodeFixture(durability, batching);
    fixture.send('put', 1, 'one');
    fixture.run();
    expect(fixture.answers).toEqual(['got(1)', 'done(1)']);
  });

  test.each([
    ['group', 'sync'],
    ['group', 'write'],
    ['each', 'sync'],
    ['each', 'write'],
    ['none', 'write'],
  ] as const)(
    'with durability %s, a failed %s stops the node and acknowledges nothing',
    async (durability, at) => {
      const fixture = new NodeFixture(durability, batching);
      await fixture.flush();
      fixture.disk.fail = { at, code: 'EIO' };
      fixture.send('put', 1, 'one');
      fixture.run();
      await fixture.flush();
      expect(fixture.answers).not.toContain('done(1)');
      expect(fixture.fatal).toEqual(['disk: writing to disk failed: EIO: the disk failed']);
      fixture.send('get', 1);
      fixture.clock.advance(5000);
      await fixture.flush();
      expect(fixture.answers.filter((text) => text !== 'got(1)')).toEqual([]);
    },
  );

  test('a full disk acknowledges nothing that does not fit', async () => {
    const fixture = new NodeFixture('group', batching);
    await fixture.flush();
    fixture.disk.freeBytes = 100;
    for (let k = 0; k < 10; k++) {
      fixture.send('put', k, 'x'.repeat(20));
      fixture.run();
      await fixture.flush();
    }
    const done = fixture.answers.filter((text) => text.startsWith('done'));
    expect(done).toHaveLength(1);
    expect(fixture.fatal).toEqual([expect.stringContaining('ENOSPC')]);
    const after = new NodeFixture(
      'group',
      batching,
      fixture.disk.crash((bytes) => bytes),
    );
    after.send('get', 0);
    after.run();
    await after.flush();
    expect(after.answers).toEqual([`value(0, ${'x'.repeat(20)})`]);
  });

  test('acknowledged writes survive a crash, and unacknowledged ones may be lost', async () => {
    const fixture = new NodeFixture('group', batching);
    await fixture.flush();
    fixture.send('put', 1, 'one');
    fixture.run();
    await fixture.flush();
    fixture.send('put', 2, 'two');
    fixture.run();
    expect(fixture.answers).toEqual(['got(1)', 'done(1)', 'got(2)']);
    const after = new NodeFixture(
      'group',
      batching,
      fixture.disk.crash(() => 0),
    );
    after.send('get', 1);
    after.send('get', 2);
    after.run();
    await after.flush();
    expect(after.answers).toEqual(['value(1, one)']);
  });

  test('timers fire repeatedly, and a fact expires once unless it was deleted', async () => {
    const fixture = new NodeFixture('none', batching);
    fixture.send('wait', 1);
    fixture.send('wait', 2);
    fixture.run();
    for (let at = 0; at < 70; at++) {
      fixture.clock.advance(10);
      fixture.run();
    }
    // The timer fires every 50 to 150 ms.
    const beats = fixture.answers.filter((text) => text === 'alive()').length;
    expect(beats).toBeGreaterThanOrEqual(4);
    expect(beats).toBeLessThanOrEqual(13);
    fixture.send('stop', 2);
    fixture.run();
    for (let at = 0; at < 30; at++) {
      fixture.clock.advance(100);
      fixture.run();
    }
    expect(fixture.answers.filter((text) => text.startsWith('rang'))).toEqual(['rang(1)']);
  });

  test('a program fault is counted with its clause, and later requests are answered', () => {
    const fixture = new NodeFixture('none', batching);
    for (const k of [2, 0, 5]) fixture.send('divide', k);
    fixture.run();
    expect(fixture.answers).toEqual(['to(2, 5)', 'to(5, 2)']);
    expect(fixture.node.status().counters).toMatchObject({
      faults: 1,
      lastFault: expect.stringMatching(/zero.*\(server, server\.\d+\)$/),
    });
  });

  test('if so configured, a program fault stops the node and names the clause', () => {
    const fixture = new NodeFixture('none', batching, memoryDisk(), stopsOnFault);
    fixture.send('divide', 2);
    fixture.run();
    fixture.send('divide', 0);
    fixture.run();
    expect(fixture.answers).toEqual(['to(2, 5)']);
    expect(fixture.fatal).toEqual([
      expect.stringMatching(/^program: .*zero.*\(server, server\.\d+\)$/),
    ]);
  });
});

test('a stopping node answers earlier requests and accepts no new ones', async () => {
  const fixture = new NodeFixture('group');
  await fixture.flush();
  let isStopped = false;
  fixture.send('put', 1, 'one');
  fixture.run();
  fixture.node.stop(() => {
    isStopped = true;
  });
  fixture.send('put', 2, 'two');
  for (let round = 0; round < 10 && !isStopped; round++) {
    await fixture.flush();
    fixture.clock.advance(50);
  }
  expect(isStopped).toBe(true);
  expect(fixture.answers).toEqual(['got(1)', 'done(1)']);
});

test('a hub whose flush hangs tells its siblings to pause', async () => {
  const fixture = new NodeFixture('group', 'tick', memoryDisk(), defaultRuntimeLimits, split);
  await fixture.flush();
  // Without an `await`, no flush can complete.
  fixture.send('put', 1, 'one');
  const nextPing = (): boolean | undefined => {
    fixture.run();
    fixture.clock.advance(defaultRuntimeLimits.pingMs);
    fixture.run();
    return fixture.pings.at(-1);
  };
  expect([nextPing(), nextPing()]).toEqual([false, true]);
  await fixture.flush();
  expect(nextPing()).toBe(false);
});

test('back-pressure keeps excess requests at the clients', async () => {
  const limits = { ...defaultRuntimeLimits, inboxHigh: 10 };
  const fixture = new NodeFixture('group', 'tick', memoryDisk(), limits);
  await fixture.flush();
  for (let k = 1; k <= 500; k++) fixture.send('divide', k);
  fixture.run();
  expect(fixture.answers).toHaveLength(500);
  // Without an `await`, no flush can complete.
  for (let round = 0; round < 50; round++) {
    for (let k = 0; k < 10; k++) fixture.send('put', 10 * round + k, 'x');
    fixture.clock.advance(50);
    fixture.run();
  }
  const { held, inbox } = fixture.node.status();
  expect(held + inbox).toBeLessThan(100);
  for (let round = 0; round < 200; round++) {
    fixture.clock.advance(50);
    await fixture.flush();
  }
  expect(fixture.answers.filter((text) => text.startsWith('done'))).toHaveLength(500);
});
