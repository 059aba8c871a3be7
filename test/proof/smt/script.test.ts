/** Tests SMT-LIB printing, obligation ids, and the parsing of solver output. */

import { expect, test } from 'vitest';
import {
  add,
  apply,
  atMost,
  equal,
  exists,
  field,
  forall,
  implies,
  integer,
  mod,
  scale,
  tuple,
  variable,
} from '../../../src/proof/smt/build.ts';
import { parseValues, printValue } from '../../../src/proof/smt/model.ts';
import { type ObligationParts, obligation } from '../../../src/proof/smt/obligation.ts';
import { parseSExpressions } from '../../../src/proof/smt/smtlib/s-expression.ts';
import { smtScript, valuesQuery } from '../../../src/proof/smt/smtlib/script.ts';
import {
  boolSort,
  functionSymbol,
  intSort,
  namedSort,
  tupleSort,
} from '../../../src/proof/smt/sort.ts';

const slot = namedSort('Slot');
const message = tupleSort([slot, intSort]);
const s = variable('slot', slot);
const m = variable('m', message);
const parts: ObligationParts = {
  rule: 'test',
  lemma: 'example',
  title: 'an example',
  hypotheses: [
    {
      name: 'asked',
      formula: equal(field(m, 0), s),
      text: 'm asks for slot',
    },
    {
      name: 'small',
      formula: atMost(add([scale(-2, field(m, 1)), integer(-1)]), integer(5)),
      text: 'small',
    },
    {
      name: 'clash',
      formula: equal(mod(variable('slot', intSort), 4), integer(3)),
      text: 'another slot',
    },
  ],
  goal: equal(m, tuple(message, [s, integer(0)])),
  show: [{ label: 'm', term: m }],
};

test('an obligation prints as the expected script', () => {
  expect(smtScript(obligation(parts), { withCore: true, rlimit: 1000 })).toBe(`\
(set-option :rlimit 1000)
(set-option :timeout 4294967295)
(set-option :produce-unsat-cores true)
(set-option :produce-models true)
(set-option :smt.random_seed 0)
(set-option :sat.random_seed 0)
(set-option :auto_config true)
(set-option :smt.mbqi true)
(set-option :smt.case_split 1)
(declare-sort s.Slot 0)
(declare-datatypes ((|s.tuple(named:Slot,int)| 0)) (((|c.tuple(named:Slot,int)| (|c.tuple(named:Slot,int).0| s.Slot) (|c.tuple(named:Slot,int).1| Int)))))
(declare-fun v.m () |s.tuple(named:Slot,int)|)
(declare-fun v.slot () s.Slot)
(declare-fun v.slot~1 () Int)
(assert (! (= (|c.tuple(named:Slot,int).0| v.m) v.slot) :named h.0))
(assert (! (<= (+ (* (- 2) (|c.tuple(named:Slot,int).1| v.m)) (- 1)) 5) :named h.1))
(assert (! (= (mod v.slot~1 4) 3) :named h.2))
(push 1)
(echo "#vacuity")
(check-sat)
(pop 1)
(assert (! (not (= v.m (|c.tuple(named:Slot,int)| v.slot 0))) :named goal))
(echo "#main")
(check-sat)
(get-info :reason-unknown)
`);
  expect(valuesQuery(obligation(parts))).toBe('(get-value (v.m))\n');
});

test('quantifiers are printed, and unusual names are quoted', () => {
  const one = variable('one', slot);
  const odd = functionSymbol('is it|odd?', [slot, slot], boolSort);
  const quantified = obligation({
    ...parts,
    hypotheses: [],
    goal: forall([one], implies(apply(odd, [one, s]), exists([s], apply(odd, [one, s])))),
    show: [],
  });
  expect(smtScript(quantified)).toContain(
    '(forall ((v.one s.Slot)) (=> (|f.is it_odd?| v.one v.slot) (exists ((v.slot s.Slot)) (|f.is it_odd?| v.one v.slot))))',
  );
});

test('the id depends on the formulas, not on the title or the rule', () => {
  const { id } = obligation(parts);
  expect(id).toMatch(/^sha256:[0-9a-f]{64}$/);
  expect(obligation({ ...parts, title: 'in other words', rule: 'another' }).id).toBe(id);
  expect(obligation({ ...parts, goal: equal(s, s) }).id).not.toBe(id);
  expect(obligation({ ...parts, hypotheses: [] }).id).not.toBe(id);
});

test('hypotheses need distinct names', () => {
  const [first, ...rest] = parts.hypotheses;
  if (first === undefined) throw new Error('the example has hypotheses');
  expect(() => obligation({ ...parts, hypotheses: [first, ...rest, first] })).toThrow(
    'distinct names',
  );
});

test('S-expressions are parsed, and unbalanced ones are rejected', () => {
  expect(parseSExpressions('((a |b c| "d ""e""") 1)\n(x)')).toEqual([
    [['a', 'b c', 'd "e"'], '1'],
    ['x'],
  ]);
  for (const broken of ['(a', 'a)', '(|a)', '("a)']) expect(parseSExpressions(broken)).toBeNull();
});

test('values of a model get short names', () => {
  const t = variable('t', slot);
  const several = obligation({
    ...parts,
    show: [
      { label: 'm', term: m },
      { label: 's', term: s },
      { label: 't', term: t },
      { label: 'n', term: variable('n', intSort) },
    ],
  });
  const answer =
    '((v.m (|c.tuple(named:Slot,int)| s.Slot!val!7 (- 3)))\n (v.slot s.Slot!val!2) (v.t (as s.Slot!val!7 s.Slot)) (v.n 4))';
  const values = parseValues(several, answer);
  expect(values?.map(({ label, value }) => `${label} = ${printValue(value)}`)).toEqual([
    'm = (slot0, -3)',
    's = slot1',
    't = slot0',
    'n = 4',
  ]);
  expect(parseValues(several, '((v.m 1))')).toBeNull();
  expect(parseValues(several, answer.replace('(- 3)', '(lambda x)'))).toBeNull();
});
