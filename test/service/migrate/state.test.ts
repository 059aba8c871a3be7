/** What a migration means: each way in which a rule changes the stored state, in both directions. */
import { afterAll, describe, expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { type Images, migrateState } from '../../../src/service/migrate/state.ts';
import type { Lineage } from '../../../src/service/runtime/volume.ts';
import { load } from '../../engine/verify/support.ts';
import { type Case, carriedKey, cases, coHashing, duplicateFilter, slowPath } from './programs.ts';
import {
  asWritten,
  canonical,
  carry,
  factsOf,
  migrationOptions,
  plansBy,
  Run,
  withPartitions,
} from './support.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const plans = new Map<Case, Lineage>();

async function planOf(example: Case): Promise<Lineage> {
  let plan = plans.get(example);
  if (plan !== undefined) return plan;
  plan = asWritten(load(example.text));
  for (const rule of example.rules) {
    const found = await plansBy(rule, plan, solver);
    plan = found.find(({ program }) => program.roles.some(({ parts }) => parts)) ?? at(found, 0);
  }
  plans.set(example, plan);
  return plan;
}

const seed = 28;
const commands = 12;

function acknowledged({ history }: Run): number[] {
  return history.flatMap(({ kind, command }) => (kind === 'recv' ? (command ?? []) : []));
}

test.each(cases)(`$name: every stop of a run migrates (seed ${seed})`, async (example) => {
  const plan = await planOf(example);
  const [original, wider] = [asWritten(plan.original), withPartitions(plan, 3)];
  const check = (from: Lineage, images: Images, ids: readonly number[]): Images => {
    const hub = carry(from, images, original).images;
    const stored = (node: string, relation: string) => factsOf(plan.original, hub, node, relation);
    const [found, expected] = example.invariant(stored, ids);
    expect(found).toEqual(expected);
    return hub;
  };
  let images: Images | undefined;
  let ids: readonly number[] = [];
  const route = [original, plan, wider, original];
  for (const [stage, from] of route.entries()) {
    const run = new Run(from, {
      seed,
      commands,
      earlier: stage * commands,
      ...(images && { images }),
    });
    const to = route[stage + 1] ?? plan;
    while (run.answered < commands - 2 && run.toNextWrite()) {
      const hub = check(from, run.images, [...ids, ...acknowledged(run)]);
      images = carry(from, run.images, to).images;
      expect(canonical(carry(to, images, original).images)).toEqual(canonical(hub));
    }
    expect(run.answered).toBeGreaterThanOrEqual(commands - 2);
    ids = [...ids, ...acknowledged(run)];
  }
});

/** Returns the disks after each write of a run. */
function stopsOf(plan: Lineage): readonly Images[] {
  const run = new Run(plan, { seed, commands });
  const stops = [run.images];
  while (run.toNextWrite()) stops.push(run.images);
  return stops;
}

test('only a member with unfinished work is restarted', async () => {
  const plan = await planOf(slowPath);
  const completed = stopsOf(plan).map((images) => carry(plan, images, plan).completed);
  expect(completed).toContainEqual(['server:0']);
  expect(completed.at(-1)).toEqual([]);
});

test('a waiting message is handled if its term is on disk, and otherwise reported as lost', async () => {
  const plan = await planOf(slowPath);
  const results = stopsOf(plan).map((images) => carry(plan, images, plan));
  const restarted = results.filter(({ completed }) => completed.length > 0);
  expect(restarted.some(({ lostMessages }) => lostMessages > 0)).toBe(true);
  expect(restarted.some(({ lostMessages }) => lostMessages === 0)).toBe(true);
});

const finalImages = (plan: Lineage): Images => new Run(plan, { seed, commands }).until().images;

const planWithCarriedKey = async (): Promise<Lineage> =>
  at(await plansBy('normalize/carry-key', asWritten(load(carriedKey)), solver), 0);

test('every partition of a duplicate filter learns the last request of each client', async () => {
  const plan = await planOf(duplicateFilter);
  const [original, wider] = [asWritten(plan.original), withPartitions(plan, 3)];
  const images = finalImages(plan);
  const last = factsOf(plan.original, carry(plan, images, original).images, 'server', 'lastId');
  const tables = Object.values(canonical(carry(plan, images, wider).images)).map(([ids]) => ids);
  expect(last).toHaveLength(migrationOptions.clients);
  expect(tables).toEqual([last, last, last]);
});

test('a carried key stays between plans, and the original loses it', async () => {
  const plan = await planWithCarriedKey();
  const images = finalImages(plan);
  const stored = Object.values(canonical(images)).flat(2);
  const { images: hub } = carry(plan, images, asWritten(plan.original));
  expect(stored.map(({ length }) => length)).toEqual(Array(commands).fill(3));
  expect(canonical(carry(plan, images, plan).images)).toEqual(canonical(images));
  expect(canonical(hub)).toEqual({ auditor: [stored.map((fact) => fact.slice(0, 2))] });
});

describe('a state that cannot be carried is refused', () => {
  const refusal = (from: Lineage, images: Images, to: Lineage) => {
    const result = migrateState(from, images, to, migrationOptions);
    return result.kind === 'err' ? result.error : 'no refusal';
  };

  test('facts that lack a key which the target carries', async () => {
    const plan = await planWithCarriedKey();
    const original = asWritten(plan.original);
    expect(refusal(original, finalImages(original), plan)).toMatch(/`asked` with the key of its/);
  });

  test('a duplicate filter whose copies would all send a message', async () => {
    const reminder = 'timer again every 50\n done@c(id) :~ again(), lastId(c, id)\n persist cell';
    const text = duplicateFilter.text.replace('persist cell', reminder);
    const plan = await planOf({ ...duplicateFilter, text });
    const original = asWritten(plan.original);
    const { images } = new Run(original, { seed, commands }).until(commands);
    expect(refusal(original, images, plan)).toMatch(/`lastId` with the key of its request/);
  });

  test('a duplicate filter whose rows hold more than a request', async () => {
    const text = duplicateFilter.text
      .replace('id: int) key (c)', 'id: int, note: int) key (c)')
      .replace('lastId(c, id) :+ fresh', 'lastId(c, id, 0) :+ fresh')
      .replace('lastId(c, id) :+ lastId(c, id)', 'lastId(c, id, x) :+ lastId(c, id, x)')
      .replace('lastId(c, l)', 'lastId(c, l, _)');
    const plan = await planOf({ ...duplicateFilter, text });
    const original = asWritten(plan.original);
    expect(refusal(original, finalImages(original), plan)).toMatch(/`lastId` with the key of its/);
    expect(refusal(plan, finalImages(plan), original)).toBe('no refusal');
  });

  test('facts in the wrong partition', async () => {
    const plan = await planOf(coHashing);
    const images = [...finalImages(plan)];
    const swapped = new Map(images.map(([name], index) => [name, at(images, 1 - index)[1]]));
    expect(refusal(plan, swapped, plan)).toMatch(/server\/0 holds facts of `ids` that belong to/);
  });

  test('a plan without its steps', async () => {
    for (const [example, reason] of [
      [coHashing, /`ids` of server is partitioned without a key/],
      [slowPath, /no step of the plan says what it holds/],
    ] as const) {
      const plan = await planOf(example);
      expect(refusal(plan, finalImages(plan), { ...plan, steps: [] })).toMatch(reason);
    }
  });
});
