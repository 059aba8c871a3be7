/**
 * Measures both engines side by side, by the method of `optimize bench`
 * (docs/explanations/bench.md). Each program or plan runs once on each engine, and the two take
 * turns under load.
 *
 *     npx tsx bench/dfir.ts PROGRAM|PLAN... [--rounds 8] [--seconds 2] [--warmup 20]
 */
import { parseArgs } from 'node:util';
import { buildEngine } from '../src/service/dfir/build.ts';
import type { Measured } from '../src/service/measure/comparison.ts';
import { engineCache } from '../src/tools/cli/input/dfir-engine.ts';
import { times } from './markdown-table.ts';
import { startRecording } from './results/data.ts';
import { compareSides, programIn } from './side-by-side.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '8' },
    seconds: { type: 'string', default: '2' },
    warmup: { type: 'string', default: '20' },
  },
});

const record = startRecording('dfir');

const busiest = ({ capacity, bottleneck }: Measured): string =>
  `${(1e6 / capacity).toFixed(1)} µs, ${bottleneck}`;
const total = ({ cpuMsPerCommand }: Measured): string =>
  `${(1000 * cpuMsPerCommand).toFixed(0)} µs`;

async function measure(file: string): Promise<void> {
  const program = await programIn(file);
  const built = await buildEngine(program, { cache: engineCache() });
  if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic));
  const engines = { node: {}, dfir: { binaryOf: () => built.value.binary } };
  const { ratio, sides, obstacles } = await compareSides(program, engines, values);
  const interval = ratio.interval?.map((each) => each.toFixed(2)).join('–') ?? 'no interval';
  record({
    Program: file,
    'Busiest node, Node': busiest(sides.original),
    'Busiest node, DFIR': busiest(sides.optimized),
    'All nodes, Node': total(sides.original),
    'All nodes, DFIR': total(sides.optimized),
    'Capacity on DFIR (95 % interval)': `${times(ratio.capacity)} (${interval})`,
  });
  for (const text of obstacles) {
    record({ Note: text.replace('the original', 'Node').replace('the plan', 'DFIR') });
  }
}

for (const file of positionals.length > 0 ? positionals : ['paxos.ir']) await measure(file);
