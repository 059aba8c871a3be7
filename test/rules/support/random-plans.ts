/**
 * Fuzzes the e-graph encoding of plans. Every plan that extraction could choose must refine
 * its program, not only the cheapest. Plans are drawn at random from the search spaces of tiny
 * programs under all rules.
 */
import { expect } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { Prng } from '../../../src/base/prng.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import type { Saturated } from '../../../src/optimizer/rewrite/saturate.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { pairsOf, search, verifyTiny } from './apply-rules.ts';
import { planProgram, randomChoices } from './choose-plan.ts';
import { tinyProgram } from './tiny-programs.ts';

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

function count(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1);
}

/** Returns the distinct plans among `draws` random ones, by their texts. */
function drawPlans(saturated: Saturated, prng: Prng): Map<string, Program> {
  const draw = randomChoices(saturated);
  const plans = Array.from({ length: draws }, () => planProgram(saturated, draw(prng)));
  return new Map(plans.map((plan) => [printProgram(plan), plan]));
}

/**
 * Draws plans of the programs, and expects each to load. Every second plan is meant for a search
 * with a crash. This verifies the plans with the given number of crashes.
 */
export async function expectRandomPlansToRefine(crashes: 0 | 1, solver: Solver): Promise<void> {
  const verdicts = new Map<string, number>();
  const applied = new Map<string, number>();
  let drawn = 0;
  for (let number = 0; number < programs; number++) {
    // One generator per program, so that a program does not depend on earlier draws.
    const prng = Prng.fromSeed(seed * 10_000 + number);
    const text = tinyProgram(prng);
    const base = load(text);
    const saturated = await search(base, rules, solver);
    for (const [node, { rule }] of saturated.applications) {
      count(applied, rule.name);
      expect(specifications(saturated, saturated.space.egraph.find(node))).toBe(1);
    }
    for (const { rule } of saturated.normalized.steps) count(applied, rule.name);
    if (saturated.applications.size === 0) continue;
    const pairs = pairsOf(base);
    const plans = drawPlans(saturated, prng);
    drawn += draws;
    plans.delete(printProgram(base));
    for (const [at, [planText, plan]] of [...plans].entries()) {
      // Shuffling for every plan keeps the draws independent of `crashes`.
      const chosen = prng.shuffle(pairs).slice(0, poolsMax[crashes]);
      if (at % 2 !== crashes) continue;
      const result = verifyTiny(base, plan, chosen, { statesMax: 1_000, crashes });
      count(verdicts, result.verdict);
      if (result.verdict === 'violated' || result.verdict === 'stalls') {
        const shown = result.counterexample?.diagram.join('\n') ?? '';
        expect.fail(
          `seed ${seed}, program ${number}: ${result.verdict}\n${text}\n---\n${planText}\n${shown}`,
        );
      }
    }
  }
  const list = (counts: ReadonlyMap<string, number>): string =>
    [...counts].map(([name, times]) => `${name} ${times}`).join(', ');
  process.stdout.write(
    `seed ${seed}: ${drawn} random plans of ${programs} programs; verified with ${crashes} crashes: ${list(verdicts)}; applied: ${list(applied)}\n`,
  );
  expect(verdicts.get('refines') ?? 0).toBeGreaterThan(programs);
  // Passes run before the e-graph is built. fuzz.test.ts covers them. Tiny programs have no
  // idioms, so plan-mutants.test.ts verifies the plans of those rules.
  for (const rule of rules) {
    const isInGraph = rule.kind !== 'equation' && rule.kind !== 'program';
    if (isInGraph && rule.seesThrough === undefined)
      expect(applied.get(rule.name) ?? 0, rule.name).toBeGreaterThan(0);
  }
}
