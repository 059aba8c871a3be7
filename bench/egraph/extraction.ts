/**
 * Measures DAG extraction on egraph-serialize files: how often the heuristic finds the optimum, how
 * often the exact solver finishes, and the CPU time of both. It prints a line for each graph with a
 * remaining gap, a table by folder, and a line of JSON.
 *
 *     npx tsx bench/egraph/extraction.ts                     the graphs in test/data/extraction-gym
 *     npx tsx bench/egraph/extraction.ts FOLDER [SECONDS]    all .json and .json.gz files in FOLDER
 *
 * The default limit is 10 seconds per graph. Reference results are read from FOLDER/reference.csv.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { groupBy } from '../../src/base/collections.ts';
import { choicesOfSerialized } from '../../src/egraph/extract/dag/convert.ts';
import { type Solution, solveExact, solveHeuristic } from '../../src/egraph/extract/dag/solve.ts';
import { readSerialized } from '../../src/egraph/serialize.ts';
import {
  type Reference,
  readReferences,
} from '../../test/egraph/extract/support/extraction-gym.ts';
import { headerLines, tableLine } from '../markdown-table.ts';

type Measured = {
  readonly file: string;
  readonly nodes: number;
  /** The cost of the heuristic's solution, or infinity if there is none. */
  readonly searched: number;
  readonly searchMs: number;
  readonly best: number;
  readonly bound: number;
  readonly proofMs: number;
  readonly reference: Reference | undefined;
};

const published = fileURLToPath(new URL('../../test/data/extraction-gym', import.meta.url));
const folder = process.argv[2] ?? published;
const secondsMax = Number(process.argv[3] ?? 10);

const cpuMs = (): number => {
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
  const start = cpuMs();
  const searched = solveHeuristic(graph);
  const between = cpuMs();
  const shouldStop = (): boolean => cpuMs() - between > secondsMax * 1000;
  const best = await solveExact(graph, { shouldStop, ilp: { secondsMax } });
  return {
    file,
    nodes: graph.classOf.length,
    searched: costOf(searched),
    searchMs: between - start,
    best: costOf(best),
    bound: best.kind === 'found' ? best.bound : Number.POSITIVE_INFINITY,
    proofMs: cpuMs() - between,
    reference,
  };
}

function costOf(solution: Solution): number {
  return solution.kind === 'found' ? solution.cost : Number.POSITIVE_INFINITY;
}

const isSame = (a: number, b: number): boolean => Math.abs(a - b) <= 1e-6 * Math.max(1, b);

/** One table row. Ratios are relative to the best known cost, and are omitted if that is 0. */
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
  'published ILP ms, median',
];
console.log(headerLines(columns));
const byFolder = groupBy(rows, ({ file }) => relative('.', dirname(file)));
for (const [name, members] of byFolder) console.log(tableLine(summary(name, members)));
console.log(tableLine(summary('all', rows)));
console.log(JSON.stringify({ bench: 'extraction', secondsMax, rows }));
