/** Roles move although their strict messages never end. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Client } from '../../../src/service/client/client.ts';
import { planRestoration, restore, takeBackup } from '../../../src/service/manage/backup.ts';
import type { Target } from '../../../src/service/manage/release.ts';
import { root } from '../../support/files.ts';
import { type Change, mutated } from '../../support/log-mutants.ts';
import { soak, soakUnless } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { unreplicated } from './support/programs.ts';

const ring = readFileSync(join(root, 'test/cases/moves/token-ring.ir'), 'utf8');

const variants: Readonly<Record<string, string>> = {
  'numbered tokens': ring,
  'tokens that leave on a change of state': ring.replace(
    'outbound@r(n + tokens) :~ inbound(n), relay(r)',
    'outbound@r(p + tokens - 1) :~ seen(p, _), p > 0, relay(r)',
  ),
  'a loop of roles without state': ring
    .replace('  outbound@r(n + tokens) :~ inbound(n), relay(r)\n', '')
    .replace(
      'station(s)\n}',
      `station(s)
  bounce@w(n + tokens) :~ outbound(n), wall(w)
}
role wall {
  rebound@r(n) :~ bounce(n), relay(r)
}
channel bounce(n: int): relay -> wall reliable ordered
channel rebound(n: int): wall -> relay reliable ordered`,
    )
    .replaceAll(':~ outbound(n),', ':~ arrives(n),')
    .replace('role relay {', '$&\n  arrives(n) :- outbound(n)\n  arrives(n) :- rebound(n)'),
};

/** Rejects unless all tokens still circle, in their order. */
async function expectTokens({ admin }: MemoryDeployment, client: Client): Promise<void> {
  const audit = async () => (await client.call('audit', {})) as Record<string, number>;
  const { passes: before = 0 } = await audit();
  await admin.pause(100);
  const { passes, misplaced } = await audit();
  expect(misplaced).toBe(0);
  expect(passes).toBeGreaterThan(before + 3);
}

async function replaceTwice(target: Target, seed: number): Promise<void> {
  const deployment = new MemoryDeployment(target, seed);
  await deployment.play(async (kill) => {
    const client = await deployment.client();
    const faults = deployment.killControllersInMoves(kill, 1500);
    await deployment.replaceGroups(target);
    await deployment.replaceGroups(target);
    await faults.stop();
    await expectTokens(deployment, client);
  });
}

for (const [index, [name, text]] of Object.entries(variants).entries()) {
  for (const seed of [1, 2, 3]) {
    test(`${name} go on after moves (seed ${seed})`, soakUnless(index + seed === 1), async () => {
      await replaceTwice(await unreplicated(text), seed);
    });
  }
}

test.for<[string, Change]>([
  ['sends the latest message first', ['oldest_outbound(min<', 'oldest_outbound(max<']],
  ['is never used', ['m % 3 == 1', 'm < 0']],
])('an outbox that %s is found', soak, async ([, change]) => {
  const target = await unreplicated(ring);
  const { text } = mutated({ name: 'release', text: target.release.text }, [change]);
  await expect(
    replaceTwice({ ...target, release: { ...target.release, text } }, 1),
  ).rejects.toThrow(/^expected|do not come to an end/);
});

test('equal messages of two ticks stay two', soak, async () => {
  const target = await unreplicated(`role client external
role station sequential {
  relation passes(n: int) key ()
  init passes(0)
  passes(n + 1) :+ token(), passes(n)
  passes(n) :+ passes(n), !token()
  pass@r() :~ add(_), relay(r)
  pass@r() :~ token(), !stopped(), relay(r)
  relation stopped()
  stopped() :+ stop(_)
  persist stopped
  retired(n) :+ token(), stopped(), passes(n)
  persist retired
  all(count<n>) :- retired(n)
  counts@c(id, n) :~ audit(c, id), all(n)
}
role relay sequential {
  token@s() :~ pass(), station(s)
}
channel pass(): station -> relay reliable
channel token(): relay -> station reliable
channel add(c: client): client -> station reliable
channel stop(c: client): client -> station reliable
channel audit(c: client, id: int): client -> station reliable
channel counts(id: int, tokens: int): station -> client`);
  const deployment = new MemoryDeployment(target);
  await deployment.play(async () => {
    const client = await deployment.client();
    for (let token = 0; token < 3; token++) await client.call('add', {});
    await deployment.replaceGroups(target);
    await client.call('stop', {});
    await deployment.admin.pause(100);
    expect(await client.call('audit', {})).toEqual({ tokens: 3 });
  });
});

test('a message that a new version cannot take needs a mapping', soak, async () => {
  const old = await unreplicated(ring);
  const next = await unreplicated(ring.replaceAll('outbound', 'onward'));
  const deployment = new MemoryDeployment(old);
  await deployment.play(async () => {
    const client = await deployment.client();
    await expect(deployment.apply(next)).rejects.toThrow(/outbound.* is in flight.* --mapping/);
    await expectTokens(deployment, client);
    const mapping = "export const outbound = (row) => ({ $relation: 'onward', ...row });";
    await deployment.apply(next, { mapping });
    await expectTokens(deployment, client);
  });
});

test('a restored service has the messages of its start', soak, async () => {
  const deployment = new MemoryDeployment(await unreplicated(ring));
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    await restore(admin, await planRestoration(admin, await takeBackup(admin), null));
    const first = await client.call('audit', {});
    await admin.pause(100);
    expect(await client.call('audit', {})).not.toEqual(first);
  });
});
