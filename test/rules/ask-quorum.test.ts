/** What decides whether Paxos asks a quorum. */
import { afterAll, expect, test } from 'vitest';
import { provedRules, rules } from '../../rules/index.ts';
import { askQuorum } from '../../rules/normalize/ask-quorum/rule.ts';
import { defined } from '../../src/base/assert.ts';
import { readRules } from '../../src/cli/flags.ts';
import { factsOf } from '../../src/extract/measured-facts.ts';
import { printProgram } from '../../src/ir/print.ts';
import type { Program } from '../../src/ir/program.ts';
import { type Normalized, normalize } from '../../src/rewrite/normalize.ts';
import type { ProgramFacts } from '../../src/rewrite/program-change.ts';
import { defaultLoadOptions, measureLoad } from '../../src/sim/profile/load-profile.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { shipped } from '../support/protocols.ts';
import { load } from '../verify/judge.ts';
import { runFacts } from './support/rules-at-work.ts';

const solver = createSolver({ workersMax: 1 });
afterAll(() => solver.dispose());

function rewritten(program: Program, facts: ProgramFacts): Promise<Normalized> {
  return normalize(program, { rules: [askQuorum], solver, aboutRules: new Map(), facts });
}

const [example] = askQuorum.examples.fires;
const { program } = defined(example, 'the rule has an example');

test('Paxos asks f + 1 acceptors in turn by slot, unless commands are to be fast', async () => {
  const paxos = shipped('paxos');
  const load = measureLoad(paxos, defaultLoadOptions);
  if (load.kind === 'err') throw new Error('Paxos is measured');
  const facts = { ...runFacts, ...factsOf(load.value) };
  const { steps, program: after } = await rewritten(paxos, facts);
  expect(steps.map((each) => each.summary)).toEqual([
    'sends `p2a` to 2 of 3 in turn by `s`, and to all while something must be told again',
  ]);
  expect(printProgram(after)).toContain(
    'p2a@a(me, x, s, n) :~ propose(x, s, n), acceptor(a), (ordinal(a) + (s + s / 3)) % 3 < 2\n',
  );
  const hurried = await rewritten(paxos, { ...facts, isLatencyWanted: true });
  expect(hurried.steps).toEqual([]);
  const reasons = hurried.declined.map(({ condition, reason }) => `${condition}: ${reason}`);
  expect(reasons).toContain('may-take-longer: a command would wait for the slowest of those asked');
  expect(reasons).toContain(
    'takes-turns: `n` is the same in too many messages for members to take turns by it',
  );
});

test('what was only seen in runs is no proof, and such a rule is used by those alone who ask for it', async () => {
  const { steps } = await rewritten(load(program), runFacts);
  const proofs = steps.flatMap((step) => step.proofs);
  const seen = proofs.filter(({ kind }) => kind === 'run');
  expect(seen.map(({ lemma, verdict }) => [lemma, verdict])).toEqual([
    ['answers-alike', 'unknown'],
  ]);
  const isUsed = (flag: string): boolean => {
    const read = readRules(flag);
    return read.kind === 'ok' && read.value.includes(askQuorum);
  };
  expect(rules.filter((rule) => !provedRules.includes(rule)).map(({ name }) => name)).toEqual([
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
