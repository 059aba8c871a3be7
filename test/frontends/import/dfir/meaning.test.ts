import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { operators } from '../../../../src/frontends/import/dfir/operators.ts';
import { root } from '../../../support/files.ts';
import { deployed, imported, type Request } from './support.ts';

/** Feeds one batch of numbers per tick to `n`, and returns what reaches `out` after each. */
async function outputs(flow: string, batches: readonly (readonly number[])[]): Promise<string[]> {
  const node = await deployed(`
    n = source_stream(input) -> map(|x: i64| x) -> tee();
    out = union() -> dest_sink(o);
    ${flow};`);
  return batches.map((batch) =>
    node
      .send(batch.map((x): Request => ['input', x]))
      .map((line) => line.replace(/^o ?/, ''))
      .join(', '),
  );
}

describe('operators', () => {
  const sides =
    'n -> filter(|x| *x < 10) -> map(|x| (x, ())) -> [0]j; n -> filter(|x| *x > 10) -> map(|x| (x - 10, x)) -> [1]j';
  const signs = 'n -> filter(|x| *x > 0) -> [pos]d; n -> map(|x| -x) -> [neg]d';
  const count = 'fold_keyed(|| 0, |n, _| *n += 1) -> map(|(_, n)| n) -> out';

  it.each<[string, number[][], string[]]>([
    [`${sides}; j = join() -> out`, [[1], [11], [1, 11]], ['', '', '1 11']],
    [
      `${sides}; j = join::<'static, 'tick>() -> out`,
      [[12], [2], [12], [12]],
      ['', '', '2 12', '2 12'],
    ],
    [`${sides}; j = join::<'tick, 'static>() -> out`, [[2], [12], [2]], ['', '', '2 12']],
    [`${sides}; j = join::<'static>() -> out`, [[2], [12], [3]], ['', '2 12', '']],
    [`${sides}; j = join() -> ${count}`, [[1, 1, 11, 11]], ['1']],
    [`${sides}; j = join_multiset() -> ${count}`, [[1, 1, 11, 11, 11]], ['6']],
    [
      `${sides}; n -> map(|x| (x, ())) -> u; n -> map(|x| (x, ())) -> u; u = union() -> [0]k; j = join() -> null(); n -> map(|x| (x, ())) -> [1]k; k = join() -> ${count}`,
      [[1]],
      ['1'],
    ],
    [`${signs}; d = difference() -> out`, [[1, 2, -1], [1]], ['2', '1']],
    [`${signs}; d = difference::<'tick, 'static>() -> out`, [[-1], [1, 2]], ['', '2']],
    [
      `n -> unique::<'static>() -> out`,
      [
        [1, 2],
        [2, 3],
      ],
      ['1, 2', '3'],
    ],
    [`n -> map(|x| (0, x)) -> ${count}`, [[5, 5, 6], [5]], ['3', '1']],
    [`n -> unique() -> map(|x| (0, x)) -> ${count}`, [[5, 5, 6]], ['2']],
    [`n -> flat_map(|x| [(0, x), (0, x)]) -> ${count}`, [[5, 5]], ['4']],
    [
      `l = n -> map(|x| Some(vec![x, x])) -> tee(); l -> flatten() -> flatten() -> map(|x| (0, x)) -> ${count}`,
      [[5]],
      ['2'],
    ],
    [`n -> persist::<'static>() -> map(|x| (0, x)) -> ${count}`, [[5, 5], [5]], ['2', '3']],
    [`n -> [pos]d; n -> next_tick() -> [neg]d; d = difference() -> out`, [[1]], ['1']],
    [`n -> out; n -> defer_tick() -> map(|x| x + 1) -> out`, [[1], [1]], ['1, 2', '1, 2']],
    [
      `n -> [input]g; n -> filter(|x| *x == 0) -> [signal]g; g = defer_signal() -> out`,
      [[1], [2], [0], [3]],
      ['', '', '0, 1, 2', ''],
    ],
    [
      `r = merge() -> unique() -> tee(); n -> r; r -> filter(|x| *x > 1) -> map(|x| x / 2) -> r; r -> out`,
      [[9]],
      ['1, 2, 4, 9'],
    ],
    [
      `p = n -> partition(|x, [small, big]| if *x < 5 { small } else { big }); p[big] -> out; p[small] -> null()`,
      [[4, 5]],
      ['5'],
    ],
    [
      `p = n -> partition(|x, ports| *x as usize % ports); p[1] -> out; p[0] -> null()`,
      [[4, 5]],
      ['5'],
    ],
    [`u = n -> map(|x| (x, x + 1)) -> unzip(); u[0] -> null(); u[1] -> out`, [[1]], ['2']],
    [
      `n -> map(Max::new) -> lattice_reduce::<'static>() -> multiset_delta() -> out`,
      [[2], [1], [3]],
      ['2', '', '3'],
    ],
    [`n -> reduce_no_replay::<'static>(|a, b| *a = b.min(*a)) -> out`, [[2], [3]], ['2', '2']],
    [
      `s = n -> map(Min::new) -> state::<'static, Min<i64>>(); s[items] -> null(); s[state] -> out`,
      [[2], [3], [1]],
      ['2', '', '1'],
    ],
    [
      `source_iter(1..=2) -> [0]c; n -> [1]c; c = cross_join::<'static, 'tick>() -> out`,
      [[7]],
      ['1 7, 2 7'],
    ],
    [`source_iter(1..=2) -> [0]c; n -> [1]c; c = cross_join() -> out`, [[7]], ['']],
  ])('%s', async (flow, batches, expected) => {
    expect(await outputs(flow, batches)).toEqual(expected);
  });

  it('prints the items of a flow without input', async () => {
    const node = await deployed(
      `source_iter(["a", "b"]) -> map(|s| s.to_uppercase()) -> for_each(|s| println!("{s}"));`,
    );
    expect(node.initial).toEqual(['printed A', 'printed B']);
  });

  it('are all in the documentation', () => {
    const page = readFileSync(join(root, 'docs/reference/importing.md'), 'utf8');
    const all = [...operators.keys()];
    expect(all.filter((kind) => !page.includes(`\`${kind}\``))).toEqual([]);
  });
});

describe('closures', () => {
  const items = `
    #[derive(Default)] struct P { x: i64, y: i64 }
    struct Meters(i64);
    impl P { fn shift(&mut self, by: i64) { self.x += by; } fn sum(&self) -> i64 { self.x + self.y } }
    const LIMIT: i64 = 3;
    fn half(x: i64) -> Option<i64> { (x % 2 == 0).then_some(x / 2) }
    fn quarter(x: i64) -> Option<i64> { half(half(x)?) }`;
  const inputs = [-7, -4, 0, 3, 300];

  it.each<[string, (x: number) => unknown]>([
    ['x / 2 * 10 + x % 2', (x) => Math.trunc(x / 2) * 10 + (x % 2)],
    ['x as u8', (x) => x & 255],
    ['x as i8', (x) => (x << 24) >> 24],
    ['&x == &LIMIT || x < -5 && !(x > 0)', (x) => x === 3 || x < -5],
    [
      'match x { 0 | 3 => 1, -5..=-1 => 2, n if n > 9 => n, _ => 4 }',
      (x) => ({ 0: 1, 3: 1, '-4': 2, 300: 300 })[x] ?? 4,
    ],
    ['quarter(x).map(|q| q + 1).unwrap_or(-9)', (x) => (x % 4 === 0 ? x / 4 + 1 : -9)],
    [
      '{ let mut p = P { y: x, ..Default::default() }; p.shift(2); let q = P { y: 1, ..p }; p.sum() * q.sum() }',
      (x) => (x + 2) * 3,
    ],
    ['{ let Meters(m) = Meters(x); let add = |k| k + m; let m = 1; add(m) }', (x) => x + 1],
    [
      '{ if x < 0 { return 0; } let mut s = 0; for k in 1..3 { s += k * x; } s }',
      (x) => Math.max(x, 0) * 3,
    ],
    ['[4, 5, 6].get(x as usize).copied().unwrap_or(1)', (x) => (x === 0 ? 4 : 1)],
    ['[1, x, x].iter().filter(|k| **k > 0).sum::<i64>()', (x) => 1 + 2 * Math.max(x, 0)],
    ['[1, x].iter().all(|k| *k > 0)', (x) => x > 0],
    [
      'match (x, 1).cmp(&(3, 1)) { Ordering::Less => "<", Ordering::Equal => "=", _ => ">" }',
      (x) => {
        if (x === 3) return '=';
        return x < 3 ? '<' : '>';
      },
    ],
    ['format!("{{{}}}{x}", "a\\"".to_string() + "b")', (x) => `{a"b}${x}`],
  ])('%s', async (body, expected) => {
    const actual = await outputs(
      `${items} n -> map(|x| ${body}) -> out`,
      inputs.map((x) => [x]),
    );
    expect(actual).toEqual(inputs.map((x) => String(expected(x))));
  });

  it('discard an item on which they would panic, with a warning', async () => {
    const flow = 'map(|x: i64| (x > 0).then_some(x).unwrap())';
    expect(await outputs(`n -> ${flow} -> out`, [[-1, 1]])).toEqual(['1']);
    const { warnings } = await imported(`source_stream(i) -> ${flow} -> dest_sink(o);`);
    expect(warnings.map(({ message }) => message)).toContain(
      'an item that would panic here is discarded',
    );
  });
});

describe('folds equal a sequential fold of random batches', () => {
  type Pair = readonly [number, number];
  const greater = (a: Pair, b: Pair): Pair => ((b[0] - a[0] || b[1] - a[1]) > 0 ? b : a);
  const seed = 30;

  it.each<[string, Pair, (acc: Pair, item: Pair) => Pair]>([
    ['|(n, s), (_, b)| { *n += 1; *s -= b; }', [5, 1], ([n, s], [, b]) => [n + 1, s - b]],
    [
      '|acc, (a, b)| { if a > 0 { acc.0 += b; } acc.1 = acc.1.min(b); }',
      [0, 1],
      ([s, m], [a, b]) => [a > 0 ? s + b : s, Math.min(m, b)],
    ],
    ['|acc, x| if x > *acc { *acc = x }', [0, 0], greater],
    [
      '|acc, (a, b)| { if a < acc.0 { acc.0 = a; } if b >= acc.1 { acc.1 = b; } }',
      [0, 0],
      ([m, n], [a, b]) => [Math.min(m, a), Math.max(n, b)],
    ],
    [
      '|acc, (a, b)| if b > acc.1 { *acc = (a, b) } else if b == acc.1 { acc.0 = acc.0.max(a) }',
      [0, -1],
      ([m, n], [a, b]) => greater([n, m], [b, a]).toReversed() as unknown as Pair,
    ],
    [
      '|acc, x| (acc.0 + x.0, std::cmp::max(x.1, acc.1))',
      [0, 0],
      ([s, m], [a, b]) => [s + a, Math.max(m, b)],
    ],
  ])(`%s (seed ${seed})`, async (closure, initial, step) => {
    const compare = async (lifetime: string): Promise<void> => {
      const node = await deployed(`
        source_stream(input) -> map(|(k, a, b): (u8, i64, i64)| (k, (a, b)))
          -> fold_keyed::<'${lifetime}>(|| (${initial.join()}), ${closure})
          -> dest_sink(o);`);
      const prng = Prng.fromSeed(seed);
      const [expected, actual] = [new Map<number, string>(), new Map<number, string>()];
      const state = new Map<number, Pair>();
      for (let tick = 0; tick < 25; tick++) {
        if (lifetime === 'tick') for (const each of [state, expected, actual]) each.clear();
        const batch = Array.from(
          { length: 1 + prng.below(5) },
          () => [prng.below(3), prng.below(5) - 2, prng.below(5) - 2] as const,
        );
        for (const [k, a, b] of batch) state.set(k, step(state.get(k) ?? initial, [a, b]));
        for (const [k, pair] of state) expected.set(k, ['o', k, ...pair].join(' '));
        for (const line of node.send(batch.map((item): Request => ['input', ...item]))) {
          actual.set(Number(line.split(' ')[1]), line);
        }
        expect(actual).toEqual(expected);
      }
    };
    await compare('static');
    await compare('tick');
  });
});
