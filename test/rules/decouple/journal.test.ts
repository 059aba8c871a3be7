/** `decouple/journal` on a flat Raft, whose log and state machine are both on disk. */

import { afterAll, expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { decoupleJournal } from '../../../rules/decouple/journal/rule.ts';
import { at, defined } from '../../../src/base/assert.ts';
import { optimize, verify } from '../../../src/index.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { certify, ruleNamed, stepsOf } from '../../proof/certify/support/steps.ts';
import { soak } from '../../support/tiers.ts';
import { applyChanges } from '../broken-plans/plan.ts';
import { costlyRaft } from '../support/costly-raft.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

test('a costly state machine of Raft gets a process and a disk of its own', soak, async () => {
  const functions = { execute: (value: unknown) => `${value}` };
  const result = await optimize(
    { name: 'raft.ir', text: costlyRaft() },
    { functions, model: publishedModel },
  );
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  const { document } = result.value;
  const { trace, certificate, plan, original } = document;
  expect(trace.map(({ rule }) => rule)).toContain(decoupleJournal.name);
  expect(certificate.verdict).toBe('certified');
  expect(plan.predicted.throughput / original.predicted.throughput).toBeGreaterThan(1.2);
  const checked = verify(document, { functions, scope: null, seeds: 3, comparedSeeds: 0 });
  expect(checked.kind === 'ok' && checked.value.verdict).toBe('no-violation-found');
});

test('a position in a log needs no declared key', soak, async () => {
  const text = applyChanges(at(decoupleJournal.examples.fires, 0).program, [
    [
      'accepted(x) :- put(_, x), !seen(x)',
      `durable relation due(x: int)  init due(1)  accepted(x) :- due(x), seen(x)
      due(x + 1) :+ accepted(x)  due(x) :+ due(x), !accepted(_)`,
    ],
  ]);
  const rule = ruleNamed(decoupleJournal.name, 'entries-end');
  const steps = await stepsOf(rule, load(text), solver);
  const step = steps.find(({ after }) => printProgram(after).includes('acceptedTaken'));
  expect((await certify(defined(step, 'the total moves'), solver)).status).toBe('certified');
});

test.each([
  ['nothing', [], true],
  ['an acknowledgement that deletes one entry too many', [['n < m', 'n <= m']], false],
  ['an acknowledgement of the next entry', [['serverAck@me(n)', 'serverAck@me(n + 1)']], false],
  ['a buffer that drops the entry that is due', [['m <= n', 'm < n']], false],
  ['a crossing that lost its clause', [[/accepted\(x\) :- put.*/, '']], false],
  ['an input that causes no entry', [['serverWrites() :- ask(_)', '']], false],
  [
    'a journal in memory',
    [[/durable (relation askStored)(.*)stable (askStored)/s, '$1$2$3']],
    false,
  ],
] as const)('the checker on a plan with %s', soak, async (_, changes, isRight) => {
  const example = load(at(decoupleJournal.examples.fires, 0).program);
  const step = at(await stepsOf(decoupleJournal, example, solver), 0);
  const { status } = await certify(step, solver, applyChanges(printProgram(step.after), changes));
  expect(status === 'certified').toBe(isRight);
});
