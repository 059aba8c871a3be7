/** Tests the exported SMT-LIB files and the recheck with native solvers. */

import { afterAll, expect, test } from 'vitest';
import { smtFile, smtFileName } from '../../../src/proof/smt/query-file.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { decidedScripts, expectAgreement } from '../../support/native-solvers.ts';
import { integration } from '../../support/tiers.ts';
import { lemmaCases } from '../prove/lemma-cases.ts';
import { quantified, samePartition } from './examples.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const obligations = [...lemmaCases.flatMap((one) => one.obligations), quantified()];

test('the file of an obligation states its title and expected result', async () => {
  const obligation = samePartition();
  const verdict = await solver.check(obligation);
  expect(smtFileName(obligation)).toMatch(/^[0-9a-f]{64}\.smt2$/);
  expect(smtFile({ obligation, verdict })).toBe(`\
; one partition
; test, example
; ${obligation.id}
; expect: unsat
(set-logic ALL)
(declare-sort s.Key 0)
(declare-sort s.Partition 0)
(declare-fun v.a () s.Key)
(declare-fun v.b () s.Key)
(declare-fun v.n () Int)
(declare-fun f.part (s.Key) s.Partition)
; both have one key
(assert (= v.a v.b))
; n is at most 0
(assert (<= v.n 0))
; the goal, negated
(assert (not (= (f.part v.a) (f.part v.b))))
(check-sat)
`);
  expect(smtFile({ obligation, verdict: { kind: 'vacuous' } })).toContain('; expect: no answer');
});

test('native solvers agree on every lemma', integration, async () => {
  const answered = obligations.map(async (obligation) => {
    return { obligation, verdict: await solver.check(obligation) };
  });
  const scripts = decidedScripts(await Promise.all(answered));
  expect(scripts).toHaveLength(obligations.length);
  expectAgreement(scripts);
});

test('native solvers contradict a wrong verdict', integration, () => {
  const script = smtFile({ obligation: samePartition(), verdict: { kind: 'refuted' } });
  expect(() => expectAgreement([script])).toThrow(/z3/);
});
