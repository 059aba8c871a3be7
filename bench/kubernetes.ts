/**
 * Runs the optimized Paxos plan on a real Kubernetes cluster under faults, and checks that no
 * acknowledged command is lost. It needs root and `.ci/install-tools`.
 *
 *     npx tsx bench/kubernetes.ts [--commands 100000] [--clients 64]
 *
 * The commands are spread evenly over the faults. Reading every key back comes on top.
 */

import { parseArgs } from 'node:util';
import { counted, grouped } from '../src/base/counted.ts';
import { PaxosOnKubernetes, startWithPlan } from '../test/service/cluster/support/guide.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values } = parseArgs({
  options: {
    commands: { type: 'string', default: '100000' },
    clients: { type: 'string', default: '64' },
  },
});

const sandbox = await startWithPlan();
const paxos = new PaxosOnKubernetes(sandbox);

// A proposer leads until it fails, so after the first deletion the other proposer is the leader.
const faults: Readonly<Record<string, () => Promise<unknown>>> = {
  none: async () => undefined,
  'delete a proposer': () => paxos.deletePods('paxos-proposer-0'),
  'delete the leader': () => paxos.deletePods('paxos-proposer-1'),
  'kill the leader': () => paxos.crash('paxos-proposer-0'),
  'delete a partition of the leader': () => paxos.deletePods('paxos-proposer-collector-p0-1'),
  'delete a partition of an acceptor': () => paxos.deletePods('paxos-acceptor-storage-p1-0'),
  'delete a replica and a gateway': () => paxos.deletePods('paxos-store-0', 'paxos-gateway-0'),
  'rolling restart': async () => {
    await paxos.kubectl('rollout restart statefulsets');
    await paxos.kubectl('rollout status statefulsets');
  },
};

try {
  await paxos.deploy();
  const clients = paxos.clients({ count: Number(values.clients), pauseMs: 0 });
  await clients.progress(100);
  let lastAnswerMs = performance.now();
  let outageMs = 0;
  clients.on('answer', () => {
    const now = performance.now();
    outageMs = Math.max(outageMs, now - lastAnswerMs);
    lastAnswerMs = now;
  });
  console.log(headerLines(['Fault', 'Acknowledged', 'Duration, s', 'Longest outage, s']));
  const share = Math.ceil(Number(values.commands) / Object.keys(faults).length);
  for (const [name, inject] of Object.entries(faults)) {
    const before = { answered: clients.answered, ms: performance.now() };
    outageMs = 0;
    await inject();
    await clients.progress(Math.max(100, before.answered + share - clients.answered));
    const times = [performance.now() - before.ms, outageMs].map((ms) => (ms / 1000).toFixed(2));
    console.log(tableLine([name, grouped(clients.answered - before.answered), ...times]));
  }
  const { verdict, lost, commands, problem } = await clients.finish();
  const total = counted(commands, 'acknowledged command');
  console.log(`\n${verdict}: ${counted(lost, 'write')} lost in ${total}. ${problem ?? ''}`);
  if (verdict !== 'linearizable' || lost > 0) process.exitCode = 1;
} catch (thrown) {
  console.error(await paxos.diagnosis());
  throw thrown;
} finally {
  await sandbox.stop();
}
