/** Quorum system passes: unsound systems are refuted, and proofs list the invariants they use. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { flexibleQuorums } from '../../../rules/normalize/flexible-quorums/rule.ts';
import { gridQuorums } from '../../../rules/normalize/grid-quorums/rule.ts';
import { ordersExample } from '../../../rules/shared/quorum/system/cases.ts';
import { proposeSubstitutions } from '../../../rules/shared/quorum/system/match.ts';
import type { Demand } from '../../../rules/shared/quorum/system/quorum-system.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { membersOf } from '../../../src/language/ir/size.ts';
import { planProblems } from '../../../src/language/plan/check.ts';
import { type Normalized, normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import type { PassRule } from '../../../src/optimizer/rewrite/rule.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { commandSet, load } from '../../engine/verify/support.ts';
import { soak } from '../../support/tiers.ts';
import { runFacts, verifyTiny } from '../support/apply-rules.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const orders = ordersExample({});

function rewritten(text: string, rule: PassRule, facts = runFacts): Promise<Normalized> {
  return normalize(load(text), { rules: [rule], solver, facts });
}

/** The grid pass with a 2 by 2 system whose rare phase has the given demand. */
function gridWithRareDemand(rare: Demand): PassRule {
  const demands = { common: [{ of: 'one column', least: 2 }], rare: [rare] } as const;
  const system = { rows: 2, columns: 2, demands };
  return {
    ...gridQuorums,
    choose: (program) => proposeSubstitutions(program, gridQuorums.name, () => system),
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
  'a rare quorum of any $least members is refuted by $condition and by the refinement checker',
  async ({ least, condition, commands, crashes, verdict }) => {
    const rule = gridWithRareDemand({ of: 'members', least });
    const { steps, declined } = await rewritten(orders, rule);
    expect(steps).toEqual([]);
    expect(declined).toMatchObject([{ condition, verdict: 'refuted' }]);
    expect(declined[0]?.counterexample.join()).toMatch(/store \d/);
    const { program } = await rewritten(orders, { ...rule, where: [] });
    const checked = verifyTiny(
      load(orders),
      load(printProgram(program)),
      [commandSet(...commands)],
      {
        firings: 0,
        crashes,
      },
    );
    expect(checked.verdict).toBe(verdict);
  },
);

test.each([/^invariant .*/m, /^lemma oneAnswer.*/m])(
  'without %s the rewrite is rejected, because no invariant is proved from the quorums',
  soak,
  async (line) => {
    const { declined } = await rewritten(orders.replace(line, ''), flexibleQuorums);
    expect(declined).toMatchObject([
      { condition: 'invariants-kept', reason: expect.stringContaining('no invariant is proved') },
    ]);
  },
);

test('five members become six or nine, if there are enough machines', async () => {
  const five = orders.replace('store[3]', 'store[5]').replaceAll('n > 1', 'n >= 3');
  expect(membersOf((await rewritten(five, flexibleQuorums)).program, 'store')).toBe(6);
  expect(membersOf((await rewritten(five, gridQuorums)).program, 'store')).toBe(9);
  const { declined } = await rewritten(five, gridQuorums, { ...runFacts, fits: () => false });
  expect(declined).toMatchObject([{ condition: 'has-machines' }]);
});

test('agreement in the synod protocol needs only that its two phases intersect', soak, async () => {
  const synod = readFileSync(
    new URL('../../data/programs/agreement/synod.ir', import.meta.url),
    'utf8',
  );
  const { steps } = await rewritten(synod, gridQuorums);
  expect(steps.map(({ summary }) => summary)).toEqual([
    expect.stringContaining('`p2a` goes to one'),
  ]);
});

test('a plan may add members only to a role hidden from clients, and may never remove any', () => {
  const problems = (from: string, to: string): readonly string[] =>
    planProblems(load(orders), load(orders.replace(from, to)));
  expect(problems('store[3]', 'store[4]')).toEqual([]);
  expect(problems('store[3]', 'store[2]')).toEqual(['`store` has a different number of members']);
  expect(problems('role front', 'role front[2]')).toEqual([
    '`front` has a different number of members',
  ]);
});

test.each(['count<s, x>', 'count<ordinal(s)>', 'sum<1, s>'])(
  '%s is rejected, because its threshold would not grow with the members',
  async (aggregate) => {
    const front = `relation many(n: int)\n  many(${aggregate}) :- refusing(s, x)`;
    const { steps, declined } = await rewritten(ordersExample({ front }), gridQuorums);
    expect(steps).toEqual([]);
    expect(declined).toMatchObject([{ condition: 'only-majorities' }]);
  },
);
