/**
 * Hostile peers, forged requests, overload and mismatched plans, over real sockets
 * (docs/explanations/testing.md#fault-injection). TLS is off, so that raw bytes reach the frame
 * reader as they would from a peer with a valid certificate. `attacks.test.ts` covers peers without
 * one.
 */
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { ClientConnection } from '../../../../src/service/client/connection.ts';
import {
  defaultRuntimeLimits,
  type RuntimeLimits,
} from '../../../../src/service/runtime/limits.ts';
import { ByteWriter } from '../../../../src/service/wire/byte-writer.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { PROTOCOL_VERSION, TAG, writeJsonFrame } from '../../../../src/service/wire/handshake.ts';
import type { Address } from '../../../../src/service/wire/stream.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { root } from '../../../support/files.ts';
import { integration, soak } from '../../../support/tiers.ts';
import { type Engines, runningOn } from '../../dfir/support/binaries.ts';
import { TestCluster } from '../support/cluster.ts';
import { paxosAs, valueInReply } from '../support/paxos.ts';
import { programOf } from '../support/values.ts';
import { FaultCluster, pause } from './fault-cluster.ts';
import { overload } from './overload.ts';

const seed = 50;
const limits: RuntimeLimits = {
  ...defaultRuntimeLimits,
  handshakeMs: 1000,
  frameMs: 2000,
  connectionsMax: 60,
  clientQueueBytes: 512 << 10,
};
const engineTiers = [
  ['node', soak],
  ['dfir', integration],
] as const;
const nodeEntry = compiledPath('src/service/runtime/host-process.ts');
let current: FaultCluster | null = null;

afterEach(() => {
  current?.remove();
  current = null;
});

async function started(engines: Engines = 'node'): Promise<FaultCluster> {
  const program = await paxosAs('original');
  const options = { program, entry: nodeEntry, seed, clients: 8, network: false };
  const deployment = { limits, isSecure: false, ...(await runningOn(engines, program)) };
  current = new FaultCluster({ ...options, deployment });
  await current.start();
  await current.progress();
  return current;
}

const u32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
};

interface RawPeer {
  readonly socket: Socket;
  readonly isClosed: () => boolean;
}

function rawPeer(address: Address | null, ...first: readonly Uint8Array[]): RawPeer {
  if (address?.kind !== 'tcp') throw new Error('the node has no TCP port');
  const socket = connect({ host: address.host, port: address.port });
  let isClosed = false;
  socket.on('error', () => undefined);
  socket.on('close', () => {
    isClosed = true;
  });
  socket.on('data', () => undefined);
  for (const bytes of first) socket.write(bytes);
  return { socket, isClosed: () => isClosed };
}

function hello(cluster: FaultCluster, to: string, changes: object): Buffer {
  const writer = new ByteWriter();
  const from = { kind: 'client', role: 'client', first: 60, count: 1, token: 'stranger' } as const;
  const { plan } = cluster.supervisor;
  writeJsonFrame(writer, TAG.hello, { compart: PROTOCOL_VERSION, plan, from, to, ...changes });
  return Buffer.from(writer.written());
}

describe.each(engineTiers)('on %s', (engines, tier) => {
  test(
    `hostile connections are closed without affecting other peers (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(engines);
      // A node that is still starting could time a bad handshake out instead of reading it.
      await cluster.progress();
      const prng = Prng.fromSeed(seed);
      const before = cluster.nodes.map(({ pid }) => pid);
      const rawPeers: RawPeer[] = [];
      for (const { identity, address } of cluster.nodes) {
        const helloWith = (changes: object): Buffer => hello(cluster, identity.name, changes);
        const noise = Buffer.from(Array.from({ length: 4000 }, () => prng.below(256)));
        const corpus = [
          [u32(0)],
          [u32(2 ** 31)],
          [u32(2 ** 32 - 1)],
          [noise],
          [Buffer.from('GET / HTTP/1.1\r\n\r\n')],
          [helloWith({}).subarray(0, 20)],
          [helloWith({ compart: 7 })],
          [helloWith({ plan: 'another' })],
          [helloWith({ from: { kind: 'node', role: 'acceptor', member: 9, part: 0 } })],
          [helloWith({}), u32(1)],
          [helloWith({}), Buffer.from([8, 0, 0, 0, 99, 0, 1, 2, 3, 4, 5, 6])],
          // The remaining peers never finish a frame, send nothing, or half-close the connection.
          [helloWith({}), u32(100), Buffer.alloc(10)],
          [],
        ];
        rawPeers.push(...corpus.map((chunks) => rawPeer(address, ...chunks)));
        const half = rawPeer(address);
        half.socket.end();
        rawPeers.push(half);
      }
      // These peers send one byte at a time.
      const slow = cluster.nodes.map(({ identity, address }) => ({
        ...rawPeer(address),
        bytes: hello(cluster, identity.name, {}),
      }));
      for (let at = 0; !slow.every(({ isClosed }) => isClosed()); at++) {
        for (const { socket, bytes } of slow)
          socket.write(bytes.subarray(at % 100, (at % 100) + 1));
        await pause(50);
        if (at > 40) for (const { socket } of slow) socket.pause();
        if (at > 60) break;
      }
      await cluster.until(() => rawPeers.every(({ isClosed }) => isClosed()));
      await cluster.progress();
      await cluster.until(() =>
        cluster.nodes.every(({ status }) => (status?.counters.malformed ?? 0) > 5),
      );
      await cluster.until(() =>
        cluster.nodes.every(({ status }) => (status?.counters.timedOut ?? 0) > 1),
      );
      expect(cluster.nodes.map(({ status }) => status?.counters.refused)).toEqual(
        cluster.nodes.map(() => ({ 'protocol-version': 1, 'plan-hash': 1 })),
      );

      // A connection flood leaves existing connections alone, and new ones succeed once it is over.
      const flood = cluster.nodes.flatMap(({ address }) =>
        Array.from({ length: 2 * limits.connectionsMax }, () => rawPeer(address)),
      );
      await cluster.progress();
      await cluster.until(() => flood.every(({ isClosed }) => isClosed()));
      await cluster.until(() =>
        cluster.nodes.every(
          ({ status }) => (status?.counters.refused['too-many-connections'] ?? 0) > 9,
        ),
      );
      const late = clientsOf(cluster, 40, 1, () => undefined);
      await late.ready();
      late.close();
      expect(cluster.nodes.map(({ pid }) => pid)).toEqual(before);
      for (const { status } of cluster.nodes) expect(status?.residentBytes).toBeLessThan(400 << 20);
      expect(await cluster.finish()).toEqual([]);
    },
  );
});

function clientsOf(
  cluster: FaultCluster,
  first: number,
  count: number,
  onAnswer: (client: number, id: number, channel: string, fact: Fact) => void,
): ClientConnection {
  const { topology, plan } = cluster.supervisor;
  return new ClientConnection({
    topology,
    plan,
    addresses: () => cluster.supervisor.addresses,
    role: 'client',
    first,
    count,
    token: `clients ${first}`,
    onAnswer: (client, channel, fact) => onAnswer(client, Number(fact[0]), channel, fact),
    limits: defaultRuntimeLimits,
    dial: cluster.supervisor.dial,
    clock: systemClock,
    prng: Prng.fromSeed(first),
    defer: null,
  });
}

test(
  `a request is executed once, even if it is resent with different contents (seed ${seed})`,
  soak,
  async () => {
    const cluster = await started();
    const answers = new Map<number, string>();
    const refused = new Set<number>();
    const clients = clientsOf(cluster, 40, 1, (_, id, channel, fact) => {
      // A request that a later one has overtaken is refused.
      if (channel === 'session_error') refused.add(id);
      else answers.set(id, valueInReply(channel, fact));
    });
    await clients.ready();
    const request = async (channel: string, id: number, ...rest: readonly (string | number)[]) => {
      answers.delete(id);
      for (let attempt = 0; !answers.has(id); attempt++) {
        clients.send(channel, attempt % 2, [40, id, ...rest]);
        for (let waits = 0; waits < 30 && !answers.has(id); waits++) await pause(10);
      }
      return answers.get(id);
    };
    await request('put', 1, 900, 'first');
    // Resend the request id with other values to every proposer, along with an older id.
    for (let time = 0; time < 20; time++) {
      clients.send('put', time % 2, [40, 1, 900, `forged ${time}`]);
      clients.send('put', time % 2, [40, 0, 900, `older ${time}`]);
    }
    expect(await request('get', 2, 900)).toBe('first');
    expect(await request('put', 2, 900, 'the id of a read')).toBe('first');
    expect(await request('get', 3, 900)).toBe('first');
    expect(refused).toContain(0);
    clients.close();
    expect(await cluster.finish()).toEqual([]);
  },
);

describe.each(engineTiers)('on %s', (engines, tier) => {
  test(
    `huge values and a client that never reads do not affect other clients (seed ${seed})`,
    tier,
    async () => {
      const cluster = await started(engines);
      let stored = 0;
      const writer = clientsOf(cluster, 40, 1, (_, id) => {
        stored = Math.max(stored, id);
      });
      await writer.ready();
      const large = 'x'.repeat(256 << 10);
      for (let attempt = 0; stored < 1; attempt++) {
        writer.send('put', attempt % 2, [40, 1, 901, large]);
        for (let waits = 0; waits < 50 && stored < 1; waits++) await pause(20);
      }
      expect(() => writer.send('put', 0, [40, 2, 901, 'x'.repeat(65 << 20)])).toThrow();
      // This client connects to the replicas and never reads, while a second connection keeps sending
      // its requests.
      const replicas = cluster.nodes.filter(({ identity }) => identity.role === 'store');
      const greedy = replicas.map(({ identity, address }) => {
        const peer = rawPeer(address, hello(cluster, identity.name, {}));
        peer.socket.removeAllListeners('data');
        peer.socket.pause();
        return peer;
      });
      const { topology, plan } = cluster.supervisor;
      const requester = new ClientConnection({
        topology,
        plan,
        addresses: () =>
          cluster.supervisor.addresses.map((address, index) =>
            replicas.some(({ identity }) => identity.index === index) ? null : address,
          ),
        role: 'client',
        first: 60,
        count: 1,
        token: 'stranger',
        onAnswer: () => undefined,
        limits: defaultRuntimeLimits,
        dial: cluster.supervisor.dial,
        clock: systemClock,
        prng: Prng.fromSeed(60),
        defer: null,
      });
      const areCutOff = (): boolean =>
        replicas.every(
          ({ identity }) => (cluster.node(identity.name).status?.counters.cutOff ?? 0) > 0,
        );
      for (let id = 1; !areCutOff(); id++) {
        for (const member of [0, 1]) requester.send('get', member, [60, id, 901]);
        await pause(20);
      }
      for (const { socket } of greedy) socket.destroy();
      requester.close();
      writer.close();
      await cluster.progress();
      for (const { status } of cluster.nodes) expect(status?.residentBytes).toBeLessThan(600 << 20);
      expect(cluster.events).toEqual([]);
      expect(await cluster.finish()).toEqual([]);
    },
  );

  test(
    'under tenfold overload it keeps replying, sheds load cheaply, and uses bounded memory',
    tier,
    async () => {
      const program = programOf(readFileSync(join(root, 'protocols/voting.ir'), 'utf8'), 'voting');
      const options = { clients: 4096, statusMs: 50, ...(await runningOn(engines, program)) };
      const cluster = new TestCluster(program, nodeEntry, options);
      try {
        expect(await cluster.supervisor.start()).toBe(null);
        const measured = await overload({
          supervisor: cluster.supervisor,
          channel: 'req',
          fact: (client, id) => [client, id, 'sixteen bytes ..'],
          factor: 10,
          clients: 4096,
          peakMs: 1500,
          overloadMs: 3000,
        });
        const { goodput, peak, residentMax, shed } = measured;
        const details = JSON.stringify(measured);
        expect(goodput.perSecond, details).toBeGreaterThan(0);
        // Compare CPU time, which does not depend on other load. On a busy machine, clients may be
        // too slow to cause shedding.
        const answerCost = 1 / peak.perCpuSecond;
        const refusals = shed / goodput.perSecond;
        const allowed = answerCost * (1.5 + 0.3 * refusals);
        expect(1 / goodput.perCpuSecond, details).toBeLessThan(allowed);
        expect(residentMax, details).toBeLessThan(1 << 30);
        expect(cluster.events).toEqual([]);
      } finally {
        cluster.remove();
      }
    },
  );
});

test(
  `a plan and its original program refuse each other's connections, and both keep running (seed ${seed})`,
  soak,
  async () => {
    const program = await paxosAs('plan');
    const cluster = await started();
    const theirs = cluster.supervisor.addresses;
    const other: FaultCluster = new FaultCluster({
      program,
      entry: nodeEntry,
      seed,
      clients: 1,
      network: false,
      // The new proposers get the addresses of the old acceptors, as in a half-finished upgrade.
      deployment: {
        // Long enough for all processes to start and be refused, even on a busy machine.
        startMs: 30_000,
        isSecure: false,
        seenBy: (_, addresses) =>
          addresses.map((address, index) => {
            const { name = '' } = other.supervisor.topology.nodes[index] ?? {};
            const old = cluster.supervisor.topology.nodes.findIndex((each) => each.name === name);
            return name.startsWith('acceptor') && address !== null
              ? (theirs[old] ?? null)
              : address;
          }),
      },
    });
    try {
      expect(await other.supervisor.start()).toMatchObject({ kind: 'time' });
      await cluster.until(() =>
        cluster.nodes
          .filter(({ identity }) => identity.role === 'acceptor')
          .every(({ status }) => (status?.counters.refused['plan-hash'] ?? 0) > 0),
      );
    } finally {
      other.remove();
    }
    // A rolling restart of the processes of one plan.
    for (const { identity, pid } of cluster.nodes) {
      cluster.signal(identity.name, 'SIGTERM');
      await cluster.until(() => cluster.isHealthy && cluster.node(identity.name).pid !== pid);
    }
    await cluster.progress();
    expect(await cluster.finish()).toEqual([]);
  },
);
