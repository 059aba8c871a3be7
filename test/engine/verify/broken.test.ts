/**
 * The model checker catches every known protocol bug, each at the small scope given in
 * broken-scopes.ts.
 */
import { expect, test } from 'vitest';
import { modelCheck } from '../../../src/engine/verify/search/model-check.ts';
import { brokenScopes } from '../../support/broken-scopes.ts';
import { programOf, protocolMutants, shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const programs = new Map(protocolMutants().map((each) => [each.name, each]));

test('every broken program has a scope', () => {
  expect(brokenScopes.map(({ name }) => name).sort()).toEqual([...programs.keys()].sort());
});

test.each(brokenScopes)('$name is caught with $by', soak, ({ name, by, scope, commandSets }) => {
  const broken = programs.get(name);
  if (broken === undefined) throw new Error(`no broken program is named ${name}`);
  const found = modelCheck(shipped(broken.base), programOf(broken.source), {
    scope,
    functions: {},
    commandSets,
  });
  const broke = found.report.invariants.find((each) => each.verdict === 'violated');
  expect(broke?.name ?? found.verdict).toBe(by);
  expect(found.counterexample?.events.length).toBeGreaterThan(0);
});
