/**
 * Processor time a command of several deployments of Paxos, side by side. The speed of a shared machine changes by a half within
 * a minute, so all of them stay up and are given short windows in turn: neighbours in time can be compared, runs can't.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../src/base/assert.ts';
import type { Program } from '../../src/ir/program.ts';
import { readNodes } from '../../src/measure/contender.ts';
import { defaultDeploymentOptions } from '../../src/runtime/deployment-options.ts';
import { Supervisor } from '../../src/runtime/supervisor.ts';
import { StoreLoad } from './load.ts';

export interface ProcessOptions {
  readonly clients: number;
  /** Commands before the first window. */
  readonly warmUp: number;
  readonly windows: number;
  /** Of one window. */
  readonly commands: number;
}

/** By role: microseconds a command at the member that takes most. */
export type Window = ReadonlyMap<string, number>;

/** What one deployment took. */
export interface Side {
  readonly warmUp: Window;
  readonly windows: readonly Window[];
}

/** Until the last commands of a window are forgotten, which is work of theirs. */
const afterMs = 300;

/** `entries`: the module of the processes of each deployment, null for the runtime's own. */
export async function windowsInTurn(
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
  for (const [at, { place, status, restarts }] of (await readNodes({ supervisor })).entries()) {
    if (restarts > 0) throw new Error('a process died');
    const us = ((status?.cpuUs ?? 0) - (before[at] ?? 0)) / commands;
    byRole.set(place.role, Math.max(us, byRole.get(place.role) ?? 0));
  }
  return byRole;
}
