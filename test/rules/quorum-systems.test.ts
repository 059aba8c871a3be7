/** Other quorums than majorities: wrong systems are refuted, and a proof says which invariants it has used. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { flexibleQuorums } from '../../rules/normalize/flexible-quorums/rule.ts';
import { gridQuorums } from '../../rules/normalize/grid-quorums/rule.ts';
import { ordersExample } from '../../rules/shared/quorum/system-example.ts';
import { substitutions } from '../../rules/shared/quorum/system-substitute.ts';
import { printProgram } from '../../src/ir/print.ts';
import { membersOf } from '../../src/ir/size.ts';
import { planProblems } from '../../src/plan/check.ts';
import { type Normalized, normalize } from '../../src/rewrite/normalize.ts';
import type { Demand } from '../../src/rewrite/quorum-system.ts';
import type { ProgramRule } from '../../src/rewrite/rule.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { load, pool } from '../verify/judge.ts';
import { judgeTiny, runFacts } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const orders = ordersExample({});

function rewritten(text: string, rule: ProgramRule, facts = runFacts): Promise<Normalized> {
  return normalize(load(text), { rules: [rule], solver, aboutRules: new Map(), facts });
}

/** A grid of 2 by 2 whose rare phase waits for this. */
function electing(rare: Demand): ProgramRule {
  const demands = { common: [{ of: 'one column', least: 2 }], rare: [rare] } as const;
  const system = { rows: 2, columns: 2, demands };
  return {
    ...gridQuorums,
    choose: (program) => substitutions(program, gridQuorums.name, () => system),
  };
}

test.each([
  {
    least: 2,
    condition: 'quorums-meet',
    commands: ['put(1)', 'cancel(1)'],
    crashes: 0,
    verdict: 'violated',
  },
  {
    least: 4,
    condition: 'survives-as-many',
    commands: ['cancel(1)'],
    crashes: 1,
    verdict: 'stalls',
  },
])(
  'any $least of a grid: $condition is refuted, and the judge agrees',
  async ({ least, condition, commands, crashes, verdict }) => {
    const rule = electing({ of: 'members', least });
    const { steps, declined } = await rewritten(orders, rule);
    expect(steps).toEqual([]);
    expect(declined).toMatchObject([{ condition, verdict: 'refuted' }]);
    expect(declined[0]?.counterexample.join()).toMatch(/store \d/);
    const { program } = await rewritten(orders, { ...rule, where: [] });
    const judged = judgeTiny(load(orders), load(printProgram(program)), [pool(...commands)], {
      firings: 0,
      crashes,
    });
    expect(judged.verdict).toBe(verdict);
  },
);

test('the proof names the lemmas that it has used, and that quorums meet', async () => {
  const { steps } = await rewritten(orders, gridQuorums);
  const proofs = steps
    .flatMap((step) => step.proofs)
    .filter(({ claim }) => claim.startsWith('notBoth'));
  expect(proofs.flatMap(({ hypotheses }) => hypotheses)).toEqual(
    expect.arrayContaining(['invariant oneAnswer', 'two sets of store']),
  );
});

test.each([/^invariant .*/m, /^lemma oneAnswer.*/m])(
  'without %s nothing says what the quorums are for',
  async (line) => {
    const { declined } = await rewritten(orders.replace(line, ''), flexibleQuorums);
    expect(declined).toMatchObject([
      { condition: 'invariants-kept', reason: expect.stringContaining('no invariant is proved') },
    ]);
  },
);

test('five members become six, or nine; not without machines for them', async () => {
  const five = orders.replace('store[3]', 'store[5]').replaceAll('n > 1', 'n >= 3');
  expect(membersOf((await rewritten(five, flexibleQuorums)).program, 'store')).toBe(6);
  expect(membersOf((await rewritten(five, gridQuorums)).program, 'store')).toBe(9);
  const { declined } = await rewritten(five, gridQuorums, { ...runFacts, fits: () => false });
  expect(declined).toMatchObject([{ condition: 'has-machines' }]);
});

test('agreement of the synod needs no more than that its two phases meet', async () => {
  const synod = readFileSync(new URL('data/programs/agreement/synod.ir', import.meta.url), 'utf8');
  const { steps } = await rewritten(synod, gridQuorums);
  expect(steps.map(({ summary }) => summary)).toEqual([
    expect.stringContaining('`p2a` goes to one'),
  ]);
  expect(steps[0]?.proofs).toContainEqual(
    expect.objectContaining({ claim: 'agreement, by ticks', verdict: 'proved' }),
  );
});

test('a plan may have more members only of a role that clients know nothing of, and never fewer', () => {
  const problems = (from: string, to: string): readonly string[] =>
    planProblems(load(orders), load(orders.replace(from, to)));
  expect(problems('store[3]', 'store[4]')).toEqual([]);
  expect(problems('store[3]', 'store[2]')).toEqual(['`store` has another number of members']);
  expect(problems('role front', 'role front[2]')).toEqual([
    '`front` has another number of members',
  ]);
});

test.each(['count<s, x>', 'count<ordinal(s)>', 'sum<1, s>'])(
  '%s would keep its threshold over more members',
  async (aggregate) => {
    const front = `relation many(n: int)\n  many(${aggregate}) :- refusing(s, x)`;
    const { steps, declined } = await rewritten(ordersExample({ front }), gridQuorums);
    expect(steps).toEqual([]);
    expect(declined).toMatchObject([{ condition: 'only-majorities' }]);
  },
);
