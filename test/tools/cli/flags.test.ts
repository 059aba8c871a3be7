/** The catalog of flags, and the spellings that scripts rely on. */

import { expect, test } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { allFlags, planning, resolveFlag } from '../../../src/tools/cli/catalog/command.ts';
import { flags } from '../../../src/tools/cli/catalog/flags.ts';
import { commands } from '../../../src/tools/cli/catalog/index.ts';
import { type BenchFlags, readBenchFlags } from '../../../src/tools/cli/commands/bench/options.ts';
import { planningWords } from '../../../src/tools/cli/options/planning.ts';
import { parseCommandLine } from '../../../src/tools/cli/parse.ts';
import { run } from './support.ts';

function flagsOf(line: string): object {
  const parsed = parseCommandLine(line.match(/'[^']*'|\S+/g) ?? []);
  if (parsed.kind === 'err') throw new Error(`${line}: ${parsed.error.message}`);
  if (parsed.value.kind !== 'command') throw new Error(`${line} runs no command`);
  return parsed.value.flags;
}

test('every flag is used, with the meaning and the value of its one definition', () => {
  const uses = commands.flatMap(allFlags);
  expect(new Set(uses.map(({ name }) => name))).toEqual(new Set(Object.keys(flags)));
  for (const use of uses) expect(use).toMatchObject(flags[use.name]);
});

test('every example of the help parses', () => {
  for (const example of commands.flatMap(({ examples }) => examples)) {
    expect(() => flagsOf(example.replace('optimize ', ''))).not.toThrow();
  }
});

test('`run --load` is an unlisted spelling of --clients', () => {
  expect(flagsOf('run a.ir --load 4')).toEqual(flagsOf('run a.ir --clients 4'));
});

test('`import --from` is an unlisted spelling of --format', () => {
  expect(flagsOf('import a.rs --from=dfir')).toEqual(flagsOf('import a.rs --format dfir'));
});

test('bench takes the defaults that its help states, and fractions', async () => {
  const optionsOf = (line: string) => readBenchFlags(flagsOf(`bench a.ir ${line}`) as BenchFlags);
  expect(await optionsOf('--duration 1.5 --warmup 35')).toEqual(await optionsOf(''));
  expect(await optionsOf('--peers p')).toMatchObject(ok({ windowMs: 10_000, warmupMs: 5000 }));
  expect(await optionsOf('--peers p --warmup 9')).toMatchObject(ok({ warmupMs: 9000 }));
  for (const duration of ['0', '0.01', 'soon', '']) {
    expect(await optionsOf(`--duration=${duration}`)).toMatchObject({ kind: 'err' });
  }
});

const choice = `--cost machines --machines 9 --target 5k --latency 9 --cores 2 --zones 3
  --zone-delay 2 --route-clients --no-partition --model dfir --rules published --allow-uncertified
  --alternative cuts --via http --measure --limit-ms 9`;

const optimizing = ['optimize', 'trace', 'bench', 'prove', 'verify', 'sim', 'run', 'explore'];

test.each([...optimizing, 'apply'])('%s takes every flag that chooses a plan', (name) => {
  const loading = '--set f=2 --tolerate 1 --log raft --consistency convergent --functions f.mjs';
  const given = planningWords({ set: [], ...flagsOf(`${name} a.ir ${loading} ${choice}`) });
  const noticed = given.map(({ flag }) => flag.split(' ')[0]);
  const ignored = planning.flags
    .map((use) => `--${resolveFlag(use).name}`)
    .filter((flag) => !noticed.includes(flag));
  // --fixed and --functions apply to a plan as well. The others conflict with a flag of `choice`.
  expect(ignored).toEqual(['--fixed', '--movable', '--functions', '--certified-only']);
});

test.each(optimizing)('%s passes those flags to the optimizer', async (name) => {
  const { status, err } = await run(name, 'voting.ir', '--cost', 'latency', '--measure');
  expect([status, err]).toEqual([2, expect.stringContaining('CF0044')]);
});

test.each([
  'a.ir --cost dollars --machines 9 --target 5000 --set f=2 --set n=3 --out p.json --no-save',
  '- --certified-only --model throughput --limit-ms 9 --seed 1 --json',
  'check a.ir b.ir --tolerate 1 --log raft',
  'fmt a.ir b.ir --check',
  'analyze a.ir --json',
  'trace p.json --declined',
  'trace p.json --why leader',
  'trace p.json --why-not relay@leader',
  'prove p.json --smt2 proofs --json',
  'verify p.json --exhaustive --seeds 9 --json',
  'sim p.json --seed 1 --faults loss,crash --clients 2 --commands 9',
  'run p.json --engine dfir --http 8080 --folder data',
  'bench a.ir --machines 9 --set f=2 --engine node --batching none --clients 9 --duration 2 --json',
  'emit p.json --format kubernetes --out deploy',
  'import a.rs --from dfir --wiring a.yaml --out a.ir',
  'explore p.json --out p.html',
  'calibrate --engine dfir --out model.json',
  'node p.json --name leader:0 --peers peers.json --folder data',
  'gateway p.json --peers peers.json --credentials gateway-0',
  'migrate --from old --to new p.json',
  'lsp',
  'lift a.ts --out a.ir',
  'apply p.json --dry-run --folder data',
  'status --peers peers.json --credentials admin',
  'backup --out monday --folder data',
  'restore monday --peers peers.json --credentials admin',
])('the stable spelling `%s` parses', (line) => {
  expect(() => flagsOf(line)).not.toThrow();
});

test('`emit --target` is a rate, and still takes a format', () => {
  const expected = flagsOf('emit p.json --format kubernetes --target 5k');
  expect(expected).toMatchObject({ format: 'kubernetes', target: '5k' });
  expect(flagsOf('emit p.json --target kubernetes --target 5k')).toEqual(expected);
  expect(flagsOf('emit --target=ir p.json')).toEqual(flagsOf('emit p.json --format ir'));
});
