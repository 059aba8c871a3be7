/**
 * Symbolic execution by replay: a closure is run once for each sequence of decisions, and each run
 * that ends yields the literals of one clause.
 */

import type { Origin } from '../importer.ts';
import { refuse } from './messages.ts';
import { conjuncts, constantOf, type Literal, not, sameTerm, type Term, test } from './terms.ts';
import type { Value } from './values.ts';

/** Ends a run without a result, because its item is filtered out. */
class Discard extends Error {}

/** A value that a closure hands to a port, a channel or the terminal. */
export interface Effect {
  readonly target: string;
  readonly value: Value;
  readonly at: Origin;
}

export interface Outcome<T> {
  /** The literals that the run added. */
  readonly literals: readonly Literal[];
  /** The terms that tell apart the items of the collections that the run enumerated. */
  readonly positions: readonly Term[];
  readonly effects: readonly Effect[];
  readonly result: T;
}

interface Decision {
  taken: number;
  readonly of: number;
}

const runsMax = 1024;

export class Path {
  readonly #at: Origin;
  #decisions: Decision[] = [];
  #next = 0;
  /** The decisions so far, including those of enclosing explorations. */
  trace = '';
  body: Literal[];
  positions: Term[] = [];
  effects: Effect[] = [];

  constructor(body: readonly Literal[], at: Origin) {
    this.body = [...body];
    this.#at = at;
  }

  /** Returns each number from 0 to `count - 1` in one run. */
  choose(count: number): number {
    if (count === 0) this.discard();
    const decision = this.#decisions[this.#next] ?? { taken: 0, of: count };
    this.#decisions[this.#next++] = decision;
    this.trace += `${decision.taken} `;
    return decision.taken;
  }

  /** Decides a condition, in both ways unless the path so far implies the answer. */
  holds(condition: Term): boolean {
    if (condition.kind === 'constant') return condition.value === true;
    const known = (term: Term): boolean =>
      this.body.some((literal) => literal.kind === 'test' && sameTerm(term, literal.term));
    if (conjuncts(condition).every(known)) return true;
    if (known(not(condition))) return false;
    const holds = this.choose(2) === 0;
    this.body.push(...conjuncts(holds ? condition : not(condition)).map(test));
    return holds;
  }

  /** True if a test on the path so far shows that the integer `a` is at least `b`. */
  showsAtLeast(a: Term, b: Term): boolean {
    const exceeds = (bound: Term | undefined, gap: number): boolean => {
      const [known, wanted] = [bound && constantOf(bound), constantOf(b)];
      if (typeof known === 'number' && typeof wanted === 'number') return known + gap >= wanted;
      return sameTerm(b, bound);
    };
    const shows = (literal: Literal): boolean => {
      if (literal.kind !== 'test' || literal.term.kind !== 'apply') return false;
      const { op, args } = literal.term;
      const [greater, smaller] = op.startsWith('<') ? args.toReversed() : args;
      const gap = op === '<' || op === '>' ? 1 : 0;
      return /^([<>]=?|==)$/.test(op) && sameTerm(a, greater) && exceeds(smaller, gap);
    };
    return exceeds(a, 0) || this.body.some(shows);
  }

  discard(): never {
    throw new Discard();
  }

  /** Runs `run` along every continuation of this path, and leaves the path as it was. */
  explore<T>(run: () => T): readonly Outcome<T>[] {
    const { body, positions, effects, trace } = this;
    const [outerDecisions, outerNext] = [this.#decisions, this.#next];
    const outcomes: Outcome<T>[] = [];
    this.#decisions = [];
    try {
      for (let runs = 1; ; runs++) {
        this.body = [...body];
        this.positions = [];
        this.effects = [];
        this.#next = 0;
        this.trace = `${trace}(`;
        try {
          const result = run();
          const literals = this.body.slice(body.length);
          outcomes.push({ literals, positions: this.positions, effects: this.effects, result });
        } catch (thrown) {
          if (!(thrown instanceof Discard)) throw thrown;
        }
        if (!this.#advance()) return outcomes;
        if (runs === runsMax) this.#tooMany();
      }
    } finally {
      Object.assign(this, { body, positions, effects, trace });
      this.#decisions = outerDecisions;
      this.#next = outerNext;
    }
  }

  /** Moves to the next sequence of decisions, depth first. Returns false if there is none. */
  #advance(): boolean {
    const open = this.#decisions.findLastIndex(({ taken, of }) => taken + 1 < of);
    const decision = this.#decisions[open];
    if (decision === undefined) return false;
    this.#decisions.length = open + 1;
    decision.taken += 1;
    return true;
  }

  #tooMany(): never {
    refuse(
      this.#at,
      `code with more than ${runsMax} cases`,
      'each case becomes a clause or a fact',
      'split it over several named streams, or send the data as input',
    );
  }
}
