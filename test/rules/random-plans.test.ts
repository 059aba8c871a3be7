/**
 * Fuzzes the e-graph encoding of plans (ADR 2). Every plan that extraction could choose must refine
 * its program, not only the cheapest. Plans are drawn at random from the search spaces of tiny
 * programs under all rules, and every second one is verified with a crash.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../rules/index.ts';
import { Prng } from '../../src/base/prng.ts';
import type { ClassId } from '../../src/egraph/ids.ts';
import { printProgram } from '../../src/language/ir/print/program.ts';
import type { Saturated } from '../../src/optimizer/rewrite/saturate.ts';
import { createSolver } from '../../src/proof/smt/solver.ts';
import { load } from '../engine/verify/support.ts';
import { soak } from '../support/tiers.ts';
import { pairsOf, search, verifyTiny } from './support/apply-rules.ts';
import { planProgram, randomChoices } from './support/choose-plan.ts';
import { tinyProgram } from './support/tiny-programs.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

/** Set `PROGRAMS=400 DRAWS=40` for a longer run, and `SEED` for a different one. */
const setting = (name: string, usual: number): number => Number(process.env[name] ?? usual);
const seed = setting('SEED', 2);
const programs = setting('PROGRAMS', 60);
const draws = setting('DRAWS', 20);

/**
 * Command sets per plan, without and with a crash. A crash needs one search per member and process,
 * and more plans find more bugs than more command sets do.
 */
const pools = setting('POOLS', 2);
const poolsMax = [pools, Math.ceil(pools / 2)] as const;

/**
 * Counts the components that a plan class implements. More than one would mean that two
 * specifications were merged.
 */
function specifications({ space }: Saturated, plan: ClassId): number {
  const { egraph } = space;
  const components = egraph
    .nodesOf(plan)
    .filter((node) => egraph.node(node).op === 'alone')
    .map((node) => egraph.find(egraph.childrenOf(node)[0] ?? node));
  return new Set(components).size;
}

test(`random plans of ${programs} programs load and refine their programs`, {
  ...soak,
  timeout: 1_500_000,
}, async () => {
  const verdicts = new Map<string, number>();
  const applied = new Map<string, number>();
  let drawn = 0;
  let crashed = 0;
  for (let number = 0; number < programs; number++) {
    // One generator per program, so that a program does not depend on earlier draws.
    const prng = Prng.fromSeed(seed * 10_000 + number);
    const text = tinyProgram(prng);
    const base = load(text);
    const saturated = await search(base, rules, solver);
    for (const [node, { rule }] of saturated.applications) {
      applied.set(rule.name, (applied.get(rule.name) ?? 0) + 1);
      expect(specifications(saturated, saturated.space.egraph.find(node))).toBe(1);
    }
    for (const { rule } of saturated.normalized.steps) {
      applied.set(rule.name, (applied.get(rule.name) ?? 0) + 1);
    }
    if (saturated.applications.size === 0) continue;
    const pairs = pairsOf(base);
    const draw = randomChoices(saturated);
    const plans = new Map<string, ReturnType<typeof planProgram>>();
    for (let count = 0; count < draws; count++) {
      drawn++;
      const plan = planProgram(saturated, draw(prng));
      plans.set(printProgram(plan), plan);
    }
    plans.delete(printProgram(base));
    for (const [at, [planText, plan]] of [...plans].entries()) {
      const crashes = at % 2;
      crashed += crashes;
      const chosen = prng.shuffle(pairs).slice(0, poolsMax[crashes]);
      const result = verifyTiny(base, plan, chosen, { statesMax: 1_000, crashes });
      verdicts.set(result.verdict, (verdicts.get(result.verdict) ?? 0) + 1);
      if (result.verdict === 'violated' || result.verdict === 'stalls') {
        const shown = result.counterexample?.diagram.join('\n') ?? '';
        expect.fail(
          `seed ${seed}, program ${number}: ${result.verdict}\n${text}\n---\n${planText}\n${shown}`,
        );
      }
    }
  }
  const list = (counts: ReadonlyMap<string, number>): string =>
    [...counts].map(([name, count]) => `${name} ${count}`).join(', ');
  process.stdout.write(
    `${drawn} random plans of ${programs} programs; distinct ones verified, ${crashed} with a crash: ${list(verdicts)}; applied: ${list(applied)}\n`,
  );
  expect(verdicts.get('refines') ?? 0).toBeGreaterThan(programs);
  // Passes run before the e-graph is built, and these programs have no disk. fuzz.test.ts covers both.
  for (const rule of rules.filter(({ name }) => name !== 'decouple/journal')) {
    const isInGraph = rule.kind !== 'equation' && rule.kind !== 'program';
    if (isInGraph) expect(applied.get(rule.name) ?? 0, rule.name).toBeGreaterThan(0);
  }
});

const regression = (server: string): string => `
role client external
role front {
  put@s(c, k) :~ write(c, k), server(s)
}
role server {
  relation seen(k: int)
  ${server}
}
role store[2] {
  back@s(k) :~ copy(k), server(s)
  back@s(k) :~ log(k), server(s)
}
channel write(c: client, k: int): client -> front reliable
channel put(c: client, k: int): front -> server reliable
channel ok(k: int): server -> client
channel copy(k: int): server -> store reliable
channel log(k: int): server -> store reliable
channel back(k: int): store -> server reliable
`;

test.each([
  [
    'two cuts with one tail have a forward each',
    'copy@n(k) :~ put(_, k), store(n)  log@n(k) :~ put(_, k), store(n)  ok@c(k) :~ put(c, k)',
  ],
  [
    'a channel without readers is assigned to some component',
    'seen(k) :- put(_, k)  persist seen  ok@c(k) :~ put(c, k), seen(k)',
  ],
])('every plan loads: %s', async (_, server) => {
  const saturated = await search(load(regression(server)), rules, solver);
  const draw = randomChoices(saturated);
  const prng = Prng.fromSeed(3);
  const texts = new Set(
    Array.from({ length: 60 }, () => printProgram(planProgram(saturated, draw(prng)))),
  );
  expect(texts.size).toBeGreaterThan(3);
});
