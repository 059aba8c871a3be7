/**
 * Reports which mutants are caught: rules without one of their conditions, and plans with an
 * injected bug (docs/explanations/testing.md#fuzzing). The `verdict` column is the result of the
 * exhaustive search, and `schedules` shows whether random schedules catch the mutant too.
 * `--random` also drops conditions on random programs, which takes minutes.
 *
 *     node --import tsx bench/mutants.ts [RULE ..] [--random] [--json]
 */
import { parseArgs } from 'node:util';
import { rules } from '../rules/index.ts';
import { createSolver } from '../src/proof/smt/solver.ts';
import {
  brokenPlans,
  type Mutant,
  type RandomMutants,
  weakenedRules,
  withoutConditions,
} from '../test/rules/support/mutants.ts';
import { headerLines, tableLine } from './markdown-table.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    random: { type: 'boolean', default: false },
  },
});
const isSelected = (rule: string): boolean =>
  positionals.length === 0 || positionals.includes(rule);
const solver = createSolver({ workersMax: 1 });

function print(columns: readonly (string | number)[], isHeader = false): void {
  if (flags.json) return;
  console.log(isHeader ? `\n${headerLines(columns.map(String))}` : tableLine(columns));
}

async function listed(mutants: AsyncGenerator<Mutant>, what: string): Promise<readonly Mutant[]> {
  print(['rule', what, 'verdict', 'schedules', 'why it is harmless'], true);
  const found: Mutant[] = [];
  for await (const mutant of mutants) {
    found.push(mutant);
    const { rule, what: name, outcome, bySchedules, because } = mutant;
    print([rule, name, outcome, bySchedules ? 'yes' : 'no', because ?? '']);
  }
  return found;
}

const conditions = await listed(weakenedRules(solver, isSelected), 'without');
const plans = await listed(brokenPlans(solver, isSelected), 'injected bug');
const random: (RandomMutants & { readonly rule: string })[] = [];
if (flags.random) {
  print(['rule', 'without', 'plans', 'caught after'], true);
  for (const rule of rules) {
    if (rule.kind !== 'refinement' || !isSelected(rule.name)) continue;
    const size = { seed: 1, programs: 100, plansMax: 12 };
    for (const each of await withoutConditions(rule, { solver, ...size })) {
      random.push({ rule: rule.name, ...each });
      print([rule.name, each.condition, each.plans, each.caughtAfter ?? '']);
    }
  }
}
await solver.dispose();
if (flags.json) {
  const document = { schema: 'compart/mutants-bench@1', conditions, plans, random };
  console.log(JSON.stringify(document, null, 2));
}
