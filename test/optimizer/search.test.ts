/** One search compares designs, passes and cuts, and lists the shapes that lose. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serviceRules } from '../../rules/index.ts';
import { defined } from '../../src/base/assert.ts';
import type { Source } from '../../src/base/source.ts';
import { type OptimizeOptions, optimize } from '../../src/index.ts';
import { sharesHosts } from '../../src/language/plan/machines.ts';
import { printEGraph } from '../../src/optimizer/search/print-egraph.ts';
import type { EGraphDocument } from '../../src/tools/explorer/document.ts';
import { filesUnder, root } from '../support/files.ts';
import { shippedSource } from '../support/protocols.ts';
import { loadService } from '../support/services.ts';
import { soak } from '../support/tiers.ts';

async function optimized(source: Source, options: OptimizeOptions = {}) {
  const result = await optimize(source, options);
  if (result.kind === 'err') throw new Error(result.error.map(({ message }) => message).join('\n'));
  return result.value;
}

test('each listed alternative is the certified plan that its name selects', async () => {
  const voting = shippedSource('voting');
  const { shape, alternatives = [] } = (await optimized(voting)).document;
  expect([shape, ...alternatives.map(({ name }) => name)]).toEqual([
    'cuts+partitions',
    'cuts',
    'direct',
  ]);
  for (const { name, machines, throughput, bottleneck } of alternatives) {
    expect((await optimized(voting, { alternative: name })).document).toMatchObject({
      shape: name,
      plan: { machines, predicted: { throughput, bottleneck } },
      certificate: { verdict: 'certified' },
    });
  }
});

test.each(['proxies', 'batched', ''])('voting has no alternative `%s`', async (alternative) => {
  const result = await optimize(shippedSource('voting'), { alternative });
  expect(result).toMatchObject({ kind: 'err', error: [{ code: 'CM0009' }] });
});

test('a shape that is listed for Raft with a bound selects a plan', soak, async () => {
  const raft = shippedSource('raft');
  const { alternatives = [] } = (await optimized(raft)).document;
  const bounds = alternatives.filter(({ deployment }) => deployment === undefined);
  const alternative = 'batched+groups+cuts+partitions';
  expect(bounds.map(({ name }) => name)).toContain(alternative);
  expect((await optimized(raft, { alternative })).reached).toBe(true);
});

test('batches and cuts compose, and their standbys share hosts', soak, async () => {
  const { source } = loadService('journal');
  const uncut = (await optimized(source, { alternative: 'batched' })).document.plan.predicted;
  expect(uncut.bottleneck).toBe('proposer');
  const { document } = await optimized(source, { target: 1.2 * uncut.throughput });
  expect(document).toMatchObject({ shape: 'batched+cuts', certificate: { verdict: 'certified' } });
  expect(document.plan.predicted.throughput).toBeGreaterThanOrEqual(1.2 * uncut.throughput);
  expect(sharesHosts(document.plan)).toBe(true);
});

test(
  'the proxy leaders of Paxos are pruned, and their real plan keeps its bound',
  soak,
  async () => {
    const paxos = shippedSource('paxos');
    const result = await optimized(paxos);
    const { alternatives = [], plan } = result.document;
    const bound = defined(
      alternatives.find(({ name }) => name === 'cuts+partitions'),
      'a bound',
    );
    expect(bound).not.toHaveProperty('deployment');
    expect(bound.throughput).toBeLessThan(plan.predicted.throughput);
    const real = (await optimized(paxos, { alternative: bound.name })).document;
    expect(real.shape).toContain('cuts');
    expect(real.plan.predicted.throughput).toBeLessThanOrEqual(bound.throughput);

    const { nodes, root_eclasses: roots }: EGraphDocument = JSON.parse(printEGraph(result));
    expect(roots).toHaveLength(1);
    const branches = Object.values(nodes).filter(
      ({ eclass, fastest }) => eclass === roots[0] && fastest,
    );
    expect(branches.map(({ op, chosen = false }) => [op, chosen]).sort()).toEqual([
      ['expansion: batched+groups', true],
      ['expansion: batched', false],
      ['expansion: direct', false],
      ['expansion: groups', false],
    ]);
  },
);

test('the optimizer names no operator of a service rule', () => {
  const operators = serviceRules.flatMap(({ operator, requires }) => [
    operator,
    requires?.operator ?? operator,
  ]);
  expect(operators).toContain('batched');
  const named = filesUnder('src/optimizer', ['.ts']).flatMap((path) => {
    const text = readFileSync(join(root, path), 'utf8');
    return operators.filter((each) => text.includes(`'${each}'`)).map((each) => `${path}: ${each}`);
  });
  expect(named).toEqual([]);
});
