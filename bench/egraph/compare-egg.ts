/**
 * Compares the e-graph library with egg 0.11, and with egglog 3.0 on workloads of plain rewrites.
 * All engines get the same rules and terms. Runs are interleaved, only saturation is timed, and the
 * median is reported.
 *
 * The `ms` and `ratio` columns are CPU time over all threads. The last column uses wall-clock time,
 * and needs idle cores for V8's compiler and garbage collector. The library runs from compiled
 * JavaScript in a new process each time, so JIT compilation is included.
 *
 * It needs cargo, which builds `bench/egg` and `bench/egglog` once. `--json` prints the rows as
 * JSON.
 *
 *     npx tsx bench/egraph/compare-egg.ts                  all workloads, three runs each
 *     npx tsx bench/egraph/compare-egg.ts 5 'sum of 11'    matching workloads, five runs each
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { EGraph } from '../../src/egraph/egraph.ts';
import { printPattern } from '../../src/egraph/match/pattern-text.ts';
import type { Rule } from '../../src/egraph/rule.ts';
import { type SaturateOptions, saturate } from '../../src/egraph/saturate.ts';
import { simpleScheduler } from '../../src/egraph/scheduler.ts';
import * as goals from '../../test/egraph/support/goals.ts';
import { lambdaGoalGraph, lambdaGoalRuleSet } from '../../test/egraph/support/lambda-goals.ts';
import { mathGoalGraph, mathGoalRuleSet } from '../../test/egraph/support/math-goals.ts';
import {
  mathGraph,
  mathRules,
  mathTerms,
  sumGraph,
  sumRules,
} from '../../test/egraph/support/math-language.ts';
import { pattern } from '../../test/egraph/support/read.ts';
import { GoalRun } from '../../test/egraph/support/run-goal.ts';
import { headerLines, tableLine } from '../markdown-table.ts';
import { goalLines, type Language, runEgglogProgram, runEggProgram } from './egg-program.ts';
import { egglogProgram } from './egglog-program.ts';

type Workload = {
  readonly name: string;
  readonly others: readonly OtherEngine[];
  /** Runs the workload, and returns the e-graphs of its last round. */
  readonly run: () => readonly EGraph<number>[];
};

type OtherEngine = { readonly name: string; readonly run: () => Measured };

type Measured = {
  readonly milliseconds: number;
  /** Wall-clock milliseconds. The other engines are single-threaded and report only CPU time. */
  readonly wallMilliseconds?: number;
  readonly nodes: number;
  /** Absent if the engine does not count e-classes. */
  readonly classes?: number;
};

const languages = {
  math: { graph: mathGoalGraph, rules: mathGoalRuleSet },
  lambda: { graph: lambdaGoalGraph, rules: lambdaGoalRuleSet },
};

/** Runs `bench/egg` once per input, and sums the measurements. */
function egg(texts: readonly (readonly string[])[]): OtherEngine {
  return { name: 'egg', run: () => total(texts.map((text) => runEggProgram(text) as Measured)) };
}

function rewriteWorkload(
  name: string,
  rules: readonly Rule<number>[],
  terms: readonly string[],
  make: () => EGraph<number>,
  options: SaturateOptions,
): Workload {
  const pairs = rules.flatMap(({ name: rule, left, right }) =>
    typeof right === 'function' ? [] : [{ name: rule, left, right }],
  );
  const lines = pairs.map(({ name: rule, left, right }) =>
    ['rule', rule, ';', printPattern(left, String), ';', printPattern(right, String)].join(' '),
  );
  const { iterationsMax = 100 } = options;
  const text = [
    'language plain-math',
    'scheduler simple',
    'nodes 100000000',
    `iterations ${iterationsMax}`,
    ...terms.map((term) => `term ${term}`),
    ...lines,
  ];
  const program = egglogProgram(terms.map(pattern), pairs, iterationsMax);
  const egglog = { name: 'egglog', run: () => runEgglogProgram(program) as Measured };
  return {
    name,
    others: [egg([text]), egglog],
    run: () => {
      const egraph = make();
      const scheduler = simpleScheduler();
      saturate(egraph, rules, { nodesMax: 1e8, matchesMax: 1e9, ...options, scheduler });
      return [egraph];
    },
  };
}

function sum(leaves: number): Workload {
  const term = Array.from({ length: leaves }, (_, leaf) => `x${leaf}`).reduce(
    (inner, leaf) => `(+ ${leaf} ${inner})`,
  );
  const make = (): EGraph<number> => sumGraph(leaves);
  const options = { iterationsMax: 100 };
  return rewriteWorkload(`sum of ${leaves} leaves`, sumRules, [term], make, options);
}

/** A workload that runs all the goals, `times` times over. */
function goalWorkload(
  name: string,
  wanted: readonly (readonly [Language, goals.GoalText])[],
  times: number,
): Workload {
  return {
    name,
    others: [
      egg(wanted.map(([language, goal]) => [`times ${times}`, ...goalLines(language, goal)])),
    ],
    run: () => {
      const runs = wanted.map(([language, goal]) => ({ language, run: new GoalRun(goal) }));
      const round = (): readonly EGraph<number>[] =>
        runs.map(({ language, run }) => {
          const { graph, rules } = languages[language];
          const egraph = graph();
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
  rewriteWorkload('math, 11 iterations', mathRules, mathTerms, mathGraph, math),
  ...[10, 11, 12].map((leaves) => sum(leaves)),
  goalWorkload('fibonacci', [['lambda', goals.lambdaFibonacci]], 1),
  goalWorkload('repeat a function', [['lambda', goals.lambdaRepeat]], 1),
  goalWorkload('small goals, 1000 rounds', smallGoals, 1000),
  goalWorkload(
    'simplify a root, 1000 rounds',
    smallGoals.filter(([, { name }]) => name === 'simplify a root'),
    1000,
  ),
  goalWorkload('small goals, one round', smallGoals, 1),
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
  const wallMilliseconds = performance.now() - start;
  const { user, system } = process.cpuUsage(before);
  const sizes = egraphs.map(({ nodeCount: nodes, classCount: classes }) => ({
    milliseconds: 0,
    nodes,
    classes,
  }));
  return { ...total(sizes), milliseconds: (user + system) / 1000, wallMilliseconds };
}

/** The output folder for the compiled library, which git ignores along with cargo's output. */
const compiled = fileURLToPath(new URL('../egg/target/dist', import.meta.url));

function compile(): void {
  const compiler = fileURLToPath(import.meta.resolve('typescript/lib/tsc.js'));
  const project = fileURLToPath(new URL('../..', import.meta.url));
  const off = ['--noEmit', '--declaration', '--isolatedDeclarations'].flatMap((flag) => [
    flag,
    'false',
  ]);
  const flags = ['-p', project, ...off, '--noCheck', '--outDir', compiled];
  execFileSync(process.execPath, [compiler, ...flags]);
}

/** Runs a workload in a new process, so that every run starts cold. */
function runOurs(workload: Workload): Measured {
  const self = `${compiled}/bench/egraph/compare-egg.js`;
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

/** Returns one table row per other engine. */
function compare(workload: Workload, times: number): readonly (readonly (string | number)[])[] {
  const ours: Measured[] = [];
  const others = workload.others.map((other) => ({ ...other, runs: [] as Measured[] }));
  for (let time = 0; time < times; time++) {
    for (const { run, runs } of others) runs.push(run());
    ours.push(runOurs(workload));
  }
  const timeOf = (runs: readonly Measured[]): number =>
    median(runs.map(({ milliseconds }) => milliseconds));
  return others.map(({ name, runs }) => [
    workload.name,
    name,
    sizeOf(runs),
    sizeOf(ours),
    Math.round(timeOf(runs)),
    Math.round(timeOf(ours)),
    (timeOf(ours) / timeOf(runs)).toFixed(2),
    (median(ours.map(({ wallMilliseconds = 0 }) => wallMilliseconds)) / timeOf(runs)).toFixed(2),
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
