/**
 * Runs `optimize bench` several times in a row, and records the series for `npm run results`. It
 * needs a build of a clean commit, and an idle machine. Each run takes about 3 minutes.
 *
 *     npx tsx bench/record-runs.ts 5 paxos.ir
 *     npx tsx bench/record-runs.ts 3 paxos.ir --no-partition
 */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { BenchDocument } from '../src/service/measure/bench-document.ts';
import { currentCommit } from './commit.ts';
import { type Series, seriesFile } from './results/data.ts';
import { inEmptyFolder, runOptimize } from './run-optimize.ts';

const [runsText = '', ...args] = process.argv.slice(2);

function runOnce(): BenchDocument {
  const absolute = args.map((arg) => (existsSync(arg) ? resolve(arg) : arg));
  return inEmptyFolder((folder) => runOptimize(folder, 'bench', ...absolute));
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
