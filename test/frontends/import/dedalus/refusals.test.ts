/** Bad programs and bad wiring files get an error at their place, and nothing is written. */

import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { hasErrors } from '../../../../src/base/diagnostic.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { dedalusImporter } from '../../../../src/frontends/import/dedalus/importer.ts';
import { finish } from '../../../../src/frontends/import/finish.ts';
import { run } from '../../../tools/cli/support.ts';
import { type Files, importFiles, server } from './support.ts';

const echo = 'tell@c(n, n) :~ ask(c, n)';
const withInput = (pipeline: string, value?: string): Files =>
  server(`.input v \`${pipeline}\`\ntell@c(n, x) :~ ask(c, n), v(x)`, {
    server: { inputs: { v: value } },
  });
const withDecoder = (closure: string, receive?: string): Files =>
  server(`.async ask \`null()\` \`source_stream(s) -> ${closure}\`\n${echo}`, { ask: { receive } });
const withWiring = (text: string): Files => ({ ...server(echo), 'wiring.yaml': text });

const refused: readonly (readonly [string, Files, string, string])[] = [
  ['a syntax error', server('tell@c(n n) :~ ask(c, n)'), 'server.ded:1:10', 'expected `,` or `)`'],
  [
    'a send without an address',
    server('tell(n) :~ ask(_, n)'),
    'server.ded:1:9',
    'without an address',
  ],
  [
    'deep nesting',
    server(`a(${'('.repeat(5000)}`),
    'server.ded:1:203',
    'more than 200 operands are unsupported',
  ],
  [
    'a misspelled relation',
    server('tell@c(n, n) :~ aks(c, n)'),
    'server.ded:1:1',
    'did you mean `ask`?',
  ],
  [
    'an error that the checker finds',
    server(`${echo}\na(x) :- ask(_, x), !a(x)`),
    'server.ded:2:1',
    'IR0401',
  ],
  [
    'a clock',
    withInput('repeat_iter([()]) -> map(|_| (SystemTime::now(),))', '1'),
    'server.ded:1:10',
    'use a timer',
  ],
  [
    'the tick number',
    withInput('repeat_iter([()]) -> map(|_| (context.current_tick(),))', 'FILL_IN'),
    'server.ded:1:10',
    'keep a counter',
  ],
  ['a tick counter', server(`${echo}\nt(n + 1) :+ t(n)`), 'server.ded:2:1', 'counts ticks'],
  [
    'randomness',
    withDecoder('map(|m| (m, rand::random()))', 'same'),
    'server.ded:1:21',
    'random numbers',
  ],
  [
    'a captured counter',
    withDecoder('map(|m| number(m, &mut next))', 'same'),
    'server.ded:1:21',
    'keeps state',
  ],
  ['a fold', withDecoder('fold(0, f)'), 'server.ded:1:21', 'keeps state'],
  [
    'a pipeline that computes',
    withDecoder('map(|m| decrypt(m))'),
    'server.ded:1:21',
    '`receive: same`',
  ],
  [
    'lasting numbers',
    server(`${echo}\n.persist a\na(n) :- ask(_, n)\nb(n, index()) :- a(n)`),
    'server.ded:4:1',
    'number of its arrival',
  ],
  [
    'a negated generator',
    server('tell@c(x, n) :~ ask(c, n), less_than(x, n), !ask(c, x)'),
    'server.ded:1:1',
    'rule of its own',
  ],
  ['an input without a meaning', withInput('repeat_iter(v)'), 'server.ded:1:1', 'what `v` holds'],
  [
    'an output without a meaning',
    server(`.output o\n${echo}\no(n) :- ask(_, n)`),
    'server.ded:1:1',
    '`drop`, `keep` or `durable`',
  ],
  [
    'a send without a channel',
    server(`${echo}\nlost@c(n) :~ ask(c, n)`),
    'server.ded:2:1',
    'where `lost` goes',
  ],
  [
    'an unfinished draft',
    withInput('repeat_iter(v)', 'FILL_IN'),
    'wiring.yaml:7:10',
    'replace `FILL_IN`',
  ],
  [
    'an unknown parameter',
    withInput('repeat_iter(v)', 'f + 1'),
    'wiring.yaml:7:10',
    'no parameter `f`',
  ],
  [
    'a malformed expression',
    withInput('repeat_iter(v)', '1 +'),
    'wiring.yaml:7:10',
    'is not an expression',
  ],
  [
    'a misspelled role',
    server(echo, { tell: { to: 'cleint' } }),
    'wiring.yaml:15:9',
    'did you mean `client`?',
  ],
  [
    '`stable` on a `:-` relation',
    server(`${echo}\na(n) :- ask(_, n)`, { server: { stable: ['a'] } }),
    'wiring.yaml:6:5',
    'only `:+` rules',
  ],
  [
    'a misspelled key',
    withWiring('roles:\n  server:\n    fiel: server.ded\n'),
    'wiring.yaml:3:5',
    'did you mean `file`?',
  ],
  [
    'a missing file',
    withWiring('roles:\n  server:\n    file: sever.ded\n'),
    'wiring.yaml:3:11',
    'did you mean `server.ded`?',
  ],
  [
    'an error in `rules`',
    withWiring('roles:\n  a:\n    rules: |\n      p(x) :- 1\n'),
    'wiring.yaml:4:15',
    'expected an atom',
  ],
  ['invalid YAML', withWiring('roles: [\n'), 'wiring.yaml:1', 'not valid YAML'],
  ['an empty wiring file', withWiring(''), 'wiring.yaml:1:1', 'expected a map'],
  ['a wiring file without roles', withWiring('params: {}'), 'wiring.yaml:1:1', 'which roles'],
];

test.each(refused)('%s is refused', async (_, files, place, words) => {
  const { status, out, err } = await importFiles(files);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(`--> app/${place}`);
  expect(err.replace(/\s+/g, ' ')).toContain(words);
  expect(existsSync('app.ir')).toBe(false);
});

test('an effect is found in a function that the pipeline calls', async () => {
  const { 'server.ded': text, 'wiring.yaml': wiring = '' } = withDecoder(
    'map(|m| decode(m))',
    'same',
  );
  const rust = `fn stamp() -> u64 { Instant::now() }\nfn decode(m: M) -> T { (m, stamp()) }\ndatalog!(r#"${text}"#);`;
  const { err } = await importFiles({
    'server.rs': rust,
    'wiring.yaml': wiring.replace('.ded', '.rs'),
  });
  expect(err).toContain('its pipeline reads the clock');
});

test('the wiring file can replace an impure pipeline, with a warning', async () => {
  const { status, err } = await importFiles(
    withDecoder('map(|m| pad(m, &mut rng))', '(c, n) -> (c, n)'),
  );
  expect(status).toBe(0);
  expect(err).toContain('warning[DD0022]');
});

test('the command reports unusable arguments', async () => {
  expect((await importFiles({ 'main.rs': 'fn main() {}' })).err).toContain('no Dedalus rule');
  expect((await importFiles({ 'notes.txt': '' })).err).toContain('has no file that ends in .rs');
  expect((await run('import', 'app', '--from', 'dedalsu')).err).toContain(
    'did you mean `dedalus`?',
  );
  await importFiles(server(echo));
  const overwriting = await run('import', 'app', '--from', 'dedalus', '--out', 'app/server.ded');
  expect(overwriting.err).toContain('it is an input of this command');
});

test('--json prints the program or the errors', async () => {
  expect(JSON.parse((await importFiles(server(echo), '--json')).out).ir).toContain(echo);
  const { diagnostics } = JSON.parse((await importFiles(server('a('), '--json')).out);
  expect(diagnostics).toMatchObject([{ code: 'DD0001', file: 'app/server.ded' }]);
});

test('damaged files are imported or refused, and never crash the importer', async () => {
  const rules = `.input v .output o .persist a
    a(n, count(*), choose(x), choose(c)) :- ask(c, n), v(x), less_than(i, n), !o(i2)
    o(index()) :+ a(n, _, _, _), ask(_, n), (n % 2 == 0)
    tell@c(k, collect_vec(x)) :~ a(_, k, x, c)`;
  const files = server(rules, {
    server: { inputs: { v: 'i for i < 2' }, outputs: { o: 'durable' } },
    ask: { receive: '(c, n) -> (c, n + 1)' },
  });
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 200; seed++) {
    const prng = Prng.fromSeed(seed);
    const name = seed % 2 === 0 ? 'server.ded' : 'wiring.yaml';
    const tokens = files[name]?.match(/\w+|\s+|./g) ?? [];
    tokens[prng.below(tokens.length)] =
      seed % 3 === 0 ? '' : (tokens[prng.below(tokens.length)] ?? '');
    const source = (file: string) => ({
      name: file,
      text: file === name ? tokens.join('') : (files[file] ?? ''),
    });
    const translating = dedalusImporter.translate({
      files: [source('server.ded')],
      wiring: source('wiring.yaml'),
    });
    const outcome = await translating
      .then((result) =>
        result.kind === 'ok' && result.value.kind === 'translation' ? finish(result.value) : result,
      )
      .catch((thrown) => expect.fail(`seed ${seed}: ${thrown}`));
    if (outcome.kind === 'err') expect(hasErrors(outcome.error), `seed ${seed}`).toBe(true);
    outcomes.add(outcome.kind);
  }
  expect([...outcomes].sort()).toEqual(['err', 'ok']);
});
