/** Tests generic join on large e-graphs. matching.property.test.ts covers random small ones. */
import { expect, test, vi } from 'vitest';
import { genericJoin } from '../../src/egraph/match/generic-join.ts';
import { Query } from '../../src/egraph/match/query.ts';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { joinCases, largeClasses, smallClasses } from './support/join-cases.ts';
import { mathGraph, mathRules } from './support/math-language.ts';

vi.mock('../../src/egraph/match/generic-join.ts', { spy: true });

test.each(joinCases)(
  '$name: generic join finds all matches and respects a limit',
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
  '$name with $size leaves: the estimate chooses generic join $joins times',
  ({ atoms, graph, size, joins }) => {
    vi.mocked(genericJoin).mockClear();
    new Query(atoms).matchesIn(graph(size));
    expect(genericJoin).toHaveBeenCalledTimes(joins);
  },
);

test('generic join and backtracking find equally many matches per rule and iteration', () => {
  const [joined, backtracked] = (['generic', 'backtracking'] as const).map((join) => {
    const options = { join, scheduler: simpleScheduler(), iterationsMax: 8 };
    return saturate(mathGraph(), mathRules, options).iterations.map(({ found }) => found);
  });
  expect(joined).toEqual(backtracked);
});
