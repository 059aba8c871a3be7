/**
 * Measures the CPU time per command of several Paxos deployments side by side.
 *
 * The speed of a shared machine can change by 50% within a minute. All deployments therefore stay
 * up and get short measurement windows round-robin, so that adjacent windows are comparable.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../src/base/assert.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { readNodes } from '../../src/service/measure/system-under-test.ts';
import { defaultDeploymentOptions } from '../../src/service/runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../../src/service/runtime/supervisor/supervisor.ts';
import { StoreLoad } from './load.ts';

export interface ProcessOptions {
  readonly clients: number;
  /** The number of commands before the first window. */
  readonly warmUp: number;
  readonly windows: number;
  /** The number of commands per window. */
  readonly commands: number;
}

/** By role: the CPU time per command at its busiest member, in microseconds. */
export type Window = ReadonlyMap<string, number>;

/** The measurements of one deployment. */
export interface Side {
  readonly warmUp: Window;
  readonly windows: readonly Window[];
}

/** The pause after a window, so that it includes the garbage collection of its last commands. */
const afterMs = 300;

/**
 * Runs one deployment per entry module and measures them round-robin. A null entry stands for
 * compiled code.
 */
export async function measureInterleaved(
  program: Program,
  entries: readonly (string | null)[],
  { clients, warmUp, windows, commands }: ProcessOptions,
): Promise<readonly Side[]> {
  const folder = mkdtempSync(join(tmpdir(), 'compart-bench-'));
  const options = { ...defaultDeploymentOptions, clients, durability: 'none' } as const;
  const supervisors = entries.map(
    (entry, at) => new Supervisor(program, { ...options, entry, folder: join(folder, `${at}`) }),
  );
  const sides: { supervisor: Supervisor; load: StoreLoad; taken: Window[] }[] = [];
  try {
    for (const supervisor of supervisors) {
      const problem = await supervisor.start();
      if (problem !== null) throw new Error(problem.message);
      sides.push({ supervisor, load: await StoreLoad.start(supervisor, clients), taken: [] });
    }
    for (let round = 0; round <= windows; round++) {
      for (const { supervisor, load, taken } of round % 2 === 0 ? sides : sides.toReversed()) {
        taken.push(await windowOf(supervisor, load, round === 0 ? warmUp : commands));
      }
    }
    return sides.map(({ taken: [first, ...rest] }) => ({
      warmUp: defined(first, 'every side warms up'),
      windows: rest,
    }));
  } finally {
    for (const { load } of sides) load.close();
    for (const supervisor of supervisors) await supervisor.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function windowOf(
  supervisor: Supervisor,
  load: StoreLoad,
  commands: number,
): Promise<Window> {
  const before = (await readNodes({ supervisor })).map(({ status }) => status?.cpuUs ?? 0);
  await load.run(commands);
  await sleep(afterMs);
  const byRole = new Map<string, number>();
  for (const [at, { identity, status, restarts }] of (await readNodes({ supervisor })).entries()) {
    if (restarts > 0) throw new Error('a process died');
    const us = ((status?.cpuUs ?? 0) - (before[at] ?? 0)) / commands;
    byRole.set(identity.role, Math.max(us, byRole.get(identity.role) ?? 0));
  }
  return byRole;
}
