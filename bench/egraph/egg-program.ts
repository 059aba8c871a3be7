/** Runs the Rust programs in `bench/egg` and `bench/egglog` through cargo. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import * as goals from '../../test/egraph/support/goals.ts';

export type Language = 'math' | 'lambda';

/** Returns the program's JSON output. */
function run(crate: 'egg' | 'egglog', input: string): unknown {
  const cwd = fileURLToPath(new URL(`../${crate}`, import.meta.url));
  return JSON.parse(
    execFileSync('cargo', ['run', '--release', '--quiet'], { cwd, input, encoding: 'utf8' }),
  );
}

/** Runs a workload in egg. The format of the lines is defined in `bench/egg/src/workload.rs`. */
export function runEggProgram(lines: readonly string[]): unknown {
  return run('egg', lines.join('\n'));
}

export function runEgglogProgram(program: string): unknown {
  return run('egglog', program);
}

/** The input lines for `runEggProgram` that run one goal. */
export function goalLines(language: Language, goal: goals.GoalText): readonly string[] {
  const rules = language === 'math' ? goals.mathGoalRules : goals.lambdaGoalRules;
  const terms = [...(goal.extraTerm === undefined ? [] : [goal.extraTerm]), goal.start];
  return [
    `language ${language}`,
    `iterations ${goal.iterationsMax}`,
    `nodes ${goal.nodesMax}`,
    ...terms.map((term) => `term ${term}`),
    ...goal.goals.map((pattern) => `goal ${pattern}`),
    ...rules.map((rule) => `rule ${[rule.name, rule.left, rule.right, ...rule.when].join(' ; ')}`),
  ];
}
