/** Operations that can fail: when a tick faults, and that the join order plays no part. */
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { Machine } from '../../../src/engine/exec/machine.ts';
import { parameterValues } from '../../../src/language/ir/constant.ts';
import { soak } from '../../support/tiers.ts';
import { codeOf, message, programOf, roleOf, runnerOf } from './role-runner.ts';
import { compareFastPath } from './support/compare-fast-path.ts';
import {
  type ChannelInput,
  messages,
  outcomesLikeReference,
  parseInputs,
} from './support/compare-reference.ts';
import { partialRole, randomClause, randomInputs } from './support/partial-role.ts';

const max = Number.MAX_SAFE_INTEGER;

/** Runs one tick for each part of `inputs` between semicolons, and returns the last outcome. */
function outcomeOf(statements: string, inputs: string): string | undefined {
  const text = partialRole(statements);
  const ticks = inputs.split('; ').map(parseInputs);
  compareFastPath(codeOf(programOf(text), 'n'), 0, messages(ticks.flat()));
  compareSkipping(text, ticks);
  return outcomesLikeReference(text, ticks).at(-1);
}

/** Checks that full ticks and the fast path derive all that does not fault, if faults are skipped. */
function compareSkipping(text: string, ticks: readonly (readonly ChannelInput[])[]): void {
  outcomesLikeReference(text, ticks, 'report');
  outcomesLikeReference(text, ticks, 'skip');
  const code = codeOf(programOf(text), 'n', { limits: { onFault: 'skip' } });
  compareFastPath(code, 0, messages(ticks.flat()));
}

test.each([
  ['a negation', 'one(x), !zero(x), y = x + 9007199254740991 + 1', 'one 0', ''],
  ['an empty relation', 'one(x), y = 6 / x, b(_, _)', 'one 0', ''],
  ['a later join', 'one(x), y = 6 / x, b(x, z), z > 1', 'two 0 1; one 0', ''],
  ['another partial condition', 'one(x), y = 6 / x, 1 / (x + 1) > 5', 'one 0', ''],
  ['`&&` over an undefined variable', 'one(x), y = 6 / x, x != 0 && y > 0', 'one 0', ''],
  ['`defined`', 'one(x), y = 6 / x, defined((x, 6 / x))', 'one 0', ''],
  ['`defined` of its result', 'one(x), y = 6 / x, defined(y)', 'one 0', ''],
  ['`defined` around it', 'one(x), !defined(6 / x), y = 1', 'one 0', 'out@0 0,1'],
  ['no `defined` of another one', 'one(x), y = 6 / x, defined(x + 1)', 'one 0', 'fault'],
  ['a column beside a computed one', 'one(x), b(1, 6 / x), y = 1', 'two 2 2; one 0', ''],
  ['nothing if that column matches', 'one(x), b(1, 6 / x), y = 1', 'two 1 2; one 0', 'fault'],
  ['no condition on the result', 'one(x), y = 6 / x, y > 9, y < 0', 'one 0', 'fault'],
  ['no guess of the result', 'one(x), y = 6 / x, y == x, y > 5', 'one 0', 'fault'],
  ['an equation that orders the join', 'one(x), b(y + 1, y), y == x / x', 'two 5 1; one 0', ''],
  ['no negation of the result', 'one(x), !end(6 / x), y = 1', 'one 0', 'fault'],
  [
    'a false condition on a fact that is equated with the result',
    'one(x), z = 6 / x, b(y, _), y == z, y > 5',
    'two 1 1; one 0',
    '',
  ],
])('an operation is protected by %s', (_, body, inputs, expected) => {
  expect(outcomeOf(`out@p(x, y) :~ left(p), ${body}`, inputs)).toBe(expected);
});

test('a tick faults when a guard of a stored fact disappears', () => {
  const clause = 'h(x, y) :- b(_, x), y = 6 / x, a(z), z > x, !seen(x)';
  expect(outcomeOf(clause, 'two 1 0; one 1; one 0')).toBe('');
  expect(outcomeOf(clause, 'two 1 0; one 1; one 0; one 2')).toBe('fault');
});

test('a value of a lattice that is not final causes no fault', () => {
  const clauses = `relation top(x: max<int>)
  top(x) :- one(x)
  top(7) :- top(x), x >= 0
  top(x + ${max - 9}) :- top(x), x >= 9
  out@p(x, 0) :~ top(x), left(p)`;
  expect(outcomeOf(clauses, 'one 1')).toBe('out@0 7,0');
  expect(outcomeOf(clauses, 'one 10')).toBe('fault');
});

test('a protected failure does not reload the state', () => {
  const machine = new Machine(
    codeOf(programOf(partialRole('h(x, y) :- a(x), y = 6 / x, b(x, z), z > 1')), 'n'),
    0,
  );
  for (const input of parseInputs('two 0 1, one 0, end 3')) {
    expect(machine.tick(messages([input])).kind).toBe('ticked');
  }
  expect(machine.generation).toBe(1);
});

test('a guard protects an external function', () => {
  const program = roleOf(
    'out@p(x, y) :~ ping(x), y = seal(x), in(x, z), z > 0, left(p)',
    'function seal(x: int): int extern',
  );
  const node = runnerOf(program, 'n');
  expect(node.settle(message('ping', 1), message('in', 1, 0))).toEqual([]);
  expect(() => node.settle(message('ping', 1), message('in', 1, 1))).toThrow("isn't bound");
});

test.each([
  ['stored facts', 'b'],
  ['messages', 'two'],
])('a sum over %s is exact in every order, or faults', (_, from) => {
  const clauses = `h(0, sum<y, x>) :- ${from}(x, y)\n  out@p(x, y) :~ h(x, y), left(p)`;
  const rows = [`two 1 ${max}`, 'two 2 2', `two 3 ${-max}`];
  for (const first of [0, 1, 2]) {
    const inputs = [...rows.slice(first), ...rows.slice(0, first)].join(', ');
    expect(outcomeOf(clauses, inputs)).toBe('out@0 0,2');
  }
  expect(outcomeOf(clauses, `two 1 ${max}, two 2 1`)).toBe('fault');
  expect(outcomeOf(clauses, `two 1 ${-max}, two 2 -1`)).toBe('fault');
});

test('a sum stays exact under deletions, and faults if one takes it out of range', () => {
  const clauses = 'h(0, sum<y, x>) :- b(x, y)\n  out@p(x, y) :~ h(x, y), left(p)';
  const start = `two 1 ${max}, two 2 2, two 3 ${-max}`;
  expect(outcomeOf(clauses, `${start}; end 1, end 3; two 4 1`)).toBe('out@0 0,3');
  expect(outcomeOf(clauses, `${start}; end 3; one 1`)).toBe('fault');
  expect(outcomeOf('h(0, sum<x>) :- a(x)', `one ${max}; one 1; one 1`)).toBe('fault');
});

test('constants are evaluated like other expressions', () => {
  const program = roleOf(
    `out@p(rest, -${max} % 7) :~ ping(_), left(p), guarded == 2`,
    `param rest = -${max} % 7\nparam guarded = if false && 1 / 0 > 0 then 1 else 2`,
  );
  expect(parameterValues(program).get('rest')).toBe(4);
  expect(runnerOf(program, 'n').settle(message('ping', 0))).toEqual(['out@0(4, 4)']);
});

/** Compares random clauses with the reference and with a permutation. Returns how many fault. */
function compareRandomClauses(from: number, to: number): number {
  let faults = 0;
  for (let seed = from; seed < to; seed++) {
    const prng = Prng.fromSeed(seed);
    const { head, body } = randomClause(prng);
    const [written = '', permuted = ''] = [body, prng.shuffle(body)].map((literals) =>
      partialRole(`${head} ${literals.join(', ')}`),
    );
    const ticks = Array.from({ length: 8 }, (_, at) =>
      randomInputs(prng, at < 2 ? 1 : prng.below(3)),
    );
    const outcomes = outcomesLikeReference(written, ticks);
    expect(outcomesLikeReference(permuted, ticks), permuted).toEqual(outcomes);
    compareFastPath(codeOf(programOf(permuted), 'n'), 0, messages(randomInputs(prng, 10)));
    if (!outcomes.includes('fault')) continue;
    faults += 1;
    const later = Array.from({ length: 8 }, () => randomInputs(prng, prng.below(3)));
    compareSkipping(permuted, [...ticks, ...later]);
  }
  return faults;
}

test('random clauses agree with the reference in any order of their literals', soak, () => {
  const faults = compareRandomClauses(0, 30);
  expect(faults).toBeGreaterThan(5);
  expect(faults).toBeLessThan(25);
});

test('many random clauses agree with the reference', soak, () => {
  expect(compareRandomClauses(30, 600)).toBeGreaterThan(100);
});
