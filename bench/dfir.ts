/**
 * Measures both engines side by side, by the method of `optimize bench` (docs/explanations/bench.md). Each
 * program or plan runs once on each engine, and the two take turns under load.
 *
 *     npx tsx bench/dfir.ts PROGRAM|PLAN... [--rounds 8] [--seconds 2] [--warmup 20]
 */
import { parseArgs } from 'node:util';
import { buildEngine } from '../src/service/dfir/build.ts';
import { engineCache } from '../src/tools/cli/input/dfir-engine.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { compareSides, programIn } from './side-by-side.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '8' },
    seconds: { type: 'string', default: '2' },
    warmup: { type: 'string', default: '20' },
  },
});

async function measure(file: string): Promise<void> {
  const program = await programIn(file);
  const built = await buildEngine(program, { cache: engineCache() });
  if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic));
  const engines = { node: {}, dfir: { binaryOf: () => built.value.binary } };
  const { ratio, sides, obstacles } = await compareSides(program, engines, values);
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
