/** Tests the solver's verdicts, limits, interruption and cache. */

import { execFileSync } from 'node:child_process';
import { afterAll, expect, test } from 'vitest';
import { apply, forall, or, variable } from '../../../src/proof/smt/build.ts';
import { printValue } from '../../../src/proof/smt/model.ts';
import { obligation } from '../../../src/proof/smt/obligation.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { boolSort, functionSymbol, namedSort } from '../../../src/proof/smt/sort.ts';
import { describeVerdict } from '../../../src/proof/smt/verdict.ts';
import { soak } from '../../support/tiers.ts';
import { anyKeys, contradictory, pigeons, quantified, samePartition, trivial } from './examples.ts';

const solver = createSolver({ rlimit: 200_000, wallMs: 20_000 });
afterAll(() => solver.dispose());

test('a proof reports the hypotheses that it used', async () => {
  expect(await solver.check(samePartition())).toMatchObject({ kind: 'proved', core: ['same key'] });
  expect(await solver.check(trivial)).toMatchObject({ kind: 'proved', core: [] });
});

test('a refutation reports the values of a counterexample', async () => {
  const verdict = await solver.check(anyKeys());
  if (verdict.kind !== 'refuted') throw new Error(describeVerdict(verdict));
  expect(verdict.values.map(({ label, value }) => `${label} = ${printValue(value)}`)).toEqual([
    'a = key0',
    'b = key1',
  ]);
  expect(await solver.check(quantified())).toMatchObject({ kind: 'refuted' });
});

test('a quantifier may shadow a constant that a definition uses', async () => {
  const key = namedSort('Key');
  const x = variable('x', key);
  const p = apply(functionSymbol('is known to everybody who asks for it', [key], boolSort), [x]);
  const other = variable('other', boolSort);
  const claim = obligation({
    rule: 'example',
    lemma: 'example',
    title: 'what holds of one holds of all',
    hypotheses: [
      { name: 'one', formula: p, text: 'it holds of one' },
      { name: 'either', formula: or([p, other]), text: 'said again' },
    ],
    goal: forall([x], p),
    show: [],
  });
  expect(claim.statement.preamble.join()).toContain('define-fun');
  expect(await solver.check(claim)).toMatchObject({ kind: 'refuted' });
});

test('contradictory hypotheses prove nothing', async () => {
  expect(await solver.check(contradictory())).toEqual({ kind: 'vacuous' });
});

test('an exhausted budget deterministically gives unknown', async () => {
  const fresh = createSolver({ rlimit: 20_000 });
  const expected = { kind: 'unknown', reason: "the solver's budget is used up" };
  expect(await fresh.check(pigeons(9))).toEqual(expected);
  expect(await fresh.check(samePartition())).toMatchObject({ kind: 'proved' });
  expect(await fresh.check(pigeons(9))).toEqual(expected);
  await fresh.dispose();
});

test('an interrupted query is unknown, and the next one succeeds', async () => {
  const unlimited = createSolver({ rlimit: 0, workersMax: 1 });
  await unlimited.warm();
  const signal = AbortSignal.timeout(50);
  const hard = unlimited.check(pigeons(11), { signal });
  const waiting = unlimited.check(pigeons(12), { signal });
  expect(await hard).toEqual({ kind: 'unknown', reason: 'interrupted' });
  expect(await waiting).toEqual({ kind: 'unknown', reason: 'interrupted' });
  expect(await unlimited.check(samePartition())).toMatchObject({ kind: 'proved' });
  const open = unlimited.check(pigeons(11));
  await unlimited.dispose();
  expect(await open).toEqual({ kind: 'unknown', reason: 'interrupted' });
  expect(await unlimited.check(pigeons(10))).toEqual({ kind: 'unknown', reason: 'interrupted' });
});

test('a stuck thread is replaced', async () => {
  const timed = createSolver({ rlimit: 0, wallMs: 400, workersMax: 1 });
  await timed.warm();
  expect(await timed.check(pigeons(11))).toEqual({
    kind: 'unknown',
    reason: 'no answer in 400 ms',
  });
  expect(await timed.check(samePartition())).toMatchObject({ kind: 'proved' });
  await timed.dispose();
});

test('concurrent queries each get their own verdict', async () => {
  const obligations = Array.from({ length: 80 }, (_, index) =>
    index % 2 === 0 ? samePartition(index) : anyKeys(index),
  );
  const verdicts = await solver.checkMany([...obligations, ...obligations]);
  const expected = obligations.map((_, index) => (index % 2 === 0 ? 'proved' : 'refuted'));
  expect(verdicts.map(({ kind }) => kind)).toEqual([...expected, ...expected]);
});

test('a cached reply is read with the names of the current obligation', async () => {
  await solver.check(samePartition());
  const [sameKey, ...rest] = samePartition().hypotheses;
  if (sameKey === undefined) throw new Error('the example has hypotheses');
  const renamed = { ...samePartition(), hypotheses: [{ ...sameKey, name: 'renamed' }, ...rest] };
  expect(await solver.check(renamed)).toMatchObject({ core: ['renamed'] });
});

test('a process exits even if it does not dispose of its solver', soak, () => {
  const program = `
    import { createSolver } from './src/proof/smt/solver.ts';
    import { samePartition } from './test/proof/smt/examples.ts';
    console.log((await createSolver().check(samePartition())).kind);`;
  const output = execFileSync(
    process.execPath,
    ['--import', 'tsx', '--input-type=module', '-e', program],
    {
      encoding: 'utf8',
      timeout: 300_000,
    },
  );
  expect(output.trim()).toBe('proved');
});
