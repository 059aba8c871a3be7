/**
 * Measures what TLS costs in capacity, by the method of `optimize bench` (docs/explanations/bench.md). One program
 * or plan runs twice, with `--insecure` and without, and the two take turns under load.
 *
 *     npx tsx bench/tls.ts [PROGRAM|PLAN] [--rounds 12] [--seconds 3] [--warmup 25]
 */
import { parseArgs } from 'node:util';
import { headerLines, tableLine } from './markdown-table.ts';
import { compareSides, programIn } from './side-by-side.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '12' },
    seconds: { type: 'string', default: '3' },
    warmup: { type: 'string', default: '25' },
  },
});

const [file = 'paxos.ir'] = positionals;
const options = { insecure: { isSecure: false }, secure: { isSecure: true } };
const { ratio, sides, obstacles } = await compareSides(await programIn(file), options, values);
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
