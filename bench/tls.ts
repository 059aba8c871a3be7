/**
 * Measures what TLS costs in capacity, by the method of `optimize bench` (docs/bench.md). One program
 * or plan runs twice, with `--insecure` and without, and the two take turns under load.
 *
 *     npx tsx bench/tls.ts [PROGRAM|PLAN] [--rounds 12] [--seconds 3] [--warmup 25]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { loadBounded } from '../src/api/load.ts';
import { defined } from '../src/base/assert.ts';
import { ok } from '../src/base/result.ts';
import { readPlanOrProgram } from '../src/cli/input/read-plan.ts';
import { localHost } from '../src/cli/terminal/measurement-host.ts';
import { type CapacitySettings, measureCapacity } from '../src/measure/capacity.ts';
import { compare } from '../src/measure/comparison.ts';
import { defaultDeploymentOptions } from '../src/runtime/supervisor/deployment-options.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '12' },
    seconds: { type: 'string', default: '3' },
    warmup: { type: 'string', default: '25' },
  },
});

const [file = 'paxos.ir'] = positionals;
const read = await readPlanOrProgram(file);
if (read.kind === 'err') throw new Error(`${file} cannot be read`);
const loaded =
  read.value.kind === 'plan' ? ok(read.value.plan) : loadBounded(read.value.source, {});
if (loaded.kind === 'err') throw new Error(`${file} has errors`);
const { program } = loaded.value;

const folder = mkdtempSync(join(tmpdir(), 'compart-tls-'));
const settings: CapacitySettings = {
  share: null,
  clients: null,
  warmupMs: 1000 * Number(values.warmup),
  windowMs: 1000 * Number(values.seconds),
  rounds: Number(values.rounds),
  budgetMs: 220_000,
  measuresLatency: false,
  deployment: { ...defaultDeploymentOptions, folder },
  overrides: (name) => ({ isSecure: name === 'secure' }),
};
const host = localHost(new AbortController().signal, () => undefined);
const programs = new Map(['insecure', 'secure'].map((name) => [name, program]));
const run = await measureCapacity(programs, settings, host);
rmSync(folder, { recursive: true });

const { ratio, sides, obstacles } = defined(compare(run, host.cores), 'a round is complete');
const cost = (kept: number): string => `${(100 * (1 - kept)).toFixed(1)} %`;
const interval = ratio.interval?.toReversed().map(cost).join(' to ') ?? 'none';
console.log(`TLS costs ${cost(ratio.capacity)} of the capacity (95 % interval: ${interval}).\n`);
console.log(headerLines(['', 'commands per second', 'bottleneck', 'total CPU per command']));
for (const [name, side] of Object.entries({ insecure: sides.original, TLS: sides.optimized })) {
  const cpu = `${(1000 * side.cpuMsPerCommand).toFixed(0)} µs`;
  console.log(tableLine([name, side.capacity.toFixed(0), side.bottleneck, cpu]));
}
for (const text of obstacles) {
  console.log(
    `\nNoise: ${text.replace('the original', 'the insecure side').replace('the plan', 'the TLS side')}`,
  );
}
