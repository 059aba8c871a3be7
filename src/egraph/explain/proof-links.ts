/**
 * Links are single proof steps between numbered terms (see proof-terms.ts). A link is justified by
 * a rule, by congruence, or by a given union: one made by the caller or an analysis.
 */
import { invariant } from '../../base/assert.ts';
import type { UnionLog } from '../core/union-log.ts';
import type { EGraph } from '../egraph.ts';
import type { ApplicationId } from '../ids.ts';
import type { CompiledPattern, CompiledRule } from '../match/compiled-pattern.ts';
import type { TermBinding } from './proof.ts';
import type { ProofTerms } from './proof-terms.ts';

/** The union log, with the type of the rules that saturation stores in it. */
export type RuleLog<P> = UnionLog<CompiledRule<P>>;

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
    };
  }

  /** The link for a rule's union of `left` and `right`, from the matched to the created term. */
  ofRule(use: RuleApplication<P>, left: number, right: number): Link<P> {
    const { compiled } = use;
    // An applier may also unite other e-classes than the matched one.
    const startsAtMatch = use.register(compiled.left.slot) === left;
    const from = startsAtMatch ? this.#instance(use, compiled.left) : left;
    const to = compiled.right === undefined ? right : this.#instance(use, compiled.right);
    return { kind: 'rule', from, to, direction: 'forward', use };
  }

  /** The term obtained by instantiating a pattern. */
  #instance(use: RuleApplication<P>, pattern: CompiledPattern): number {
    const node = use.register(pattern.slot);
    if (pattern.kind === 'variable') return node;
    const children = pattern.children.map((child) => this.#instance(use, child));
    return this.#terms.instance(node, children);
  }

  substitution(use: RuleApplication<P>): ReadonlyMap<string, TermBinding<P>> {
    const bindings = new Map<string, TermBinding<P>>();
    for (const [name, { kind, slot }] of use.compiled.variables) {
      const register = use.register(slot);
      if (kind === 'class')
        bindings.set(name, { kind: 'term', term: this.#terms.termOf(register) });
      else bindings.set(name, { kind: 'payload', value: this.#payload(register) });
    }
    return bindings;
  }

  #payload(number: number): P {
    const payload = this.#egraph.symbols.payload(number);
    invariant(payload !== undefined, 'payload variables match nodes with payload only');
    return payload;
  }
}
