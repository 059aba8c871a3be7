/** Members that take a message later: what decides whether Paxos has it. */
import { afterAll, expect, test } from 'vitest';
import { quorumFirst } from '../../rules/normalize/quorum-first/rule.ts';
import { defined } from '../../src/base/assert.ts';
import { factsOf, rateOf } from '../../src/extract/measured-facts.ts';
import type { Program } from '../../src/ir/program.ts';
import { type Normalized, normalize } from '../../src/rewrite/normalize.ts';
import { NO_FACTS, type ProgramFacts } from '../../src/rewrite/program-change.ts';
import { defaultLoadOptions, measureLoad } from '../../src/sim/profile/load-profile.ts';
import { measureSlowly } from '../../src/sim/profile/measure-workload.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { shipped } from '../support/protocols.ts';
import { load } from '../verify/judge.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function rewritten(program: Program, facts: ProgramFacts): Promise<Normalized> {
  return normalize(program, { rules: [quorumFirst], solver, aboutRules: new Map(), facts });
}

function measured(program: Program): ProgramFacts {
  const profile = measureLoad(program, defaultLoadOptions);
  if (profile.kind === 'err') throw new Error('the program is measured');
  const rateInTime: ProgramFacts['rateInTime'] = (after, role, clause) => {
    const slowly = measureSlowly(after, { seed: 0, functions: {} });
    return slowly === null ? null : rateOf(slowly, role, clause);
  };
  return { ...NO_FACTS, ...factsOf(profile.value), rateInTime };
}

const [example] = quorumFirst.examples.fires;
const { program: text } = defined(example, 'the rule has an example');

test('in Paxos a vote that comes late is of no use, and the stores of the example answer all the same', async () => {
  const paxos = shipped('paxos');
  const facts = measured(paxos);
  const { steps } = await rewritten(paxos, facts);
  expect(steps.map((each) => each.summary)).toEqual([
    '`acceptor` takes `p2a` at once in 2 of 3 members, in turn by `s`, and in the others after a second',
  ]);
  const hurried = await rewritten(paxos, { ...facts, isLatencyWanted: true });
  expect(hurried.steps).toEqual([]);
  const stores = load(text);
  const { steps: none, declined } = await rewritten(stores, measured(stores));
  expect(none).toEqual([]);
  expect(declined.map(({ condition, reason }) => `${condition}: ${reason}`)).toContain(
    'useless-later: `copy` is answered after a second, too',
  );
});
