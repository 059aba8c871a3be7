/**
 * Compares the optimizer's plans with plans that experts wrote by hand, under the same cost model.
 */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { workOfRoles } from '../../../bench/cost-model/plan-load.ts';
import { tableLine } from '../../../bench/markdown-table.ts';
import {
  compareWithExperts,
  expertsCases,
  publishedRatio,
} from '../../../bench/results/experts.ts';
import { expertsCells } from '../../../bench/results/predictions.ts';
import { publishedModel } from '../../../cost-models/index.ts';
import { timeOf } from '../../../src/optimizer/extract/cost-model.ts';
import { soak } from '../../support/tiers.ts';

const resultsPage = readFileSync(new URL('../../../docs/results.md', import.meta.url), 'utf8');

/** Work is counted to six significant digits. */
const rounding = 1 - 1e-5;

/**
 * The results must equal those on the page, so that an improvement is noticed as well as a
 * regression. Paxos with 29 machines is omitted, because it repeats the search for 20.
 */
const labels = ['voting', '2PC', 'Paxos, 20 machines', 'Paxos, f = 2', 'verified KVS'];

for (const label of labels) {
  test(
    `${label}: the plan is at least as good as the experts' plan for the same program`,
    soak,
    async () => {
      const found = await compareWithExperts(caseOf(label));
      expect(found.ratio).toBeGreaterThanOrEqual(found.experts.ratio * rounding);
      expect(found.used).toBeLessThanOrEqual(found.machines);
      expect(resultsPage).toContain(tableLine(expertsCells(found)));
    },
  );
}

test('the published speedup of Paxos exceeds the bound that unchanged replicas put on paxos.ir', () => {
  const paxos = expertsCases.filter((each) => each.published !== undefined);
  const figures = paxos.map((each) => publishedRatio(each)?.toFixed(2));
  expect(figures).toEqual(['2.60', '2.60', '3.55']);
  const { proposer = 0, store = 1 } = times('protocols/paxos.ir', {});
  expect(proposer / store).toBeCloseTo(2.05, 2);
});

test('with three proxies of each kind on 20 machines, the acceptors are the bottleneck of paxos.ir', () => {
  const roles = times('test/optimizer/experts/scalable-paxos.ir', {
    p2aProxies: 3,
    p2bProxies: 3,
    shards: 1,
  });
  expect(Object.entries(roles).sort(([, a], [, b]) => b - a)[0]?.[0]).toBe('acceptor');
  const { proposer = 0 } = times('protocols/paxos.ir', {});
  const { acceptor = 1 } = roles;
  expect(proposer / acceptor).toBeCloseTo(1.43, 2);
});

function caseOf(label: string): (typeof expertsCases)[number] {
  const found = expertsCases.find((each) => each.label === label);
  if (found === undefined) throw new Error(`no case ${label}`);
  return found;
}

/** Returns the predicted microseconds per command of each role. */
function times(
  file: string,
  set: Readonly<Record<string, number>>,
): Readonly<Record<string, number>> {
  const path = new URL(`../../../${file}`, import.meta.url).pathname;
  return Object.fromEntries(
    workOfRoles(path, { set, outside: [] }).map(({ role, work }) => {
      return [role, timeOf(work, publishedModel.work)];
    }),
  );
}
