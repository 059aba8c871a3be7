/**
 * Runs `optimize bench` several times in a row, and records the series for `npm run results`. It
 * needs a build of a clean commit, and an idle machine. Each run takes about 3 minutes.
 *
 *     npx tsx bench/record-runs.ts 5 paxos.ir
 *     npx tsx bench/record-runs.ts 3 paxos.ir --no-partition
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BenchDocument } from '../src/service/measure/bench-document.ts';
import { currentCommit } from './commit.ts';
import { type Series, seriesFile } from './results/data.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const [runsText = '', ...args] = process.argv.slice(2);

function runOnce(): BenchDocument {
  const cwd = mkdtempSync(join(tmpdir(), 'compart-'));
  // The run has its own folder, so that it neither finds nor leaves a saved plan.
  const absolute = args.map((arg) => (existsSync(arg) ? resolve(arg) : arg));
  const argv = [join(root, 'dist/src/tools/cli/main.js'), 'bench', ...absolute, '--json'];
  try {
    return JSON.parse(execFileSync(process.execPath, argv, { cwd, stdio: 'pipe' }).toString());
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

function record(count: number): void {
  const commit = currentCommit();
  const save = seriesFile.startEntry();
  const runs: Series['runs'][number][] = [];
  while (runs.length < count) {
    const { ratio, verdict, original, optimized, groups, measured } = runOnce();
    const obstacles = measured.obstacles.length > 0 && { obstacles: measured.obstacles };
    // Rounding up could turn a miss of a threshold into a pass.
    const roundedDown = Math.floor(100 * ratio.capacity) / 100;
    const interval = ratio.interval && { interval: ratio.interval };
    runs.push({ ratio: roundedDown, ...interval, verdict, ...obstacles });
    console.log(runs.at(-1), ...measured.notes);
    save({
      command: args.join(' '),
      commit,
      machines: [original.machines, optimized.machines],
      predicted: Number(ratio.predicted.toFixed(2)),
      groups,
      runs,
    });
  }
}

if (/^[1-9]\d*$/.test(runsText) && args.length > 0) record(Number(runsText));
else {
  console.error('Give the number of runs, and then the arguments of `optimize bench`.');
  process.exitCode = 2;
}
