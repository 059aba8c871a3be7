/**
 * Tests the `bench` command: its flags, whole runs on real processes, and the files that it writes.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freshFolder, run, runProcess } from '../cli/support.ts';
import { integration, soak } from '../support/tiers.ts';

test.each([
  [['--engine', 'dfir'], 'there is no engine `dfir`'],
  [['--mode', 'fast'], 'there is no mode `fast`'],
  [['--mode', 'wall,slow'], 'there is no mode `slow`'],
  [['--batching', 'some'], 'there is no batching `some`'],
  [['--durability', 'always'], 'there is no durability `always`'],
  [['--repeats', '0'], '--repeats'],
  [['--duration', 'long'], '--duration'],
  [['--pace', '-1'], '--pace'],
  [['--cap', '101'], '--cap'],
  [['--rate', 'much'], '--rate'],
  [['--model', 'proceses'], 'there is no cost model `proceses`'],
] as const)('%j is a usage error and starts nothing', async (flags, message) => {
  const { status, out, err } = await run('bench', 'voting.ir', ...flags);
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain(message);
});

test('an unwritable output file is reported before anything is measured', async () => {
  freshFolder();
  const { status, out, err } = await run('bench', 'voting.ir', '--plot', 'no/such/a.svg');
  expect({ status, out }).toEqual({ status: 2, out: '' });
  expect(err).toContain('no/such');
});

test(
  'a paced run of voting and its plan matches the prediction, checks the histories and cleans up',
  soak,
  async () => {
    const folder = freshFolder();
    const limits = ['--repeats', '1', '--duration', '1', '--warmup', '0', '--pace', '3000'];
    const argv = [
      'bench',
      'voting.ir',
      '--set',
      'participants=1',
      '--mode',
      'paced',
      '--folder',
      'out',
    ];
    const files = ['--csv', 'windows.csv', '--json'];
    const { status, out, err } = await runProcess([...argv, ...limits, ...files]);
    expect(err).toContain('predicted at 3000 µs a message');
    expect(status).toBe(0);
    const document = JSON.parse(out);
    expect(document).toMatchObject({
      schema: 'compart/bench@1',
      program: 'voting',
      mode: 'paced',
      batching: 'tick',
      measured: { paceUs: 3000 },
    });
    for (const side of [document.original, document.optimized]) {
      const { predicted, measured, history } = side;
      expect(history).toMatchObject({ lost: 0, duplicated: 0, verdict: 'linearizable' });
      expect(history.commands).toBeGreaterThan(30);
      expect(measured.nodes).toHaveLength(side.machines);
      // The margin is wide because test machines are busy and the window is short.
      expect(measured.throughput / predicted.throughput).toBeGreaterThan(0.5);
      expect(measured.throughput / predicted.throughput).toBeLessThan(1.5);
      expect(measured.latencyMs.p99).toBeGreaterThanOrEqual(measured.latencyMs.p50);
    }
    expect(document.ratio.throughput).toBeGreaterThan(0);
    const path = (name: string): string => join(folder, name);
    const prediction = JSON.parse(readFileSync(path('out/paced-prediction.json'), 'utf8'));
    expect(prediction.original).toEqual(document.original.predicted);
    expect(JSON.parse(readFileSync(path('out/bench.json'), 'utf8'))).toEqual(document);
    expect(readFileSync(path('windows.csv'), 'utf8').trim().split('\n')).toHaveLength(3);
    const lines = readFileSync(path('out/paced-original.jsonl'), 'utf8').trim().split('\n');
    expect(JSON.parse(lines[0] ?? '')).toMatchObject({ type: 'invoke', f: 'req', process: 0 });
    expect(existsSync(path('out/paced-original/data'))).toBe(false);
  },
);

test(
  'capped mode limits every process to its CPU share, or explains why it cannot',
  integration,
  async () => {
    freshFolder();
    const argv = [
      'bench',
      'voting.ir',
      '--set',
      'participants=1',
      '--mode',
      'capped',
      '--cap',
      '9',
    ];
    const limits = ['--repeats', '1', '--duration', '1', '--warmup', '0', '--folder', 'out'];
    const model = ['--model', 'throughput'];
    const { status, out, err } = await runProcess([...argv, ...limits, ...model, '--json']);
    if (status === 4) {
      // Creating control groups needs privileges that the test may not have.
      expect(err).toContain('control group');
      return;
    }
    expect({ status, err }).toEqual({ status: 0, err: expect.stringContaining('not capped yet') });
    expect(err).toContain('predicted by the model throughput');
    const { model: predictedBy, measured, original, optimized } = JSON.parse(out);
    expect(predictedBy).toBe('throughput');
    expect(measured.share).toBe(0.09);
    for (const side of [original, optimized]) {
      expect(side.history).toMatchObject({ lost: 0, duplicated: 0, verdict: 'linearizable' });
      for (const { name, utilization } of side.measured.nodes) {
        // The window may include one extra quota period.
        expect({ name, isCapped: utilization < 0.09 * 1.25 }).toEqual({ name, isCapped: true });
      }
    }
  },
);

test('Ctrl-C stops the benchmark with exit status 130', soak, async () => {
  freshFolder();
  const argv = [
    'bench',
    'voting.ir',
    '--set',
    'participants=1',
    '--mode',
    'wall',
    '--folder',
    'out',
  ];
  const interrupt = { after: 'start optimized', signal: 'SIGINT' } as const;
  const { status, out } = await runProcess([...argv, '--json'], { interrupt });
  expect(status).toBe(130);
  expect(JSON.parse(out)).toMatchObject({
    schema: 'compart/error@1',
    message: 'interrupted before anything was measured',
  });
});
