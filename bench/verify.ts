/**
 * Measures the model checker on the plans of the shipped protocols: states, client histories and
 * CPU seconds, with each reduction switched off (ADR 18).
 *
 *     node --import tsx bench/verify.ts [CASE ..] [--variants A,B] [--states N] [--batch N]
 *     node --import tsx bench/verify.ts --ablation [CASE ..] [--variants A,B]
 *
 * The first form runs the full scopes. The second runs smaller scopes with every
 * variant. `--states` limits the states of one row, and `--batch` the inputs of one tick. Every row
 * runs in its own process, so rows share neither memory nor JIT warm-up. `--json` prints JSON.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { ClientInterface } from '../src/engine/verify/model/client-interface.ts';
import { defaultScope, type Scope } from '../src/engine/verify/model/scope.ts';
import { System } from '../src/engine/verify/model/system.ts';
import { AmpleSets } from '../src/engine/verify/reduction/partial-order/ample-sets.ts';
import { ClosedSets } from '../src/engine/verify/reduction/partial-order/closed-sets.ts';
import { PreciseAnalysisBudget } from '../src/engine/verify/reduction/partial-order/precise-analysis-budget.ts';
import { Symmetry } from '../src/engine/verify/reduction/symmetry.ts';
import { type ExhaustiveReport, modelCheck } from '../src/engine/verify/search/model-check.ts';
import type { Program } from '../src/language/ir/program.ts';
import { loadProgram } from '../src/language/syntax/load.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { paxosScope } from './paxos-scope.ts';
import { optimizeText, shippedText } from './shipped.ts';

interface Case {
  readonly name: string;
  /** The shipped protocol. The default is `name`. */
  readonly program?: string;
  readonly machines: number;
  readonly scope?: Partial<Scope>;
}

const fullCases: readonly Case[] = [
  { name: 'voting', machines: 26 },
  { name: '2pc', machines: 46 },
  { name: '2pc-recovery', machines: 46 },
  { name: 'verified-kvs', machines: 20 },
  { name: 'kvs', machines: 8 },
  { name: 'quota', machines: 12 },
  { name: 'tickets', machines: 12 },
  { name: 'blob-store', machines: 12 },
  { name: 'paxos', machines: 10, scope: paxosScope },
  { name: 'paxos-20', program: 'paxos', machines: 20, scope: paxosScope },
];

/** One put, and a leader change that the second proposer starts. */
const onePut: Partial<Scope> = {
  ...paxosScope,
  sends: [{ channel: 'put', member: 0 }],
  firing: 'proposer 1',
};

/** Scopes that take seconds, so that all variants together take minutes. */
const ablationCases: readonly Case[] = [
  { name: 'voting', machines: 26 },
  { name: '2pc', machines: 46, scope: { crashes: 0, retries: 0 } },
  { name: 'verified-kvs', machines: 20, scope: { crashes: 0, retries: 0 } },
  { name: 'chain', machines: 20, scope: { crashes: 0 } },
  { name: 'paxos', machines: 10, scope: onePut },
  { name: 'paxos-20', program: 'paxos', machines: 20, scope: onePut },
];

/**
 * The variants of the model checker. Each entry returns changes to the scope. A reduction without
 * an option is switched off by replacing one of its methods, which affects only the row's process.
 */
const variants: Readonly<Record<string, () => Partial<Scope>>> = {
  all: () => ({ reductions: 'all' }),
  eager: () => ({ reductions: 'eager' }),
  none: () => ({ reductions: 'none' }),
  'no-ample-sets': () =>
    replaceMethods(AmpleSets.prototype, { *candidates() {}, recordTransition() {} }),
  'no-closed-sets': () => replaceMethods(ClosedSets.prototype, { of: () => [] }),
  'no-precise-analysis': () => replaceMethods(PreciseAnalysisBudget.prototype, { at: () => null }),
  'no-symmetry': () => replaceMethods(Symmetry.prototype, {}, { order: 1 }),
  'no-eager-delivery': () => {
    const { place } = System.prototype;
    const eager = new Set<string>();
    const places = new WeakMap<object, ReturnType<typeof place>>();
    return replaceMethods(System.prototype, {
      place(this: System, process) {
        const found = place.call(this, process);
        const changed = places.get(found) ?? { ...found, eager };
        places.set(found, changed);
        return changed;
      },
    });
  },
  // Searches are never split by key once a process has failed.
  'no-independent-keys': () => replaceMethods(ClientInterface.prototype, {}, { hasFailures: true }),
};

/** Overrides methods and getters of a class. Returns no changes to the scope. */
function replaceMethods<T extends object>(
  prototype: T,
  methods: Partial<T>,
  getters: Partial<T> = {},
): Partial<Scope> {
  for (const [name, value] of Object.entries({ ...methods, ...getters })) {
    Object.defineProperty(prototype, name, { value });
  }
  return {};
}

/** The input of one row's process. Programs are given as source text. */
interface Job {
  readonly name: string;
  readonly variant: string;
  readonly original: string;
  readonly plan: string;
  readonly scope: Partial<Scope>;
}

interface Row extends Omit<ExhaustiveReport, 'scope'> {
  readonly name: string;
  readonly variant: string;
  readonly verdict: string;
  readonly cpuSeconds: number;
  readonly peakMb: number;
}

function measure({ name, variant, scope, ...texts }: Job): Row {
  const changes = variants[variant]?.();
  if (changes === undefined) throw new Error(`unknown variant ${variant}`);
  const [original, plan] = [load(name, texts.original), load(name, texts.plan)];
  const started = process.cpuUsage();
  const { verdict, report } = modelCheck(original, plan, {
    scope: { ...defaultScope, ...scope, ...changes },
    functions: {},
    commandSets: null,
  });
  const used = process.cpuUsage(started);
  const { scope: _, ...rest } = report;
  return {
    name,
    variant,
    verdict,
    ...rest,
    cpuSeconds: (used.user + used.system) / 1e6,
    peakMb: process.resourceUsage().maxRSS / 1024,
  };
}

function load(name: string, text: string): Program {
  const result = loadProgram({ name: `${name}.ir`, text });
  if (result.kind === 'err') throw new Error(result.error.map((each) => each.message).join('\n'));
  return result.value.program;
}

function measureInChild(job: Job): Row {
  const args = ['--import', 'tsx', fileURLToPath(import.meta.url), '--child'];
  const run = spawnSync(process.execPath, args, { encoding: 'utf8', input: JSON.stringify(job) });
  if (run.status !== 0) throw new Error(`${job.name}: ${run.stderr}`);
  return JSON.parse(run.stdout) as Row;
}

const columns: Readonly<Record<string, (row: Row) => string | number>> = {
  program: (row) => row.name,
  variant: (row) => row.variant,
  verdict: (row) => row.verdict,
  processes: (row) => row.nodes,
  searches: (row) => `${row.searches}/${row.searchesPlanned}`,
  composed: (row) => row.composed,
  states: (row) => row.states,
  histories: (row) => row.histories,
  terminal: (row) => row.completions,
  quiet: (row) => row.quietCompletions,
  open: (row) => row.openCompletions,
  'CPU s': (row) => row.cpuSeconds.toFixed(1),
  'states/s': (row) => Math.round(row.states / row.cpuSeconds),
  'peak MB': (row) => row.peakMb.toFixed(0),
};

const { values: flags, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    child: { type: 'boolean' },
    ablation: { type: 'boolean' },
    json: { type: 'boolean' },
    variants: { type: 'string' },
    states: { type: 'string' },
    batch: { type: 'string' },
  },
});

if (flags.child) {
  console.log(JSON.stringify(measure(JSON.parse(readFileSync(0, 'utf8')) as Job)));
} else {
  const states = Number(flags.states ?? (flags.ablation ? 40_000 : 200_000));
  const limits: Partial<Scope> = {
    statesMax: states,
    statesPerSearchMax: states,
    batchMax: Number(flags.batch ?? defaultScope.batchMax),
    // The ablation skips the delay-bounded search, which precedes both algorithms alike.
    delaysMax: flags.ablation ? -1 : defaultScope.delaysMax,
  };
  const chosen =
    flags.variants?.split(',') ??
    (flags.ablation ? Object.keys(variants) : ['all', 'eager', 'none']);
  const rows: Row[] = [];
  if (!flags.json) console.log(headerLines(Object.keys(columns)));
  for (const each of flags.ablation ? ablationCases : fullCases) {
    const { name, program = name, machines } = each;
    if (names.length > 0 && !names.includes(name)) continue;
    const original = shippedText(program);
    const { document } = await optimizeText({ name: program, machines }, original);
    for (const variant of chosen) {
      const scope = { ...each.scope, ...limits };
      const row = measureInChild({ name, variant, original, plan: document.ir, scope });
      rows.push(row);
      if (!flags.json) console.log(tableLine(Object.values(columns).map((cell) => cell(row))));
    }
  }
  if (flags.json) console.log(JSON.stringify({ schema: 'compart/verify-bench@2', states, rows }));
}
