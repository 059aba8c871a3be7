/**
 * Measures the time from a keystroke in `paxos.ir` to its diagnostics, through the built server. It
 * types a clause, so that most versions of the text have errors, and then a comment.
 *
 *     npm run build && npx tsx bench/lsp.ts
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../test/support/files.ts';
import { startServer } from '../test/tools/lsp/client.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const file = join(root, 'protocols/paxos.ir');
const [uri, text] = [pathToFileURL(file).href, readFileSync(file, 'utf8')];
const line = text.split('\n').findIndex((each) => each.includes('// Only the proposer')) - 1;

async function timed(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}

const start = performance.now();
const client = await startServer(join(root, 'dist/src/tools/cli/main.js'), root);
await client.open(uri, text);
const rows = new Map([['start to first diagnostics', [performance.now() - start]]]);
const keystrokes: number[] = [];
const typed =
  '    seen(i, n) :- heartbeat(i, n), ballot(m), above(n, i, m, me) // A higher ballot.';
for (const [character, key] of [...typed].entries()) {
  keystrokes.push(await timed(() => client.insert(uri, { line, character }, key)));
}
rows.set('keystroke to diagnostics', keystrokes);
for (const method of ['hover', 'completion', 'references', 'rename']) {
  const request = () => client.request(method, uri, { line, character: 5 }, { newName: 'noticed' });
  const times: number[] = [];
  for (let round = 0; round < 10; round++) times.push(await timed(request));
  rows.set(method, times);
}
await client.stop();

console.log(headerLines(['Latency', 'Samples', 'Median', '95th percentile', 'Maximum']));
for (const [name, times] of rows) {
  const sorted = times.toSorted((a, b) => a - b);
  const quantiles = [0.5, 0.95, 1].map((share) => sorted[Math.ceil(share * sorted.length) - 1]);
  console.log(
    tableLine([name, `${times.length}`, ...quantiles.map((ms) => `${ms?.toFixed(0)} ms`)]),
  );
}
