/** The model checker rejects every mutant plan and accepts its correct counterpart. */
import { expect, test } from 'vitest';
import { topologyOf } from '../../../src/engine/exec/topology.ts';
import { ReplayedRun } from '../../../src/engine/provenance/replay.ts';
import { Slice } from '../../../src/engine/provenance/slice.ts';
import { Derivations } from '../../../src/engine/provenance/why.ts';
import type { Cause, FailedRun } from '../../../src/engine/sim/failed-run.ts';
import { soak } from '../../support/tiers.ts';
import { mutantCases } from './mutants.ts';
import { checkPlan } from './support.ts';

function causesOf(failedRun: FailedRun): readonly Cause[] {
  const { program, clients, log } = failedRun;
  const run = new ReplayedRun(topologyOf(program, { clients, functions: {} }), log, {});
  return new Slice(new Derivations(run), failedRun, () => false).causesOf(failedRun);
}

for (const each of mutantCases) {
  test(`${each.name}: the mutant gets the verdict ${each.verdict}`, () => {
    const scope = { ...each.scope, ...each.wrongScope };
    const { verdict, counterexample } = checkPlan(
      each.original,
      each.wrong,
      each.commandSets,
      scope,
    );
    expect(verdict).toBe(each.verdict);
    expect(counterexample?.events.length).toBeGreaterThan(0);
    expect(counterexample?.diagram.length).toBe((counterexample?.events.length ?? 0) + 1);
    // A stall has no wrong answer that provenance could explain.
    expect(counterexample?.failedRun === undefined).toBe(verdict === 'stalls');
    if (counterexample?.failedRun)
      expect(causesOf(counterexample.failedRun).map(({ kind }) => kind)).toContain('send');
  });

  test(`${each.name}: the correct plan refines the original`, () => {
    const { verdict, report } = checkPlan(each.original, each.right, each.commandSets, each.scope);
    expect(verdict).toBe('refines');
    expect(report.complete).toBe(true);
  });

  test.each([
    ['without reductions', 'none'],
    ['with ample sets', 'eager'],
  ] as const)(`${each.name}: the verdicts are the same %s`, soak, (_, reductions) => {
    const scope = { ...each.scope, reductions };
    const wrong = checkPlan(each.original, each.wrong, each.commandSets, {
      ...scope,
      ...each.wrongScope,
    });
    expect(wrong.verdict).toBe(each.verdict);
    expect(checkPlan(each.original, each.right, each.commandSets, scope).verdict).toBe('refines');
  });
}
