/** A one-line bug in a template, in the plan's text or in Paxos fails a proof that is redone on that text. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { printProgram } from '../../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../../src/proof/smt/solver.ts';
import { root } from '../../../support/files.ts';
import { soak } from '../../../support/tiers.ts';
import { checkTextMutant, paxosPlan, TemplateMutants } from '../support/chain-mutants.ts';
import { textMutants } from '../support/mutate-text.ts';

const solver = createSolver();
const mutants = new TemplateMutants(solver);
afterAll(() => solver.dispose());

const templateText = (name: string): string =>
  readFileSync(join(root, `protocols/std/${name}.ir`), 'utf8');

test.for([
  [
    'a replica unpacks the batch of any slot',
    'batched',
    'origin(s, _), batch(s, b), !passes',
    'origin(s, _), batch(_, b), !passes',
    'design',
  ],
  [
    'a growing batch drops its earlier commands',
    'batched',
    'grown(q, concat(b, p),',
    'grown(q, p,',
    'design',
  ],
  [
    'changed keys are forgotten without a checkpoint',
    'replica',
    'changed(k), !saving(k)',
    'changed(k), !report()',
    'replica',
  ],
  [
    'a transfer accepts an incomplete chunk',
    'replica',
    'arrivals(k, size), !lags',
    'arrivals(_, size), !lags',
    'replica',
  ],
  [
    'a restart loses stripe 0',
    'replica',
    'restore(), saved(_, x)',
    'restore(), saved(b, x), b > 0',
    'replica',
  ],
  ['a retry is executed again', 'sessions', 'last < id', 'last <= id', 'sessions'],
  [
    'the floor of forgotten clients is one too low',
    'sessions',
    'floors(id + 1)',
    'floors(id)',
    'sessions',
  ],
] as const)('no proof if %s', soak, async ([, template, from, to, link]) => {
  const text = templateText(template);
  expect(text).toContain(from);
  const { refusal } = (await mutants.check(template, text.replace(from, to))) ?? {};
  expect(refusal?.link).toBe(link);
  // The search must have found a counterexample, and not merely run out of its budget.
  if (link !== 'design') expect(refusal?.reason).toContain('allow a counterexample');
});

test.for([
  ['replica', 'n >= transferReports + k', 'n > transferReports + k'],
  [
    'batched',
    'k % resendGap(k, size(b)) == 0,\n    entry(e)',
    'k % resendGap(k, size(b)) == 0,\n    entry(e), ordinal(e) == 0',
  ],
] as const)(
  'a change of %s that keeps it safe is certified',
  soak,
  async ([template, from, to]) => {
    const text = templateText(template);
    expect(text).toContain(from);
    expect(await mutants.check(template, text.replace(from, to))).toMatchObject({ refusal: null });
  },
);

test("the plan's own text is accepted, and one with an empty value is not", () => {
  const text = printProgram(paxosPlan);
  expect(checkTextMutant(text)).toMatchObject({ refusal: null });
  const emptied = text.replace('(0, [c], id, k, v, [])', '(0, [c], id, k, "", [])');
  expect(checkTextMutant(emptied)).toMatchObject({ refusal: { link: 'instances' } });
});

test('each mechanical mutant changes one clause in one way', () => {
  const text = 'role r {\n  // a(x) :- b(x)\n  a(x, y) :+ b(x, y),\n    x < y + 1\n}\n';
  expect([...textMutants(text)].map(({ to }) => to)).toEqual([
    '',
    'a(x, y) :+ x < y + 1',
    'a(x, y) :+ b(x, y)',
    'a(x, y) :+ b(x, y), x <= y + 1',
    'a(x, y) :+ b(x, y), x < y',
    'a(y, x) :+ b(x, y), x < y + 1',
    'a(x, y) :+ b(y, x), x < y + 1',
  ]);
});
