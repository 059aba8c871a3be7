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

type Changes = Readonly<Record<string, readonly [from: string, to: string]>>;

const ofBatches: Changes = {
  'a replica unpacks the batch of any slot': [
    'origin(s, _), batch(s, b), !passes',
    'origin(s, _), batch(_, b), !passes',
  ],
  'the replica starts each batch at its second element': [
    'slice(xs, p - first, p - first + 1)',
    'slice(xs, p - first + 1, p - first + 2)',
  ],
  'the replica leaves a batch before its last element': [
    'p + 1 == first + size(xs)',
    'p + 2 == first + size(xs)',
  ],
  'the replica executes the previous batch again': [
    'step(p), origin(s, first),\n    unpacked(s, xs)',
    'step(p), origin(s, first),\n    unpacked(_, xs)',
  ],
  'the replica skips a slot that has a batch': [
    'skip(p) :- origin(s, p), vacant(s)',
    'skip(p) :- origin(s, p), vacant(_)',
  ],
  'a growing batch drops the new command': ['grown(q, concat(b, p),', 'grown(q, b,'],
  'a growing batch drops its earlier commands': ['grown(q, concat(b, p),', 'grown(q, p,'],
  'the entry proposes another batch': [
    'propose(x) :- stamped(x)',
    'propose(Batch {queue: 0, sender: 0, probe: 0, leader: 0, commands: x.commands, reads: 1}) :- stamped(x)',
  ],
  'a command joins the batch of another queue': [
    'piece(q, p), open(q, b, n)',
    'piece(q, p), open(_, b, n)',
  ],
  'a full batch is dropped': ['grown(q, b, n), n >= batchSize', 'grown(q, b, n), n > batchSize'],
  'a batch is repeated for another queue': [
    'late(q, k), probing(q, n, b)',
    'late(q, k), probing(_, n, b)',
  ],
  'the entry doubles a batch': ['commands: b,', 'commands: concat(b, b),'],
};

const ofReplica: Changes = {
  'changed keys are forgotten without a checkpoint': [
    'changed(k), !saving(k)',
    'changed(k), !report()',
  ],
  'a transfer accepts an incomplete chunk': [
    'arrivals(k, size), !lags',
    'arrivals(_, size), !lags',
  ],
  'a restart loses stripe 0': ['restore(), saved(_, x)', 'restore(), saved(b, x), b > 0'],
};

const ofSessions: Changes = {
  'a retry is executed again': ['last < id', 'last <= id'],
  'the floor of forgotten clients is one too low': ['floors(id + 1)', 'floors(id)'],
};

const bugs = Object.entries({
  batched: ofBatches,
  replica: ofReplica,
  sessions: ofSessions,
}).flatMap(([template, changes]) =>
  Object.entries(changes).map(([bug, [from, to]]) => ({ bug, template, from, to })),
);

test.for(bugs)('there is no proof if $bug', soak, async ({ template, from, to }) => {
  const text = templateText(template);
  expect(text).toContain(from);
  const result = await mutants.check(template, text.replace(from, to));
  // The search must have ended with a structure, and not merely run out of its budget.
  expect(result?.refusal?.reason).toMatch(/allow a counterexample|reached its depth/);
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
