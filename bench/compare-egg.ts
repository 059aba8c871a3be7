/**
 * The e-graph engine beside egg 0.11, and beside egglog 3.0 where rules are two patterns and nothing more: the
 * same rules and terms as text, runs interleaved, the saturation alone, the median of all runs. Milliseconds are of processor
 * time, all threads together; *by the clock* is what one waits, while other threads optimize code and collect garbage: it needs idle
 * cores. `--json` prints the rows as JSON. Needs cargo, which builds `bench/egg` and `bench/egglog` once. Ours
 * runs compiled, as users have it, in a new process each time: what the engine of JavaScript spends on
 * optimizing code counts.
 *
 *     npx tsx bench/compare-egg.ts                     every workload three times
 *     npx tsx bench/compare-egg.ts 5 'sum of 11'       five times, those whose name has these words
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { EGraph } from '../src/egraph/egraph.ts';
import { printPattern } from '../src/egraph/match/pattern-text.ts';
import type { Rule } from '../src/egraph/rule.ts';
import { type SaturateOptions, saturate } from '../src/egraph/saturate.ts';
import { simpleScheduler } from '../src/egraph/scheduler.ts';
import { type Language, languages } from '../test/egraph/support/goal-proofs.ts';
import * as goals from '../test/egraph/support/goals.ts';
import {
  mathGraph,
  mathRules,
  mathTerms,
  sumGraph,
  sumRules,
} from '../test/egraph/support/math-language.ts';
import { pattern } from '../test/egraph/support/read.ts';
import { GoalRun } from '../test/egraph/support/run-goal.ts';
import { goalLines, runEgglogProgram, runEggProgram } from './egg-program.ts';
import { egglogProgram } from './egglog-program.ts';
import { headerLines, tableLine } from './markdown-table.ts';

type Workload = {
  readonly name: string;
  readonly others: readonly OtherEngine[];
  /** Returns what the last round ended with. */
  readonly run: () => readonly EGraph<number>[];
};

type OtherEngine = { readonly name: string; readonly run: () => Measured };

type Measured = {
  readonly milliseconds: number;
  /** Of ours; the others have one thread, so theirs is the same. */
  readonly waited?: number;
  readonly nodes: number;
  /** Absent where the engine doesn't count them. */
  readonly classes?: number;
};

function named(name: string, explanations: boolean): string {
  return explanations ? `${name}, explanations` : name;
}

/** What `bench/egg` reads, a text for each run of it. */
function egg(texts: readonly (readonly string[])[]): OtherEngine {
  return { name: 'egg', run: () => total(texts.map((text) => runEggProgram(text) as Measured)) };
}

function plain(
  name: string,
  rules: readonly Rule<number>[],
  terms: readonly string[],
  make: (explanations: boolean) => EGraph<number>,
  options: SaturateOptions,
  explanations: boolean = false,
): Workload {
  const pairs = rules.flatMap(({ name: rule, left, right }) =>
    left.kind === 'pattern' && right.kind === 'pattern'
      ? [{ name: rule, left: left.pattern, right: right.pattern }]
      : [],
  );
  const lines = pairs.map(({ name: rule, left, right }) =>
    ['rule', rule, ';', printPattern(left, String), ';', printPattern(right, String)].join(' '),
  );
  const { iterationsMax = 100 } = options;
  const text = [
    'language plain-math',
    'scheduler simple',
    'nodes 100000000',
    `explanations ${explanations ? 'on' : 'off'}`,
    `iterations ${iterationsMax}`,
    ...terms.map((term) => `term ${term}`),
    ...lines,
  ];
  const program = egglogProgram(terms.map(pattern), pairs, iterationsMax);
  const egglog = { name: 'egglog', run: () => runEgglogProgram(program) as Measured };
  return {
    name: named(name, explanations),
    others: explanations ? [egg([text])] : [egg([text]), egglog],
    run: () => {
      const egraph = make(explanations);
      const scheduler = simpleScheduler();
      saturate(egraph, rules, { nodesMax: 1e8, matchesMax: 1e9, ...options, scheduler });
      return [egraph];
    },
  };
}

function sum(leaves: number, explanations: boolean = false): Workload {
  const term = Array.from({ length: leaves }, (_, leaf) => `x${leaf}`).reduce(
    (inner, leaf) => `(+ ${leaf} ${inner})`,
  );
  const make = (explained: boolean): EGraph<number> => sumGraph(leaves, explained);
  const options = { matching: 'new', iterationsMax: 100 } as const;
  return plain(`sum of ${leaves} leaves`, sumRules, [term], make, options, explanations);
}

/** All goals in turn, so many times over. */
function proofs(
  name: string,
  wanted: readonly (readonly [Language, goals.GoalText])[],
  times: number,
  explanations: boolean = false,
): Workload {
  return {
    name: named(name, explanations),
    others: [
      egg(
        wanted.map(([language, goal]) => [
          `times ${times}`,
          ...goalLines(language, goal, explanations),
        ]),
      ),
    ],
    run: () => {
      const runs = wanted.map(([language, goal]) => ({ language, run: new GoalRun(goal) }));
      const round = (): readonly EGraph<number>[] =>
        runs.map(({ language, run }) => {
          const { graph, rules } = languages[language];
          const egraph = graph(explanations);
          run.run(egraph, rules);
          return egraph;
        });
      for (let count = 1; count < times; count++) round();
      return round();
    },
  };
}

const smallGoals = [
  ...goals.mathGoals.map((goal) => ['math', goal] as const),
  ...goals.lambdaGoals.map((goal) => ['lambda', goal] as const),
];

const math = { iterationsMax: 11 };

const workloads: readonly Workload[] = [
  plain('math, 11 iterations', mathRules, mathTerms, mathGraph, math),
  ...[10, 11, 12].map((leaves) => sum(leaves)),
  proofs('fibonacci', [['lambda', goals.lambdaFibonacci]], 1),
  proofs('repeat a function', [['lambda', goals.lambdaRepeat]], 1),
  proofs('small goals, 1000 rounds', smallGoals, 1000),
  proofs(
    'simplify a root, 1000 rounds',
    smallGoals.filter(([, { name }]) => name === 'simplify a root'),
    1000,
  ),
  proofs('small goals, one round', smallGoals, 1),
  plain('math, 11 iterations', mathRules, mathTerms, mathGraph, math, true),
  sum(10, true),
  proofs('fibonacci', [['lambda', goals.lambdaFibonacci]], 1, true),
  proofs('repeat a function', [['lambda', goals.lambdaRepeat]], 1, true),
];

const isJson = process.argv.includes('--json');
const [first = '3', second = ''] = process.argv.slice(2).filter((word) => word !== '--json');

function total(parts: readonly Measured[]): Measured {
  const sumOf = (key: keyof Measured): number =>
    parts.reduce((sum, part) => sum + (part[key] ?? 0), 0);
  return { milliseconds: sumOf('milliseconds'), nodes: sumOf('nodes'), classes: sumOf('classes') };
}

function runHere(workload: Workload): Measured {
  const before = process.cpuUsage();
  const start = performance.now();
  const egraphs = workload.run();
  const waited = performance.now() - start;
  const { user, system } = process.cpuUsage(before);
  const sizes = egraphs.map(({ nodeCount: nodes, classCount: classes }) => ({
    milliseconds: 0,
    nodes,
    classes,
  }));
  return { ...total(sizes), milliseconds: (user + system) / 1000, waited };
}

/** Where our code goes, beside what cargo builds. */
const compiled = fileURLToPath(new URL('egg/target/dist', import.meta.url));

function compile(): void {
  const compiler = fileURLToPath(import.meta.resolve('typescript/lib/tsc.js'));
  const project = fileURLToPath(new URL('..', import.meta.url));
  const off = ['--noEmit', '--declaration', '--isolatedDeclarations'].flatMap((flag) => [
    flag,
    'false',
  ]);
  const flags = ['-p', project, ...off, '--noCheck', '--outDir', compiled];
  execFileSync(process.execPath, [compiler, ...flags]);
}

/** In a process of its own, so that every run starts cold. */
function runOurs(workload: Workload): Measured {
  const self = `${compiled}/bench/compare-egg.js`;
  const flags = ['--max-old-space-size=4000', self, 'run', workload.name];
  return JSON.parse(execFileSync(process.execPath, flags, { encoding: 'utf8' }));
}

function median(values: readonly number[]): number {
  return values.toSorted((left, right) => left - right)[values.length >> 1] ?? Number.NaN;
}

function sizeOf(runs: readonly Measured[]): string {
  const { nodes, classes } = runs[0] ?? {};
  return classes === undefined ? `${nodes}` : `${nodes} / ${classes}`;
}

/** A row for each of the other engines. */
function compare(workload: Workload, times: number): readonly (readonly (string | number)[])[] {
  const here: Measured[] = [];
  const others = workload.others.map((other) => ({ ...other, runs: [] as Measured[] }));
  for (let time = 0; time < times; time++) {
    for (const { run, runs } of others) runs.push(run());
    here.push(runOurs(workload));
  }
  const timeOf = (runs: readonly Measured[]): number =>
    median(runs.map(({ milliseconds }) => milliseconds));
  return others.map(({ name, runs }) => [
    workload.name,
    name,
    sizeOf(runs),
    sizeOf(here),
    Math.round(timeOf(runs)),
    Math.round(timeOf(here)),
    (timeOf(here) / timeOf(runs)).toFixed(2),
    (median(here.map(({ waited = 0 }) => waited)) / timeOf(runs)).toFixed(2),
  ]);
}

if (first === 'run') {
  const workload = workloads.find(({ name }) => name === second);
  if (workload !== undefined) console.log(JSON.stringify(runHere(workload)));
} else {
  compile();
  const columns = [
    'workload',
    'beside',
    'e-nodes / e-classes',
    'ours',
    'ms',
    'our ms',
    'ratio',
    'by the clock',
  ];
  if (!isJson) console.log(headerLines(columns));
  const rows: object[] = [];
  for (const workload of workloads.filter(({ name }) => name.includes(second))) {
    for (const row of compare(workload, Number(first))) {
      rows.push(Object.fromEntries(columns.map((column, place) => [column, row[place]])));
      if (!isJson) console.log(tableLine(row));
    }
  }
  if (isJson) console.log(JSON.stringify({ schema: 'compart/egg-bench@1', rows }));
}
