/** Agreement by majorities, proved of a whole program by induction on its ticks; and programs that break it, of which it isn't. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { proveByTicks } from '../../src/prove/invariants/by-ticks.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { root } from '../support/files.ts';
import { programOf } from '../support/protocols.ts';

const solver = createSolver();
/** Enough to prove the synod, so that what it doesn't prove of a broken one isn't for want of work. */
const hasty = createSolver({ rlimit: 700_000 });
afterAll(async () => {
  await solver.dispose();
  await hasty.dispose();
});

const file = 'test/data/programs/agreement/synod.ir';
const synod = readFileSync(join(root, file), 'utf8');

async function unproved(text: string, by = solver): Promise<readonly string[]> {
  const program = programOf({ name: file, text });
  const proved = await proveByTicks(program, by);
  return [...program.invariants, ...program.lemmas]
    .filter((each) => !proved.has(each))
    .map(({ name }) => name);
}

test('the synod: every invariant, agreement among them', async () => {
  expect(await unproved(synod, hasty)).toEqual([]);
});

interface Break {
  readonly name: string;
  readonly changes: readonly (readonly [from: string, to: string])[];
}

const breaks: readonly Break[] = [
  {
    name: 'f votes decide',
    changes: [
      ['tally(k, x, _), k > f', 'tally(k, x, _), k >= f'],
      ['x, n), k > f', 'x, n), k >= f'],
    ],
  },
  { name: 'f promises are enough', changes: [['quorum(k, n), k > f', 'quorum(k, n), k >= f']] },
  { name: 'two majorities apart', changes: [['acceptor[2 * f + 1]', 'acceptor[2 * f + 2]']] },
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
    name: 'numbers that a restart forgets',
    changes: [
      ['durable relation used', 'relation used'],
      ['stable used', 'used'],
    ],
  },
];

test.each(breaks)('not shown: $name', async ({ changes }) => {
  const broken = changes.reduce((text, [from, to]) => {
    expect(text).toContain(from);
    return text.replaceAll(from, to);
  }, synod);
  expect(await unproved(broken, hasty)).toContain('agreement');
});

test('MultiPaxos: every invariant and lemma but what is shown by origins, and the one about answers', async () => {
  const paxos = readFileSync(join(root, 'protocols/paxos.ir'), 'utf8');
  const lost = await unproved(paxos);
  expect(lost).toEqual(['oneAnswer', 'validity']);
});

/** What f + 1 voters have on disk is elected. */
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

test('a lemma counts who has it on disk, and speaks of what never was', async () => {
  expect(await unproved(election('f'))).toEqual([]);
  expect(await unproved(election('f + 1'))).toEqual(['backed']);
});
