/** Migrations between the shipped protocols and their plans, in the simulator. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { shippedText } from '../../../bench/shipped.ts';
import { rules } from '../../../rules/index.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { ClientEvent } from '../../../src/engine/sim/history.ts';
import { withFewerKeys } from '../../../src/engine/sim/workload.ts';
import { roleModelOf } from '../../../src/engine/verify/history/role-model.ts';
import { checkSimulatedHistory } from '../../../src/engine/verify/random/observed-history.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { type Images, programDifference } from '../../../src/service/migrate/state.ts';
import type { Lineage } from '../../../src/service/runtime/volume.ts';
import { load } from '../../engine/verify/support.ts';
import { randomProgramFor } from '../../rules/support/fuzz.ts';
import { root } from '../../support/files.ts';
import { shipped, shippedServiceNames } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { asWritten, canonical, carry, optimized, plansBy, Run, withPartitions } from './support.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

const isMigrated = ({ roles, written }: Program): boolean =>
  !written?.roles.some(({ log }) => log) &&
  roles.some(({ relations }) => relations.some(({ durable }) => durable));

const commands = 40;

/**
 * Serves one history of commands with the original, the plan, other numbers of partitions, and the
 * original again. Each is killed at a random event.
 */
function tour(plan: Lineage, seed: number): void {
  const prng = Prng.fromSeed(seed);
  const original = asWritten(plan.original);
  const route = [original, plan, withPartitions(plan, 5), withPartitions(plan, 2), original];
  const history: ClientEvent[] = [];
  let images: Images | undefined;
  for (const [stage, from] of route.entries()) {
    const options = { seed: seed + stage, commands, earlier: stage * commands };
    const program = withFewerKeys(from.program, 12);
    const run = new Run({ ...from, program }, { ...options, ...(images && { images }) });
    const answers = commands / 2 + prng.below(commands / 4);
    expect(run.until(answers).answered, `seed ${seed}, stage ${stage}`).toBe(answers);
    for (let events = prng.below(60); events > 0; events--) run.step();
    history.push(...run.history);
    const to = route[stage + 1] ?? plan;
    ({ images } = carry(from, run.images, to));
    expect(canonical(carry(to, images, original).images), `seed ${seed}`).toEqual(
      canonical(carry(from, run.images, original).images),
    );
  }
  const check = checkSimulatedHistory(
    plan.original,
    { history, figures: { restarts: route.length } },
    {},
  );
  const hasModel = plan.original.history !== null || roleModelOf(plan.original)?.kind === 'ok';
  if (hasModel) expect(check, `seed ${seed}`).toMatchObject({ kind: 'linearizable' });
}

const durableNames = shippedServiceNames().filter((name) => isMigrated(shipped(name)));
const seeds = [1, 11, 21, 31, 41, 51];

test.each(durableNames)('%s keeps its state through its plans', soak, async (name) => {
  const plan = await optimized(shippedText(name));
  expect(programDifference(load(printProgram(plan.original)), shipped(name))).toBeNull();
  for (const seed of seeds) tour(plan, seed);
});

test('a draft with a duplicate filter keeps its state through its plans', soak, async () => {
  const file = join(root, 'test/data/programs/drafts/primary-backup-dedup.ir');
  const plan = await optimized(readFileSync(file, 'utf8'));
  expect(plan.steps.map(({ rule }) => rule)).toContain('partition/requests');
  for (const seed of seeds) tour(plan, seed);
});

test('every rule leaves a plan whose durable relations are accounted for', soak, async () => {
  const seed = 33;
  const prng = Prng.fromSeed(seed);
  let checked = 0;
  for (const rule of rules.filter((each) => each.kind !== 'equation')) {
    const examples = rule.examples.fires.map(({ program }) => load(program));
    const drawn = [1, 2, 3].map(() => randomProgramFor(rule, prng));
    for (const program of [...examples, ...drawn].flatMap(withDisks)) {
      const original = asWritten(program);
      for (const plan of await plansBy(rule.name, original, solver)) {
        const { images } = new Run(plan, { seed, commands: 0 });
        const again = () => carry(plan, images, withPartitions(plan, 3));
        expect(again, `seed ${seed}, ${rule.name}\n${printProgram(program)}`).not.toThrow();
        checked += 1;
      }
    }
  }
  expect(checked).toBeGreaterThan(30);
});

/** Returns the program with each of its kept relations on disk, one at a time. */
function withDisks(program: Program): readonly Program[] {
  return program.roles.flatMap((role) =>
    role.relations
      .filter(({ name }) => role.clauses.some((c) => c.kind === 'next' && c.head.relation === name))
      .map((relation) => {
        const relations = role.relations.map((r) => (r === relation ? { ...r, durable: true } : r));
        const roles = program.roles.map((each) => (each === role ? { ...role, relations } : each));
        return load(printProgram({ ...program, roles }));
      }),
  );
}
