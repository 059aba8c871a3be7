/** An idle group slows its timers, and neither falling asleep nor waking up disturbs it. */

import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { sum } from '../../../src/base/collections.ts';
import { mayHibernate } from '../../../src/service/runtime/node/hibernation.ts';
import { shipped } from '../../support/protocols.ts';
import { soakUnless } from '../../support/tiers.ts';
import { MemoryDeployment } from '../manage/support/memory-deployment.ts';
import { compiled, counters } from '../manage/support/programs.ts';

type Counter = 'sent' | 'flushes' | 'timers';

/** Returns how much a counter grows in `ms`, at each node of the first group after the directory. */
async function growthOf(
  { nodes, admin }: MemoryDeployment,
  counter: Counter,
  ms: number,
): Promise<readonly number[]> {
  const running = nodes.flatMap(({ group, running }) => (group === 2 && running) || []);
  const read = () => running.map(({ runner }) => runner.status().counters[counter]);
  const before = read();
  await admin.pause(ms);
  return read().map((after, index) => after - at(before, index));
}

for (const log of ['paxos', 'raft', 'vr']) {
  test(
    `an idle ${log} group is quiet, and answers at once (seed 0)`,
    soakUnless(log === 'paxos'),
    async () => {
      const deployment = new MemoryDeployment(await compiled(counters, `${log} tolerating 1`));
      const { admin, prng } = deployment;
      const during = async (ms: number, counter: Counter) =>
        sum(await growthOf(deployment, counter, ms));
      await deployment.play(async () => {
        const client = await deployment.client();
        await client.call('take', { k: 0 });
        const sentAwake = await during(2000, 'sent');
        await admin.pause(4000);
        expect(await during(10_000, 'sent')).toBeLessThan(sentAwake);
        for (let n = 2; n < 10; n++) {
          const began = admin.now();
          expect(await client.call('take', { k: 0 })).toEqual({ n });
          // This is below the client's retry. The first call of a session takes two rounds.
          expect(admin.now() - began).toBeLessThan(200);
          // A standby leader sees nothing of a request, and must wake up too.
          expect(Math.min(...(await growthOf(deployment, 'timers', 1500)))).toBeGreaterThan(4);
          // An election would write to the disks.
          expect(await during(3000 + prng.below(4000), 'flushes')).toBe(0);
        }
      });
    },
  );
}

test('a hibernating group replaces a lost member at the usual pace (seed 0)', async () => {
  const deployment = new MemoryDeployment(await compiled(counters, 'raft tolerating 1'));
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    for (const node of deployment.nodes.filter(({ group }) => group === 2)) {
      await admin.pause(8000);
      deployment.kill(node);
      const began = admin.now();
      await client.call('take', { k: 0 });
      expect(admin.now() - began).toBeLessThan(3000);
      node.start();
    }
  });
});

test('the timers of a program without buckets keep their pace', () => {
  expect(mayHibernate(shipped('paxos'))).toBe(false);
});
