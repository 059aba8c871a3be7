import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { optimize } from '../../../../src/index.ts';
import { format } from '../../../../src/language/syntax/format.ts';
import { simulateAndCheck } from '../../../../src/tools/api/simulate.ts';
import { root } from '../../../support/files.ts';
import { soak } from '../../../support/tiers.ts';
import { run } from '../../../tools/cli/support.ts';
import { deployed, filesOf, imported, programs } from './support.ts';

describe.each(['register', 'tags.rs', 'counter.dfir', 'commit'])('%s', (name) => {
  it('is formatted, has no warning of `check`, and answers its workload', async () => {
    const { text, program, warnings } = await imported(filesOf(name));
    expect(format({ name, text })).toEqual({ kind: 'ok', value: text });
    expect(warnings.filter(({ code }) => !code.startsWith('DF'))).toEqual([]);
    expect((await simulateAndCheck(program, { seed: 1, commands: 20 })).verdict).toBe('ok');
  });

  it('optimizes', soak, async () => {
    const { text } = await imported(filesOf(name));
    expect((await optimize({ name, text })).kind).toBe('ok');
  });
});

describe('a key-value store', () => {
  it('keeps the greatest version, within a tick and across ticks', async () => {
    const store = await deployed(filesOf('register'));
    expect(store.send([['read', 'a']])).toEqual(['foundNone a']);
    expect(
      store.send([
        ['write', 'a', 2, 'two'],
        ['write', 'a', 1, 'z'],
      ]),
    ).toEqual(['written a']);
    store.send([
      ['write', 'a', 1, 'zz'],
      ['write', 'b', 1, 'one'],
    ]);
    expect(
      store.send([
        ['read', 'a'],
        ['read', 'b'],
      ]),
    ).toEqual(['foundSome a two', 'foundSome b one']);
    expect(store.send([['read', 'a']])).toEqual(['foundSome a two']);
  });

  it('takes sets from clients, and does not merge them on the way', async () => {
    const store = await deployed(`
      struct Put { key: u8, items: HashSet<u8> }
      source_stream_serde(inbound) -> map(Result::unwrap)
        -> map(|(Put { key, items }, from)| (key, items, from)) -> puts;
      puts = tee();
      puts -> map(|(_, items, from)| (items.len(), from)) -> dest_sink_serde(outbound);`);
    const sizes = store.send([
      ['put', 1, [7, 7]],
      ['put', 1, [8, 9]],
      ['put', 1, []],
    ]);
    expect(sizes).toEqual(['nodeToClient 0', 'nodeToClient 1', 'nodeToClient 2']);
  });

  it('keeps the names and comments of the source', async () => {
    const { text } = await imported(filesOf('register'));
    expect(text).toContain(
      '// A read of an unknown key finds nothing.\n  reads(key, sender) :- read(',
    );
    expect(text).toContain('// Stores a text unless a later version is known.\nchannel write(');
  });

  it.each(['register', 'register/server.rs'])('is imported from the path %s', async (path) => {
    const { status, out } = await run('import', join(root, programs, path), '--from', 'dfir');
    expect([status, out]).toEqual([0, (await imported(filesOf('register'))).text]);
  });
});

describe('replicas', () => {
  it('converge by gossip, and not before', async () => {
    const replicas = await deployed(filesOf('tags.rs'));
    const tagsAt = (member: number) =>
      replicas
        .send([['ask', 't']], member)
        .join()
        .match(/"[xy]"/g);
    replicas.send([['tag', 't', 'x']], 0);
    replicas.send([['tag', 't', 'y']], 1);
    expect([0, 1, 2].map(tagsAt)).toEqual([['"x"'], ['"y"'], null]);
    replicas.fire('replica 0', 'interval');
    replicas.fire('replica 1', 'interval');
    expect([0, 1, 2].map(tagsAt)).toEqual(Array(3).fill(['"x"', '"y"']));
  });

  it('sum equal amounts, and equal counts of different replicas', async () => {
    const counters = await deployed(filesOf('counter.dfir'));
    counters.send(
      [
        ['add', 2],
        ['add', 2],
      ],
      0,
    );
    counters.send([['add', 4]], 1);
    counters.send([['add', 1]], 2);
    for (const member of [0, 1, 2]) expect(counters.send([['total']], member)).toEqual(['is 9']);
  });

  const forwarding = `
    enum M { Hit { page: String }, Seen { page: String }, Ask, Hits(u64) }
    inbox = source_stream_serde(inbound) -> map(Result::unwrap) -> tee();
    out = union() -> dest_sink_serde(outbound);
    inbox -> flat_map(|(m, _)| match m {
      M::Hit { page } => Some((M::Seen { page }, peer_addr)),
      _ => None,
    }) -> out;
    hits = inbox -> filter(|(m, _)| matches!(m, M::Seen { .. })) -> fold::<'static>(|| 0, |n, _| *n += 1);
    inbox -> filter(|(m, _)| matches!(m, M::Ask)) -> map(|(_, from)| (M::Hits(#hits), from)) -> out;`;

  it('count equal messages that a peer sends in one tick', async () => {
    const ring = await deployed(forwarding);
    ring.send(
      [
        ['hit', 'p'],
        ['hit', 'p'],
        ['hit', 'p'],
      ],
      0,
    );
    expect([0, 1].flatMap((member) => ring.send([['ask']], member))).toEqual(['hits 0', 'hits 3']);
  });

  it('take their size, addresses, requests and workload from a wiring file', async () => {
    const wiring = `
      roles: {node: {name: site, members: 4}}
      values: {peer_addr: {first: site}}
      requests: [Hit, Ask]
      delivery: [reliable]
      workload: issue hit(key, me, id) to any site until hitDone(id)`;
    const { text, warnings } = await imported(forwarding, wiring);
    // The workload never asks.
    expect(warnings.map(({ message }) => message)).toEqual([
      expect.stringMatching(/^`hits` was never sent/),
    ]);
    expect(text).toContain('site -> site reliable');
    const sites = await deployed(forwarding, wiring);
    for (const member of [1, 2, 3]) sites.send([['hit', 'p']], member);
    expect(sites.send([['ask']], 0)).toEqual(['hits 3']);
  });

  it('join at a seed, which learns their addresses', async () => {
    const star = await deployed(`
      enum M { Hello, Shout(String), Relay(String), Heard(usize, String) }
      inbox = source_stream_serde(inbound) -> map(Result::unwrap) -> tee();
      out = union() -> dest_sink_serde(outbound);
      source_iter(seed_addr) -> map(|to| (M::Hello, to)) -> out;
      inbox -> filter(|(m, _)| matches!(m, M::Hello)) -> map(|(_, from)| from) -> [0]fan;
      inbox -> filter_map(|(m, from)| if let M::Shout(s) = m { Some((s, from)) } else { None }) -> [1]fan;
      fan = cross_join::<'static, 'tick>()
        -> map(|(peer, (s, from))| (M::Heard(my_id, format!("{s} {}", peer == from)), from))
        -> out;`);
    expect(star.send([['shout', 'hi']], 0)).toEqual(['heard 0 hi false']);
    expect(star.send([['shout', 'hi']], 1)).toEqual([]);
  });
});

it('connects the flows of several files', async () => {
  const shop = await deployed(filesOf('commit'));
  expect(
    shop.send([
      ['order', 1, 50],
      ['order', 2, 51],
      ['order', 3, -1],
    ]),
  ).toEqual(['outcomeAbort 2', 'outcomeCommit 1']);
});
