/**
 * Rewrite rules. A rule has a left side to search for, an optional condition, and a right side that
 * is merged with each match. The right side is a pattern or a function.
 */
import type { EGraph } from './egraph.ts';
import type { ClassId } from './ids.ts';
import type { Pattern } from './match/pattern.ts';
import type { Substitution } from './match/substitution.ts';

export type Rule<P> = {
  /** Identifies the rule in reports. It must be unique within a run. */
  readonly name: string;
  readonly left: Pattern<P>;
  readonly right: Pattern<P> | Applier<P>;
  readonly when: Condition<P> | undefined;
};

/**
 * Decides whether a match is applied. Conditions run on the rebuilt e-graph, before any rule of the
 * iteration is applied, and must not change it. The substitution is valid only during the call.
 */
export type Condition<P> = (
  egraph: EGraph<P>,
  substitution: Substitution<P>,
  root: ClassId,
) => boolean;

/**
 * A custom right side. It adds the rewritten term and returns its e-class, which is merged with the
 * root, or returns null to skip the match. The e-graph may not be rebuilt. The substitution is
 * valid only during the call.
 */
export type Applier<P> = (
  egraph: EGraph<P>,
  substitution: Substitution<P>,
  root: ClassId,
) => ClassId | null;

export type RuleOptions<P> = { readonly when?: Condition<P> };

/** Creates the rule `left => right`. */
export function rewrite<P = never>(
  name: string,
  left: Pattern<P>,
  right: Pattern<P> | Applier<P>,
  options: RuleOptions<P> = {},
): Rule<P> {
  return { name, left, right, when: options.when };
}
