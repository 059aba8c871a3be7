/** A node that answers each request with a large reliable transfer, and a peer that reads slowly. */

import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { Prng } from '../../../src/base/prng.ts';
import { compileRole, defaultCompileOptions } from '../../../src/engine/exec/compile.ts';
import { topologyOf } from '../../../src/engine/exec/topology.ts';
import { defaultRuntimeLimits } from '../../../src/service/runtime/limits.ts';
import { memoryDisk } from './support/memory-disk.ts';
import { MemoryNetwork, TestClock } from './support/memory-network.ts';
import { openRunner } from './support/runners.ts';
import { programOf } from './support/values.ts';

const program = programOf(`
role holder { chunk@a(n, "${'x'.repeat(2000)}") :~ fetch(n), asker(a) }
role asker {
  relation round(n: int)
  timer again every 100
  init round(0)
  round(n + 1) :+ round(n), again()
  round(n) :+ round(n), !again()
  fetch@h(n) :~ again(), round(n), holder(h), !chunk(_, _)
}
channel fetch(n: int): asker -> holder lossy
channel chunk(n: int, data: string): holder -> asker reliable
`);

test('repeated requests neither pile up transfers nor restart the sender', () => {
  const topology = topologyOf(program, { clients: 0, functions: {} });
  const limits = {
    ...defaultRuntimeLimits,
    queueLossyBytes: 1000,
    queueMaxBytes: 1500,
    ackBytes: 1,
  };
  const clock = new TestClock();
  const networks = [1, 2].map((seed) => new MemoryNetwork(Prng.fromSeed(seed)));
  const deferred: (() => void)[] = [];
  const hosts = topology.nodes.map((identity, index) => {
    const options = { ...defaultCompileOptions, members: topology.members };
    const host = openRunner({
      ...{ topology, identity, limits, clock },
      code: compileRole(program, at(program.roles, index), options),
      disk: memoryDisk(),
      durability: 'group',
      dial: at(networks, 1 - index).dial,
      prng: Prng.fromSeed(index),
      defer: (call) => void deferred.push(call),
      wallClockMs: clock.now,
      onFailed: (_, message) => expect.fail(message),
    });
    at(networks, index).accept = (stream) => host.accept(stream, null);
    return host;
  });
  const run = (ms: number, delivering: readonly MemoryNetwork[]): void => {
    for (let passed = 0; passed < ms; passed += 10) {
      clock.advance(10);
      for (const network of delivering) network.settle();
      for (const call of deferred.splice(0)) call();
    }
  };
  for (const host of hosts) host.setPeers(hosts.map(() => ({ kind: 'unix', path: 'peer' })));
  run(1000, networks);
  const holder = at(hosts, 0);
  const sent = (): number => holder.status().counters.sent;
  const before = sent();
  run(5000, networks.slice(0, 1));
  expect(sent() - before).toBeLessThanOrEqual(1);
  expect(holder.status().starts).toBe(1);
  run(1000, networks);
  expect(sent() - before).toBeGreaterThan(3);
});
