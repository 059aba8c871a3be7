/** A profile that fails inside one design does not end the search. */

import { expect, test, vi } from 'vitest';
import { rules, serviceRules } from '../../rules/index.ts';
import { optimize } from '../../src/index.ts';
import { shippedSource } from '../support/protocols.ts';
import { soak } from '../support/tiers.ts';

// A fused design is run only to profile its cuts. Without its workload, that fails.
vi.mock(import('../../src/engine/sim/profile/measure-workload.ts'), async (original) => {
  const real = await original();
  const measureWorkload: typeof real.measureWorkload = (program, options) => {
    const isFused = program.roles.every(({ name }) => name !== 'acceptor');
    return real.measureWorkload(isFused ? { ...program, workload: null } : program, options);
  };
  return { ...real, measureWorkload };
});

test('a design whose cuts cannot be profiled is used without them', soak, async () => {
  const result = await optimize(shippedSource('paxos'), {
    set: { f: 2 },
    machinesMax: 8,
    rules: rules.filter(({ name }) => name === 'decouple/functional'),
    serviceRules: serviceRules.filter(({ fuses }) => fuses),
  });
  if (result.kind === 'err') throw new Error(JSON.stringify(result.error));
  const { trace, declined } = result.value.document;
  expect(trace.map(({ rule }) => rule)).toEqual(['fuse/log-roles']);
  expect(declined).toContainEqual(expect.objectContaining({ at: 'store', condition: 'profile' }));
});
