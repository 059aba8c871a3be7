/** The plan that one rule makes of a program, as text, and the same text with something changed. */
import { defined, invariant } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/ir/print.ts';
import type { Rule } from '../../../src/rewrite/rule.ts';
import type { Solver } from '../../../src/smt/solver.ts';
import { load } from '../../verify/judge.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';
import { search } from '../support/rules-at-work.ts';

export type Change = readonly [from: string | RegExp, to: string];

/** What is broken, by changes of the plan's text, and what the judge says when clients send these commands. */
export type BrokenPlan = readonly [
  what: string,
  changes: readonly Change[],
  commands: readonly string[],
  verdict: 'violated' | 'stalls',
];

/** Made when it is first asked for, with the rule's first application. */
export function planBy(rule: Rule, program: string, solver: Solver): () => Promise<string> {
  let made: Promise<string> | null = null;
  const make = async (): Promise<string> => {
    const saturated = await search(load(program), [rule], solver);
    if (rule.kind === 'program') return printProgram(saturated.normalized.program);
    const [node] = [...saturated.applications.keys()];
    const chosen = choosing(saturated, defined(node, 'the rule applies'));
    return printProgram(planProgram(saturated, chosen));
  };
  return () => {
    made ??= make();
    return made;
  };
}

/** Each change must find its place. */
export function changed(text: string, changes: readonly Change[]): string {
  return changes.reduce((all, [from, to]) => {
    const next = all.replace(from, to);
    invariant(next !== all, `${from} is in the plan`);
    return next;
  }, text);
}
