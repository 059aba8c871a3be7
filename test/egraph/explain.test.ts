/** Tests that `explain` produces proofs which `checkProof` accepts, for every form of rule. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { checkProof } from '../../src/egraph/explain/check-proof.ts';
import { Explainer, explain, explainTerms, originOf } from '../../src/egraph/explain/explain.ts';
import { type NodeId, nodeId } from '../../src/egraph/ids.ts';
import { node, variable } from '../../src/egraph/match/pattern.ts';
import { type Rule, rewrite } from '../../src/egraph/rule.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { printTerm } from '../../src/egraph/term.ts';
import { mathGraph, mathRules } from './support/math-language.ts';
import { arithmetic, outline, proveEqual } from './support/prove.ts';
import { build, commands } from './support/random-graph.ts';
import { rule, termOf, unwrap } from './support/read.ts';
import { rulePool, someRules } from './support/rule-pool.ts';

test('a proof is a chain of terms with nested congruence steps', () => {
  const proof = proveEqual('(f (+ num[0] x))', '(f x)', arithmetic);
  expect(outline(proof)).toEqual(['congruence: (f x)']);
  const [step] = proof.steps;
  expect(step?.kind === 'congruence' ? step.children.map(outline) : []).toEqual([
    ['commute forward: (+ x num[0])', 'zero forward: x'],
  ]);
  expect(checkProof(proof, arithmetic)).toEqual({ kind: 'ok', value: { steps: 3, assumed: [] } });
});

test('identical terms need no step, and unequal or absent terms have no proof', () => {
  const egraph = new EGraph<number>();
  const x = egraph.add('x');
  const y = egraph.add('y');
  expect(explain(egraph, x, x)?.steps).toEqual([]);
  expect(explain(egraph, x, y)).toBeUndefined();
  expect(explainTerms(egraph, termOf('x'), termOf('z'))).toBeUndefined();
});

test('a rule used from right to left is marked as backward', () => {
  const proof = proveEqual('(* num[2] x)', '(+ x x)', arithmetic);
  expect(outline(proof)).toEqual(['double backward: (+ x x)']);
  expect(checkProof(proof, arithmetic).kind).toBe('ok');
});

test('every equality that the math rules find has a proof that replays', () => {
  const egraph = mathGraph(true);
  saturate(egraph, mathRules, { scheduler: simpleScheduler(), iterationsMax: 6 });
  const explainer = new Explainer(egraph);
  let checked = 0;
  for (const id of egraph.classes()) {
    const [first, ...others] = egraph.nodesOf(id);
    for (const other of others.slice(-3)) {
      if (first === undefined) continue;
      const proof = explainer.explain(first, other);
      expect(proof === undefined ? 'no proof' : checkProof(proof, mathRules).kind).toBe('ok');
      checked++;
    }
  }
  expect(checked).toBeGreaterThan(300);
});

test('proofs of random unions use only the given axioms', () => {
  let steps = 0;
  fc.assert(
    fc.property(commands, (script) => {
      const egraph = new EGraph<number>();
      const axioms = new Set<string>();
      const ids = build(egraph, script);
      const terms = new Explainer(egraph);
      const added: string[] = [];
      for (const command of script) {
        if (command.kind === 'add')
          added.push(printTerm(terms.termOf(ids[added.length] ?? nodeId(0))));
        if (command.kind !== 'union' || added.length === 0) continue;
        const [left, right] = [command.left, command.right].map((at) => added[at % added.length]);
        axioms.add(`${left} = ${right}`);
      }
      const given = (label: string, left: unknown, right: unknown): boolean =>
        label === 'axiom' &&
        axioms.has(`${printTerm(left as never)} = ${printTerm(right as never)}`);
      for (const left of ids.slice(0, 8)) {
        for (const right of ids) {
          const proof = explain(egraph, left, right);
          expect(proof !== undefined).toBe(egraph.same(left, right));
          if (proof === undefined) continue;
          const checked = unwrap(checkProof(proof, [], { given }));
          steps += checked.steps;
        }
      }
    }),
    { seed: 20261124, numRuns: 60 },
  );
  expect(steps).toBeGreaterThan(100);
});

/** A few pairs of distinct e-nodes from each e-class. */
function equalPairs(
  egraph: EGraph<number>,
  ids: readonly NodeId[],
): readonly (readonly [NodeId, NodeId])[] {
  const members = [...ids, ...egraph.classes().flatMap((id) => egraph.nodesOf(id).slice(0, 3))];
  return members.flatMap((left, position) =>
    members
      .slice(position + 1)
      .filter((right) => right !== left && egraph.same(left, right))
      .slice(0, 5)
      .map((right) => [left, right] as const),
  );
}

test('every equality under random rules has a proof that replays', () => {
  const used = new Set<string>();
  fc.assert(
    fc.property(commands, someRules, (script, rules) => {
      const egraph = new EGraph<number>();
      const ids = build(egraph, script);
      saturate(egraph, rules, { iterationsMax: 3, nodesMax: 200 });
      const explainer = new Explainer(egraph);
      const given = (label: string): boolean => label === 'axiom';
      for (const [left, right] of equalPairs(egraph, ids)) {
        const proof = explainer.explain(left, right);
        if (proof === undefined) throw new Error('equal e-nodes have a proof');
        expect(unwrap(checkProof(proof, rules, { given })).assumed).toEqual([]);
        for (const step of proof.steps) if (step.kind === 'rule') used.add(step.rule);
      }
    }),
    { seed: 20261201, numRuns: 150 },
  );
  expect([...used].sort()).toEqual(rulePool.map(({ name }) => name).sort());
});

test('a proof with a payload variable replays', () => {
  const rules = [rule('tag', '(num[?n] ?x) => (tagged[?n] ?x)')];
  const proof = proveEqual('(f (num[7] a))', '(f (tagged[7] a))', rules);
  expect(unwrap(checkProof(proof, rules)).steps).toBe(2);
});

test('a proof with a wildcard payload replays', () => {
  const rules = [rule('forget', '(f[_] ?x) => ?x')];
  const proof = proveEqual('(f[3] a)', 'a', rules);
  expect(outline(proof)).toEqual(['forget forward: a']);
  expect(checkProof(proof, rules).kind).toBe('ok');
});

test('a condition is replayed if a checker is given, and reported as assumed otherwise', () => {
  const positive: Rule<number> = rewrite('positive', node('abs', [variable('x')]), variable('x'), {
    when: () => true,
  });
  const proof = proveEqual('(abs x)', 'x', [positive]);
  expect(unwrap(checkProof(proof, [positive])).assumed).toEqual(['positive']);
  const conditions = new Map([['positive', () => false]]);
  expect(checkProof(proof, [positive], { conditions }).kind).toBe('err');
});

test('the step of a custom applier starts from the matched term, and needs a checker', () => {
  const fold: Rule<number> = rewrite('fold', node('neg', [variable('x')]), (egraph, found) =>
    egraph.add('folded', [found.class('x')]),
  );
  const proof = proveEqual('(neg x)', '(folded x)', [fold]);
  const own = new Map([
    [
      'fold',
      (step: { before: { op: string }; after: { op: string } }) =>
        step.before.op === 'neg' && step.after.op === 'folded',
    ],
  ]);
  expect(checkProof(proof, [fold], { custom: own }).kind).toBe('ok');
  expect(checkProof(proof, [fold], { custom: new Map([['fold', () => false]]) }).kind).toBe('err');
  expect(checkProof(proof, [fold])).toEqual({
    kind: 'err',
    error: { message: 'no checker was given for the steps of `fold`' },
  });
});

test('the origin of an e-node is the rule application that created it', () => {
  const egraph = new EGraph<number>();
  const sum = egraph.addTerm(termOf('(+ num[0] x)'));
  saturate(egraph, arithmetic);
  const commuted = egraph.lookupTerm(termOf('(+ x num[0])'));
  if (commuted === undefined) throw new Error('commute applies');
  expect(originOf(egraph, sum)).toBeUndefined();
  const origin = originOf(egraph, commuted);
  expect(origin?.rule).toBe('commute');
  expect(
    [...(origin?.substitution ?? [])].map(([name, bound]) => [
      name,
      bound.kind === 'term' && printTerm(bound.term),
    ]),
  ).toEqual([
    ['a', 'num[0]'],
    ['b', 'x'],
  ]);
});

test('explanations of long chains and deep terms do not overflow the stack', () => {
  const egraph = new EGraph<number>();
  const [a, b] = [egraph.add('a'), egraph.add('b')];
  let [left, right] = [a, b];
  for (let level = 0; level < 20_000; level++) {
    left = egraph.add('f', [left]);
    right = egraph.add('f', [right]);
  }
  egraph.union(a, b, 'axiom');
  egraph.rebuild();
  const proof = explain(egraph, left, right);
  const given = (label: string): boolean => label === 'axiom';
  expect(proof && unwrap(checkProof(proof, [], { given })).steps).toBe(20_001);
});

test('with explanations off, saturation works and `explain` throws', () => {
  const egraph = new EGraph<number>({ explanations: false });
  const sum = egraph.addTerm(termOf('(+ x num[0])'));
  saturate(egraph, arithmetic);
  expect(egraph.same(sum, egraph.add('x'))).toBe(true);
  expect(() => explain(egraph, sum, egraph.add('x'))).toThrow('switched off');
});
