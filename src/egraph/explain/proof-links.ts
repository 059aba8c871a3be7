/** What equates two terms directly: a rule, a union of the host's, or congruence. */
import { invariant } from '../../base/assert.ts';
import type { EGraph } from '../egraph.ts';
import type { ApplicationId } from '../ids.ts';
import type {
  CompiledAtom,
  CompiledPattern,
  CompiledRule,
  RestVariable,
} from '../match/compiled-pattern.ts';
import { slotsOf } from '../match/places.ts';
import type { Match } from '../rule.ts';
import type { UnionLog } from '../union-log.ts';
import type { TermBinding } from './proof.ts';
import type { ProofTerms } from './proof-terms.ts';

/** Two equal terms, by the numbers of `ProofTerms`. */
export type Pair = readonly [left: number, right: number];

/** A number for two terms in this order: exact, as there are fewer than 2 ** 26 terms. */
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
      readonly use: RuleUse<P>;
      readonly premises: readonly Pair[];
      readonly atom: number;
    };

/** Links that each start where the one before ended. */
export type Path<P> = readonly Link<P>[];

/** Ways from one term of a class to another. */
export type Paths<P> = {
  readonly between: (left: number, right: number) => Path<P>;
};

/** A rule and what its registers hold. */
export type RuleUse<P> = {
  readonly compiled: CompiledRule<P>;
  readonly register: (slot: number) => number;
  /** Of a searcher of the host's own. */
  readonly match: Match<P> | undefined;
};

export function reversed<P>(link: Link<P>): Link<P> {
  const ends = { from: link.to, to: link.from };
  if (link.kind === 'congruence') return { ...link, ...ends };
  return { ...link, ...ends, direction: link.direction === 'forward' ? 'backward' : 'forward' };
}

export class ProofLinks<P> {
  readonly #egraph: EGraph<P>;
  readonly #log: UnionLog<P>;
  readonly #terms: ProofTerms<P>;
  readonly #ofUnions = new Map<number, Link<P>>();

  constructor(egraph: EGraph<P>, log: UnionLog<P>, terms: ProofTerms<P>) {
    this.#egraph = egraph;
    this.#log = log;
    this.#terms = terms;
  }

  /** What a recorded union rests on, from its left e-node or its match's term on. */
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

  recorded(application: ApplicationId): RuleUse<P> {
    return {
      compiled: this.#log.ruleOf(application),
      register: (slot) => this.#log.register(application, slot),
      match: this.#log.matchOf(application),
    };
  }

  /** The union of `left` and `right` by a rule: from the term that it matched to the one that it made. */
  ofRule(use: RuleUse<P>, left: number, right: number): Link<P> {
    const { rule, left: pattern, right: atoms } = use.compiled;
    const single = rule.left.kind === 'pattern' ? pattern?.atoms[0]?.pattern : undefined;
    const isMatched = single !== undefined && use.register(single.slot) === left;
    const atom =
      atoms?.findIndex(
        ({ root, pattern: made }) =>
          use.register(made.slot) === right &&
          (single !== undefined || use.register(root) === left),
      ) ?? -1;
    const made = atoms?.[atom]?.pattern;
    const premises = single === undefined ? (pattern?.atoms ?? []) : [];
    return {
      kind: 'rule',
      from: isMatched ? this.#instance(use, single) : left,
      to: made === undefined ? right : this.#instance(use, made),
      direction: 'forward',
      use,
      premises: [
        ...premises.map((premise) => this.#premise(use, premise)),
        ...(use.match?.premises ?? []),
      ],
      atom: Math.max(0, atom),
    };
  }

  /** The variable of an atom equals its pattern. */
  #premise(use: RuleUse<P>, { root, pattern }: CompiledAtom): Pair {
    return [use.register(root), this.#instance(use, pattern)];
  }

  /** What a pattern stands for. */
  #instance(use: RuleUse<P>, pattern: CompiledPattern): number {
    const node = use.register(pattern.slot);
    if (pattern.kind === 'variable') return node;
    const children = pattern.children.flatMap((child) =>
      child.kind === 'rest' ? this.#rest(use, child) : [this.#instance(use, child)],
    );
    return this.#terms.instance(node, children);
  }

  /** The children that a rest variable stands for, as its e-node was first given them. */
  #rest(use: RuleUse<P>, rest: RestVariable): readonly number[] {
    const { starts, originals } = this.#egraph.closure.store;
    const [from, to] = slotsOf(rest, starts, use.register);
    return Array.from(originals.subarray(from, to));
  }

  substitution(use: RuleUse<P>): ReadonlyMap<string, TermBinding<P>> {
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
    for (const [name, own] of use.match?.substitution.entries() ?? []) {
      if (own.kind === 'payload') bindings.set(name, own);
      else if (own.kind === 'class') bindings.set(name, { kind: 'term', term: termOf(own.id) });
      else bindings.set(name, { kind: 'terms', terms: own.ids.map(termOf) });
    }
    return bindings;
  }

  #payload(number: number): P {
    const payload = this.#egraph.symbols.payload(number);
    invariant(payload !== undefined, 'payload variables match nodes with payload only');
    return payload;
  }
}
