/** Tests induction on ticks: agreement is proved for the synod, and is not proved for its mutants. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { proveByTicks } from '../../../src/proof/prove/invariants/tick-induction.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { root } from '../../support/files.ts';
import { programOf } from '../../support/protocols.ts';
import { soak } from '../../support/tiers.ts';

const solver = createSolver();
/**
 * This smaller budget suffices for the correct synod, so mutants do not fail merely for lack of
 * budget.
 */
const limited = createSolver({ rlimit: 700_000 });
afterAll(async () => {
  await solver.dispose();
  await limited.dispose();
});

const file = 'test/data/programs/agreement/synod.ir';
const synod = readFileSync(join(root, file), 'utf8');

async function unproved(text: string, by = solver): Promise<readonly string[]> {
  const program = programOf({ name: file, text });
  const outcomes = await proveByTicks(program, by);
  return [...program.invariants, ...program.lemmas]
    .filter((each) => outcomes.get(each)?.kind !== 'proved')
    .map(({ name }) => name);
}

test('all invariants of the synod are proved, including agreement', soak, async () => {
  expect(await unproved(synod, limited)).toEqual([]);
});

interface Mutant {
  readonly name: string;
  readonly changes: readonly (readonly [from: string, to: string])[];
}

const mutants: readonly Mutant[] = [
  {
    name: 'f votes decide',
    changes: [
      ['tally(k, x, _), k > f', 'tally(k, x, _), k >= f'],
      ['x, n), k > f', 'x, n), k >= f'],
    ],
  },
  { name: 'f promises are enough', changes: [['quorum(k, n), k > f', 'quorum(k, n), k >= f']] },
  { name: 'quorums need not intersect', changes: [['acceptor[2 * f + 1]', 'acceptor[2 * f + 2]']] },
  { name: 'the value of the lowest ballot', changes: [['best(max<m, j>', 'best(min<m, j>']] },
  {
    name: 'any value that was reported',
    changes: [['report(_, x, m, j, n)\n', 'report(_, x, _, _, n)\n']],
  },
  { name: 'two values in a ballot', changes: [['!picked(_, n), best', 'best']] },
  { name: 'a promise before it is on disk', changes: [['stable promised(i, n), ', '']] },
  {
    name: 'a vote before it is on disk',
    changes: [['stable vote(x, n, i)\n}', 'vote(x, n, i)\n}']],
  },
  { name: 'votes below a promise', changes: [['p2a(i, x, n), top(n, i)', 'p2a(i, x, n)']] },
  {
    name: 'ballot numbers are lost in a restart',
    changes: [
      ['durable relation used', 'relation used'],
      ['stable used', 'used'],
    ],
  },
];

test.each(mutants)('agreement is not proved for the mutant: $name', soak, async ({ changes }) => {
  const broken = changes.reduce((text, [from, to]) => {
    expect(text).toContain(from);
    return text.replaceAll(from, to);
  }, synod);
  expect(await unproved(broken, limited)).toContain('agreement');
});

/** A program that elects a value once f + 1 voters have it on disk. */
const election = (least: string): string => `
param f = 1
role client external
role leader {
  relation votes(a: voter, x: string)
  relation tally(k: int, x: string)

  votes(a, x) :- vote(a, x)
  persist votes
  tally(count<a>, x) :- votes(a, x)
  elected@c(x) :~ ask(c), tally(k, x), k > f
}
role voter[2 * f + 1] {
  durable relation chosen(x: string)

  chosen(x) :- name(x)
  persist chosen
  vote@l(me, x) :~ stable chosen(x), leader(l)
}
channel name(x: string): client -> voter
channel vote(a: voter, x: string): voter -> leader
channel ask(c: client): client -> leader
channel elected(x: string): leader -> client
lemma told: vote(a, x) => stable chosen@a(x)
lemma counted: elected(x) => tally(k, x), k > f
lemma backed: elected(x) => voters > ${least} where voters = count<a>: stable chosen@a(x)
lemma never: elected(x), !vote(_, x) => false`;

test('a lemma can count and negate facts of the history', async () => {
  expect(await unproved(election('f'))).toEqual([]);
  expect(await unproved(election('f + 1'))).toEqual(['backed']);
});
