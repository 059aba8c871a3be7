/**
 * Measures the goodput of voting and Paxos when the offered load is a multiple of their peak
 * throughput.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Fact } from '../../src/engine/exec/value.ts';
import { loadProgram } from '../../src/language/syntax/load.ts';
import { defaultDeploymentOptions } from '../../src/service/runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../../src/service/runtime/supervisor/supervisor.ts';
import { type Overload, overload } from '../../test/service/runtime/faults/overload.ts';
import { compiledPath, compileSources } from '../../test/support/compiled.ts';
import { readSource } from '../shipped.ts';

const cases: readonly {
  readonly file: string;
  readonly channel: string;
  readonly fact: (client: number, id: number) => Fact;
}[] = [
  {
    file: 'protocols/voting.ir',
    channel: 'req',
    fact: (client, id) => [client, id, 'sixteen bytes ..'],
  },
  {
    file: 'protocols/paxos.ir',
    channel: 'put',
    fact: (client, id) => [client, id, id % 100, 'sixteen bytes ..'],
  },
];

const clients = 8192;

export async function overloads(factor: number): Promise<readonly (Overload & { file: string })[]> {
  const compiled = compileSources();
  const results: (Overload & { file: string })[] = [];
  try {
    for (const { file, channel, fact } of cases) {
      const loaded = loadProgram(readSource(file));
      if (loaded.kind === 'err') throw new Error(`${file}: ${loaded.error[0]?.message}`);
      const folder = mkdtempSync(join(tmpdir(), 'compart-overload-'));
      const options = {
        clients,
        folder,
        entry: compiledPath('src/service/runtime/host-process.ts', compiled),
        execArgv: [],
        statusMs: 50,
      };
      const supervisor = new Supervisor(loaded.value.program, {
        ...defaultDeploymentOptions,
        ...options,
      });
      try {
        const problem = await supervisor.start();
        if (problem !== null) throw new Error(problem.message);
        const windows = { peakMs: 3000, overloadMs: 8000 };
        const measured = { supervisor, channel, fact, factor, clients, ...windows };
        results.push({ file, ...(await overload(measured)) });
      } finally {
        await supervisor.stop();
        rmSync(folder, { recursive: true, force: true });
      }
    }
  } finally {
    rmSync(compiled, { recursive: true, force: true });
  }
  return results;
}
