/** When `normalize/quorum-first` applies, according to measured load. */
import { afterAll, expect, test } from 'vitest';
import { quorumFirst } from '../../../rules/normalize/quorum-first/rule.ts';
import { defined } from '../../../src/base/assert.ts';
import { measureAtLowRate } from '../../../src/engine/sim/profile/measure-workload.ts';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { factsOf, rateOf } from '../../../src/optimizer/extract/measured-facts.ts';
import { type Normalized, normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import { NO_FACTS, type ProgramFacts } from '../../../src/optimizer/rewrite/program-facts.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function rewritten(program: Program, facts: ProgramFacts): Promise<Normalized> {
  return normalize(program, { rules: [quorumFirst], solver, facts });
}

function measured(program: Program): ProgramFacts {
  const profile = measureLoad(program, defaultLoadOptions);
  if (profile.kind === 'err') throw new Error('the program is measured');
  const slowRate: ProgramFacts['rateWithTimeouts'] = (after, role, clause) => {
    const slowly = measureAtLowRate(after, { seed: 0, functions: {} });
    return slowly === null ? null : rateOf(slowly, role, clause);
  };
  return { ...NO_FACTS, ...factsOf(profile.value), rateWithTimeouts: slowRate };
}

const [example] = quorumFirst.examples.fires;
const { program: text } = defined(example, 'the rule has an example');

test(
  'Paxos defers proposals, which become obsolete, but stores that always reply do not defer',
  soak,
  async () => {
    const paxos = shipped('paxos');
    const facts = measured(paxos);
    const { steps } = await rewritten(paxos, facts);
    expect(steps.map((each) => each.summary)).toEqual([
      '`acceptor` processes `p2a` immediately at 2 of 3 members, round-robin by `s`, and a second later at the others',
      '`store` processes `mark` immediately at 2 of 3 members, round-robin by `s`, and a second later at the others',
    ]);
    const forLatency = await rewritten(paxos, { ...facts, optimizesLatency: true });
    expect(forLatency.steps).toEqual([]);
    const stores = load(text);
    const { steps: none, declined } = await rewritten(stores, measured(stores));
    expect(none).toEqual([]);
    expect(declined.map(({ condition, reason }) => `${condition}: ${reason}`)).toContain(
      'useless-later: `copy` is still answered after the delay',
    );
  },
);
