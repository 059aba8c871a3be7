/** Generates the text of the plan that one rule makes of a program, and mutates it. */
import { defined, invariant } from '../../../src/base/assert.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Rule } from '../../../src/optimizer/rewrite/rule.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import { load } from '../../engine/verify/support.ts';
import { search } from '../support/apply-rules.ts';
import { choosing, planProgram } from '../support/choose-plan.ts';

export type Change = readonly [from: string | RegExp, to: string];

/**
 * A plan mutant: its description, the edits to the plan's text, the commands that expose it, and
 * the expected verdict.
 */
export type BrokenPlan = readonly [
  what: string,
  changes: readonly Change[],
  commands: readonly string[],
  verdict: 'violated' | 'stalls',
];

/** Returns a lazy, cached printout of the plan with the rule's first application. */
export function planBy(rule: Rule, program: string, solver: Solver): () => Promise<string> {
  let cached: Promise<string> | null = null;
  const make = async (): Promise<string> => {
    const saturated = await search(load(program), [rule], solver);
    if (rule.kind === 'program') return printProgram(saturated.normalized.program);
    const [node] = [...saturated.applications.keys()];
    const chosen = choosing(saturated, defined(node, 'the rule applies'));
    return printProgram(planProgram(saturated, chosen));
  };
  return () => {
    cached ??= make();
    return cached;
  };
}

/** Applies the edits in order. Throws if one of them does not match. */
export function applyChanges(text: string, changes: readonly Change[]): string {
  return changes.reduce((all, [from, to]) => {
    const next = all.replace(from, to);
    invariant(next !== all, `${from} is in the plan`);
    return next;
  }, text);
}
