/**
 * Solver-independent terms and formulas, with their equality, hashing and traversal. `build.ts` has
 * the constructors.
 *
 * Arithmetic is linear by construction: there is no product of two terms, and `div` and `mod` take
 * a positive constant.
 */

import { defined } from '../../base/assert.ts';
import type { FunctionSymbol, Sort } from './sort.ts';
import { sameSymbol, sortKey, symbolKey } from './sort.ts';

/** A free constant or a bound variable, identified by its name and sort. */
export interface Variable {
  readonly kind: 'variable';
  readonly name: string;
  readonly sort: Sort;
}

export type Literal =
  | { readonly kind: 'boolean'; readonly value: boolean; readonly sort: Sort }
  | { readonly kind: 'integer'; readonly value: number; readonly sort: Sort };

/** The head of a compound term. */
export type Operator =
  | { readonly kind: 'apply'; readonly function: FunctionSymbol }
  /** Builds a tuple. `tag` is the name of its sort. */
  | { readonly kind: 'construct'; readonly tag: string }
  /** Selects an item of a tuple. */
  | { readonly kind: 'field'; readonly tag: string; readonly index: number }
  | { readonly kind: 'equal' | 'distinct' }
  | { readonly kind: 'not' | 'and' | 'or' | 'implies' | 'ite' }
  | { readonly kind: 'add' | 'at-most' | 'less' }
  | { readonly kind: 'scale'; readonly factor: number }
  /** Euclidean, as in SMT-LIB: the remainder is never negative. */
  | { readonly kind: 'div' | 'mod'; readonly divisor: number }
  | { readonly kind: 'forall' | 'exists'; readonly variables: readonly Variable[] };

export interface Compound {
  readonly kind: 'compound';
  readonly operator: Operator;
  readonly args: readonly Term[];
  readonly sort: Sort;
  /** A structural hash: equal terms have equal hashes. */
  readonly hash: number;
  /** Whether the term contains a quantifier. */
  readonly isQuantified: boolean;
}

export type Term = Literal | Variable | Compound;

/** A term of sort `bool`. */
export type Formula = Term;

export function isOperator<Kind extends Operator['kind']>(
  term: Term,
  kind: Kind,
): term is Compound & { readonly operator: { readonly kind: Kind } } {
  return term.kind === 'compound' && term.operator.kind === kind;
}

/**
 * Returns a canonical string. Two terms have the same key exactly if they are syntactically equal.
 */
export function termKey(term: Term): string {
  switch (term.kind) {
    case 'boolean':
    case 'integer':
      return `${term.value}`;
    case 'variable':
      // Quote the name, because it can be any text, such as a string literal of the program.
      return `${JSON.stringify(term.name)}:${sortKey(term.sort)}`;
    case 'compound':
      return `${operatorKey(term.operator)}(${term.args.map(termKey).join(';')})`;
  }
}

function operatorKey(operator: Operator): string {
  switch (operator.kind) {
    case 'apply':
      return symbolKey(operator.function);
    case 'construct':
      return `${operator.kind} ${operator.tag}`;
    case 'field':
      return `field ${operator.tag}.${operator.index}`;
    case 'scale':
      return `scale ${operator.factor}`;
    case 'div':
    case 'mod':
      return `${operator.kind} ${operator.divisor}`;
    case 'forall':
    case 'exists':
      return `${operator.kind} ${operator.variables.map(termKey).join(' ')}`;
    default:
      return operator.kind;
  }
}

/** Tests syntactic equality without building the keys of compound terms. */
export function sameTerm(left: Term, right: Term): boolean {
  if (left === right) return true;
  if (left.kind !== 'compound' || right.kind !== 'compound') {
    return left.kind === right.kind && termKey(left) === termKey(right);
  }
  return (
    left.hash === right.hash &&
    left.args.length === right.args.length &&
    sameOperator(left.operator, right.operator, sameSymbol) &&
    left.args.every((arg, index) =>
      sameTerm(arg, defined(right.args[index], 'the lists have the same length')),
    )
  );
}

/** Compares two operators, using `isSame` for function symbols. */
export function sameOperator(
  left: Operator,
  right: Operator,
  isSame: (left: FunctionSymbol, right: FunctionSymbol) => boolean,
): boolean {
  return left.kind === 'apply' && right.kind === 'apply'
    ? isSame(left.function, right.function)
    : operatorKey(left) === operatorKey(right);
}

/** Removes duplicate terms, keeping the first occurrence. */
export function distinctTerms(terms: readonly Term[]): readonly Term[] {
  if (terms.length < 2) return terms;
  const byHash = new Map<number, Term[]>();
  const distinct: Term[] = [];
  for (const term of terms) {
    const hash = termHash(term);
    const known = byHash.get(hash);
    if (known?.some((each) => sameTerm(each, term))) continue;
    if (known === undefined) byHash.set(hash, [term]);
    else known.push(term);
    distinct.push(term);
  }
  return distinct;
}

function termHash(term: Term): number {
  switch (term.kind) {
    case 'compound':
      return term.hash;
    case 'variable':
      return hashText(term.name, 1);
    default:
      return mix(2, Number(term.value));
  }
}

export function compoundHash(operator: Operator, args: readonly Term[]): number {
  let hash = hashText(operator.kind, args.length);
  if (operator.kind === 'apply') hash = hashText(operator.function.name, hash);
  else if ('tag' in operator) hash = hashText(operator.tag, hash);
  else if ('factor' in operator) hash = mix(hash, operator.factor);
  else if ('divisor' in operator) hash = mix(hash, operator.divisor);
  for (const arg of args) hash = mix(hash, termHash(arg));
  return hash;
}

function hashText(text: string, seed: number): number {
  let hash = seed;
  for (let index = 0; index < text.length; index++) hash = mix(hash, text.charCodeAt(index));
  return hash;
}

function mix(hash: number, value: number): number {
  const mixed = Math.imul(hash ^ value, 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
}

/** Visits a term and its subterms in preorder. A shared compound term is visited once. */
export function visit(
  term: Term,
  visitor: (term: Term) => void,
  seen: Set<Compound> = new Set<Compound>(),
): void {
  if (term.kind === 'compound') {
    if (seen.has(term)) return;
    seen.add(term);
  }
  visitor(term);
  if (term.kind === 'compound') for (const arg of term.args) visit(arg, visitor, seen);
}

/** Returns the free variables of a term, in order of first occurrence. */
export function freeVariables(term: Term): readonly Variable[] {
  const found = new Map<string, Variable>();
  collectFree(term, new Set(), found, new Set());
  return [...found.values()];
}

/** `seen` holds the terms already visited outside any quantifier. */
function collectFree(
  term: Term,
  bound: ReadonlySet<string>,
  found: Map<string, Variable>,
  seen: Set<Compound>,
): void {
  if (term.kind === 'variable') {
    const key = termKey(term);
    if (!bound.has(key) && !found.has(key)) found.set(key, term);
  } else if (term.kind === 'compound') {
    if (bound.size === 0 && seen.has(term)) return;
    if (bound.size === 0) seen.add(term);
    const { operator } = term;
    const inner =
      operator.kind === 'forall' || operator.kind === 'exists'
        ? new Set([...bound, ...operator.variables.map(termKey)])
        : bound;
    for (const arg of term.args) collectFree(arg, inner, found, seen);
  }
}
