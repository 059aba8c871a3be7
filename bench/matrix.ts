/**
 * Measures the chosen plan of each workload, and its best rival of another shape. Each run is one
 * `optimize bench`, so both are measured beside the same original. It needs a build and an idle machine.
 *
 *     npx tsx bench/matrix.ts                    all cells, in about two hours
 *     npx tsx bench/matrix.ts paxos-256 voting   these cells
 *
 * Each run is saved at once. A second call measures only the runs that the present code lacks (see commit.ts).
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defined, invariant } from '../src/base/assert.ts';
import type { PlanDocument } from '../src/language/plan/document.ts';
import type { BenchDocument } from '../src/service/measure/bench-document.ts';
import { currentCommit } from './commit.ts';
import { type MatrixRun, matrixFile } from './results/data.ts';
import { type Cell, cells } from './results/matrix.ts';
import { nextSide } from './results/matrix-runs.ts';
import { inEmptyFolder, runOptimize } from './run-optimize.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Writes the cell's program into the folder, and returns the arguments that optimize it. */
function writeProgram({ file, edits = [], flags = [] }: Cell, folder: string): readonly string[] {
  let text = readFileSync(join(root, file), 'utf8');
  for (const [before, after] of edits) {
    invariant(text.includes(before), `${file} contains ${before}`);
    text = text.replace(before, after);
  }
  writeFileSync(join(folder, basename(file)), text);
  return [basename(file), ...flags, '--no-save'];
}

/** An alternative may be listed with a bound, so the next ones are tried until none can be faster. */
function findRival(chosen: PlanDocument, folder: string, args: readonly string[]): PlanDocument {
  let best: PlanDocument | undefined;
  const bestThroughput = (): number => best?.plan.predicted.throughput ?? 0;
  for (const { name, throughput } of chosen.alternatives ?? []) {
    if (throughput <= bestThroughput()) break;
    const rival = runOptimize<PlanDocument>(folder, ...args, '--alternative', name);
    const isFaster = rival.plan.predicted.throughput > bestThroughput();
    if (isFaster && rival.shape !== chosen.shape) best = rival;
  }
  return defined(best, 'the plan has an alternative');
}

function measure(cell: Cell, commit: string, folder: string): void {
  const recorded = (): readonly MatrixRun[] =>
    matrixFile.read().filter((run) => run.cell === cell.name && run.commit === commit);
  if (nextSide(cell, recorded()) === null) return;
  const args = writeProgram(cell, folder);
  const chosen = runOptimize<PlanDocument>(folder, ...args);
  const plans = { chosen, rival: findRival(chosen, folder, args) };
  for (let side = nextSide(cell, recorded()); side !== null; side = nextSide(cell, recorded())) {
    const plan = plans[side];
    writeFileSync(join(folder, 'plan.json'), JSON.stringify(plan));
    const { ratio, verdict } = runOptimize<BenchDocument>(folder, 'bench', 'plan.json');
    const run = {
      cell: cell.name,
      commit,
      side,
      shape: defined(plan.shape, 'a new plan has a shape'),
      machines: plan.plan.machines,
      originalMachines: plan.original.machines,
      predicted: ratio.predicted,
      ratio: ratio.capacity,
      ...(ratio.interval && { interval: ratio.interval }),
      verdict,
    };
    matrixFile.startEntry()(run);
    console.log(run);
  }
}

const names = process.argv.slice(2);
const unknown = names.find((name) => cells.every((cell) => cell.name !== name));
if (unknown !== undefined) {
  const known = cells.map(({ name }) => name).join(', ');
  console.error(`There is no cell "${unknown}". The cells are: ${known}.`);
  process.exitCode = 2;
} else {
  const commit = currentCommit();
  for (const cell of cells.filter(({ name }) => names.length === 0 || names.includes(name))) {
    inEmptyFolder((folder) => measure(cell, commit, folder));
  }
}
