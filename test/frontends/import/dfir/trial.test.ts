/** Valid DFIR is imported and works, or the import says why not. */
import { expect, it } from 'vitest';
import { deployed, marked, tryImport } from './support.ts';

const numbers = 'source_stream(a) -> map(|n: u32| n)';
const total = `${numbers} -> fold::<'static>(|| 0, |sum: &mut u32, n: u32| *sum += n)`;
const reading = (reference: string): string =>
  `source_stream(b) -> map(|n: u32| n + ${reference}) -> dest_sink(out);`;

it.each([
  `r#in = ${numbers}; r#in -> dest_sink(out);`,
  `r#all = ${numbers}; all -> r#map(|n| n) -> dest_sink(out);`,
  `größe = ${numbers}; größe -> dest_sink(out);`,
  `${numbers} -> map(|n| (n, n)) -> identity::<(u32, u32)>() -> map(|(n, _)| n) -> dest_sink(out);`,
  `${numbers} -> (identity::<Vec<fn([u8; 2]) -> Box<dyn I<T = ()>>>>()) -> dest_sink(out);`,
  `${numbers} -> [0usize]d; source_iter([0]) -> [1_u8]d; d = cross_join::<'tick, 'static>() -> map(|(n, _)| n) -> dest_sink(out);`,
  `${numbers} -> filter(|n| matches!(n, 7,)) -> dest_sink(out); // #{0} is no reference here`,
  `${numbers} -> u; u = union() -> tee(); u -> filter(|n| *n < 7) -> map(|n| n + 1) -> u; u -> dest_sink(out);`,
  `r#in = source_iter([0]) -> fold::<'static>(|| 0, |s, n| *s += n); ${numbers} -> map(|n| n + #r#in) -> dest_sink(out);`,
])('imports %s', async (text) => {
  expect((await deployed(text)).send([['a', 7]])).toEqual(['out 7']);
});

it.each([
  [`t = ${total} -> singleton(); ${reading('*#{0} t')}`, '#{0}'],
  [`t = ${total}; ${reading('*#mut t')}`, '#mut'],
  [`${total} -> optional() -> dest_sink(out);`, 'optional'],
  [`${numbers} -> import!("other.hf") -> dest_sink(out);`, 'import'],
  ['mod -> map(|n: u32| n) -> mod;', 'mod'],
  [`${numbers} -> unique::<'loop>() -> dest_sink(out);`, "unique::<'loop>"],
  [`${numbers} -> demux_enum::<other::Message>() -> dest_sink(out);`, 'other::Message'],
  [`${numbers} -> map(|n| format!("{x}", x = n)) -> dest_sink(out);`, 'x = n'],
])('calls %s unsupported', async (text, place) => {
  const result = await tryImport(text);
  const errors = result.kind === 'err' ? result.error : [];
  expect(errors.map((error) => [error.code, marked(error)])).toEqual([['DF0002', place]]);
});

const echo = `${numbers} -> dest_sink(out);`;
const hourly = 'source_interval(Duration::from_secs(3600)) -> map(|_| 0)';
const cycle = `u = union() -> tee(); ${numbers} -> u; u -> dest_sink(out);`;
const seeded = (join: string): string =>
  `source_iter([1]) -> [0]j; ${numbers} -> [1]j; j = ${join}; j -> dest_sink(out);`;

it.each<[string, readonly (readonly [string, string])[]]>([
  [
    seeded('cross_join()'),
    [
      ['IM0002', 'j = cross_join()'],
      ['IM0002', 'j -> dest_sink(out)'],
    ],
  ],
  [
    seeded("cross_join::<'tick, 'static>()"),
    [
      ['IM0002', 'j = cross_join'],
      ['IM0002', 'j -> dest_sink(out)'],
    ],
  ],
  [seeded("cross_join::<'static, 'tick>()"), []],
  [`${echo} null() -> dest_sink(never);`, [['DF0005', 'dest_sink']]],
  [
    `${echo} u = union() -> tee(); u -> u; u -> for_each(|n| never.send(n));`,
    [['DF0005', 'for_each']],
  ],
  [
    `${echo} source_stream(b) -> filter(|n: &u32| *n > 5 && *n < 3) -> dest_sink(never);`,
    [['IM0003', 'source_stream(b)']],
  ],
  [`${cycle} u -> map(|n| n + 1) -> defer_tick() -> u;`, [['IM0001', 'u -> map']]],
  [`${cycle} u -> map(|n| 1 - n) -> defer_tick() -> u;`, [['IM0001', 'u -> map']]],
  [`${cycle} u -> defer_tick() -> u;`, []],
  [`${echo} ${hourly} -> dest_sink(rarely);`, []],
  [
    `${hourly} -> u; u = union() -> tee(); u -> dest_sink(out); u -> map(|n| n + 1) -> defer_tick() -> u;`,
    [['IM0001', 'u -> map']],
  ],
  [`${numbers} -> map(|n| n as u64 * 1000000000000000) -> dest_sink(out);`, [['IM0003', numbers]]],
])('%s has the findings %j', async (text, expected) => {
  const result = await tryImport(text);
  const all = result.kind === 'ok' ? result.value.warnings : result.error;
  const found = all.filter(({ code, message }) => /^IM/.test(code) || /never fire/.test(message));
  expect(found.map((each) => [each.code, marked(each)])).toEqual(
    expected.map(([code, place]) => [code, expect.stringContaining(place)]),
  );
  expect(result.kind === 'err').toBe(expected.some(([code]) => code === 'IM0001'));
});
