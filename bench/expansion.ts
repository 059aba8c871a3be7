/**
 * Compares the direct expansion of `paxos.ir` with the frozen flat program in `baseline/`, by the
 * method of `optimize bench` (docs/bench.md). The expansion must not be the slower one, or the gain
 * of a plan would be measured against a weaker original.
 *
 *     npx tsx bench/expansion.ts [--rounds 12] [--seconds 3] [--warmup 25]
 */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { Measured } from '../src/service/measure/comparison.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { compareSides, programIn } from './side-by-side.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '12' },
    seconds: { type: 'string', default: '3' },
    warmup: { type: 'string', default: '25' },
  },
});

const baseline = await programIn(fileURLToPath(new URL('baseline/paxos.ir', import.meta.url)));
const expansion = await programIn('paxos.ir');
const { ratio, sides, obstacles } = await compareSides(
  expansion,
  { baseline: {}, expansion: {} },
  values,
  { baseline },
);

const times = (factor: number): string => `${factor.toFixed(2)}x`;
const interval = ratio.interval?.map(times).join(' to ') ?? 'none';
console.log(
  `The expansion has ${times(ratio.capacity)} the capacity (95 % interval: ${interval}).`,
);
console.log(`When all processes share this machine, it serves ${times(ratio.throughput)}.\n`);
console.log(headerLines(['', 'capacity (range of rounds)', 'shared', 'bottleneck', 'total CPU']));
console.log(row('baseline', sides.original));
console.log(row('expansion', sides.optimized));
for (const text of obstacles) {
  const named = text.replace('the original', 'the baseline').replace('the plan', 'the expansion');
  console.log(`\nNoise: ${named}`);
}

function row(name: string, side: Measured): string {
  const rates = side.rounds.map(({ throughput }) => Math.round(throughput));
  return tableLine([
    name,
    `${side.capacity.toFixed(0)} commands/s (${Math.min(...rates)} to ${Math.max(...rates)})`,
    `${side.throughput.toFixed(0)} commands/s`,
    side.bottleneck,
    `${(1000 * side.cpuMsPerCommand).toFixed(1)} µs per command`,
  ]);
}
