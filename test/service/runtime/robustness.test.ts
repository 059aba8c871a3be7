/** Whole deployments in virtual time: stopped processes and overload. */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { MemoryCluster, type MemoryClusterOptions } from './support/memory-cluster.ts';
import { programOf } from './support/values.ts';

const read = (path: string) => programOf(readFileSync(path, 'utf8'));
const paxosPlan = read('test/data/runtime/paxos.plan.ir');
const votingPlan = read('test/data/runtime/voting.plan.ir');

/** The leader then serves about 700 commands a second. */
const messageMs = 0.2;

function loaded(program = paxosPlan, options: Partial<MemoryClusterOptions> = {}): MemoryCluster {
  const { clients = 8 } = options;
  const cluster = new MemoryCluster(program, { messageMs, ...options, clients });
  cluster.load.start({ kind: 'closed', clients, commands: null });
  return cluster;
}

function total(cluster: MemoryCluster, counter: 'pauses' | 'shed'): number {
  return cluster.processes.reduce((sum, { node }) => sum + node.status().counters[counter], 0);
}

function leaderOf(cluster: MemoryCluster): number {
  const sent = (member: number): number =>
    cluster.process(`proposerP2a:${member}`).node.status().counters.sent;
  return sent(0) > sent(1) ? 0 : 1;
}

/**
 * Stops a process of the leader, and returns the replies from 0.1 s to 1.6 s later. Clients that
 * follow send new commands to the other member. The others reach it only with every second retry.
 */
function repliesWithout(
  role: string,
  follows: boolean,
  options: Partial<MemoryClusterOptions> = {},
): number {
  const cluster = loaded(paxosPlan, options);
  expect(cluster.run(1500)).toBeGreaterThan(0);
  const leader = leaderOf(cluster);
  cluster.process(`${role}:${leader}`).isStopped = true;
  if (follows) cluster.load.setTarget(1 - leader);
  cluster.run(100);
  return cluster.run(1500);
}

describe('the processes of a member pause together', () => {
  test.each(['proposer', 'proposerP2a'])('another leader takes over from a stopped %s', (role) => {
    // Each of the 8 clients gets a reply. Those that follow get further ones.
    expect(repliesWithout(role, false)).toBeGreaterThanOrEqual(8);
    expect(repliesWithout(role, true)).toBeGreaterThan(8);
  });

  test.each([false, true])(
    'without the lease, a stopped component is an outage (%s)',
    (follows) => {
      expect(repliesWithout('proposerP2a', follows, { limits: { pongMs: Infinity } })).toBe(0);
    },
  );

  test('another leader takes over from a very slow component', () => {
    const cluster = loaded();
    cluster.run(1500);
    const leader = leaderOf(cluster);
    cluster.process(`proposerP2a:${leader}`).messageMs = 1000;
    cluster.run(2500);
    expect(
      cluster.process(`proposerP2a:${1 - leader}`).node.status().counters.sent,
    ).toBeGreaterThan(0);
  });

  test.each([['leader'], ['leaderAsk/1'], ['leader', 'leaderAsk/2']])(
    'nothing is lost, and work resumes, after a stop of %s',
    (...names) => {
      // The inboxes overflow during the pause, which must not keep pings from being read.
      const cluster = loaded(votingPlan, { clients: 60, limits: { inboxHigh: 1 } });
      cluster.run(100);
      for (const name of names) cluster.process(name).isStopped = true;
      cluster.run(2000);
      for (const name of names) {
        cluster.process(name).isStopped = false;
        cluster.run(1000);
      }
      cluster.load.pause();
      cluster.run(2000);
      expect(cluster.load.isDrained).toBe(true);
    },
  );

  test('a component with its own timer falls silent when any sibling stops', () => {
    const program = programOf(`
role client external
role server { pong@c() :~ ping(c) }
role worker of server { pong@c() :~ work(c) }
role beater of server {
  timer beat every 50
  alive@c() :~ beat(), client(c)
}
channel ping(c: client): client -> server
channel work(c: client): client -> worker
channel pong(): server -> client
channel alive(): server -> client
`);
    const cluster = new MemoryCluster(program, { clients: 1, messageMs });
    const beatsIn = (ms: number): number => {
      const { counters } = cluster.process('beater').node.status();
      const before = counters.toClients;
      cluster.run(ms);
      return counters.toClients - before;
    };
    for (const name of ['server', 'worker']) {
      cluster.process(name).isStopped = true;
      cluster.run(700);
      expect(beatsIn(2000)).toBe(0);
      cluster.process(name).isStopped = false;
      // The timer events of the pause are not made up for.
      expect(beatsIn(20)).toBeLessThan(3);
      expect(beatsIn(500)).toBeGreaterThan(5);
    }
  });
});

describe('admission control', () => {
  test('a load below capacity is neither shed nor paused', () => {
    const cluster = loaded(paxosPlan, { clients: 32 });
    cluster.run(1500);
    const shed = total(cluster, 'shed');
    expect(cluster.run(1000)).toBeGreaterThan(350);
    expect([total(cluster, 'shed'), total(cluster, 'pauses')]).toEqual([shed, 0]);
  });

  test('overload from a cold start keeps half of the capacity, with short queues', () => {
    const cluster = loaded(paxosPlan, { clients: 2000 });
    cluster.run(1000);
    expect(cluster.run(3000) / 3).toBeGreaterThan(350);
    for (const { node } of cluster.processes) expect(node.status().inbox).toBeLessThan(2000);
  });

  test('slow commands under overload keep half of the capacity', () => {
    // The leader then serves about 18 commands a second.
    const cluster = loaded(paxosPlan, { clients: 200, messageMs: 4 });
    cluster.run(3000);
    expect(cluster.run(10_000) / 10).toBeGreaterThan(9);
  });

  test('without it, the same overload is a collapse', soak, () => {
    const cluster = loaded(paxosPlan, { clients: 2000, limits: { quotaMin: 16_384 } });
    cluster.run(1000);
    expect(cluster.run(3000) / 3).toBeLessThan(100);
  });

  test('saturated throughput is as high as without it', soak, () => {
    const saturated = (quotaMin: number): number => {
      const cluster = loaded(votingPlan, { clients: 1000, messageMs: 0.03, limits: { quotaMin } });
      cluster.run(500);
      return cluster.run(1000);
    };
    expect(saturated(1)).toBeGreaterThan(0.95 * saturated(16_384));
  });

  test('requests are not shed if the clients never retry', () => {
    const cluster = loaded(votingPlan, { clients: 1500 });
    cluster.load.pause();
    cluster.run(4000);
    expect(cluster.load.isDrained).toBe(true);
  });

  test.each([
    ['a stopped follower', (leader: number) => `proposer:${1 - leader}`, 0],
    ['a stopped acceptor', () => 'acceptor:0', 0],
    ['a slow acceptor', () => 'acceptor:0', 5],
  ])('%s does not hold requests up', (_, nameOf, slowMs) => {
    const cluster = loaded(paxosPlan, { clients: 8 });
    cluster.run(1500);
    const leader = leaderOf(cluster);
    cluster.load.setTarget(leader);
    cluster.run(100);
    const process = cluster.process(nameOf(leader));
    if (slowMs === 0) process.isStopped = true;
    else process.messageMs = slowMs;
    cluster.run(1000);
    expect(cluster.run(2000) / 2).toBeGreaterThan(350);
  });
});
