/** Random testing accepts a correct plan, and finds and shrinks every Paxos mutant. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { defaultScope } from '../../../src/engine/verify/model/scope.ts';
import {
  type RandomOptions,
  testRandomly,
} from '../../../src/engine/verify/random/random-testing.ts';
import { defaultVerifyOptions, verify } from '../../../src/engine/verify/verify.ts';
import { baselineSource, shipped } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';
import { load } from './support.ts';

const text = (name: string): string =>
  readFileSync(new URL(`../../../protocols/${name}.ir`, import.meta.url), 'utf8');

/** The seeds below depend on every clause of the program, so its mutants are of the frozen Paxos. */
const paxos = baselineSource().text;

const options: RandomOptions = {
  seeds: 12,
  seed: 0,
  commands: 40,
  comparedSeeds: 0,
  comparedCommands: 3,
  functions: {},
  scope: defaultScope,
};

/** The clauses that count votes. `top` is the pattern for the acceptor's highest ballot. */
function votesOf(top: string): string {
  return `votes(a, x, s, i, n) :- p2b(a, x, s, i, n, ${top})
  persist votes(a, x, s, i, n) until spent(s)
  tally(count<a>, x, s, i, n) :- votes(a, x, s, i, n)
  commit(x, s) :- p2b(_, x, s, i, n, ${top})`;
}

/**
 * Paxos mutants: a name, the text to replace, its replacement, a first seed that finds the bug
 * soon, and the finding.
 */
const bugs: readonly (readonly [string, string, string, number, 'violated' | 'stalls'])[] = [
  [
    'waits for all 2f+1 votes',
    'tally(k, x, s, i, n), k > f',
    'tally(k, x, s, i, n), k > 2 * f',
    11,
    'stalls',
  ],
  ['counts a rejection as a vote', votesOf('i, n'), votesOf('_, _'), 23, 'violated'],
  [
    'does not re-propose after an election',
    'propose(x, s, n) :- again(x, s), ballot(n)',
    'propose(x, s, n) :- again(x, s), ballot(n), false',
    5,
    'stalls',
  ],
  [
    'never retransmits',
    'resend(), proposal(x, s, true), leading(), !done(s), ballot(n)',
    'resend(), proposal(x, s, true), leading(), !done(s), ballot(n), false',
    4,
    'stalls',
  ],
  ['executes a repeated command', 'id >= 0, !repeated(c, id)', 'id >= 0', 188, 'violated'],
  [
    'routes a batch by its first slot',
    'propose(x, s + o, n) :- ranked(x, o), nextSlot(s), ballot(n)',
    'propose(x, s, n) :- ranked(x, o), nextSlot(s), ballot(n), o >= 0',
    0,
    'violated',
  ],
  [
    'leads with one promise',
    'reconciles() :- completed(k), k > f,',
    'reconciles() :- completed(k), k > 0,',
    131,
    'violated',
  ],
  [
    'accepts below its promise',
    'p2a(i, x, s, n), top(n, i), floor(w), s >= w',
    'p2a(i, x, s, n), top(_, _), floor(w), s >= w',
    65,
    'violated',
  ],
];

for (const [name, from, to, seed, kind] of bugs) {
  test(`a Paxos that ${name} gets the verdict ${kind}`, soak, () => {
    expect(paxos).toContain(from);
    const wrong = load(paxos.replace(from, to));
    const { finding } = testRandomly(load(paxos), wrong, { ...options, seed });
    expect(finding?.kind).toBe(kind);
    expect(finding?.task.run.commands).toBeLessThanOrEqual(options.commands);
  });
}

test('Paxos itself passes, and its histories are linearizable', soak, () => {
  const program = shipped('paxos');
  const { finding, report } = testRandomly(program, program, { ...options, seeds: 18 });
  expect(finding).toBe(null);
  expect(report).toMatchObject({ seeds: 22, shrunk: 4, linearizable: 22 });
  expect(report).toMatchObject({ commands: 960, answered: 960 });
  expect(report.invariants.every((each) => each.verdict === 'held')).toBe(true);
});

test('long histories of a plan are found in the original', () => {
  const original = load(text('kvs'));
  const partitioned = load(
    readFileSync(new URL('../../data/verify/kvs-partitioned.ir', import.meta.url), 'utf8'),
  );
  const compared = { ...options, seeds: 0, comparedSeeds: 1, comparedCommands: 100 };
  const { finding, report } = testRandomly(original, partitioned, compared);
  expect(finding).toBe(null);
  expect(report).toMatchObject({ compared: report.scheduled, comparedCommandsMax: 100 });
});

test('verify reports the seed of a failing run and is deterministic', () => {
  const original = load(text('kvs'));
  const wrong = load(
    text('kvs').replace(
      'answer@c(id, v) :~ get(c, id, k), cell(k, _, v)',
      'answer@c(id, "old") :~ get(c, id, k), cell(k, _, _)',
    ),
  );
  const once = verify(original, wrong, { ...defaultVerifyOptions, scope: null });
  expect(once.verdict).toBe('violated');
  expect(once.counterexample?.replay.seed).toBeGreaterThanOrEqual(0);
  expect(once.counterexample?.history.length).toBeGreaterThan(0);
  expect(verify(original, wrong, { ...defaultVerifyOptions, scope: null })).toEqual(once);
});
