/** Every known mistake is caught by the exhaustive judge, at a scope that has what the mistake takes (broken-scopes.ts). */
import { expect, test } from 'vitest';
import { judgeExhaustively } from '../../src/verify/search/exhaustive.ts';
import { brokenScopes } from '../support/broken-scopes.ts';
import { brokenPrograms, programOf, shipped } from '../support/protocols.ts';

const programs = new Map(brokenPrograms().map((each) => [each.name, each]));

test('each of them has its scope', () => {
  expect(brokenScopes.map(({ name }) => name).sort()).toEqual([...programs.keys()].sort());
});

test.each(brokenScopes)('$name: $by', { timeout: 300_000 }, ({ name, by, scope, pools }) => {
  const broken = programs.get(name);
  if (broken === undefined) throw new Error(`${name} is kept as a patch`);
  const found = judgeExhaustively(shipped(broken.base), programOf(broken.source), {
    scope,
    functions: {},
    pools,
  });
  const broke = found.report.invariants.find((each) => each.verdict === 'violated');
  expect(broke?.name ?? found.verdict).toBe(by);
  expect(found.counterexample?.events.length).toBeGreaterThan(0);
});
