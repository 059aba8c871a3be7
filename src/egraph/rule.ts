/**
 * Rewrite rules. A rule has a left side to search for, an optional condition, and a right side that
 * is merged with each match. Either side may be a pattern or a custom function.
 */
import type { EGraph } from './egraph.ts';
import type { ClassId } from './ids.ts';
import type { Atom, Pattern } from './match/pattern.ts';
import type { Substitution } from './match/substitution.ts';

export type Rule<P> = {
  /** Identifies the rule in proofs and reports. It must be unique within a run. */
  readonly name: string;
  readonly left: Left<P>;
  readonly right: Right<P>;
  readonly when: Condition<P> | undefined;
  readonly reads: Reads;
};

/** A named group of rules that a schedule runs together. */
export type Ruleset<P> = { readonly name: string; readonly rules: readonly Rule<P>[] };

/**
 * Declares what a rule's condition and applier depend on. `match` promises that they read only the
 * e-classes of the match and their analysis facts, so an unchanged match can be skipped.
 */
export type Reads = 'anything' | 'match';

export type Left<P> =
  | { readonly kind: 'pattern'; readonly pattern: Pattern<P> }
  /** A multi-pattern: atoms that share variables. The first atom's variable is the root. */
  | { readonly kind: 'patterns'; readonly atoms: readonly Atom<P>[] }
  | { readonly kind: 'search'; readonly search: Searcher<P> };

export type Right<P> =
  | { readonly kind: 'pattern'; readonly pattern: Pattern<P> }
  /** Merges each atom's variable, which the left side binds, with its instantiated pattern. */
  | { readonly kind: 'patterns'; readonly atoms: readonly Atom<P>[] }
  | { readonly kind: 'apply'; readonly apply: Applier<P> };

export type Match<P> = {
  readonly root: ClassId;
  readonly substitution: Substitution<P>;
  /**
   * For custom searchers: the equalities between e-nodes that justify the match. They must hold at
   * the time of the search, and become the premises of the proof step.
   */
  readonly premises?: readonly (readonly [ClassId, ClassId])[];
};

/**
 * A custom searcher. It must not change the rebuilt e-graph, and must return matches in a
 * deterministic order. Only the first `matchesMax` are used.
 */
export type Searcher<P> = (egraph: EGraph<P>, matchesMax: number) => readonly Match<P>[];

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

export type RuleOptions<P> = {
  readonly when?: Condition<P>;
  /** The default is `anything`. */
  readonly reads?: Reads;
};

/** Creates the rule `left => right`. */
export function rewrite<P = never>(
  name: string,
  left: Pattern<P>,
  right: Pattern<P> | Applier<P>,
  options: RuleOptions<P> = {},
): Rule<P> {
  return {
    name,
    left: { kind: 'pattern', pattern: left },
    right:
      typeof right === 'function'
        ? { kind: 'apply', apply: right }
        : { kind: 'pattern', pattern: right },
    when: options.when,
    reads: options.reads ?? 'anything',
  };
}

/** Creates the multi-pattern rule `?x = p, ?y = q => ?x = r, ...`. */
export function multiRewrite<P = never>(
  name: string,
  left: readonly Atom<P>[],
  right: readonly Atom<P>[] | Applier<P>,
  options: RuleOptions<P> = {},
): Rule<P> {
  return {
    name,
    left: { kind: 'patterns', atoms: left },
    right:
      typeof right === 'function'
        ? { kind: 'apply', apply: right }
        : { kind: 'patterns', atoms: right },
    when: options.when,
    reads: options.reads ?? 'anything',
  };
}

/** Creates a rule with a custom searcher and applier. */
export function searchRewrite<P = never>(
  name: string,
  search: Searcher<P>,
  apply: Applier<P>,
  options: RuleOptions<P> = {},
): Rule<P> {
  return {
    name,
    left: { kind: 'search', search },
    right: { kind: 'apply', apply },
    when: options.when,
    reads: options.reads ?? 'anything',
  };
}
