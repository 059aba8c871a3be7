/** A nullary relation holds one fact or none, and the two states must have different texts. */
import { expect, test } from 'vitest';
import { FactSet } from '../../../src/engine/exec/fact-set.ts';

test('the set of the nullary fact differs from the empty set', () => {
  expect(FactSet.of([[]]).text()).not.toBe(FactSet.make().text());
  expect(FactSet.of([[]]).text()).toBe(FactSet.of([[], []]).text());
});
