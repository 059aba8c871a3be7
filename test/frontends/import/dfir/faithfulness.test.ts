/** Rust that is easy to misread: each case is translated faithfully, warned about or refused. */

import { describe, expect, it } from 'vitest';
import { deployed, imported, marked, tryImport } from './support.ts';

const flow = (body: string, type = 'i64'): string =>
  `source_stream(input) -> map(|mut x: ${type}| ${body}) -> dest_sink(o);`;

const inFunction = (before: string, body: string): string =>
  `fn run() { ${before} dfir_syntax! { ${flow(body)} }; }`;

const modules =
  'mod a { pub const N: i64 = 1; pub struct S(i64); impl S { fn f(self) -> i64 { 1 } } } mod b { pub const N: i64 = 2; pub struct S(i64); pub struct T { n: i64 } pub fn g() -> i64 { super::a::N + N } }';

describe('the result for the input 5', () => {
  it.each([
    [`${modules} ${flow('(a::N, b::N, b::g())')}`, '1 2 3'],
    [`${modules} use b::*; use a::{N as M}; ${flow('(M, N)')}`, '1 2'],
    [`${modules} use b::T as U; ${flow('U { n: x }')}`, '5'],
    [
      `mod a { pub struct S(i64); } struct S { n: i64 } ${flow('(a::S(1).0, S { n: x }.n)')}`,
      '1 5',
    ],
    [`#[cfg(test)] mod t { const N: i64 = 1; } const N: i64 = 2; ${flow('N')}`, '2'],
    [`#[cfg(test)] const N: i64 = 1; #[cfg(not(test))] const N: i64 = 2; ${flow('N')}`, '2'],
    [flow('match x { #[cfg(all(test, unix))] 5 => 0, _ => 1 }'), '1'],
    [`const N: i64 = 1; ${inFunction('const N: i64 = 2;', 'N')}`, '2'],
    [`const N: i64 = 1; ${flow('({ const N: i64 = 2; N }, N)')}`, '2 1'],
    [`use std::cmp::max as min; ${flow('min(x, 9)')}`, '9'],
    [flow('{ println!("{}", { x += 1; x }); x }'), '6'],
    [flow('{ println!("{:?} {n}", Instant::now(), n = x); info!(%x, "a"); x }'), '5'],
    [flow('{ let mut s = HashSet::from([1]); println!("{}", s.insert(x)); s.len() }'), '2'],
    [flow('{ let mut s = HashSet::from([5]); (s.insert(x), s.insert(6)) }'), 'false true'],
    [flow('{ let mut s = HashSet::from([1]); let _ = x < 0 && s.insert(x); s.len() }'), '1'],
    [flow('{ let _z = 1 / (x - 5); x }'), undefined],
    [flow('x) -> inspect(|x| assert!(*x < 5)'), undefined],
  ])('of %s is %s', async (text, result) => {
    expect((await deployed(text)).send([['input', 5]])).toEqual(result ? [`o ${result}`] : []);
  });

  it('follows the imports between files', async () => {
    const files = Object.entries({
      'a.rs': 'pub const N: i64 = 10; pub fn f(x: i64) -> i64 { x + 1 }',
      'b.rs': 'pub const N: i64 = 500; pub fn f(x: i64) -> i64 { x * 2 }',
      'main.rs': `mod a; mod b; use b::N; ${inFunction('', '(N, a::f(x), crate::b::f(x))')}`,
    }).map(([name, text]) => ({ name, text }));
    expect((await deployed(files)).send([['input', 5]])).toEqual(['o 500 6 10']);
  });
});

it.each([
  [flow('x - 3', 'u64'), ['x - 3']],
  [flow('if x > 2 { x - 3 } else { 0 }', 'u64'), []],
  [flow('x + 1', 'u8'), ['x + 1']],
  [flow('x as u64'), ['u64']],
  [flow('x >= 0 && (x as u64) < 9'), []],
  [flow('9 / x'), ['9 / x']],
  [flow('x != 0 && 9 / x > 1'), []],
  [flow('{ println!("{}", 9 / x); x }'), ['9 / x', 'println']],
])('the differences of %s are at %j', async (text, places) => {
  const { warnings } = await imported(text);
  expect(warnings.filter(({ code }) => code === 'DF0005').map(marked)).toEqual(places);
});

const socket = (item: string): string =>
  `${item} source_stream_serde(i) -> map(Result::unwrap) -> map(|(m, to): (M, SocketAddr)| (m.a, to)) -> dest_sink_serde(o);`;

it.each([
  [
    `#[cfg(unix)] const N: i64 = 1; #[cfg(windows)] const N: i64 = 2; ${flow('N')}`,
    'ambiguous',
    'N',
  ],
  [flow('{ println!("{}", COUNT.fetch_add(1)); x }'), 'none of the given files', 'COUNT'],
  [flow('{ debug!("{}", { x += 1; x }); x }'), 'a side effect', '{ x += 1; x }'],
  [socket('struct M { #[serde(default, skip)] a: i64 }'), 'skip', '#[serde(default, skip)]'],
  [socket('#[serde(from = "N")] struct M { a: i64 }'), 'from', '#[serde(from = "N")]'],
  [flow(`{ ${'let x = x + x; '.repeat(40)} x }`), 'parts', 'x + x'],
  [flow(`{ ${'let x = (x, x); '.repeat(40)} x }`), 'parts', '(x, x)'],
  ['a = b; b = a; source_stream(input) -> a;', 'a = b = a', 'a'],
  [inFunction('let mut n = 1; n += 5;', 'x + n'), 'captured variable', 'n'],
  [`let n = 1; ${flow('x + n')}`, '`let`', 'let'],
])('refuses %s', async (text, message, place) => {
  const result = await tryImport(text);
  const errors = result.kind === 'err' ? result.error : [];
  expect(errors.map((error) => [error.message, marked(error)])).toEqual([
    [expect.stringContaining(message), place],
  ]);
});

it('accepts the options of serde that keep a value', async () => {
  const text = socket('#[serde(rename_all = "camelCase")] struct M { #[serde(default)] a: i64 }');
  expect((await tryImport(text)).kind).toBe('ok');
});

it('says how a call returns the response instead of a receipt', async () => {
  const { warnings } = await imported(flow('x) -> filter(|x| *x > 0'));
  expect(warnings.flatMap(({ help }) => help).join()).toContain('write `until o(_)`');
});
