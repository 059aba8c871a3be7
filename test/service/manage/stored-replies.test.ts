/** The groups of a deployment drop the large replies that their clients have, in virtual time. */

import { expect, test } from 'vitest';
import { sum } from '../../../src/base/collections.ts';
import { activeGroups } from '../../../src/service/manage/admin.ts';
import { withGroups } from '../../../src/service/manage/release.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled } from './support/programs.ts';

const store = `role client external
role store sequential {
  durable relation cell(k: int, v: string) key (k)
  cell(k, v) :+ put(_, _, k, v)
  cell(k, v) :+ cell(k, v), !put(_, _, k, _)
  done@c(id) :~ put(c, id, _, _)
  value@c(id, v) :~ get(c, id, k), cell(k, v)
}
channel put(c: client, id: int, k: int, v: string): client -> store once
channel get(c: client, id: int, k: int): client -> store once
channel done(id: int): store -> client
channel value(id: int, v: string): store -> client`;

test('each group drops the large replies of idle client ids, but not that of a key', async () => {
  const deployment = new MemoryDeployment(withGroups(await compiled(store), 2));
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    const groups = activeGroups((await admin.read()).catalog);
    const operators = await Promise.all(groups.map((each) => admin.operatorOf(each, 0)));
    const gauge = async (name: 'facts' | 'position'): Promise<readonly number[]> => {
      await admin.pause(300);
      return Promise.all(operators.map(async (each) => (await each.inspect())[0]?.[name] ?? 0));
    };
    const readWithAllIds = async (): Promise<void> => {
      for (const k of [0, 1])
        await Promise.all(Array.from({ length: 16 }, () => client.call('get', { k })));
    };
    const v = 'x'.repeat(1000);
    for (const k of [0, 1]) await client.call('put', { k, v });
    await client.call('get', { k: 0 }, { idempotencyKey: 'key' });

    // Busy ids cost no entry but those of their requests, and of a block of ids every 2 s.
    const start = sum(await gauge('position'));
    for (let round = 0; round < 6; round++) {
      await readWithAllIds();
      await admin.pause(900);
    }
    expect(sum(await gauge('position')) - start - 6 * 32).toBeLessThanOrEqual(3);

    const busy = await gauge('facts');
    await admin.pause(4000);
    // The receipts also cover the small replies to the two puts.
    expect(await gauge('facts')).toEqual(busy.map((facts) => facts - 17));
    await client.call('put', { k: 0, v: 'small' });
    expect(await client.call('get', { k: 0 }, { idempotencyKey: 'key' })).toEqual({ v });
  });
});
