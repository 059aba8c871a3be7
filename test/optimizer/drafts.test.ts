/** First drafts get certified plans as they were written, and those plans stay live. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { defaultSimulationOptions, simulate } from '../../src/engine/sim/simulate.ts';
import { type OptimizeOptions, optimize, type PlanDocument } from '../../src/index.ts';
import { root } from '../support/files.ts';
import { programOf } from '../support/protocols.ts';
import { soak, soakUnless } from '../support/tiers.ts';

const draft = (name: string): string =>
  readFileSync(join(root, 'test/data/programs/drafts', `${name}.ir`), 'utf8');

async function planOf(text: string, options: OptimizeOptions = {}): Promise<PlanDocument> {
  const result = await optimize({ name: 'draft.ir', text }, options);
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  expect(result.value.document.certificate.verdict).toBe('certified');
  return result.value.document;
}

/** Returns the number of commands without an answer in each of three runs with loss. */
function unanswered(text: string): readonly number[] {
  const program = programOf({ name: 'run.ir', text });
  return [0, 1, 2].map((seed) => {
    const options = { seed, commands: 300, faults: ['loss'] } as const;
    const run = simulate(program, { ...defaultSimulationOptions, ...options });
    expect(run.violations, `seed ${seed}`).toEqual([]);
    return run.unanswered.length;
  });
}

const gainOf = ({ plan, original }: PlanDocument): number =>
  plan.predicted.throughput / original.predicted.throughput;

const rulesOf = ({ trace }: PlanDocument): readonly string[] => trace.map(({ rule }) => rule);

for (const [name, rule] of [
  ['primary-backup-dedup', 'partition/requests'],
  ['hermes', 'partition/requests'],
  ['caspaxos', 'partition/co-hashing'],
  ['sinfonia', 'partition/co-hashing'],
  ['sagas', 'partition/groups'],
  ['chubby', 'partition/groups'],
] as const) {
  const tier = soakUnless(name === 'primary-backup-dedup');
  test(`${name}.ir gains by ${rule}, and answers every command under loss`, tier, async () => {
    const plan = await planOf(draft(name));
    expect(rulesOf(plan)).toContain(rule);
    expect(gainOf(plan)).toBeGreaterThan(1.5);
    expect(plan.leavesOutBuckets).toBe(true);
    expect(unanswered(plan.ir)).toEqual([0, 0, 0]);
  });
}

test(
  'percolator.ir gains by a carried key, and its certificate assumes nothing',
  soak,
  async () => {
    const plan = await planOf(draft('percolator'));
    expect(rulesOf(plan)).toContain('normalize/carry-key');
    expect(gainOf(plan)).toBeGreaterThan(2);
    expect(plan.certificate.assumptions).toEqual([]);
  },
);

test('a filter that fails its proof is reported with the claim', soak, async () => {
  const telling = draft('primary-backup-dedup').replace(
    'done@c(id) :~ old(c, id),',
    'value@c(l, "") :~ put(c, _, _, _), lastId(c, l), l % 1000 == 999\n  done@c(id) :~ old(c, id),',
  );
  const { blocked, declined } = await planOf(telling);
  expect(JSON.stringify(blocked)).toContain('Z3 did not prove that the same `value` messages');
  expect(declined).toContainEqual(expect.objectContaining({ condition: 'certificate' }));
});

test('a plan keeps its buckets if it must be movable', soak, async () => {
  const plan = await planOf(draft('primary-backup-dedup'), { movable: true });
  expect(rulesOf(plan)).toEqual(['partition/buckets']);
  expect(plan.directory).toBeDefined();
});

test('an inlined duplicate filter gains as much as a named one', soak, async () => {
  const named = draft('primary-backup-dedup');
  const inlined = named.replace(':~ old(c, id),', ':~ put(c, id, _, _), lastId(c, l), id <= l,');
  expect(inlined).not.toBe(named);
  expect(gainOf(await planOf(inlined))).toBeCloseTo(gainOf(await planOf(named)), 0);
});
