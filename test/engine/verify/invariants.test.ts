/** The model checker checks declared invariants. */
import { expect, test } from 'vitest';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import { modelCheck } from '../../../src/engine/verify/search/model-check.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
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

const limited = (invariants: string): string => `
role client external
role server {
  relation limit(n: int)
  init limit(1)
  persist limit
  done@c(id) :~ ask(c, id)
}
channel ask(c: client, id: int): client -> server key (c, id)
channel done(id: int): server -> client
workload { issue ask(me, id) to server until done(id) }
${invariants}`;

const noPhase = { ...defaultVerifyOptions, scope: null, seeds: 0, comparedSeeds: 0 };

test.each([
  ['the model check', { scope }],
  ['simulated runs', { seeds: 2 }],
  ['scheduled runs', { comparedSeeds: 1 }],
  ['all phases', { scope, seeds: 2, comparedSeeds: 1 }],
])('after %s, an invariant has held only if its body has matched', (_, phases) => {
  const program = load(
    limited(`invariant odd: limit(n), n > 5 => n == 0
invariant oddNow now: limit(n), n > 5 => n == 0
invariant asked: done@c(id) => ask(c, id)
invariant smallNow now: limit(n) => n == 1
invariant absent: limit(n), n > 5 => false`),
  );
  const { invariants } = verify(program, program, { ...noPhase, ...phases });
  const verdicts = invariants.map(({ verdict }) => verdict);
  expect(verdicts).toEqual(['not-tested', 'not-tested', 'held', 'held', 'not-tested']);
  expect(invariants.filter(({ denial }) => denial)).toMatchObject([{ name: 'absent' }]);
});

test('a match in one phase is enough', () => {
  const program = load(limited('invariant late: done@c(id), id == 20 => ask(c, id)'));
  const options = { ...noPhase, scope, seeds: 1, commands: 400 };
  expect(verify(program, program, options)).toMatchObject({
    exhaustive: { invariants: [{ verdict: 'not-tested' }] },
    invariants: [{ verdict: 'held' }],
  });
});

test('an invariant over static facts alone is evaluated', () => {
  const program = load(limited('invariant none: server(_) => false'));
  expect(verify(program, program, { ...noPhase, seeds: 1 })).toMatchObject({
    verdict: 'violated',
    invariants: [{ verdict: 'violated' }],
  });
});
