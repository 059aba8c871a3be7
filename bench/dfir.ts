/**
 * Measures both engines side by side, by the method of `optimize bench` (docs/bench.md). Each
 * program or plan runs once on each engine, and the two take turns under load.
 *
 *     npx tsx bench/dfir.ts PROGRAM|PLAN... [--rounds 8] [--seconds 2] [--warmup 20]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { loadBounded } from '../src/api/load.ts';
import { defined } from '../src/base/assert.ts';
import { ok } from '../src/base/result.ts';
import { engineCache } from '../src/cli/input/dfir-engine.ts';
import { readPlanOrProgram } from '../src/cli/input/read-plan.ts';
import { localHost } from '../src/cli/terminal/measurement-host.ts';
import { buildEngine } from '../src/dfir/build.ts';
import { type CapacitySettings, measureCapacity } from '../src/measure/capacity.ts';
import { compare } from '../src/measure/comparison.ts';
import { defaultDeploymentOptions } from '../src/runtime/supervisor/deployment-options.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '8' },
    seconds: { type: 'string', default: '2' },
    warmup: { type: 'string', default: '20' },
  },
});

async function measure(file: string): Promise<void> {
  const read = await readPlanOrProgram(file);
  if (read.kind === 'err') throw new Error(`${file} cannot be read`);
  const loaded =
    read.value.kind === 'plan' ? ok(read.value.plan) : loadBounded(read.value.source, {});
  if (loaded.kind === 'err') throw new Error(`${file} has errors`);
  const { program } = loaded.value;
  const built = await buildEngine(program, { cache: engineCache() });
  if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic));
  const folder = mkdtempSync(join(tmpdir(), 'compart-dfir-'));
  const settings: CapacitySettings = {
    share: null,
    clients: null,
    warmupMs: 1000 * Number(values.warmup),
    windowMs: 1000 * Number(values.seconds),
    rounds: Number(values.rounds),
    budgetMs: 220_000,
    measuresLatency: false,
    deployment: { ...defaultDeploymentOptions, folder },
    overrides: (name) => (name === 'dfir' ? { binaryOf: () => built.value.binary } : {}),
  };
  const host = localHost(new AbortController().signal, () => undefined);
  const programs = new Map(['node', 'dfir'].map((name) => [name, program]));
  const run = await measureCapacity(programs, settings, host);
  rmSync(folder, { recursive: true });

  const { ratio, sides, obstacles } = defined(compare(run, host.cores), 'a round is complete');
  const busiest = [sides.original, sides.optimized].map(
    ({ capacity, bottleneck }) => `${(1e6 / capacity).toFixed(1)} µs (${bottleneck})`,
  );
  const totals = [sides.original, sides.optimized].map(
    ({ cpuMsPerCommand }) => `${(1000 * cpuMsPerCommand).toFixed(0)} µs`,
  );
  const interval = ratio.interval?.map((each) => each.toFixed(2)).join(' to ') ?? 'no interval';
  console.log(
    tableLine([file, ...busiest, `${ratio.capacity.toFixed(2)}x (${interval})`, ...totals]),
  );
  for (const text of obstacles) {
    console.error(`Noise: ${text.replace('the original', 'Node').replace('the plan', 'DFIR')}`);
  }
}

const columns = ['Busiest node, Node', 'Busiest node, DFIR', 'Node over DFIR'];
console.log(headerLines(['CPU per command', ...columns, 'All nodes, Node', 'All nodes, DFIR']));
for (const file of positionals.length > 0 ? positionals : ['paxos.ir']) await measure(file);
