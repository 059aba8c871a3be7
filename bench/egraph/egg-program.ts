/** Runs the Rust programs in `bench/egg` and `bench/egglog` through cargo. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Language } from '../../test/egraph/support/goal-proofs.ts';
import * as goals from '../../test/egraph/support/goals.ts';

/** Returns the program's JSON output. Throws if it exceeds `secondsMax` of CPU time. */
function run(crate: 'egg' | 'egglog', input: string, secondsMax?: number): unknown {
  const cwd = fileURLToPath(new URL(`../${crate}`, import.meta.url));
  const command = `ulimit -t ${secondsMax ?? 'unlimited'} && exec cargo run --release --quiet`;
  return JSON.parse(execFileSync('sh', ['-c', command], { cwd, input, encoding: 'utf8' }));
}

/** Runs a workload in egg. The format of the lines is defined in `bench/egg/src/workload.rs`. */
export function runEggProgram(lines: readonly string[], secondsMax?: number): unknown {
  return run('egg', lines.join('\n'), secondsMax);
}

export function runEgglogProgram(program: string): unknown {
  return run('egglog', program);
}

/** The input lines for `runEggProgram` that run one goal. */
export function goalLines(
  language: Language,
  goal: goals.GoalText,
  explanations: boolean,
): readonly string[] {
  const rules = language === 'math' ? goals.mathGoalRules : goals.lambdaGoalRules;
  const terms = [...(goal.extraTerm === undefined ? [] : [goal.extraTerm]), goal.start];
  return [
    `language ${language}`,
    `explanations ${explanations ? 'on' : 'off'}`,
    `iterations ${goal.iterationsMax}`,
    `nodes ${goal.nodesMax}`,
    ...terms.map((term) => `term ${term}`),
    ...goal.goals.map((pattern) => `goal ${pattern}`),
    ...rules.map((rule) => `rule ${[rule.name, rule.left, rule.right, ...rule.when].join(' ; ')}`),
  ];
}
