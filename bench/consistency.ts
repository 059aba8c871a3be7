/**
 * Times the built `analyze` from its start to its verdicts, and fuzzes the analysis.
 *
 *     npm run build && npx tsx bench/consistency.ts [SEEDS]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { campaign } from '../test/language/analysis/consistency/campaign.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const folder = 'test/cases/lattices';
console.log(headerLines(['Case', 'Verdicts', 'Elapsed', 'CPU time']));
for (const name of readdirSync(folder)) {
  const start = performance.now();
  const child = spawn(process.execPath, [
    'dist/src/tools/cli/main.js',
    'analyze',
    `${folder}/${name}`,
  ]);
  const [text] = await once(child.stdout, 'data');
  const elapsed = (performance.now() - start) / 1000;
  // Linux counts user and system time in hundredths of a second.
  const [user, system] = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(' ').slice(13);
  child.kill('SIGKILL');
  const times = [elapsed, (Number(user) + Number(system)) / 100].map(
    (each) => `${each.toFixed(2)} s`,
  );
  console.log(tableLine([name, /outputs?: (.*)\./.exec(`${text}`)?.[1] ?? '', ...times]));
}

const outcomes = [
  'unknown',
  'confluent holds',
  'convergent holds',
  'silent',
  'undecided',
  'contradicted',
];
console.log(`\n${headerLines(['Family', ...outcomes])}`);
for (const family of ['composed', 'sealed', 'replicated'] as const) {
  const { counts, contradicted } = campaign(family, Number(process.argv[2] ?? 1000));
  const total = (outcome: string): number =>
    Object.entries(counts).reduce((sum, [key, n]) => sum + (key.endsWith(outcome) ? n : 0), 0);
  console.log(tableLine([family, ...outcomes.map(total)]));
  for (const text of contradicted) console.error(text);
  if (contradicted.length > 0) process.exitCode = 1;
}
