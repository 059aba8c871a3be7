/**
 * Measures `optimize lift` on the nine benchmarks of Katara, from the start of the process to its
 * exit. Each figure is the median of 3 runs. The exit status is 1 if one takes 30 s or more.
 *
 *     npm run build && npx tsx bench/lift.ts
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { shippedClasses } from '../test/frontends/lift/classes.ts';
import { root } from '../test/support/files.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const targetSeconds = 30;

function measure(name: string) {
  const command = [
    process.execPath,
    join(root, 'dist/src/tools/cli/main.js'),
    'lift',
    join(root, 'protocols/lift', name),
    '--json',
  ];
  const script = 'TIMEFORMAT="%R %U %S"; time "$@"';
  const { status, stdout, stderr } = spawnSync('bash', ['-c', script, 'bash', ...command], {
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`${name} was not lifted:\n${stdout}${stderr}`);
  const [wall = NaN, user = NaN, system = NaN] = stderr.split(' ').map(Number);
  const outcome: { state: string[]; proved: string[] } = JSON.parse(stdout);
  return { ...outcome, wall, cpu: user + system };
}

console.log(headerLines(['Class', 'State', 'Obligations', 'Wall time', 'CPU time']));
for (const { name } of shippedClasses.filter(({ verdict }) => verdict === 'lifted')) {
  const runs = [measure(name), measure(name), measure(name)] as const;
  const median = (of: 'wall' | 'cpu'): number =>
    runs.map((run) => run[of]).sort((a, b) => a - b)[1] ?? NaN;
  const [{ state, proved }] = runs;
  const times = [median('wall'), median('cpu')].map((seconds) => `${seconds.toFixed(1)} s`);
  console.log(tableLine([name.replace('.ts', ''), `\`${state}\``, proved.length, ...times]));
  if (!(median('wall') < targetSeconds)) process.exitCode = 1;
}
