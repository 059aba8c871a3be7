/**
 * Extraction by the cost of a graph, on e-graphs in the JSON of egraph-serialize: how often the search alone finds the
 * best, how often it is proved, and what both take. Prints a line for each graph that was left open, a table by
 * folder, and a line of JSON. Times are of the processor, so that other work on the machine counts less.
 *
 *     npx tsx bench/extraction.ts                 the published graphs among the tests
 *     npx tsx bench/extraction.ts FOLDER [10]     all .json and .json.gz below, 10 s each at most; its reference.csv
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { groupBy } from '../src/base/order.ts';
import { type Answer, choose, chooseBest } from '../src/egraph/extract/choose.ts';
import { choicesOfSerialized } from '../src/egraph/extract/sources.ts';
import { readSerialized } from '../src/egraph/read-serialized.ts';
import { type Reference, readReferences } from '../test/egraph/extract/support/collection.ts';
import { headerLines, tableLine } from './markdown-table.ts';

type Measured = {
  readonly file: string;
  readonly nodes: number;
  /** Infinite where there is no answer. */
  readonly searched: number;
  readonly searchMs: number;
  readonly best: number;
  readonly bound: number;
  readonly proofMs: number;
  readonly reference: Reference | undefined;
};

const published = fileURLToPath(new URL('../test/data/extraction-gym', import.meta.url));
const folder = process.argv[2] ?? published;
const secondsMax = Number(process.argv[3] ?? 10);

const processorMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

async function measure(file: string, reference: Reference | undefined): Promise<Measured | string> {
  const data = readFileSync(join(folder, file));
  const read = readSerialized((file.endsWith('.gz') ? gunzipSync(data) : data).toString('utf8'));
  if (read.kind === 'err') return read.error[0]?.message ?? 'unreadable';
  const choices = choicesOfSerialized(read.value);
  if (choices.kind === 'err') return choices.error[0]?.message ?? 'unreadable';
  const { graph } = choices.value;
  const start = processorMs();
  const searched = choose(graph);
  const between = processorMs();
  const isOver = (): boolean => processorMs() - between > secondsMax * 1000;
  const best = await chooseBest(graph, { isOver, program: { secondsMax } });
  return {
    file,
    nodes: graph.classOf.length,
    searched: costOf(searched),
    searchMs: between - start,
    best: costOf(best),
    bound: best.kind === 'found' ? best.bound : Number.POSITIVE_INFINITY,
    proofMs: processorMs() - between,
    reference,
  };
}

function costOf(answer: Answer): number {
  return answer.kind === 'found' ? answer.cost : Number.POSITIVE_INFINITY;
}

const isSame = (a: number, b: number): boolean => Math.abs(a - b) <= 1e-6 * Math.max(1, b);

/** By the best cost that anybody found; a free optimum counts as ratio 1. */
function summary(name: string, rows: readonly Measured[]): readonly (string | number)[] {
  const bestKnown = ({ best, reference }: Measured): number =>
    Math.min(best, reference?.program ?? best);
  const ratios = rows.map((row) => row.searched / bestKnown(row)).filter(Number.isFinite);
  const published = rows.filter((row) => row.reference !== undefined);
  const median = (times: readonly number[]): string =>
    ([...times].sort((a, b) => a - b)[times.length >> 1] ?? 0).toFixed(0);
  return [
    name,
    rows.length,
    Math.max(...rows.map((row) => row.nodes)),
    published.filter((row) => isSame(row.reference?.greedy ?? 0, bestKnown(row))).length,
    rows.filter((row) => isSame(row.searched, bestKnown(row))).length,
    Math.max(1, ...ratios).toFixed(3),
    rows.filter((row) => isSame(row.bound, row.best)).length,
    median(rows.map((row) => row.searchMs)),
    median(rows.map((row) => row.proofMs)),
    Math.max(...rows.map((row) => row.proofMs)).toFixed(0),
    median(published.map((row) => row.reference?.programMs ?? 0)),
  ];
}

const csv = join(folder, 'reference.csv');
const references = new Map(
  (existsSync(csv) ? readReferences(readFileSync(csv, 'utf8')) : []).map((row) => [row.file, row]),
);
const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.json(\.gz)?$/.test(file) && statSync(join(folder, file)).isFile())
  .sort();
const rows: Measured[] = [];
for (const file of files) {
  const result = await measure(file, references.get(file.replace(/\.gz$/, '')));
  if (typeof result === 'string') console.log(`${file}: ${result}`);
  else {
    rows.push(result);
    if (!isSame(result.bound, result.best)) {
      console.log(`${file}: ${result.best}, at least ${result.bound}`);
    }
  }
}
const columns = [
  'graphs',
  'number',
  'most e-nodes',
  'best by published greedy',
  'best by search',
  'worst ratio',
  'proved',
  'search ms, median',
  'proof ms, median',
  'most',
  'published program ms, median',
];
console.log(headerLines(columns));
const byFolder = groupBy(rows, ({ file }) => relative('.', dirname(file)));
for (const [name, members] of byFolder) console.log(tableLine(summary(name, members)));
console.log(tableLine(summary('all', rows)));
console.log(JSON.stringify({ bench: 'extraction', secondsMax, rows }));
