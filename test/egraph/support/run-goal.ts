/** Saturates until a goal holds or a limit is reached. */
import type { EGraph } from '../../../src/egraph/egraph.ts';
import type { Pattern } from '../../../src/egraph/match/pattern.ts';
import { matchesOf } from '../../../src/egraph/match/query.ts';
import type { Rule } from '../../../src/egraph/rule.ts';
import { type SaturateOptions, Saturation } from '../../../src/egraph/saturate.ts';
import type { Term } from '../../../src/egraph/term.ts';
import type { GoalText } from './goals.ts';
import { pattern, termOf } from './read.ts';

export type GoalOutcome = { readonly isProved: boolean; readonly iterations: number };

/** A goal that is parsed once and can be run repeatedly. */
export class GoalRun {
  readonly #text: GoalText;
  readonly #terms: readonly Term<number>[];
  readonly #goals: readonly Pattern<number>[];

  constructor(text: GoalText) {
    this.#text = text;
    this.#terms = [...(text.extraTerm === undefined ? [] : [text.extraTerm]), text.start].map(
      termOf,
    );
    this.#goals = text.goals.map(pattern);
  }

  run(
    egraph: EGraph<number>,
    rules: readonly Rule<number>[],
    options: SaturateOptions = {},
  ): GoalOutcome {
    const root = this.#terms.map((term) => egraph.addTerm(term)).at(-1) ?? egraph.add('none');
    const { iterationsMax, nodesMax } = this.#text;
    const saturation = new Saturation(egraph, rules, { iterationsMax, nodesMax, ...options });
    for (;;) {
      egraph.rebuild();
      const isProved = this.#goals.every((goal) => matchesOf(egraph, goal, root).length > 0);
      const { length: iterations } = saturation.iterations;
      if (isProved || saturation.step() !== undefined) return { isProved, iterations };
    }
  }
}
