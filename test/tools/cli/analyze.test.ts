/**
 * `analyze` names the legal rewrites with their roles, and the rejected ones with their reasons.
 */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { root } from '../../support/files.ts';
import { soak } from '../../support/tiers.ts';
import { expectOneScreen, freshFolder, run } from './support.ts';

test(
  'each legal rule is listed with its roles, and each rejected rule with its reason',
  soak,
  async () => {
    freshFolder();
    const { status, out } = await run('analyze', 'voting.ir', '--verbose');
    expect(status).toBe(0);
    expect(out).toMatch(/\n {2}legal: partition\/co-hashing on participant \(\d+ ways\), leader/);
    expect(out).toContain(
      'rejected: decouple/monotonic on leader (not-applicable): inputs-last: `done`',
    );
    expect(out).not.toContain('stopped early');
  },
);

test('the JSON document lists the same rewrites and why the search stopped', soak, async () => {
  freshFolder();
  const { out } = await run('analyze', 'voting.ir', '--json');
  const { legal, declined, applied, search } = JSON.parse(out);
  expect(legal).toContainEqual({ rule: 'relay', at: 'leader', ways: applied.relay });
  expect(declined[0]).toMatchObject({ rule: 'decouple/monotonic', at: 'leader' });
  expect(search.stop).toBe('saturated');
});

test('clauses are identified by source line', async () => {
  const { out } = await run('analyze', 'voting.ir', '--verbose');
  expect(out).toContain('voting.ir:20: `votes` loses facts');
  expect(out).not.toMatch(/leader\.\d/);
});

const numbering = `role client external
role server {
  relation next(n: int) key ()
  relation numbered(c: client, id: int, n: int) key (c, id)
  relation arrived(c: client, id: int, i: int) key (c, id)
  relation many(n: int) key ()
  init next(0)

  arrived(c, id, index<c, id>) :- put(c, id)
  many(count<c, id>) :- put(c, id)
  next(n + k) :+ next(n), many(k)
  next(n) :+ next(n), !many(_)
  numbered(c, id, n + i) :- arrived(c, id, i), next(n)
  store@r(c, id, n) :~ numbered(c, id, n), replica(r)
}
role replica[3] {
  stored@c(id, n) :~ store(c, id, n)
}

channel put(c: client, id: int): client -> server
channel store(c: client, id: int, n: int): server -> replica
channel stored(id: int, n: int): replica -> client

workload {
  issue put(me, id) to server until stored(id, _)
}
`;

test(
  'a clause that reads a numbered relation can be cut, and no cut is refuted',
  soak,
  async () => {
    freshFolder();
    writeFileSync('numbering.ir', numbering);
    const { declined, legal } = JSON.parse((await run('analyze', 'numbering.ir', '--json')).out);
    expect(declined.filter((each: { verdict: string }) => each.verdict === 'refuted')).toEqual([]);
    expect(legal).toContainEqual(
      expect.objectContaining({ rule: 'decouple/functional', at: 'server' }),
    );
  },
);

test(
  '--verbose prints three reasons per finding, and naming a role prints all with their clauses',
  soak,
  async () => {
    freshFolder();
    const all = await run('analyze', 'voting.ir', '--verbose');
    expect(all.out).toContain('`count`; and 2 more');
    expect(all.out).toContain('analyze PROGRAM leader');
    const { status, out } = await run('analyze', 'voting.ir', 'leader');
    expect(status).toBe(0);
    expect(out.replaceAll(/\s+/g, ' ')).toContain(
      '`tally` aggregates a group of facts with `count` (voting.ir:20)',
    );
    expect(out).not.toMatch(/and \d+ more|role participant|on participant/);
  },
);

test('an unknown role is an error before the search starts', async () => {
  freshFolder();
  const { status, out, err } = await run('analyze', 'voting.ir', 'leadr');
  expect(status).toBe(2);
  expect(out).toBe('');
  expect(err).toContain('did you mean `leader`?');
});

test('the default report is a one-screen summary that begins with the verdict', async () => {
  const { out } = await run('analyze', 'voting.ir');
  expectOneScreen(out, /^voting\.ir: 1 output: 1 unknown\.$/);
  expect(out).toMatch(/^ {2}participant +yes +yes/m);
  expect(out).toContain('participant: partition/co-hashing');
});

test('an order-dependent output comes with its line, two runs and remedies', async () => {
  const file = `${root}/test/cases/lattices/over18-transient.ir`;
  const { out } = await run('analyze', file);
  expect(out).toMatch(
    /yes +order-dependent +over18-transient.ir:11.*Run 1.*Run 2.*keep the message.*Legal/s,
  );
  expect(JSON.parse((await run('analyze', file, '--json')).out).outputs).toMatchObject([
    { channel: 'noted', consistency: 'confluent', witness: null },
    { channel: 'yes', causes: [{ place: 'over18-transient.ir:11' }], witness: { runs: [{}, {}] } },
  ]);
});
