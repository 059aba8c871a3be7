/** A profile that fails inside one design does not end the search. */

import { expect, test, vi } from 'vitest';
import { rules, serviceRules } from '../../rules/index.ts';
import { optimize } from '../../src/index.ts';
import { shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';

// The cuts of a design are profiled with observers. Without its workload, that fails.
vi.mock(import('../../src/engine/sim/profile/measure-workload.ts'), async (original) => {
  const real = await original();
  let batchedRuns = 0;
  const measureWorkload: typeof real.measureWorkload = (program, options) => {
    const isBatched = program.roles.some(({ name }) => name === 'batcher');
    batchedRuns += Number(isBatched);
    return real.measureWorkload(
      isBatched && batchedRuns > 1 ? { ...program, workload: null } : program,
      options,
    );
  };
  return { ...real, measureWorkload };
});

test('a design whose cuts cannot be profiled is used without them', soak, async () => {
  const result = await optimize(shippedSource('paxos'), {
    set: { f: 3 },
    rules: rules.filter(({ name }) => name === 'decouple/functional'),
    serviceRules: serviceRules.filter(({ name }) => name === 'batch/commands'),
  });
  if (result.kind === 'err') throw new Error(JSON.stringify(result.error));
  const { trace, declined } = result.value.document;
  expect(trace.map(({ rule }) => rule)).toEqual(['batch/commands']);
  expect(declined).toContainEqual(expect.objectContaining({ at: 'store', condition: 'profile' }));
});
