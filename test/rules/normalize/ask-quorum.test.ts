/** When `normalize/ask-quorum` applies, and how its unproved condition is reported. */
import { afterAll, expect, test } from 'vitest';
import { defaultRules, rules } from '../../../rules/index.ts';
import { askQuorum } from '../../../rules/normalize/ask-quorum/rule.ts';
import { defined } from '../../../src/base/assert.ts';
import { defaultLoadOptions, measureLoad } from '../../../src/engine/sim/profile/profiler.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { factsOf } from '../../../src/optimizer/extract/measured-facts.ts';
import { type Normalized, normalize } from '../../../src/optimizer/rewrite/normalize.ts';
import type { ProgramFacts } from '../../../src/optimizer/rewrite/program-facts.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { readRules } from '../../../src/tools/cli/options/optimizer.ts';
import { load } from '../../engine/verify/support.ts';
import { shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { runFacts } from '../support/apply-rules.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function rewritten(program: Program, facts: ProgramFacts): Promise<Normalized> {
  return normalize(program, { rules: [askQuorum], solver, facts });
}

const [example] = askQuorum.examples.fires;
const { program } = defined(example, 'the rule has an example');

test(
  'Paxos sends to f + 1 acceptors, round-robin by slot, unless the objective is latency',
  soak,
  async () => {
    const paxos = shipped('paxos');
    const load = measureLoad(paxos, defaultLoadOptions);
    if (load.kind === 'err') throw new Error('Paxos is measured');
    const facts = { ...runFacts, ...factsOf(load.value) };
    const { steps, program: after } = await rewritten(paxos, facts);
    expect(steps.map((each) => each.summary)).toEqual([
      'sends `p2a` to 2 of 3 members, round-robin by `s`, and to all after a retransmission',
      'sends `mark` to 2 of 3 members, round-robin by `s`, and to all after a retransmission',
    ]);
    expect(printProgram(after)).toContain(
      'p2a@a(me, x, s, n) :~ proposes(x, s, n), acceptor(a), (ordinal(a) + (s % 3 + s / 3)) % 3 < 2\n',
    );
    const forLatency = await rewritten(paxos, { ...facts, optimizesLatency: true });
    expect(forLatency.steps).toEqual([]);
    const reasons = forLatency.declined.map(({ condition, reason }) => `${condition}: ${reason}`);
    expect(reasons).toContain(
      'may-take-longer: a command would wait for the slowest member of the quorum',
    );
    expect(reasons).toContain(
      'takes-turns: `n` has the same value in too many messages to balance load',
    );
  },
);

test('a condition tested by simulation gives no witness, and its rule is opt-in', async () => {
  const { steps } = await rewritten(load(program), runFacts);
  expect(steps.map(({ rule, match }) => rule.witness(match))).toEqual([{ kind: 'none' }]);
  const isUsed = (flag: string): boolean => {
    const read = readRules(flag);
    return read.kind === 'ok' && read.value.includes(askQuorum);
  };
  expect(rules.filter((rule) => !defaultRules.includes(rule)).map(({ name }) => name)).toEqual([
    'normalize/grid-quorums',
    'normalize/flexible-quorums',
    'normalize/batch-messages',
    'normalize/share-proxies',
    'normalize/ask-quorum',
    'normalize/quorum-first',
  ]);
  expect(['all', 'normalize', 'published', 'all,normalize/ask-quorum'].map(isUsed)).toEqual([
    ...[false, false, false],
    true,
  ]);
});
