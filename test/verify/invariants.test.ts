/** Declared invariants are watched by searches at verification size. */
import { expect, test } from 'vitest';
import { defaultScope } from '../../src/verify/model/scope.ts';
import { judgeExhaustively } from '../../src/verify/search/exhaustive.ts';
import { verify } from '../../src/verify/verify.ts';
import { judge, load, pool } from './judge.ts';

const scope = { ...defaultScope, statesMax: 40_000 };

const noted = (keeps: string): string => `
role client external
role front {
  relation noted(c: client, x: int)
  noted(c, x) :- ask(c, x)
  ${keeps}
  answer@c(x) :~ ask(c, x)
}
channel ask(c: client, x: int): client -> front
channel answer(x: int): front -> client
invariant wasNoted: answer@c(x) => noted(c, x)
invariant once now: noted(_, x), noted(_, y) => x == y
workload {
  issue ask(me, id) to front until answer(id)
  clients 2
}
`;

const both = (once: string) => [
  { name: 'wasNoted', verdict: 'held' },
  { name: 'once', verdict: once },
];

test('what a run showed long ago still counts, and what holds in one tick is looked at there', () => {
  const right = load(noted(''));
  // Commands of different clients never meet here but in the invariant: searched whole, not by their cells.
  const one = { ...scope, batchMax: 1, reductions: 'none' } as const;
  const judged = judgeExhaustively(right, right, { scope: one, functions: {}, pools: null });
  expect(judged).toMatchObject({
    verdict: 'refines',
    report: { invariants: both('held') },
  });
  // The same facts, kept: now two are there at once.
  const kept = load(noted('persist noted'));
  const found = judgeExhaustively(right, kept, { scope: one, functions: {}, pools: null });
  expect(found).toMatchObject({
    verdict: 'violated',
    report: { invariants: both('violated') },
  });
  expect(found.counterexample?.claim).toMatch(
    /^The invariant once is violated: noted\(_, \d+\), noted\(_, \d+\)\.$/,
  );
  expect(found.counterexample?.events).toHaveLength(2);
  const { verdict, invariants, random } = verify(right, kept, {
    scope: one,
    pools: null,
    functions: {},
    seeds: 2,
    seed: 0,
    commands: 4,
    comparedSeeds: 0,
    comparedCommands: 0,
  });
  expect({ verdict, invariants, random }).toEqual({
    verdict: 'violated',
    invariants: both('violated'),
    random: null,
  });
});

/** Another role looks at every request; a client that waits has one under way at a time. */
const attended = `
role client external
role front {
  relation open(c: client, id: int)
  open(c, id) :- ask(c, id)
  persist open(c, id) until looked(c, id)
  look@b(c, id) :~ ask(c, id), back(b)
  answer@c(id) :~ looked(c, id)
}
role back { looked@f(c, id) :~ look(c, id), front(f) }
channel ask(c: client, id: int): client -> front reliable
channel look(c: client, id: int): front -> back reliable
channel looked(c: client, id: int): back -> front reliable
channel answer(id: int): front -> client
invariant oneEach now: open(c, x), open(c, y) => x == y
workload {
  issue ask(me, id) to front until answer(id)
  clients 2
}
`;

test('invariants are asked of runs in which clients wait for their answers', () => {
  const pools = [pool('ask(0, 1)', 'ask(0, 2)')];
  const calm = { crashes: 0, batchMax: 1 };
  const { verdict, report } = judge(attended, attended, pools, calm);
  expect({ verdict, invariants: report.invariants }).toEqual({
    verdict: 'refines',
    invariants: [{ name: 'oneEach', verdict: 'held' }],
  });
  // Histories are compared for clients that don't: both commands, one after the other's answer or before it.
  expect(report.histories).toBeGreaterThan(6);
  const broken = attended.replace('persist open(c, id) until looked(c, id)', 'persist open');
  expect(judge(attended, broken, pools, calm).report.invariants).toEqual([
    { name: 'oneEach', verdict: 'violated' },
  ]);
});
