import { expect, it } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { soak } from '../../../support/tiers.ts';
import { filesOf, marked, tryImport } from './support.ts';

const flow = (middle: string): string =>
  `source_stream(input) -> map(|(k, v): (u64, u64)| (k, v)) -> ${middle} -> dest_sink(out);`;

const ORDER = 'may depend on the order';

it.each<[string, string, string]>([
  [flow('reduce_keyed(|old, new| *old = new)'), ORDER, '|old, new| *old = new'],
  [flow('reduce(|old, new| if new.0 > old.0 { *old = new })'), ORDER, '|old, new| if'],
  [flow('fold_keyed(Vec::new, |all, v| all.push(v))'), ORDER, '|all, v|'],
  [flow('fold_keyed(|| 0, |t, v| *t = (*t + 1).max(v))'), ORDER, '|t, v|'],
  [flow('fold_keyed(|| 0, |t, v| if *t < 9 { *t += v })'), ORDER, '|t, v|'],
  [flow('fold_keyed(|| 0, |t, v| if v > 1 { *t += v } else { *t = v.max(*t) })'), ORDER, '|t, v|'],
  [flow('fold_keyed(|| 0, |t, v| *t = v - *t)'), ORDER, '|t, v|'],
  [flow('reduce_keyed(|t, v| *t -= v)'), ORDER, '|t, v|'],
  [flow('reduce_keyed(|t, _| *t += 1)'), ORDER, '|t, _|'],
  [flow('reduce_keyed(|_, _| {})'), ORDER, '|_, _|'],
  [flow('fold(HashMap::new, |m, (k, v)| { m.insert(k, v); })'), '`insert`', 'insert'],
  [flow("persist::<'static>() -> fold::<'static>(|| 0, |n, _| *n += 1)"), 'replayed', 'fold'],
  [flow('map(|x| (x, Instant::now()))'), 'a clock', 'Instant::now'],
  [flow('map(|x| (x, context.current_tick()))'), 'the tick number', 'current_tick'],
  [flow('filter(|_| rand::random::<bool>())'), 'randomness', 'rand::random'],
  [flow('filter(|_| rng.gen_bool(0.5))'), 'randomness', 'gen_bool'],
  [flow('map(|x| { seen += 1; x })'), 'outside the closure', 'seen += 1'],
  [flow('map(|x| { log.send(x); x })'), 'a send in this operator', 'send'],
  [flow('map(|x| x.0 ^ 1)'), 'the operator `^`', 'x.0 ^ 1'],
  [flow('map(|x| 1.5)'), 'the number 1.5', '1.5'],
  [flow('map(|x| parse(x))'), 'none of the given files', 'parse'],
  [`fn f(x: u64) -> u64 { f(x) } ${flow('map(|x| f(x.0))')}`, 'recursion', 'f'],
  [`struct S(u64); impl Ord for S {} ${flow('map(|x| S(x.0))')}`, 'hand-written', 'Ord'],
  [flow('enumerate()'), '`enumerate`', 'enumerate'],
  [flow("persist_mut_keyed::<'mutable>()"), '`persist_mut_keyed`', 'persist_mut_keyed'],
  [flow('multiset_delta()'), 'of messages', 'multiset_delta'],
  [`loop { ${flow('batch()')} }`, '`loop`', 'loop'],
  [flow('mapp(|x| x)'), 'no operator `mapp`', 'mapp'],
  [flow('map(|x| x +)'), 'this syntax cannot be imported', ''],
  [flow("filter(for<'a> |n: &'a u32| -> bool { true })"), 'this syntax cannot be imported', ''],
  [flow('join()'), 'lacks its input `[0]`', 'join'],
  [flow('nowhere'), 'no pipeline is named', 'nowhere'],
  ['a = source_iter([1]) b = a -> null();', 'may be missing', 'source_iter([1]) b = a'],
  ['source_iter([1]) -> null();', 'this flow', ''],
  ['fn main() {}', 'no flow to import', ''],
  [
    'fn main() { let t = Utc::now(); dfir_syntax! { source_iter([t]) -> dest_sink(o); }; }',
    'a clock',
    'Utc::now',
  ],
  [
    'fn main() { let mut v = vec![]; v.push(1); dfir_syntax! { source_iter(v) -> dest_sink(o); }; }',
    'captured variable',
    'v',
  ],
])('refuses %s', async (text, message, place) => {
  const result = await tryImport(text);
  const errors = result.kind === 'err' ? result.error : [];
  expect(
    errors.map((error) => [error.message, marked(error).slice(0, place.length), error.help.length]),
  ).toEqual([[expect.stringContaining(message), place, 1]]);
});

it.each([
  ['role: {}', 'Unrecognized key', '{}'],
  ['roles: {replika: {members: 2}}', 'no flow `replika`', '{members: 2}'],
  ['roles: {replica: {members: 0}}', 'roles.replica.members', '0'],
  ['values: {peers: {all: server}}', 'no role `server`', '{all: server}'],
  ['values: {pears: 1}', 'no flow reads `pears`', '1'],
  ['requests: [Tagg]', 'no role takes a message `Tagg`', 'Tagg'],
  ['workload: issue nothing() to replica until answer(_, _)', 'nothing', 'issue nothing'],
  ['requests: [Tag', 'Flow sequence', ''],
])('rejects the wiring `%s`', async (wiring, message, place) => {
  const result = await tryImport(filesOf('tags.rs'), wiring);
  const [error] = result.kind === 'err' ? result.error : [];
  expect(error?.message).toContain(message);
  expect(error && [error.source?.name, marked(error).slice(0, place.length)]).toEqual([
    'wiring.yaml',
    place,
  ]);
});

const seed = 4;

it(`reports damaged programs without crashing (seed ${seed})`, soak, async () => {
  const prng = Prng.fromSeed(seed);
  for (const source of [...filesOf('tags.rs'), ...filesOf('counter.dfir')]) {
    const tokens = source.text.split(/(?<=\W)|(?=\W)/);
    for (let round = 0; round < 25; round++) {
      const damaged = tokens.with(
        prng.below(tokens.length),
        tokens[prng.below(tokens.length)] ?? '',
      );
      const result = await tryImport([{ ...source, text: damaged.join('') }]);
      const errors = result.kind === 'err' ? result.error : [];
      expect(errors.filter(({ span }) => span === undefined)).toEqual([]);
    }
  }
});
