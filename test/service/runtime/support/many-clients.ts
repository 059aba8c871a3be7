/** Short-lived clients leave bounded state in a replicated store on real processes. */

import { expect, onTestFinished } from 'vitest';
import { defined } from '../../../../src/base/assert.ts';
import { sum } from '../../../../src/base/collections.ts';
import type { Fact } from '../../../../src/engine/exec/value.ts';
import { parameterValues } from '../../../../src/language/ir/constant.ts';
import { defaultRuntimeLimits } from '../../../../src/service/runtime/limits.ts';
import { systemClock } from '../../../../src/service/wire/event-loop.ts';
import { compiledPath } from '../../../support/compiled.ts';
import { shipped } from '../../../support/protocols.ts';
import { readDurableRelation } from '../faults/commit-audit.ts';
import { TestCluster } from './cluster.ts';

const clients = 1_000_000;
const clientsPerConnection = 2000;
const retryMs = 2000;
/** `TestCluster` has the ids below this one. */
const firstClient = 16;
/** As in `protocols/std/sessions.ir`. Up to twice as many clients are remembered. */
const sessionsMax = 65_536;
/**
 * The remembered clients and the log take up to about 400 MiB. A process that also kept 250 bytes for
 * each client would run out of memory, and be restarted.
 */
const heapMiB = 600;

/**
 * Connects, makes one put as each of the clients from `first`, and disconnects. The request ids come
 * from the first block, and grow with the clients.
 */
async function visit(cluster: TestCluster, first: number): Promise<void> {
  const waiting = new Set(Array.from({ length: clientsPerConnection }, (_, at) => first + at));
  const refusals: Fact[] = [];
  let finish = (): void => undefined;
  const connection = cluster.connect(first, clientsPerConnection, (client, channel, fact) => {
    if (channel !== 'done') refusals.push(fact);
    if (waiting.delete(client) && waiting.size === 0) finish();
  });
  await connection.ready();
  for (let member = 0; waiting.size > 0; member = 1 - member) {
    for (const client of waiting) connection.send('put', member, [client, client, 1, 'new']);
    await new Promise<void>((resolve) => {
      const cancel = systemClock.after(retryMs, resolve);
      finish = () => {
        cancel();
        resolve();
      };
    });
  }
  connection.close();
  expect(refusals).toEqual([]);
}

/** `log` names the shipped store. */
export async function expectClientsForgotten(log: string): Promise<void> {
  const program = shipped(log);
  const cluster = new TestCluster(program, compiledPath('src/service/runtime/host-process.ts'), {
    clients: firstClient + clients,
    // TLS handshakes would take most of the time.
    isSecure: false,
    startMs: 300_000,
    // A busy machine would shed most of a connection's requests, which all come at once.
    limits: { ...defaultRuntimeLimits, quotaMin: 2 * clientsPerConnection },
    execArgv: [`--max-old-space-size=${heapMiB}`],
  });
  onTestFinished(() => cluster.remove());
  await cluster.start();
  const { supervisor, folder } = cluster;
  const oldPut = { channel: 'put', fact: [0, 7, 1, 'old'], members: 2 };
  await cluster.request(oldPut, { channel: 'done', client: 0, id: 7 });

  for (let served = 0; served < clients; served += clientsPerConnection) {
    await visit(cluster, firstClient + served);
  }

  const refusal = await cluster.request(oldPut, { channel: 'session_error', client: 0, id: 7 });
  expect(refusal).toEqual([7, 'expired']);
  // The client goes on with a new session, and finds that its put was not executed again.
  const [, id = 0] = await cluster.request(
    { channel: 'session_open', fact: [0, 8], members: 2 },
    { channel: 'session_opened', client: 0, id: 8 },
  );
  const value = await cluster.request(
    { channel: 'get', fact: [0, id, 1], members: 2 },
    { channel: 'value', client: 0, id: Number(id) },
  );
  expect(value).toEqual([id, true, 'new']);

  // Only the connections of the other nodes and of the first client are left.
  await cluster.until((nodes) =>
    nodes.every(({ status }) => status !== null && status.connections <= nodes.length),
  );
  expect(cluster.events).toEqual([]);
  await cluster.stop();
  const relations = program.roles.find(({ name }) => name === 'store')?.relations ?? [];
  const durable = relations.filter((each) => each.durable).map(({ name }) => name);
  const factsPerReplica = (names: readonly string[]): number => {
    const onDisk = names.flatMap((name) => readDurableRelation(supervisor, folder, 'store', name));
    return sum(onDisk.map(({ length }) => length)) / 3;
  };
  // A remembered client has a session and a stored reply.
  const saved = factsPerReplica(durable.filter((name) => name.startsWith('saved')));
  expect(saved).toBeGreaterThan(sessionsMax);
  expect(saved).toBeLessThan(2 * 2 * sessionsMax);
  // A replica of Raft also holds the log, back to the checkpoints of a majority.
  const others = factsPerReplica(durable.filter((name) => !name.startsWith('saved')));
  const turnSlots = defined(parameterValues(program).get('turnSlots'), 'replicas take turns');
  const checkpointSlots = 3 * turnSlots;
  expect(others).toBeLessThan(2 * checkpointSlots);
}
