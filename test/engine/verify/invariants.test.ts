/** The model checker checks declared invariants. */
import { expect, test } from 'vitest';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { modelCheck } from '../../../src/engine/verify/search/model-check.ts';
import { verify } from '../../../src/engine/verify/verify.ts';
import { checkPlan, commandSet, load } from './support.ts';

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

test('invariants see all past facts of a run, and `now` invariants see one tick', () => {
  const right = load(noted(''));
  // Only the invariant relates different clients, so the search must not be decomposed by key.
  const one = { ...scope, batchMax: 1, reductions: 'none' } as const;
  const result = modelCheck(right, right, { scope: one, functions: {}, commandSets: null });
  expect(result).toMatchObject({
    verdict: 'refines',
    report: { invariants: both('held') },
  });
  // With persistence, two facts hold at the same time.
  const kept = load(noted('persist noted'));
  const found = modelCheck(right, kept, { scope: one, functions: {}, commandSets: null });
  expect(found).toMatchObject({
    verdict: 'violated',
    report: { invariants: both('violated') },
  });
  expect(found.counterexample?.claim).toMatch(
    /^The invariant once is violated: noted\(_, \d+\), noted\(_, \d+\)\.$/,
  );
  expect(found.counterexample?.events).toHaveLength(2);
  const { verdict, invariants, exhaustive } = verify(right, kept, {
    scope: one,
    commandSets: null,
    functions: {},
    seeds: 2,
    seed: 0,
    commands: 4,
    comparedSeeds: 0,
    comparedCommands: 0,
  });
  expect({ verdict, invariants, exhaustive }).toEqual({
    verdict: 'violated',
    invariants: both('violated'),
    exhaustive: null,
  });
});

/** A back end handles every request. A closed-loop client has one request open at a time. */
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

test('invariants are checked only on runs with closed-loop clients', () => {
  const commandSets = [commandSet('ask(0, 1)', 'ask(0, 2)')];
  const noCrashes = { crashes: 0, batchMax: 1 };
  const { verdict, report } = checkPlan(attended, attended, commandSets, noCrashes);
  expect({ verdict, invariants: report.invariants }).toEqual({
    verdict: 'refines',
    invariants: [{ name: 'oneEach', verdict: 'held' }],
  });
  // Refinement still covers clients that send the second command before the first is answered.
  expect(report.histories).toBeGreaterThan(6);
  const broken = attended.replace('persist open(c, id) until looked(c, id)', 'persist open');
  expect(checkPlan(attended, broken, commandSets, noCrashes).report.invariants).toEqual([
    { name: 'oneEach', verdict: 'violated' },
  ]);
});
