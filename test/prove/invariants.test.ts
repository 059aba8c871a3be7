/** Declared invariants by induction on how facts come about: what is shown of the shipped programs, and what must not be. */
import { afterAll, expect, test } from 'vitest';
import type { Program } from '../../src/ir/program.ts';
import { proveInvariants } from '../../src/prove/invariants/prove-invariants.ts';
import { createSolver } from '../../src/smt/solver.ts';
import { brokenPrograms, programOf, shipped } from '../support/protocols.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

async function provedIn(program: Program, names: readonly string[]): Promise<readonly string[]> {
  const invariants = program.invariants.filter(({ name }) => names.includes(name));
  const proofs = await proveInvariants({ ...program, invariants }, solver);
  return proofs.flatMap(({ invariant, outcome }) =>
    outcome.kind === 'proved' && names.includes(invariant.name) ? [invariant.name] : [],
  );
}

test.each([
  ['2pc', ['voteOnDisk', 'decisionOnDisk', 'ackOnDisk']],
  ['2pc-recovery', ['voteOnDisk', 'commitOnDisk']],
  ['abd', ['validity', 'writingOnDisk']],
  ['blob-store', ['genuine']],
  // One value a version follows from the others, and from what clients promise of their ids.
  ['chain', ['oneValue', 'validity', 'sentOnDisk']],
  ['kvs', ['validity']],
  ['quota', ['asked']],
  // With the lemmas that the program declares.
  ['tickets', ['unique']],
  ['voting', ['asked']],
])('of %s are shown: %s', async (name, names) => {
  expect(await provedIn(shipped(name), names)).toEqual(names);
});

const violated = brokenPrograms().flatMap(({ name, source, expectation }) =>
  expectation.kind === 'violates' ? [{ name, source, invariants: expectation.invariants }] : [],
);

test('there are broken programs that violate invariants', () => {
  expect(violated.length).toBeGreaterThan(15);
});

test.each(violated)('$name: nothing that it violates is shown', async ({ source, invariants }) => {
  // With its lemmas Paxos takes a minute.
  expect(await provedIn({ ...programOf(source), lemmas: [] }, invariants)).toEqual([]);
});

/** A server that says what it was told; `x` holds in each of them, or seems to. */
const told = (clauses: string, invariant: string): Program =>
  programOf({
    name: 'told.ir',
    text: `
role client external
role server[2] {
  relation known(k: int, v: int)
  ${clauses}
  said@c(k, v) :~ ask(c, k), known(k, v)
}
channel tell(k: int, v: int): client -> server
channel ask(c: client, k: int): client -> server
channel said(k: int, v: int): server -> client
invariant x: ${invariant}`,
  });

const keeping = 'known(k, v) :- tell(k, v) persist known';

test.each([
  ['what holds at one member holds at all', keeping, 'known(k, v), server(p) => known@p(k, v)'],
  ['another value of the same fact', keeping, 'said(k, v) => tell(v, k)'],
  [
    'a value that a count gives',
    'known(count<v>, k) :- tell(k, v) persist known',
    'known(k, v) => tell(v, k)',
  ],
  [
    'what only one of two clauses says',
    `${keeping} known(k, 0) :- ask(_, k)`,
    'known(k, v) => tell(k, v)',
  ],
  ['an initial fact', `${keeping} init known(1, 2)`, 'known(k, v) => tell(k, v)'],
  ['two facts of one key', keeping, 'known(k, v), known(k, w) => v == w'],
])('not shown: %s', async (_, clauses, invariant) => {
  expect(await provedIn(told(clauses, invariant), ['x'])).toEqual([]);
});

test.each([
  ['what was said was told', keeping, 'said(k, v) => tell(k, v)'],
  [
    'the greatest of several is one of them',
    'known(k, max<v>) :- tell(k, v)',
    'known(k, v) => tell(k, v)',
  ],
  [
    'by induction through a loop',
    `${keeping} known(k, v) :+ known(k, v), ask(_, k)`,
    'known(k, v) => tell(k, v)',
  ],
  [
    'what an initial fact is, too',
    `${keeping} init known(1, 2)`,
    'known(k, v), k != 1 => tell(k, v)',
  ],
])('shown: %s', async (_, clauses, invariant) => {
  expect(await provedIn(told(clauses, invariant), ['x'])).toEqual(['x']);
});
