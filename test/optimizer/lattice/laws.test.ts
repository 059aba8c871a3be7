/**
 * Tests that the laws of declared lattices are proved, refuted with values, or reported as
 * unproved.
 */
import { afterAll, expect, test } from 'vitest';
import { rules } from '../../../rules/index.ts';
import { renderDiagnostics } from '../../../src/base/diagnostic-text.ts';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { checkLaws } from '../../../src/optimizer/lattice/check.ts';
import { lawsOf } from '../../../src/proof/prove/lattice-laws.ts';
import { createSolver } from '../../../src/proof/smt/solver.ts';
import { programOf } from '../../language/analysis/support.ts';
import { queriesOf, search } from '../../rules/support/apply-rules.ts';
import { soak } from '../../support/tiers.ts';

const solver = createSolver();
afterAll(() => solver.dispose());

const programText = `role client external
role node { relation r(x: Top)
  r(x) :- put(x)
  persist r
}
channel put(x: ELEMENT): client -> node`;

async function diagnose(
  lattice: string,
  functions: ExternalFunctions = {},
): Promise<readonly string[]> {
  const element = /\(a: (.*?), b:/.exec(lattice)?.[1] ?? 'int';
  const text = `${lattice}\n${programText.replace('ELEMENT', element)}`;
  const loaded = loadProgram({ name: 'top.ir', text });
  if (loaded.kind === 'err') throw new Error(loaded.error[0]?.message);
  const found = await checkLaws(loaded.value, solver, functions);
  return found.map(({ code, message, notes }) =>
    [code, message, ...notes.map((n) => n.message)].join(' | '),
  );
}

test.each([
  'lattice Top(a: int, b: int) = if a > b then a else b',
  'lattice Top(a: int, b: int) = max(a, b)',
  'lattice Top(a: (int, int), b: (int, int)) = (max(a.0, b.0), min(a.1, b.1))',
  'lattice Top(a: (int, string), b: (int, string)) = if a.0 > b.0 || a.0 == b.0 && a.1 > b.1 then a else b',
  'lattice Top(a: string, b: string) = if size(a) > size(b) || size(a) == size(b) && a > b then a else b',
  'function wins(a: int, b: int): bool = a >= b\nlattice Top(a: int, b: int) = if wins(a, b) then a else b',
  'lattice Top(a: bool, b: bool) = a || b',
])('%s satisfies the laws', async (lattice) => {
  expect(await diagnose(lattice)).toEqual([]);
});

test('a merge that returns its second argument is not commutative', async () => {
  expect(await diagnose('lattice Top(a: int, b: int) = b')).toEqual([
    "RW0001 | the merge of `Top` isn't commutative | for example: Top(0, 1) = 1, but Top(1, 0) = 0",
  ]);
});

test('a merge by version without a tie-break is not commutative', async () => {
  const [found, ...more] = await diagnose(
    'lattice Top(a: (int, int), b: (int, int)) = if a.0 >= b.0 then a else b',
  );
  expect(more).toEqual([]);
  expect(found).toMatch(
    /^RW0001 .* isn't commutative \| for example: Top\(\((\d), \d\), \(\1, \d\)\)/,
  );
});

test('a sum is not idempotent, and a mean is not associative', async () => {
  expect(
    (await diagnose('lattice Top(a: int, b: int) = a + b')).map((each) => each.slice(0, 44)),
  ).toEqual(["RW0001 | the merge of `Top` isn't idempotent"]);
  expect((await diagnose('lattice Top(a: int, b: int) = (a + b) / 2')).join('\n')).toMatch(
    /^RW0001 \| the merge of `Top` isn't associative/,
  );
});

test('a law that depends on an uninterpreted function is not proved', async () => {
  expect(
    await diagnose('lattice Top(a: int, b: int) = if hash(a) > hash(b) then a else b'),
  ).toEqual([
    'RW0002 | the merge of `Top` is not proved to be commutative: it depends on functions or values that the solver does not model',
  ]);
});

test.each([
  ['string', 'concat(a, b)', /idempotent .* Top\("(.)", "\1"\) = "\1\1", not "\1"/],
  ['string', 'if size(a) >= size(b) then a else b', /commutative .* Top\("[ab]", "[ab]"\)/],
  ['string', 'if a == "gone" then a else max(a, b)', /commutative .*"gone"/],
  ['(int, string)', 'if a.0 >= b.0 then a else b', /commutative .* Top\(\(\d, "[ab]"\)/],
  ['set<int>', 'if size(a) > size(b) then a else b', /commutative .* Top\(\{\d\}, \{\d\}\)/],
  ['set<int>', 'if size(union(a, b)) > 8 then a else union(a, b)', /commutative/],
  ['map<string, max<int>>', 'if size(a) > size(b) then a else b', /commutative .*\{"[ab]": \d\}/],
  ['list<int>', 'concat(a, b)', /idempotent .* Top\(\[\d\], \[\d\]\)/],
  ['int', 'if a == b then a else a * a * b * b % 7', /associative/],
  // Testing does not draw 1234, and the solver has no strings.
  [
    '(int, string)',
    'if a.0 * 7 == 8638 && a.0 == b.0 then a else max(a, b)',
    /Top\(\(1234, "[ab]"\)/,
  ],
])('a merge of %s by %s is refuted with values', async (type, merge, example) => {
  const found = await diagnose(`lattice Top(a: ${type}, b: ${type}) = ${merge}`);
  expect(found.filter((each) => each.startsWith('RW0001')).join('\n')).toMatch(example);
});

test.each([
  'lattice Top(a: set<int>, b: set<int>) = union(a, b)',
  'lattice Top(a: string, b: string) = if a == "" then b else if a > b then a else b',
  'enum E { Off, On }\nlattice Top(a: E, b: E) = if a == On || b == On then On else Off',
  'type R = { n: int }\nlattice Top(a: R, b: R) = R {n: max(a.n, b.n)}',
])('%s is not refused for a spurious counterexample', async (lattice) => {
  expect((await diagnose(lattice)).join()).not.toContain('RW0001');
});

test('an external merge is tested if it is implemented', async () => {
  const lattice =
    'function pick(a: int, b: int): int extern\nlattice Top(a: int, b: int) = pick(a, b)';
  expect(await diagnose(lattice)).toEqual([]);
  expect(await diagnose(lattice, { pick: (a, b) => (a > b ? a : b) })).toEqual([]);
  expect((await diagnose(lattice, { pick: (a) => a })).join()).toContain("isn't commutative");
});

test('the diagnostic points at the declaration', async () => {
  const text = `lattice Top(a: int, b: int) = b\n${programText.replace('ELEMENT', 'int')}`;
  const source = { name: 'late.ir', text };
  const loaded = loadProgram(source);
  if (loaded.kind === 'err') throw new Error('the program loads');
  const found = await checkLaws(loaded.value, solver);
  expect(renderDiagnostics(found, source)).toContain('late.ir:1:');
});

test('each law of a proved lattice is an obligation', () => {
  const program = programOf(
    `lattice Top(a: int, b: int) = max(a, b)\n${programText.replace('ELEMENT', 'int')}`,
  );
  const laws = program.lattices.flatMap((each) => lawsOf(program, each));
  expect(laws.map((each) => each.title)).toEqual([
    'Top is commutative',
    'Top is associative',
    'Top is idempotent',
  ]);
});

/**
 * Returns the claims and rejections of monotonic decoupling for a program with a lattice column.
 */
async function decouplingResults(lattice: string): Promise<readonly string[]> {
  const program = programOf(`
${lattice}
role client external
role server {
  relation known(k: int, x: Top)
  relation asked(c: client, k: int)
  known(k, x) :- put(_, k, x)
  persist known
  asked(c, k) :- ask(c, k)
  persist asked
  stored@c(k) :~ put(c, k, _)
  told@c(k, x) :~ asked(c, k), known(k, x)
}
channel put(c: client, k: int, x: int): client -> server
channel ask(c: client, k: int): client -> server
channel stored(k: int): server -> client
channel told(k: int, x: Top): server -> client
`);
  const found = await search(program, rules, solver);
  const own = [...found.applications.values()].filter(
    ({ rule }) => rule.name === 'decouple/monotonic',
  );
  const queries = await Promise.all(own.map((each) => queriesOf(each, 'lattice-laws', solver)));
  const applied = [...queries.flat(2), ...own.flatMap(({ assumed }) => assumed)];
  const declined = found.declined
    .filter(({ rule, condition }) => rule === 'decouple/monotonic' && condition === 'lattice-laws')
    .map(({ reason, verdict, counterexample }) => [verdict, reason, ...counterexample].join(' | '));
  return [...new Set([...applied, ...declined])];
}

test('a rule that relies on a lattice checks its laws', soak, async () => {
  expect(await decouplingResults('lattice Top(a: int, b: int) = max(a, b)')).toContain(
    'Top is commutative',
  );
  expect(await decouplingResults('lattice Top(a: int, b: int) = b')).toEqual([
    'refuted | Top is commutative: refuted | a = 3 | b = 2 | one way = 2 | the other way = 3',
  ]);
});

test('the laws of a merge with an external function are listed as assumptions', async () => {
  const found = await decouplingResults(
    'function pick(a: int, b: int): int extern fd (a, b -> result)\nlattice Top(a: int, b: int) = pick(a, b)',
  );
  expect(found).toContain(
    '`Top` is commutative, associative and idempotent with the implementation of `pick`',
  );
});
