/** A managed deployment runs the text of its plan, with the plan's routes and processes. */

import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { at, defined } from '../../../src/base/assert.ts';
import { compilePartitionKey, wireTopology } from '../../../src/engine/exec/topology.ts';
import { commandsByBucket } from '../../../src/engine/sim/profile/bucket-load.ts';
import { type OptimizeOptions, optimize } from '../../../src/index.ts';
import { bucketCount } from '../../../src/language/ir/buckets.ts';
import { withParameters } from '../../../src/language/ir/constant.ts';
import { channelNamed } from '../../../src/language/ir/schema.ts';
import { hostsOf } from '../../../src/language/plan/machines.ts';
import { printChecked } from '../../../src/language/syntax/round-trip.ts';
import { busiestGroupShare } from '../../../src/optimizer/extract/skew.ts';
import type { Catalog, Group } from '../../../src/service/client/catalog.ts';
import { describeService } from '../../../src/service/client/describe.ts';
import { spread, withTarget } from '../../../src/service/manage/assignment.ts';
import {
  hostsOfDirectory,
  hostsOfGroup,
  ownerOfHosts,
  type Placement,
} from '../../../src/service/manage/release.ts';
import { defaultClients } from '../../../src/service/runtime/authority.ts';
import { loadPlan } from '../../../src/tools/api/load.ts';
import { targetOf } from '../../../src/tools/cli/input/target.ts';
import { checkedOf, readImport } from '../../support/protocols.ts';
import { designed, loadService } from '../../support/services.ts';
import { soak } from '../../support/tiers.ts';
import { freshFolder, run } from '../../tools/cli/support.ts';
import { served } from '../client/deployment.ts';
import { counters, managed } from './support/programs.ts';

const keys = { note: [2], show: [2], reading: [0] };
const meter = designed(loadService('even-keys'), {
  meter: { isBatched: true, hasGroups: true, keys },
});

test.for([2, 3, 6, 7])('a plan and a controller give a key to the same of %i groups', (count) => {
  const program = withParameters(meter.program, { meterGroups: count });
  const { router, nodes } = wireTopology(program, {});
  const { show } = at(meter.movable, 0).inputs;
  const route = [defined(show, 'an input has a bucket')];
  const { columns } = defined(channelNamed(program, 'show'), 'it is declared');
  const bucketOf = compilePartitionKey(program, { columns, route }, {});
  const owners = spread(Array(bucketCount).fill(-1), [...Array(count).keys()]);
  for (let house = -300; house < 300; house++) {
    const fact = [0, 1, house];
    const { group } = at(nodes, router('show')(0, fact) as number);
    expect(group).toBe(owners[bucketOf(fact)?.[0] as number]);
  }
});

test('the prediction counts only the groups that the keys of the workload reach', () => {
  const buckets = commandsByBucket(meter.program, 'meterGroups', {});
  expect(buckets.size).toBe(8);
  expect(busiestGroupShare(buckets)(4)).toBeCloseTo(1 / 4, 1);
  const neighbours = new Map([0, 1, 2, 3].map((bucket) => [bucket, 100]));
  expect([2, 64, 128].map(busiestGroupShare(neighbours))).toEqual([1, 1, 1 / 2]);
});

test('keys in many buckets count as uniform only within the error of the sample', () => {
  const sharesOf = (buckets: number, commands: (bucket: number) => number) =>
    busiestGroupShare(new Map(Array.from({ length: buckets }, (_, b) => [b, commands(b)])));
  expect(sharesOf(256, (bucket) => (bucket < 128 ? 129 : 127))(2)).toBe(1 / 2);
  expect(sharesOf(256, (bucket) => (bucket < 128 ? 192 : 64))(2)).toBe(3 / 4);
  expect(sharesOf(160, () => 200)(2)).toBe(4 / 5);
});

test('the clients of a fixed deployment cannot give orders', () => {
  const { requests } = describeService(meter.program);
  expect(requests.map(({ name }) => name)).toEqual(['note', 'show']);
  const ranges = [...defaultClients(meter, 64).values()].flat();
  expect(new Set(ranges.map(({ role }) => role))).toEqual(new Set(['client']));
});

async function planOf(options: OptimizeOptions) {
  const optimized = await optimize(loadService('even-keys').source, options);
  const plan = optimized.kind === 'ok' ? loadPlan(optimized.value.document, 'plan') : optimized;
  if (plan.kind === 'err') throw new Error('there is no plan');
  return plan.value;
}

test.for<[string, OptimizeOptions]>([
  ['a host for each node', {}],
  ['groups that share hosts', { machinesMax: 12 }],
  ['no rewrite', { rules: [], serviceRules: [], machinesMax: 3 }],
])('a plan with %s is deployed as it is', soak, async ([, options]) => {
  const plan = await planOf(options);
  const { document } = plan;
  const { release, directory, groups, placement } = await managed(plan);
  expect([release.text, directory.text]).toEqual([document.ir, document.directory]);
  expect(directory.log).toBe('paxos');
  // The groups are numbered from 2.
  const hosts = [
    ...Array.from(
      { length: groups },
      (_, index) => [index + 2, hostsOfGroup(placement, index)] as const,
    ),
    [1, hostsOfDirectory(placement, 2)] as const,
  ].flatMap(([id, each]) => each.colocation.map((host) => `${ownerOfHosts(id, each)} ${host}`));
  expect(new Set(hosts).size).toBe(hostsOf(document.plan.placement ?? []).length);
  expect(new Set(placement.directory).size).toBe(3);

  const edited = { ...plan, document: { ...document, directory: `${document.directory} ` } };
  const refused = await targetOf(edited, 'plan.json');
  expect(JSON.stringify(refused)).toContain('plan.json: `directory` is another text');
});

test('a plan with more groups keeps those that run', soak, async () => {
  const plans = [await planOf({ machinesMax: 4 }), await planOf({ machinesMax: 20 })];
  const [small, large] = await Promise.all(plans.map(managed));
  expect([small?.groups, (large?.groups ?? 0) > 1]).toEqual([1, true]);
  expect(large?.release.code).toBe(small?.release.code);
});

test('a group stays only if the new plan has a group on its hosts', () => {
  const on = (...groups: readonly (readonly number[])[]): Placement => ({
    groups,
    directory: [1, 2, 0],
    isShared: true,
  });
  const activeIn = ({ groups }: Catalog) =>
    groups.filter(({ state }) => state === 'active').map(({ id }) => id);
  const changed = (catalog: Catalog, placement: Placement, groups: number): Catalog => {
    const files = {} as Pick<Group, 'release' | 'interface'>;
    const kept = activeIn(catalog);
    return withTarget(catalog, { placement, groups, kept, data: files, directory: files });
  };
  const empty = { groups: [], nextGroup: 1, wanted: Array(bucketCount + 1).fill(0) };
  const first = changed(empty as unknown as Catalog, on([0, 1, 2]), 2);
  expect(activeIn(changed(first, on([0, 1, 2]), 3))).toEqual([1, 2, 3, 4]);
  expect(activeIn(changed(first, on([0, 1, 2], [3, 4, 5]), 2))).toEqual([1, 2, 4]);
  const apart = { ...on([0, 1, 2]), isShared: false };
  const moved = changed(first, apart, 2);
  expect(activeIn(moved)).toEqual([4, 5, 6]);
  expect(activeIn(changed(moved, apart, 2))).toEqual([4, 5, 6]);
});

test.for([1, 3])('a plan without a log on %i machines can get one', soak, async (machines) => {
  freshFolder();
  writeFileSync('counters.ir', counters);
  const planned = await run('counters.ir', `--machines=${machines}`, '-o', 'plan.json');
  expect(planned).toMatchObject({ status: 0 });
  const { post } = await served('plan.json');
  expect(await post('take', { k: 0 })).toMatchObject({ n: 1 });
  const applied = await run('apply', 'counters.ir', '--tolerate=1', '--folder=data');
  expect(applied).toMatchObject({ status: 0 });
  expect(await post('take', { k: 0 })).toMatchObject({ n: 2 });
});

test('a role of the program may have the name of one in a template', () => {
  const text = `role operator external
role server sequential replicated by raft {
  durable relation seen(o: operator, k: int)
  persist seen
  seen(o, k) :+ note(o, k)
}
channel note(o: operator, k: int): operator -> server`;
  const { program } = designed(checkedOf({ name: 'names.ir', text }, { readImport }), {});
  expect(printChecked(program)).toContain('relation leaving_seen(o: operator, k: int)');
});
