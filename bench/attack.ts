/**
 * The rules under attack: small programs, changed at random, plans that the rules make of them, and random schedules of each plan
 * with faults, compared with the program as it was (test/rules/support/attack.ts). Counts by rule how many were judged, and shows every
 * plan with a history that the original doesn't have, on the smallest program that still has one.
 *
 *     node --import tsx bench/attack.ts [--seconds N] [--seed S] [--rule NAME] [--json]
 *     node --import tsx bench/attack.ts --seed S --number N
 *
 * Seconds are of the processor; an interrupt ends it earlier, with its table. The second form makes one attack again and prints its plans.
 */
import { parseArgs } from 'node:util';
import { rules } from '../rules/index.ts';
import { defined } from '../src/base/assert.ts';
import { createSolver } from '../src/smt/solver.ts';
import { type Attack, type AttackedPlan, attack } from '../test/rules/support/attack.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const size = { plans: 6, pools: 3, schedules: 800 };

interface Row {
  readonly rule: string;
  /** Different programs of which the rule made something, plans in which it did, and schedules of these. */
  programs: number;
  plans: number;
  schedules: number;
  /** Schedules of which it wasn't clear. */
  open: number;
  violations: number;
}

function rowOf(rule: string): Row {
  return { rule, programs: 0, plans: 0, schedules: 0, open: 0, violations: 0 };
}

function add(row: Row, plans: readonly AttackedPlan[]): void {
  if (plans.length === 0) return;
  row.programs += 1;
  row.plans += plans.length;
  for (const { judged, open, found } of plans) {
    row.schedules += judged;
    row.open += open;
    row.violations += found === null ? 0 : 1;
  }
}

function show(number: number, { rule, program, plans }: Attack): void {
  for (const { text, rules: made, found } of plans) {
    if (found === null && flags.number === undefined) continue;
    console.log(`\n--seed ${flags.seed} --number ${number}, ${rule}:\n${program}`);
    console.log(`--- by ${made.join(', ')}:\n${text}`);
    if (found === null) continue;
    const { claim, replay, history, diagram } = found;
    console.log(`${claim}\ncommands: ${replay.commands.join(', ')}; faults: ${replay.faults}`);
    console.log([...history, '', ...diagram].join('\n'));
  }
}

/** What throws is a mistake as well: everything that loads is to be optimized and judged. */
async function attempt(number: number): Promise<Attack | null> {
  try {
    return await attack({ seed, number, target, solver, size });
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
/** Null: each rule has its turn. */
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
    const made = await attempt(tried);
    if (made === null || known.has(made.program)) continue;
    known.add(made.program);
    add(total, made.plans);
    for (const row of byRule.values()) {
      add(
        row,
        made.plans.filter((each) => each.rules.includes(row.rule)),
      );
    }
    show(tried, made);
  }
} else {
  const number = Number(flags.number);
  show(number, await attack({ seed, number, target, solver, size }));
}
await solver.dispose();

const rows = [...byRule.values(), total];
if (flags.json) {
  console.log(JSON.stringify({ schema: 'compart/attack-bench@1', seed, tried, rows }, null, 2));
} else if (flags.number === undefined) {
  console.log(`seed ${seed}, ${tried} programs tried, ${Math.round(spent())} s\n`);
  console.log(headerLines(['rule', 'programs', 'plans', 'schedules', 'unclear', 'violations']));
  for (const { rule, programs, plans, schedules, open, violations } of rows) {
    console.log(tableLine([rule, programs, plans, schedules, open, violations]));
  }
}
