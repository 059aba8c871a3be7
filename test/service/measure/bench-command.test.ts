/** Tests `bench` and `calibrate`: their flags, whole runs on real processes, and their files. */
import { existsSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../support/files.ts';
import { integration, soak } from '../../support/tiers.ts';
import { freshFolder, run, runProcess } from '../../tools/cli/support.ts';
import { counters } from '../manage/support/programs.ts';

test.each([
  [['--engine', 'flink'], 'there is no engine `flink`'],
  [['--mode', 'paced'], 'unknown option `--mode`'],
  [['--batching', 'some'], 'there is no batching `some`'],
  [['--durability', 'always'], 'there is no durability `always`'],
  [['--repeats', '0'], '--repeats'],
  [['--duration', 'long'], '--duration'],
  [['--cap', '101'], '--cap'],
  [['--model', 'nod'], 'there is no cost model `nod`'],
] as const)('%j is a usage error and starts nothing', async (flags, message) => {
  const { status, out, err } = await run('bench', 'voting.ir', ...flags);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(message);
});

test.each([['calibrate', '--out', 'no/such/model.json']])(
  '%s reports an unwritable file before anything is measured',
  async (...argv) => {
    freshFolder();
    const { status, out, err } = await run(...argv);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toContain('no/such');
  },
);

test(
  'a machine limit that cannot keep the members apart is refused before anything is measured',
  soak,
  async () => {
    freshFolder();
    const { status, out, err } = await run('bench', 'voting.ir', '--machines', '2');
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toContain('at least `--machines 3`');
  },
);

const brief = ['--repeats', '2', '--duration', '1', '--warmup', '0', '--folder', 'out'];

/** Returns the processes that have a file of the run's folder open, as every node has its log. */
function survivors(folder: string): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/1`).startsWith(join(folder, 'out'));
    } catch {
      return false;
    }
  });
}

test('a run measures both sides, checks the histories and cleans up', integration, async () => {
  const folder = freshFolder();
  const argv = ['bench', 'kvs.ir', '--route-clients', '--machines', '2', '--cap', '10', '--json'];
  const { status, out, err } = await runProcess([...argv, ...brief]);
  expect({ status, err }).toEqual({ status: 0, err: expect.stringMatching(/\d:\d\d left/) });
  const document = JSON.parse(out);
  expect(document).toMatchObject({ schema: 'compart/bench@1', batching: 'tick', model: 'node' });
  expect(['faster', 'same', 'slower', 'inconclusive']).toContain(document.verdict);
  expect(document.optimized.machines).toBe(2);
  for (const { measured, history, machines } of [document.original, document.optimized]) {
    expect(history).toMatchObject({ lost: 0, duplicated: 0, verdict: 'linearizable' });
    expect(history.commands).toBeGreaterThan(100);
    expect(measured.nodes).toHaveLength(machines);
    expect(measured.rounds).toHaveLength(2);
  }
  const path = (name: string): string => join(folder, 'out', name);
  expect(JSON.parse(readFileSync(path('bench.json'), 'utf8'))).toEqual(document);
  expect(readFileSync(path('plot.svg'), 'utf8')).toContain('plan: server');
  expect(existsSync(path('original/data'))).toBe(false);
  expect(survivors(folder)).toEqual([]);
});

test('a plan with buckets is measured with its directory', integration, async () => {
  const folder = freshFolder();
  writeFileSync('counters.ir', counters);
  const { status, out } = await runProcess(['bench', 'counters.ir', '--json', ...brief]);
  const { isManaged, optimized } = JSON.parse(out);
  expect([status, isManaged]).toEqual([0, true]);
  expect(optimized.history).toMatchObject({ lost: 0, duplicated: 0, verdict: 'linearizable' });
  const names = optimized.measured.nodes.map(({ name }: { name: string }) => name);
  expect(names).toEqual(['g2/counters', 'g3/counters', 'g4/counters']);
  expect(existsSync(join(folder, 'out/plan/groups'))).toBe(false);
  expect(survivors(folder)).toEqual([]);
});

test('SIGINT stops a plan with its directory while it starts', soak, async () => {
  const folder = freshFolder();
  writeFileSync('counters.ir', counters);
  const interrupt = { after: 'start the plan', signal: 'SIGINT' } as const;
  const { status } = await runProcess(['bench', 'counters.ir', ...brief], { interrupt });
  expect([status, survivors(folder)]).toEqual([130, []]);
});

test('a store that returns stale values fails the history check', soak, async () => {
  const folder = freshFolder();
  const text = readFileSync(join(root, 'protocols/kvs.ir'), 'utf8');
  writeFileSync(
    'stale.ir',
    text.replace(
      'cell(k, n + 1, v) :+ winner(_, _, v, k), cell(k, n, _)',
      'cell(k, n + 1, v) :+ winner(_, _, _, k), cell(k, n, v)',
    ),
  );
  const { status, out } = await runProcess(['bench', 'stale.ir', '--clients', '4', ...brief]);
  expect(status).toBe(1);
  expect(out).toMatch(/History +original: violated/);
  expect((await run('check-history', join(folder, 'out/original.jsonl'))).status).toBe(1);
});

test.each([
  ['SIGINT', 'start the plan', 130, 'interrupted before anything was measured'],
  ['SIGTERM', 'round 2 of 2', 143, '"verdict": "inconclusive"'],
] as const)('%s at "%s" prints what was measured', soak, async (signal, after, code, text) => {
  const folder = freshFolder();
  const argv = ['bench', 'voting.ir', '--set', 'participants=1', '--json', ...brief];
  const { status, out } = await runProcess(argv, { interrupt: { after, signal } });
  expect({ status, out }).toEqual({ status: code, out: expect.stringContaining(text) });
  expect(survivors(folder)).toEqual([]);
});
