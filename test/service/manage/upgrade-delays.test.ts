/** A delay expires once for each fact, whatever an upgrade does to the clauses around it. */

import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import type { Target } from '../../../src/service/manage/release.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, unreplicated } from './support/programs.ts';

/** An account gets one bonus for each delay, of as many units as the delay has milliseconds. */
function bank(...delays: readonly number[]): string {
  const clauses = delays.map((ms) => `due(k, ${ms}) :- after ${ms} since account(k)`);
  return `role client external
role bank sequential {
  durable relation account(k: int)
  durable relation balance(k: int, v: int) key (k)
  account(k) :+ open(_, _, k)
  persist account
  ${clauses.join('\n  ')}
  balance(k, 0) :+ open(_, _, k), !account(k)
  balance(k, v + amount) :+ balance(k, v), due(k, amount)
  balance(k, v) :+ balance(k, v), !due(k, _)
  opened@c(id) :~ open(c, id, _)
  shown@c(id, v) :~ show(c, id, k), balance(k, v)
}
channel open(c: client, id: int, k: int): client -> bank once
channel opened(id: int): bank -> client
channel show(c: client, id: int, k: int): client -> bank once
channel shown(id: int, v: int): bank -> client`;
}

/** Opens an account, and applies each later version. Resolves with the balances, or with the refusals. */
async function balancesAfter(
  versions: readonly Promise<Target>[],
  mapping: string | null = null,
): Promise<readonly unknown[]> {
  const targets = await Promise.all(versions);
  const deployment = new MemoryDeployment(at(targets, 0));
  const outcomes: unknown[] = [];
  await deployment.play(async () => {
    const client = await deployment.client();
    const balance = async () => {
      await deployment.admin.pause(2000);
      return Object(await client.call('show', { k: 1 })).v;
    };
    await client.call('open', { k: 1 });
    outcomes.push(await balance());
    for (const target of targets.slice(1))
      outcomes.push(await deployment.apply(target, { mapping }).then(balance, String));
  });
  return outcomes;
}

test('delays are added, reordered and removed', async () => {
  const versions = [bank(200), bank(500, 200), bank(200, 800, 500), bank(500, 800)];
  expect(await balancesAfter(versions.map(unreplicated))).toEqual([200, 700, 1500, 1500]);
});

test('one duration may change at a time', soak, async () => {
  const versions = [bank(200, 60_000), bank(300, 700), bank(60_000, 300), bank(300, 700)];
  expect(await balancesAfter(versions.map((text) => compiled(text)))).toEqual([
    200,
    expect.stringContaining('from 200, 60000 to 300, 700, so it is unclear'),
    200,
    900,
  ]);
});

test('an expired fact stays so if a mapping renames its relation', soak, async () => {
  const versions = [compiled(bank(200)), compiled(bank(200).replaceAll('account', 'customer'))];
  const mapping = "export const account = (row) => ({ $relation: 'customer', ...row });";
  expect(await balancesAfter(versions, mapping)).toEqual([200, 200]);
});
