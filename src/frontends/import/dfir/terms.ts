/** The expressions, literals and relations of the program under construction. Names come last. */

import type { Origin } from '../importer.ts';
import type { Type } from './types.ts';

/** Variables are compared by identity. `name` is a suggestion, and empty if there is none. */
export interface Variable {
  readonly kind: 'variable';
  readonly type: Type;
  name: string;
}

export type Constant = number | string | boolean;

export type Term =
  | Variable
  | { readonly kind: 'constant'; readonly value: Constant }
  /** `me`, or a parameter. */
  | { readonly kind: 'name'; readonly name: string }
  /** An operator, a function, an aggregate such as `sum<>`, or `()`, `[]`, `{}`, `{:}` or `.`. */
  | { readonly kind: 'apply'; readonly op: string; readonly args: readonly Term[] };

export interface Column {
  name: string;
  type: Type;
  /** The lattice type, if facts are merged in this column. */
  readonly lattice?: string;
}

export interface Relation {
  readonly kind: 'relation' | 'channel' | 'timer' | 'role';
  /** A suggestion, except for a role. */
  name: string;
  /** Words that tell the relation from others of the same name. */
  qualifiers?: readonly string[];
  readonly columns: readonly Column[];
  /** For a timer, in milliseconds. */
  readonly period?: Term;
}

export interface Atom {
  readonly kind: 'atom';
  readonly relation: Relation;
  readonly args: readonly Term[];
  readonly negated: boolean;
}

export type Literal =
  | Atom
  | { readonly kind: 'test'; readonly term: Term }
  | { readonly kind: 'each'; readonly pattern: Term; readonly of: Term };

export interface Clause {
  readonly kind: ':-' | ':+' | ':~' | 'init' | 'persist';
  readonly head: Atom;
  readonly destination?: Term;
  readonly body: readonly Literal[];
  /** The statement that the clause is printed for. */
  readonly at: Origin;
}

export const ME: Term = { kind: 'name', name: 'me' };

export function variable(name: string, type: Type): Variable {
  return { kind: 'variable', name, type };
}

export function constant(value: Constant): Term {
  return { kind: 'constant', value };
}

export function apply(op: string, ...args: readonly Term[]): Term {
  return { kind: 'apply', op, args };
}

export function atom(relation: Relation, args: readonly Term[]): Atom {
  return { kind: 'atom', relation, args, negated: false };
}

export function absent(relation: Relation, args: readonly Term[]): Atom {
  return { kind: 'atom', relation, args, negated: true };
}

/** Returns a fresh variable for each column. */
export function variablesFor({ columns }: Relation): readonly Variable[] {
  return columns.map(({ name, type }) => variable(name, type));
}

export function test(term: Term): Literal {
  return { kind: 'test', term };
}

export function constantOf(term: Term): Constant | undefined {
  return term.kind === 'constant' ? term.value : undefined;
}

/** Returns the arguments if the term applies `op`. */
export function argumentsOf(term: Term, op: string): readonly Term[] | undefined {
  return term.kind === 'apply' && term.op === op ? term.args : undefined;
}

export function sameTerm(a: Term, b: Term | undefined): boolean {
  if (a.kind === 'constant') return b?.kind === 'constant' && a.value === b.value;
  if (a.kind === 'name') return b?.kind === 'name' && a.name === b.name;
  if (a.kind === 'variable' || b?.kind !== 'apply') return a === b;
  const sameHead = a.op === b.op && a.args.length === b.args.length;
  return sameHead && a.args.every((arg, index) => sameTerm(arg, b.args[index]));
}

export function variablesOf(term: Term): readonly Variable[] {
  if (term.kind === 'apply') return term.args.flatMap(variablesOf);
  return term.kind === 'variable' ? [term] : [];
}

export function substituted(term: Term, replace: (variable: Variable) => Term): Term {
  if (term.kind === 'variable') return replace(term);
  if (term.kind !== 'apply') return term;
  return { ...term, args: term.args.map((arg) => substituted(arg, replace)) };
}

export function mapLiteral(literal: Literal, transform: (term: Term) => Term): Literal {
  if (literal.kind === 'atom') return { ...literal, args: literal.args.map(transform) };
  if (literal.kind === 'test') return test(transform(literal.term));
  return { kind: 'each', pattern: transform(literal.pattern), of: transform(literal.of) };
}

export function termsOf(literal: Literal): readonly Term[] {
  if (literal.kind === 'atom') return literal.args;
  return literal.kind === 'test' ? [literal.term] : [literal.pattern, literal.of];
}

/** Packs any number of terms into one. */
export function packed(terms: readonly Term[]): Term {
  const [first = constant(0)] = terms;
  if (terms.length <= 1) return first;
  return apply('()', ...terms);
}

export function component(tuple: Term, index: number): Term {
  return argumentsOf(tuple, '()')?.[index] ?? apply('.', tuple, constant(index));
}

const opposites: Readonly<Record<string, string>> = {
  '==': '!=',
  '!=': '==',
  '<': '>=',
  '>=': '<',
  '>': '<=',
  '<=': '>',
};

export function isComparison(op: string): boolean {
  return Object.hasOwn(opposites, op);
}

/** Decides a comparison, given the sign of left minus right. */
export function compares(op: string, sign: number): boolean {
  if (op === '!=') return sign !== 0;
  if (sign === 0) return op.includes('=');
  return op.includes(sign < 0 ? '<' : '>');
}

export function not(term: Term): Term {
  if (term.kind === 'constant') return constant(!term.value);
  if (term.kind !== 'apply') return apply('!', term);
  const opposite = opposites[term.op];
  if (opposite !== undefined) return apply(opposite, ...term.args);
  return argumentsOf(term, '!')?.[0] ?? apply('!', term);
}

/** Returns the conjunction or the disjunction of any number of terms. */
export function connected(op: '&&' | '||', terms: readonly Term[]): Term {
  const neutral = op === '&&';
  if (terms.some((term) => constantOf(term) === !neutral)) return constant(!neutral);
  const open: readonly Term[] = terms.filter((term) => term.kind !== 'constant');
  return open.length === 0 ? constant(neutral) : open.reduce((a, b) => apply(op, a, b));
}

export function conjuncts(term: Term): readonly Term[] {
  return argumentsOf(term, '&&')?.flatMap(conjuncts) ?? [term];
}

const arithmetic: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => Math.floor(a / b),
  '%': (a, b) => a - b * Math.floor(a / b),
  min: Math.min,
  max: Math.max,
};

/** Applies a binary operator, and folds constants. */
export function binary(op: string, left: Term, right: Term): Term {
  const [a, b] = [constantOf(left), constantOf(right)];
  if (a !== undefined && b !== undefined) {
    if (isComparison(op)) {
      const signIfDifferent = a < b ? -1 : 1;
      return constant(compares(op, a === b ? 0 : signIfDifferent));
    }
    const result = typeof a === 'number' ? arithmetic[op]?.(a, Number(b)) : undefined;
    if (result !== undefined && Number.isSafeInteger(result)) return constant(result);
  }
  if (op === '+' && (a === 0 || b === 0)) return a === 0 ? right : left;
  return op === '*' && b === 1 ? left : apply(op, left, right);
}
