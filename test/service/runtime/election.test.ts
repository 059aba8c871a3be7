/** Placement puts the first batcher beside the first member of a log, which should therefore lead. */

import { expect, test } from 'vitest';
import { defined } from '../../../src/base/assert.ts';
import { MemoryDeployment } from '../manage/support/memory-deployment.ts';
import { compiled, counters } from '../manage/support/programs.ts';

test.each([0, 1, 2, 3])('the first proposer wins the election (seed %i)', async (seed) => {
  const deployment = new MemoryDeployment(await compiled(counters, 'paxos tolerating 1'), seed);
  const sentBy = (name: string): number => {
    const node = deployment.nodes.find((each) => each.group === 2 && each.name === name);
    return defined(node?.running, name).runner.status().counters.sent;
  };
  await deployment.play(async () => {
    const client = await deployment.client();
    for (let k = 0; k < 20; k++) await client.call('take', { k });
    expect(sentBy('proposer:0')).toBeGreaterThan(2 * sentBy('proposer:1'));
  });
});
