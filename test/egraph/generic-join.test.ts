/** Generic join on e-graphs that are large enough for it; on random ones: matching.property.test.ts. */
import { expect, test, vi } from 'vitest';
import { genericJoin } from '../../src/egraph/match/generic-join.ts';
import { Query } from '../../src/egraph/match/matcher.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { joinCases, largeClasses, smallClasses } from './support/join-cases.ts';
import { mathGraph, mathRules } from './support/math-language.ts';

vi.mock('../../src/egraph/match/generic-join.ts', { spy: true });

test.each(joinCases)(
  '$name: all matches, or as many as are asked for',
  ({ atoms, graph, matches }) => {
    const egraph = graph(2_000);
    const query = new Query(atoms, 'generic');
    expect(query.matchesIn(egraph)).toHaveLength(matches(2_000));
    expect(query.matchesIn(egraph, 7)).toHaveLength(7);
  },
);

test.each([
  { ...largeClasses, size: 2_000, joins: 1 },
  { ...largeClasses, size: 20, joins: 0 },
  { ...smallClasses, size: 2_000, joins: 0 },
])(
  '$name of $size e-nodes: the estimate asks for $joins joins',
  ({ atoms, graph, size, joins }) => {
    vi.mocked(genericJoin).mockClear();
    new Query(atoms).matchesIn(graph(size));
    expect(genericJoin).toHaveBeenCalledTimes(joins);
  },
);

test('in the mathematics each rule finds as many matches in each iteration as by backtracking', () => {
  const [joined, tried] = (['generic', 'backtracking'] as const).map((join) => {
    const options = { join, scheduler: simpleScheduler(), iterationsMax: 8 };
    return saturate(mathGraph(), mathRules, options).iterations.map(({ found }) => found);
  });
  expect(joined).toEqual(tried);
});
