/**
 * Measures how time and memory grow with the size of the e-graph. It runs the math benchmark up to
 * each node limit, with and without explanations, in a new process each time.
 *
 *     npx tsx bench/egraph/growth.ts            10^4 to 10^7 e-nodes; needs 2 GB
 *     npx tsx bench/egraph/growth.ts 1000000    up to a million e-nodes
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import { mathGraph, mathRules } from '../../test/egraph/support/math-language.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

const [first = '10000000', explained] = process.argv.slice(2);

function measure(nodesMax: number, explanations: boolean): readonly (string | number)[] {
  const egraph = mathGraph(explanations);
  const before = process.cpuUsage();
  const scheduler = simpleScheduler();
  saturate(egraph, mathRules, { scheduler, nodesMax, iterationsMax: 100, matchesMax: 1e9 });
  const { user, system } = process.cpuUsage(before);
  const { nodeCount, liveBytes } = egraph;
  egraph.compact();
  return [
    nodeCount,
    explanations ? 'on' : 'off',
    Math.round((user + system) / 1000),
    ((user + system) / nodeCount).toFixed(1),
    Math.round(liveBytes / nodeCount),
    Math.round(egraph.liveBytes / nodeCount),
    Math.round(process.resourceUsage().maxRSS / 1024),
  ];
}

if (explained !== undefined) {
  console.log(tableLine(measure(Number(first), explained === 'on')));
} else {
  const columns = [
    'e-nodes',
    'explanations',
    'ms',
    'us per e-node',
    'bytes per e-node',
    'compact',
    'peak MB',
  ];
  console.log(headerLines(columns));
  const self = fileURLToPath(import.meta.url);
  const flags = ['--max-old-space-size=4000', '--import', 'tsx', self];
  for (let nodesMax = 10_000; nodesMax <= Number(first); nodesMax *= 10) {
    for (const setting of ['off', 'on']) {
      const run = execFileSync(process.execPath, [...flags, String(nodesMax), setting]);
      console.log(run.toString().trim());
    }
  }
}
