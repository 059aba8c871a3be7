/** Tests schedules of rulesets. */

import { expect, test } from 'vitest';
import { EGraph } from '../../src/egraph/egraph.ts';
import type { Ruleset } from '../../src/egraph/rule.ts';
import { Saturation, saturate } from '../../src/egraph/saturate.ts';
import {
  repeat,
  run,
  runSchedule,
  type Schedule,
  saturated,
  sequence,
  until,
} from '../../src/egraph/schedule.ts';
import { backoffScheduler, simpleScheduler } from '../../src/egraph/scheduler.ts';
import { mathGraph, mathRules, sumGraph, sumRules } from './support/math-language.ts';
import { rule, termOf } from './support/read.ts';

const grow: Ruleset<number> = { name: 'grow', rules: [rule('grow', '(f ?x) => (f (g ?x))')] };
const shrink: Ruleset<number> = {
  name: 'shrink',
  rules: [rule('g-to-h', '(g ?x) => (h ?x)'), rule('h-to-k', '(h ?x) => (k ?x)')],
};
const sums: Ruleset<number> = { name: 'sums', rules: sumRules };

function start(text: string): EGraph<number> {
  const egraph = new EGraph<number>();
  egraph.addTerm(termOf(text));
  return egraph;
}

test.each<readonly [string, Schedule<number>, string, string]>([
  ['one iteration', run(grow), 'grow', 'finished'],
  ['a sequence', sequence(run(grow), run(shrink), run(grow)), 'grow shrink grow', 'finished'],
  ['a repetition', repeat(3, run(grow)), 'grow grow grow', 'finished'],
  [
    'a repetition that reaches a fixpoint',
    repeat(9, run(shrink)),
    'shrink shrink shrink',
    'saturated',
  ],
  [
    'saturation within a repetition',
    repeat(2, sequence(run(grow), saturated(run(shrink)))),
    'grow shrink shrink shrink grow shrink shrink shrink',
    'finished',
  ],
  [
    'a growing ruleset after a saturated one',
    sequence(saturated(run(shrink)), run(grow)),
    'shrink shrink shrink grow',
    'finished',
  ],
  ['nothing', sequence(), '', 'saturated'],
])('%s runs its rulesets in the expected order', (_, schedule, order, stop) => {
  const report = runSchedule(start('(f (g x))'), schedule);
  expect(report.iterations.map(({ ruleset }) => ruleset).join(' ')).toBe(order);
  expect(report.stop).toEqual({ kind: stop });
});

test('`until` stops its body once the predicate holds, and the outer schedule continues', () => {
  const isThere = (egraph: EGraph<number>): boolean =>
    egraph.lookupTerm(termOf('(g (g x))')) !== undefined;
  const { stop, iterations } = runSchedule(
    start('(f x)'),
    sequence(until(isThere, saturated(run(grow))), run(shrink), until(isThere, run(grow))),
  );
  expect(iterations.map(({ ruleset }) => ruleset)).toEqual(['grow', 'grow', 'shrink']);
  expect(stop).toEqual({ kind: 'finished' });
});

test('limits apply to all iterations together', () => {
  const forever = saturated(sequence(run(grow), run(shrink)));
  const byIterations = runSchedule(start('(f x)'), forever, { iterationsMax: 7 });
  expect(byIterations.stop).toEqual({ kind: 'iterations', limit: 7 });
  expect(byIterations.iterations).toHaveLength(7);
  const byNodes = runSchedule(start('(f x)'), forever, { iterationsMax: 100, nodesMax: 20 });
  expect(byNodes.stop).toEqual({ kind: 'nodes', limit: 20 });
  const byMatches = runSchedule(start('(f x)'), forever, { iterationsMax: 100, matchesMax: 12 });
  expect(byMatches.stop).toEqual({ kind: 'matches', limit: 12 });
});

test('saturating a single ruleset is equivalent to `saturate`', () => {
  const options = { iterationsMax: 12, nodesMax: 100_000 };
  const all: Ruleset<number> = { name: '', rules: mathRules };
  const scheduled = runSchedule(mathGraph(), saturated(run(all)), options);
  expect(scheduled).toEqual(saturate(mathGraph(), mathRules, options));
});

test('alternating rulesets reach the same e-graph as running all rules together', () => {
  const [commute, associate] = sumRules.map((each) => ({ name: each.name, rules: [each] }));
  if (commute === undefined || associate === undefined) throw new Error('there are two rules');
  for (const matching of ['all', 'new'] as const) {
    const egraph = sumGraph(6);
    const schedule = saturated(sequence(run(commute), saturated(run(associate))));
    const scheduler = simpleScheduler();
    const { stop } = runSchedule(egraph, schedule, { matching, scheduler, iterationsMax: 100 });
    expect(stop).toEqual({ kind: 'saturated' });
    expect([egraph.classCount, egraph.nodeCount]).toEqual([63, 608]);
  }
});

test('a rule from another run is rejected, even if its name matches', () => {
  const saturation = new Saturation(start('(f a)'), grow.rules);
  const other = { name: 'other', rules: [rule('grow', '(f ?x) => (h ?x)')] };
  expect(() => saturation.step(other)).toThrow('a ruleset contains only rules of this run');
});

test('bans in one ruleset neither delay another nor count as saturation', () => {
  const egraph = sumGraph(4);
  egraph.addTerm(termOf('(g x)'));
  const { stop, iterations } = runSchedule(
    egraph,
    sequence(run(sums), saturated(run(shrink)), saturated(run(sums)), run(shrink)),
    { scheduler: backoffScheduler({ matchesMax: 2, banLength: 50 }), iterationsMax: 100 },
  );
  expect(iterations[0]?.banned).toEqual(['commute']);
  expect(iterations.slice(1, 4).map(({ ruleset }) => ruleset)).toEqual([
    'shrink',
    'shrink',
    'shrink',
  ]);
  expect(stop).toEqual({ kind: 'saturated' });
  expect(egraph.classCount).toBe(15 + 2);
});
