/**
 * Fuzzes the rules with random programs, plans and schedules
 * (docs/explanations/testing.md#fuzzing). It counts the checked schedules per rule, and prints
 * every violation on a shrunk program.
 *
 *     node --import tsx bench/fuzz.ts [--seconds N] [--seed S] [--rule NAME] [--json]
 *     node --import tsx bench/fuzz.ts --seed S --number N
 *
 * `--seconds` is CPU time. An interrupt ends the run early and still prints the table. The second
 * form replays one case and prints its plans.
 */
import { parseArgs } from 'node:util';
import { rules } from '../rules/index.ts';
import { defined } from '../src/base/assert.ts';
import { createSolver } from '../src/proof/smt/solver.ts';
import { type FuzzCase, type FuzzedPlan, fuzz } from '../test/rules/support/fuzz.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const size = { plans: 6, pools: 3, schedules: 800 };

interface Row {
  readonly rule: string;
  /**
   * Distinct programs that the rule applied to, plans that it contributed to, and their schedules.
   */
  programs: number;
  plans: number;
  schedules: number;
  /** Inconclusive schedules. */
  open: number;
  violations: number;
}

function rowOf(rule: string): Row {
  return { rule, programs: 0, plans: 0, schedules: 0, open: 0, violations: 0 };
}

function add(row: Row, plans: readonly FuzzedPlan[]): void {
  if (plans.length === 0) return;
  row.programs += 1;
  row.plans += plans.length;
  for (const { checked, inconclusive, found } of plans) {
    row.schedules += checked;
    row.open += inconclusive;
    row.violations += found === null ? 0 : 1;
  }
}

function show(number: number, { rule, program, plans }: FuzzCase): void {
  for (const { text, rules: result, found } of plans) {
    if (found === null && flags.number === undefined) continue;
    console.log(`\n--seed ${flags.seed} --number ${number}, ${rule}:\n${program}`);
    console.log(`--- by ${result.join(', ')}:\n${text}`);
    if (found === null) continue;
    const { claim, replay, history, diagram } = found;
    console.log(`${claim}\ncommands: ${replay.commands.join(', ')}; faults: ${replay.faults}`);
    console.log([...history, '', ...diagram].join('\n'));
  }
}

/**
 * Counts an exception as a violation, because every program that loads must be optimizable and
 * checkable.
 */
async function attempt(number: number): Promise<FuzzCase | null> {
  try {
    return await fuzz({ seed, number, target, solver, size });
  } catch (error) {
    console.log(
      `\n--seed ${seed} --number ${number}: ${error instanceof Error ? error.stack : error}`,
    );
    total.violations += 1;
    return null;
  }
}

const { values: flags } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '60' },
    seed: { type: 'string', default: '1' },
    number: { type: 'string' },
    rule: { type: 'string' },
  },
});
const seed = Number(flags.seed);
/** Null selects the rules round-robin. */
const target =
  flags.rule === undefined
    ? null
    : defined(
        rules.find(({ name }) => name === flags.rule),
        'a rule',
      );
const solver = createSolver({ workersMax: 1 });
const total = rowOf('all');
const byRule = new Map(rules.map(({ name }) => [name, rowOf(name)]));
const known = new Set<string>();
const spent = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
};

let isStopped = false;
process.once('SIGINT', () => {
  isStopped = true;
});

let tried = 0;
if (flags.number === undefined) {
  for (; !isStopped && spent() < Number(flags.seconds); tried++) {
    const result = await attempt(tried);
    if (result === null || known.has(result.program)) continue;
    known.add(result.program);
    add(total, result.plans);
    for (const row of byRule.values()) {
      add(
        row,
        result.plans.filter((each) => each.rules.includes(row.rule)),
      );
    }
    show(tried, result);
  }
} else {
  const number = Number(flags.number);
  show(number, await fuzz({ seed, number, target, solver, size }));
}
await solver.dispose();

const rows = [...byRule.values(), total];
if (flags.json) {
  console.log(JSON.stringify({ schema: 'compart/attack-bench@1', seed, tried, rows }, null, 2));
} else if (flags.number === undefined) {
  console.log(`seed ${seed}, ${tried} programs tried, ${Math.round(spent())} s\n`);
  console.log(
    headerLines(['rule', 'programs', 'plans', 'schedules', 'inconclusive', 'violations']),
  );
  for (const { rule, programs, plans, schedules, open, violations } of rows) {
    console.log(tableLine([rule, programs, plans, schedules, open, violations]));
  }
}
