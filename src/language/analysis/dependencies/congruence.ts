/**
 * Terms and congruence closure for the equalities within one clause (Nelson and Oppen, "Fast
 * Decision Procedures Based on Congruence Closure", JACM 1980). The closure is computed by repeated
 * passes, because a clause has at most a few dozen terms.
 */

import { repeatUntilStable } from '../../../base/collections.ts';
import { compareNumbers } from '../../../base/order.ts';

/**
 * The range over which a symbol denotes one and the same function.
 *
 * - `ever`: all nodes and all ticks (constants, pure functions, keys of channels).
 * - `node`: all ticks of one node (`me`).
 * - `tick`: one tick of one node (results of aggregates).
 */
export type SymbolScope = 'ever' | 'node' | 'tick';

export interface TermSymbol {
  readonly name: string;
  readonly scope: SymbolScope;
  /**
   * For scope `tick`, the number of ticks since the value was computed. It distinguishes a value
   * that was carried over from one that was recomputed.
   */
  readonly delay: number;
}

/**
 * A first-order term. `column` is a column of a relation, and `variable` is a variable of a clause.
 */
export type Term =
  | { readonly kind: 'column'; readonly index: number }
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'apply'; readonly symbol: TermSymbol; readonly args: readonly Term[] };

export function column(index: number): Term {
  return { kind: 'column', index };
}

export function apply(name: string, args: readonly Term[], scope: SymbolScope = 'ever'): Term {
  return { kind: 'apply', symbol: { name, scope, delay: 0 }, args };
}

/** Returns a canonical string for a term. */
export function termKey(term: Term): string {
  if (term.kind === 'column') return `#${term.index}`;
  if (term.kind === 'variable') return `?${term.name}`;
  return `${symbolKey(term.symbol)}(${term.args.map(termKey).join(',')})`;
}

function symbolKey(symbol: TermSymbol): string {
  return symbol.scope === 'tick' ? `${symbol.name}@${symbol.delay}` : symbol.name;
}

/** Returns the columns that a term uses, in ascending order. */
export function columnsOf(term: Term): readonly number[] {
  const found = new Set<number>();
  const visit = (each: Term): void => {
    if (each.kind === 'column') found.add(each.index);
    if (each.kind === 'apply') for (const arg of each.args) visit(arg);
  };
  visit(term);
  return [...found].sort(compareNumbers);
}

/** Returns the narrowest scope among the symbols of a term. */
export function scopeOf(term: Term): SymbolScope {
  if (term.kind !== 'apply') return 'ever';
  const scopes = [term.symbol.scope, ...term.args.map(scopeOf)];
  if (scopes.includes('tick')) return 'tick';
  return scopes.includes('node') ? 'node' : 'ever';
}

/** Substitutes a term for every column. */
export function withColumns(term: Term, replacement: (index: number) => Term): Term {
  if (term.kind === 'column') return replacement(term.index);
  if (term.kind === 'variable') return term;
  return { ...term, args: term.args.map((arg) => withColumns(arg, replacement)) };
}

/**
 * Shifts a term `ticks` ticks later. Returns null if a negative shift would refer to a future tick.
 */
export function delayed(term: Term, ticks: number): Term | null {
  if (term.kind !== 'apply') return term;
  const args = term.args.map((arg) => delayed(arg, ticks));
  const known = args.filter((arg) => arg !== null);
  if (known.length < args.length) return null;
  if (term.symbol.scope !== 'tick') return { ...term, args: known };
  const delay = term.symbol.delay + ticks;
  return delay < 0 ? null : { ...term, symbol: { ...term.symbol, delay }, args: known };
}

interface Node {
  /** Null for a column or a variable. */
  readonly symbol: TermSymbol | null;
  readonly args: readonly number[];
}

/** A mutable congruence closure over a union-find. Queries add any terms that are missing. */
export class Congruence {
  readonly #nodes: Node[];
  readonly #parents: number[];
  readonly #table: Map<string, number>;

  constructor(nodes: Node[] = [], parents: number[] = [], table: Map<string, number> = new Map()) {
    this.#nodes = nodes;
    this.#parents = parents;
    this.#table = table;
  }

  copy(): Congruence {
    return new Congruence([...this.#nodes], [...this.#parents], new Map(this.#table));
  }

  /** Adds a term if it is missing, and returns the id of its equivalence class. */
  add(term: Term): number {
    if (term.kind !== 'apply') return this.#node(termKey(term), { symbol: null, args: [] });
    const args = term.args.map((arg) => this.add(arg));
    return this.#node(this.#key(term.symbol, args), { symbol: term.symbol, args });
  }

  equate(left: Term, right: Term): void {
    if (this.#union(this.add(left), this.add(right))) this.#close();
  }

  equal(left: Term, right: Term): boolean {
    const first = this.add(left);
    const second = this.add(right);
    return this.find(first) === this.find(second);
  }

  find(node: number): number {
    let root = node;
    for (let up = this.#parents[root]; up !== undefined && up !== root; up = this.#parents[root]) {
      root = up;
    }
    return root;
  }

  /**
   * Returns a test for whether a term is one of `terms`, or is computable from them by the function
   * applications in the closure.
   */
  determinedBy(terms: readonly Term[]): (term: Term) => boolean {
    const known = new Set(terms.map((term) => this.add(term)));
    repeatUntilStable(known, () => {
      for (const { args, result } of this.applications()) {
        if (args.every((arg) => known.has(arg))) known.add(result);
      }
    });
    return (term) => known.has(this.add(term));
  }

  /** Returns all function applications, with the classes of their arguments and results. */
  applications(): readonly {
    readonly symbol: TermSymbol;
    readonly args: readonly number[];
    readonly result: number;
  }[] {
    return this.#nodes.flatMap(({ symbol, args }, index) =>
      symbol === null
        ? []
        : [{ symbol, args: args.map((arg) => this.find(arg)), result: this.find(index) }],
    );
  }

  #key(symbol: TermSymbol, args: readonly number[]): string {
    return `${symbolKey(symbol)}(${args.map((arg) => this.find(arg)).join(',')})`;
  }

  #node(key: string, node: Node): number {
    const known = this.#table.get(key);
    if (known !== undefined) return this.find(known);
    const index = this.#nodes.length;
    this.#nodes.push(node);
    this.#parents.push(index);
    this.#table.set(key, index);
    return index;
  }

  #union(first: number, second: number): boolean {
    const left = this.find(first);
    const right = this.find(second);
    if (left === right) return false;
    this.#parents[Math.max(left, right)] = Math.min(left, right);
    return true;
  }

  /** Merges applications of one symbol to equal arguments, up to a fixpoint. */
  #close(): void {
    for (let changed = true; changed; ) {
      changed = false;
      for (const [index, { symbol, args }] of this.#nodes.entries()) {
        if (symbol === null) continue;
        const key = this.#key(symbol, args);
        const known = this.#table.get(key);
        if (known === undefined) this.#table.set(key, index);
        else if (this.#union(known, index)) changed = true;
      }
    }
  }
}

/**
 * A functional dependency with its function: in every fact, `column` equals `term` over other
 * columns.
 */
export interface Equation {
  readonly column: number;
  readonly term: Term;
}
