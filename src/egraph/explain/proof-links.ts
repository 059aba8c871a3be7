/**
 * Links are single proof steps between numbered terms (see proof-terms.ts). A link is justified by
 * a rule, by congruence, or by a given union: one made by the caller or an analysis.
 */
import { invariant } from '../../base/assert.ts';
import type { UnionLog } from '../core/union-log.ts';
import type { EGraph } from '../egraph.ts';
import type { ApplicationId } from '../ids.ts';
import { slotsOf } from '../match/child-slots.ts';
import type {
  CompiledAtom,
  CompiledPattern,
  CompiledRule,
  RestVariable,
} from '../match/compiled-pattern.ts';
import type { Match } from '../rule.ts';
import type { TermBinding } from './proof.ts';
import type { ProofTerms } from './proof-terms.ts';

/** The union log, with the types of the rules and matches that saturation stores in it. */
export type RuleLog<P> = UnionLog<CompiledRule<P>, Match<P>>;

/** Two equal terms, as `ProofTerms` numbers. */
export type Pair = readonly [left: number, right: number];

/** Packs an ordered pair into one number. This is exact for fewer than 2 ** 26 terms. */
export function pairKey(left: number, right: number): number {
  return left * 2 ** 26 + right;
}

type Direction = 'forward' | 'backward';

export type Link<P> =
  | { readonly kind: 'congruence'; readonly from: number; readonly to: number }
  | {
      readonly kind: 'given';
      readonly from: number;
      readonly to: number;
      readonly label: string;
      readonly direction: Direction;
    }
  | {
      readonly kind: 'rule';
      readonly from: number;
      readonly to: number;
      readonly direction: Direction;
      readonly use: RuleApplication<P>;
      readonly premises: readonly Pair[];
      readonly atom: number;
    };

/** A chain of links, each starting where the previous one ends. */
export type Path<P> = readonly Link<P>[];

/** Finds a path between two terms of one e-class. */
export type Paths<P> = {
  readonly between: (left: number, right: number) => Path<P>;
};

/** A rule application: the rule and the contents of its registers. */
export type RuleApplication<P> = {
  readonly compiled: CompiledRule<P>;
  readonly register: (slot: number) => number;
  /** The match, if the rule has a custom searcher. */
  readonly match: Match<P> | undefined;
};

export function reversed<P>(link: Link<P>): Link<P> {
  const ends = { from: link.to, to: link.from };
  if (link.kind === 'congruence') return { ...link, ...ends };
  return { ...link, ...ends, direction: link.direction === 'forward' ? 'backward' : 'forward' };
}

/** Decodes unions and rule applications into links and substitutions. */
export class ProofLinks<P> {
  readonly #egraph: EGraph<P>;
  readonly #log: RuleLog<P>;
  readonly #terms: ProofTerms<P>;
  readonly #ofUnions = new Map<number, Link<P>>();

  constructor(egraph: EGraph<P>, log: RuleLog<P>, terms: ProofTerms<P>) {
    this.#egraph = egraph;
    this.#log = log;
    this.#terms = terms;
  }

  /** The link of a recorded union. It starts at the union's left e-node or at the matched term. */
  ofUnion(index: number): Link<P> {
    const known = this.#ofUnions.get(index);
    if (known !== undefined) return known;
    const link = this.#linkOf(index);
    this.#ofUnions.set(index, link);
    return link;
  }

  #linkOf(index: number): Link<P> {
    const [from, to] = this.#log.unionOf(index);
    const reason = this.#log.reasonOf(index);
    switch (reason.kind) {
      case 'congruence':
        return { kind: 'congruence', from, to };
      case 'given':
        return { kind: 'given', label: reason.label, direction: 'forward', from, to };
      case 'application':
        return this.ofRule(this.recorded(reason.application), from, to);
    }
  }

  recorded(application: ApplicationId): RuleApplication<P> {
    return {
      compiled: this.#log.ruleOf(application),
      register: (slot) => this.#log.register(application, slot),
      match: this.#log.matchOf(application),
    };
  }

  /** The link for a rule's union of `left` and `right`, from the matched to the created term. */
  ofRule(use: RuleApplication<P>, left: number, right: number): Link<P> {
    const { rule, left: pattern, right: atoms } = use.compiled;
    const single = rule.left.kind === 'pattern' ? pattern?.atoms[0]?.pattern : undefined;
    const isMatched = single !== undefined && use.register(single.slot) === left;
    const atom =
      atoms?.findIndex(
        ({ root, pattern: result }) =>
          use.register(result.slot) === right &&
          (single !== undefined || use.register(root) === left),
      ) ?? -1;
    const result = atoms?.[atom]?.pattern;
    const premises = single === undefined ? (pattern?.atoms ?? []) : [];
    return {
      kind: 'rule',
      from: isMatched ? this.#instance(use, single) : left,
      to: result === undefined ? right : this.#instance(use, result),
      direction: 'forward',
      use,
      premises: [
        ...premises.map((premise) => this.#premise(use, premise)),
        ...(use.match?.premises ?? []),
      ],
      atom: Math.max(0, atom),
    };
  }

  /** The premise that an atom's variable equals its pattern. */
  #premise(use: RuleApplication<P>, { root, pattern }: CompiledAtom): Pair {
    return [use.register(root), this.#instance(use, pattern)];
  }

  /** The term obtained by instantiating a pattern. */
  #instance(use: RuleApplication<P>, pattern: CompiledPattern): number {
    const node = use.register(pattern.slot);
    if (pattern.kind === 'variable') return node;
    const children = pattern.children.flatMap((child) =>
      child.kind === 'rest' ? this.#rest(use, child) : [this.#instance(use, child)],
    );
    return this.#terms.instance(node, children);
  }

  /** The children bound to a rest variable, as they were first given to their e-node. */
  #rest(use: RuleApplication<P>, rest: RestVariable): readonly number[] {
    const { starts, originals } = this.#egraph.closure.store;
    const [from, to] = slotsOf(rest, starts, use.register);
    return Array.from(originals.subarray(from, to));
  }

  substitution(use: RuleApplication<P>): ReadonlyMap<string, TermBinding<P>> {
    const bindings = new Map<string, TermBinding<P>>();
    const termOf = (number: number) => this.#terms.termOf(number);
    for (const [name, variable] of use.compiled.left?.layout.variables ?? []) {
      if (name === '') continue;
      if (variable.kind === 'rest') {
        bindings.set(name, { kind: 'terms', terms: this.#rest(use, variable).map(termOf) });
        continue;
      }
      const register = use.register(variable.slot);
      bindings.set(
        name,
        variable.kind === 'class'
          ? { kind: 'term', term: termOf(register) }
          : { kind: 'payload', value: this.#payload(register) },
      );
    }
    for (const [name, binding] of use.match?.substitution.entries() ?? []) {
      if (binding.kind === 'payload') bindings.set(name, binding);
      else if (binding.kind === 'class')
        bindings.set(name, { kind: 'term', term: termOf(binding.id) });
      else bindings.set(name, { kind: 'terms', terms: binding.ids.map(termOf) });
    }
    return bindings;
  }

  #payload(number: number): P {
    const payload = this.#egraph.symbols.payload(number);
    invariant(payload !== undefined, 'payload variables match nodes with payload only');
    return payload;
  }
}
