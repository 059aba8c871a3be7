/** The source form of clauses in a placement. */

import { expect, test } from 'vitest';
import { publishedModel } from '../../../cost-models/index.ts';
import { rules } from '../../../rules/index.ts';
import { optimize } from '../../../src/optimizer/optimize.ts';
import { searchLimits } from '../../../src/optimizer/rewrite/saturate.ts';
import { shippedSource } from '../../support/protocols.ts';

test('clauses that no rewrite changed keep their source form and literal order', async () => {
  const kept = 'votes(src, c, id, x) :+ !done(c, id, _), votes(src, c, id, x)';
  const { name, text } = shippedSource('voting');
  const source = { name, text: text.replace(/votes\(src, c, id, x\) :\+ .*/, kept) };
  const result = await optimize({
    source,
    objective: 'throughput',
    model: publishedModel,
    rules: rules.filter((rule) => rule.name === 'partition/co-hashing' || rule.name === 'relay'),
    machinesMax: 6,
    target: null,
    seed: 0,
    limits: searchLimits,
    functions: {},
  });
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  const { plan, trace } = result.value.document;
  expect(trace.length).toBeGreaterThan(0);
  expect(plan.roles.flatMap(({ clauses }) => clauses)).toContain(kept);
});
