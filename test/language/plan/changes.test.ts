/** The comparison of a plan with its original. */

import { expect, test } from 'vitest';
import { arrowsOf, countChanges, roleChanges } from '../../../src/language/plan/changes.ts';
import { samplePlan } from '../../support/sample-plan.ts';

test('roles are new, changed or kept', () => {
  const changes = roleChanges(samplePlan);
  expect(changes.map((each) => [each.kind, each.role.name])).toEqual([
    ['changed', 'server'],
    ['new', 'worker'],
    ['changed', 'store'],
    ['kept', 'log'],
  ]);
  expect(changes[0]).toMatchObject({
    removedClauses: ['c@d(x) :~ a(x)'],
    addedClauses: ['f@me(x) :~ a(x)'],
  });
  expect(changes[2]).toMatchObject({ removedClauses: [], addedClauses: [] });
  expect(countChanges(changes)).toEqual({ new: 1, changed: 2, kept: 1 });
});

test('channels between the same two roles are one arrow', () => {
  const channel = (name: string, from: string, to: string) => ({
    name,
    from,
    to,
    route: '',
    introduced: false,
  });
  const arrows = arrowsOf([channel('a', 'x', 'y'), channel('b', 'y', 'x'), channel('c', 'x', 'y')]);
  expect(
    arrows.map(({ from, to, channels }) => `${from} ${to} ${channels.map((each) => each.name)}`),
  ).toEqual(['x y a,c', 'y x b']);
});
