/**
 * The `run` command under external faults: killed processes, a killed supervisor, a closed
 * terminal, a second Ctrl-C.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { afterEach, describe, expect, test } from 'vitest';
import { compiledPath } from '../../../support/compiled.ts';
import { soak } from '../../../support/tiers.ts';
import { freshFolder } from '../../../tools/cli/support.ts';
import { isAlive } from '../support/cluster.ts';
import { pause } from './fault-cluster.ts';

const argv = ['run', 'voting.ir', '--set', 'participants=1', '--clients', '4', '--json'];

class Run {
  readonly child: ChildProcessWithoutNullStreams;
  out = '';
  err = '';
  /** The exit status or signal, set once the process has exited and all output has arrived. */
  end: number | NodeJS.Signals | null = null;

  constructor() {
    freshFolder();
    const flags = [compiledPath('src/tools/cli/main.ts'), ...argv];
    this.child = spawn(process.execPath, flags, { stdio: 'pipe' });
    this.child.stdout.on('data', (text) => {
      this.out += text;
    });
    this.child.stderr.on('data', (text) => {
      this.err += text;
    });
    this.child.on('close', (status, signal) => {
      this.end = status ?? signal;
    });
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await pause(20);
  }

  /** Waits until all processes are up and requests are answered. */
  async started(): Promise<void> {
    await this.until(() => /2 of 2 up .* [1-9][\d.]* k?\/s answers/.test(this.err));
  }

  /** Parses the pids from the table at the start of the output. */
  pids(): readonly number[] {
    return ['leader', 'participant:0'].map((name) =>
      Number(new RegExp(`^${name} +(\\d+) +127`, 'm').exec(this.err)?.[1] ?? -1),
    );
  }
}

let current: Run | null = null;
afterEach(() => {
  for (const pid of current?.pids() ?? [])
    if (pid > 0 && isAlive(pid)) process.kill(pid, 'SIGKILL');
  current?.child.kill('SIGKILL');
});

async function started(): Promise<Run> {
  current = new Run();
  await current.started();
  expect(current.pids().filter(isAlive)).toHaveLength(2);
  return current;
}

test(
  'reports that a killed process exits and restarts, and leaves no process behind',
  soak,
  async () => {
    const run = await started();
    const [, victim = -1] = run.pids();
    process.kill(victim, 'SIGKILL');
    await run.until(() => run.err.includes('participant:0 up: after 1 restart'));
    expect(run.err).toContain('participant:0 exited: SIGKILL');
    expect(run.err).toMatch(/participant:0 restarting: in \d+ ms/);
    const after = run.err.length;
    await run.until(() => run.err.slice(after).includes('2 of 2 up'));
    run.child.kill('SIGINT');
    await run.until(() => run.end !== null);
    expect(run.end).toBe(0);
    const { measured, nodes } = JSON.parse(run.out);
    expect(measured.nodes.map(({ restarts }: { restarts: number }) => restarts)).toEqual([0, 1]);
    expect(nodes.map(({ incarnation }: { incarnation: number }) => incarnation)).toEqual([0, 1]);
    const events = measured.events.map(({ kind }: { kind: string }) => kind);
    expect(events).toEqual(['exited', 'restarting', 'up']);
    expect(run.pids().filter(isAlive)).toEqual([]);
  },
);

describe.each([
  ['kill -9 of the supervisor', 'SIGKILL'],
  ['a closed terminal', 'SIGHUP'],
] as const)('%s', (_, signal) => {
  test('ends every process', soak, async () => {
    const run = await started();
    run.child.kill(signal);
    await run.until(() => run.end !== null && !run.pids().some(isAlive));
    expect(run.end).toBe(signal);
  });
});

test('exits along with every process when its output pipes are closed', soak, async () => {
  const run = await started();
  run.child.stderr.destroy();
  run.child.stdout.destroy();
  await run.until(() => run.end !== null && !run.pids().some(isAlive));
  expect(run.end).not.toBe(null);
});

test('a second Ctrl-C does not wait for a hung process', soak, async () => {
  const run = await started();
  const [leader = -1] = run.pids();
  process.kill(leader, 'SIGSTOP');
  run.child.kill('SIGINT');
  await pause(200);
  run.child.kill('SIGINT');
  await run.until(() => run.end !== null && !run.pids().some(isAlive));
  expect(run.end).toBe(130);
});
