/** Virtual counts, which are read by group and have no table (codegen/plan/virtual-counts.ts). */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { soak } from '../../support/tiers.ts';
import { codeOf, programOf } from './role-runner.ts';
import { type ChannelInput, compareWithReference } from './support/compare-reference.ts';

/** A role that counts votes and deletes them with their slot. `extra` adds clauses. */
function votesOf(extra: string): string {
  return `
role other external
role n {
  relation votes(a: int, s: int, n: int)
  relation tally(k: int, s: int, n: int)
  relation chosen(s: int)
  relation spent(s: int)
  votes(a, s, n) :- vote(a, s, n)
  persist votes(a, s, n) until spent(s)
  tally(count<a>, s, n) :- votes(a, s, n)
  chosen(s) :- vote(_, s, n), tally(2, s, n)
  spent(s) :- chosen(s)
  spent(s) :- drop(s)
  chose@o(s) :~ chosen(s), other(o)
  lone@o(s) :~ vote(_, s, n), !tally(2, s, n), other(o)
  size@o(k, s) :~ ask(s, n), tally(k, s, n), other(o)
  ${extra}
}
channel vote(a: int, s: int, n: int): other -> n
channel drop(s: int): other -> n
channel ask(s: int, n: int): other -> n
channel chose(s: int): n -> other
channel lone(s: int): n -> other
channel size(k: int, s: int): n -> other
`;
}

const small = fc.integer({ min: 0, max: 2 });
const input: fc.Arbitrary<ChannelInput> = fc.oneof(
  fc.tuple(fc.constant('vote'), small, small, small),
  fc.tuple(fc.constant('ask'), small, small),
  fc.tuple(fc.constant('drop'), small),
);

test('a virtual count agrees with the reference', () => {
  const runs = fc.array(fc.array(input, { maxLength: 5 }), { maxLength: 14 });
  const property = fc.property(runs, (ticks) => compareWithReference(votesOf(''), ticks));
  fc.assert(property, { seed: 20261123, numRuns: 60 });
});

test.each([
  ['only looked up by group', '', false],
  ['read incrementally', 'size@o(k, s) :~ tally(k, s, _), other(o)', true],
  ['searched by its value', 'lone@o(s) :~ ask(_, n), tally(1, s, n), other(o)', true],
  ['also derived by another clause', 'tally(0, s, n) :- ask(s, n)', true],
])('a count gets a table only if needed: %s', (_, extra, hasFacts) => {
  const { text } = codeOf(programOf(votesOf(extra)), 'n');
  expect(/function put_t\d+__tally\(/.test(text)).toBe(hasFacts);
});

test.each([
  ['one column', 'voters(count<a>, s) :- votes(a, s, _)'],
  ['two columns', 'voters(count<a, n % 2>, s) :- votes(a, s, n)'],
])('a count of %s that several facts share agrees with the reference', soak, (_, counting) => {
  const text = votesOf(`
    relation voters(k: int, s: int)
    ${counting}
    size@o(k, 100 + s) :~ voters(k, s), other(o)`);
  // More voters than a group keeps in its list.
  const vote = fc.tuple(
    fc.constant('vote'),
    fc.nat(30),
    fc.nat(1),
    fc.integer({ min: 3, max: 60 }),
  );
  const tick = fc.array(fc.oneof({ arbitrary: vote, weight: 8 }, input), { maxLength: 8 });
  const runs = fc.array(tick, { minLength: 10, maxLength: 20 });
  const property = fc.property(runs, (ticks) => compareWithReference(text, ticks));
  fc.assert(property, { seed: 20261226, numRuns: 60 });
});
