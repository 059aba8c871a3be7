/** What `trace` says about removed clauses and added roles. The transcripts show whole steps. */

import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from './support.ts';

const unreadState = `role client external
role front {
  save@s(c, id, k, v) :~ set(c, id, k, v), shard(s)
  audit@a(c, id, k) :~ set(c, id, k, _), auditor(a)
  got(s, c, id) :- saved(s, c, id)
  got(s, c, id) :+ got(s, c, id), !n(c, id, 2)
  n(c, id, count<s>) :- got(s, c, id)
  ok@c(id) :~ n(c, id, 2)
}
role shard[2] {
  val(k, v) :+ save(_, _, k, v)
  val(k, v) :+ val(k, v), !save(_, _, k, _)
  saved@f(me, c, id) :~ save(c, id, _, _), front(f)
}
role auditor[3] {
  seen(k) :+ audit(_, _, k)
  seen(k) :+ seen(k)
}
channel set(c: client, id: int, k: int, v: string): client -> front
channel save(c: client, id: int, k: int, v: string): front -> shard
channel audit(c: client, id: int, k: int): front -> auditor
channel saved(s: shard, c: client, id: int): shard -> front
channel ok(id: int): front -> client
workload {
  issue set(me, id, key, bytes(16)) to front until ok(id)
  clients 64
  keys 100
}
`;

test('a step that deletes clauses says so, and claims no work of the solver', async () => {
  freshFolder();
  writeFileSync('unread.ir', unreadState);
  await run(...'unread.ir --route-clients --cores 4 --machines 4 --model published'.split(' '));
  const { out } = await run('trace', 'latest', '--step', '2');
  expect(out).toContain('removed from `shard`: val (unread.ir:11)');
  expect(out).toContain('needed no solver');
  const full = await run('trace', 'latest', '--step', '2', '--full');
  expect(full.out.match(/^ {2}[-+] .*/gm)).toEqual([
    '  -  relation val(k: int, v: string)',
    '  -  val(k, v) :+ save(_, _, k, v)',
    '  -  val(k, v) :+ val(k, v), !save(_, _, k, _)',
  ]);
});

test('--why finds the steps that add a batcher and multiply the acceptors', soak, async () => {
  freshFolder();
  await run('paxos.ir');
  const why = async (role: string) => (await run('trace', 'latest', '--why', role)).out;
  expect(await why('batcher')).toMatch(
    /^batcher was added: 6 processes.*step 1 +batch.*step 2 +partition\/groups/s,
  );
  expect(await why('acceptor')).toMatch(/^acceptor was changed: 9 processes.*step 2 +partition/s);
});
