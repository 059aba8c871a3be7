/** Tests saturation: reports, limits, back-off, and every form of rule. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import { type Rule, rewrite } from '../../src/egraph/rule.ts';
import { Saturation, saturate } from '../../src/egraph/saturate.ts';
import { backoffScheduler, simpleScheduler } from '../../src/egraph/scheduler.ts';
import { checkInvariants } from './support/invariants.ts';
import { sumGraph, sumRules } from './support/math-language.ts';
import { build, type Command, commands } from './support/random-graph.ts';
import { pattern, rule, termOf } from './support/read.ts';
import { someRules } from './support/rule-pool.ts';

const grow = rule('grow', '(f ?x) => (f (g ?x))');

function start(text: string): EGraph<number> {
  const egraph = new EGraph<number>();
  egraph.addTerm(termOf(text));
  return egraph;
}

test('the report has the stop reason and the statistics of each iteration', () => {
  const egraph = start('(+ a b)');
  const { stop, iterations } = saturate(egraph, [rule('commute', '(+ ?a ?b) => (+ ?b ?a)')]);
  expect(stop).toEqual({ kind: 'saturated' });
  expect(iterations).toEqual([
    {
      nodeCount: 4,
      classCount: 3,
      found: new Map([['commute', 1]]),
      applied: new Map([['commute', 1]]),
      banned: [],
    },
    {
      nodeCount: 4,
      classCount: 3,
      found: new Map([['commute', 2]]),
      applied: new Map(),
      banned: [],
    },
  ]);
});

test('a run without rules is saturated', () => {
  expect(saturate(start('x'), []).stop).toEqual({ kind: 'saturated' });
});

test.each([
  [{ iterationsMax: 7 }, { kind: 'iterations', limit: 7 }],
  [
    { iterationsMax: 100, nodesMax: 20 },
    { kind: 'nodes', limit: 20 },
  ],
  [
    { iterationsMax: 100, matchesMax: 12 },
    { kind: 'matches', limit: 12 },
  ],
])('limit %o stops a run that would not terminate', (options, reason) => {
  const egraph = start('(f x)');
  const { stop, iterations } = saturate(egraph, [grow], options);
  expect(stop).toEqual(reason);
  expect(egraph.isRebuilt).toBe(true);
  expect(egraph.nodeCount).toBeLessThan(50);
  expect(iterations.length).toBeLessThanOrEqual(100);
});

test('the node limit is enforced between the matches of one rule', () => {
  const egraph = sumGraph(10);
  const { stop } = saturate(egraph, sumRules, { scheduler: simpleScheduler(), nodesMax: 1000 });
  expect(stop).toEqual({ kind: 'nodes', limit: 1000 });
  expect(egraph.nodeCount).toBeLessThan(1010);
});

test('an interruption ends the run between rules', () => {
  let polls = 0;
  const { stop } = saturate(start('(f x)'), [grow], { isInterrupted: () => ++polls > 5 });
  expect(stop).toEqual({ kind: 'interrupted' });
});

test('back-off bans a rule with too many matches, and saturation waits for bans to end', () => {
  const egraph = sumGraph(4);
  const { stop, iterations } = saturate(egraph, sumRules, {
    scheduler: backoffScheduler({ matchesMax: 5, banLength: 2 }),
    iterationsMax: 100,
  });
  expect(stop).toEqual({ kind: 'saturated' });
  expect(iterations.some((each) => each.banned.includes('commute'))).toBe(true);
  expect(egraph.classCount).toBe(15);
});

test('matches of a banned rule are found when the ban ends', () => {
  const egraph = new EGraph<number>();
  for (let leaf = 0; leaf < 10; leaf++) egraph.add('f', [egraph.add(`x${leaf}`)]);
  const scheduler = backoffScheduler({ matchesMax: 4, banLength: 2 });
  const { iterations } = saturate(egraph, [rule('rename', '(f ?x) => (g ?x)')], { scheduler });
  expect(iterations.map((each) => each.banned.length)).toEqual([1, 1, 0, 0]);
  expect(egraph.nodesWith('g')).toHaveLength(10);
});

/** The sizes after each of up to five iterations, and the partition of the first e-nodes. */
function outcomeOf(script: readonly Command[], rules: readonly Rule<number>[]): unknown {
  const egraph = new EGraph<number>();
  const ids = build(egraph, script);
  const saturation = new Saturation(egraph, rules, { scheduler: simpleScheduler() });
  for (let step = 0; step < 5 && egraph.nodeCount < 400; step++) saturation.step();
  expect(checkInvariants(egraph)).toEqual([]);
  return {
    counts: saturation.iterations.map((each) => `${each.nodeCount}/${each.classCount}`),
    partition: ids.map((id) => ids.findIndex((other) => egraph.same(id, other))),
  };
}

test('the order of rules does not affect the e-graph', () => {
  fc.assert(
    fc.property(commands, someRules, (script, rules) => {
      expect(outcomeOf(script, rules.toReversed())).toEqual(outcomeOf(script, rules));
    }),
    { seed: 20261130, numRuns: 60 },
  );
});

test('conditions see the e-graph before any rule of the iteration is applied', () => {
  const egraph = start('(f a)');
  const seen: boolean[] = [];
  const rules: readonly Rule<number>[] = [
    rule('rename', '(f ?x) => (g ?x)'),
    rewrite('watch', pattern('(f ?x)'), pattern('?x'), {
      when: (graph, found) => {
        seen.push(graph.lookup('g', [found.class('x')]) !== undefined);
        return false;
      },
    }),
  ];
  saturate(egraph, rules);
  saturate(egraph, rules.toReversed());
  expect(seen).toEqual([false, true, true]);
  expect(egraph.same(egraph.add('a'), egraph.addTerm(termOf('(f a)')))).toBe(false);
});

test('an applier can skip a match and compute payloads', () => {
  const egraph = start('(half num[6])');
  egraph.addTerm(termOf('(half num[7])'));
  const halve = rewrite<number>('halve', pattern('(half num[?n])'), (graph, found) => {
    const n = found.payload('n');
    return n % 2 === 0 ? graph.add('num', [], n / 2) : null;
  });
  const { iterations } = saturate(egraph, [halve]);
  expect(iterations[0]?.found).toEqual(new Map([['halve', 2]]));
  expect(iterations[0]?.applied).toEqual(new Map([['halve', 1]]));
  const same = (left: string, right: string): boolean =>
    egraph.same(egraph.addTerm(termOf(left)), egraph.addTerm(termOf(right)));
  expect(same('(half num[6])', 'num[3]')).toBe(true);
  expect(egraph.lookupTerm(termOf('num[3]'))).toBeDefined();
});

test('a payload bound on the left is used on the right', () => {
  const egraph = start('(project[3] (filter[4] x))');
  saturate(egraph, [
    rule('swap', '(project[?p] (filter[?q] ?x)) => (filter[?q] (project[?p] ?x))'),
  ]);
  expect(egraph.lookupTerm(termOf('(filter[4] (project[3] x))'))).toBeDefined();
});

test('the caller can change the results of conditions between steps', () => {
  const egraph = start('(ask x)');
  const accepted = new Set<number>();
  const queried = new Set<number>();
  const trust = rewrite('trust', pattern('(ask ?x)'), pattern('?x'), {
    when: (_, found) => {
      queried.add(found.class('x'));
      return accepted.has(found.class('x'));
    },
  });
  const run = new Saturation(egraph, [trust]);
  expect(run.step()).toEqual({ kind: 'saturated' });
  for (const id of queried) accepted.add(id);
  expect(run.step()).toBeUndefined();
  expect(run.step()).toEqual({ kind: 'saturated' });
  expect(egraph.same(egraph.add('x'), egraph.addTerm(termOf('(ask x)')))).toBe(true);
  expect(run.iterations).toHaveLength(3);
});

test.each<readonly [string, () => Rule<number>, string]>([
  ['an unbound variable', () => rule('bad', '(f ?x) => (g ?y)'), "doesn't bind `?y`"],
  ['a variable of two kinds', () => rule('bad', '(f[?x] ?x) => ?x'), '`?x` is a'],
  [
    'a wildcard payload on the right',
    () => rule('bad', '(f ?x) => (g[_] ?x)'),
    'cannot have a wildcard payload',
  ],
])('a rule with %s is rejected before the run', (_, make, message) => {
  expect(() => saturate(new EGraph<number>(), [make()])).toThrow(message);
});

test('two rules with the same name are rejected', () => {
  expect(() => saturate(new EGraph<number>(), [grow, grow])).toThrow('distinct names');
});
