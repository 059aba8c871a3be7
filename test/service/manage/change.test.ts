/** Which members `apply` takes to be gone. */

import { expect, test } from 'vitest';
import { examine } from '../../../src/service/manage/change.ts';
import type { Status } from '../../../src/service/manage/status.ts';

/** Each look lists the groups that have a member down. Resolves with those that have lost it. */
async function damagedAfter(looks: number[][]): Promise<readonly number[]> {
  const look = async (): Promise<Status> => {
    const hurt = looks.shift() ?? expect.fail('it looks too often');
    const groups = [1, 2].map((id) => ({
      id,
      measured: { down: hurt.includes(id) ? ['node'] : [] },
    }));
    return { verdict: hurt.length > 0 ? 'degraded' : 'healthy', groups } as unknown as Status;
  };
  const groups = await examine(look, async () => undefined);
  return groups.filter(({ measured }) => measured.down.length > 0).map(({ id }) => id);
}

test.for<[string, number[][], number[]]>([
  ['a healthy deployment', [[]], []],
  ['a member that restarts', [[1, 2], [2]], [2]],
  ['a host that stops during the first look', [[1], [1, 2], [1, 2]], [1, 2]],
  ['members that keep restarting', [[1], [2], [1], [2]], []],
])('`apply` sees through %s', async ([, looks, damaged]) => {
  expect(await damagedAfter(looks)).toEqual(damaged);
});
