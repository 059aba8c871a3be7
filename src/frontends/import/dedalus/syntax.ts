/** The syntax tree of one `datalog!` program. The translation rewrites its rules in this form. */

import { type Expression, variablesOf } from '../../../language/ir/expression.ts';
import type { Origin } from '../importer.ts';

export interface Atom {
  readonly relation: string;
  readonly args: readonly Expression[];
}

/** The parser produces neither `stable` nor `each`, which stands for `pattern in list`. */
export type Literal =
  | (Atom & { readonly kind: 'atom' | 'stable' })
  | (Atom & { readonly kind: 'negated' })
  | { readonly kind: 'condition'; readonly test: Expression }
  | { readonly kind: 'each'; readonly pattern: Expression; readonly list: Expression };

export type Aggregate = 'count' | 'sum' | 'min' | 'max' | 'choose' | 'collect' | 'index';

/** A plain argument has one expression. `count(*)` and `index()` are parsed with none. */
export interface HeadArgument {
  readonly aggregate: Aggregate | null;
  readonly of: readonly Expression[];
}

export interface Rule {
  readonly kind: 'rule';
  readonly operator: ':-' | ':+' | ':~';
  readonly relation: string;
  /** In a `:~` rule, the first argument is the address. */
  readonly args: readonly HeadArgument[];
  readonly body: readonly Literal[];
  readonly origin: Origin;
}

/** The Rust code between two backticks. */
export interface Pipeline {
  readonly code: string;
  readonly origin: Origin;
}

export interface Declaration {
  readonly kind: 'input' | 'static' | 'output' | 'persist' | 'async';
  readonly relation: string;
  /** The pipeline that consumes facts: that of `.output`, or the first of `.async`. */
  readonly sink: Pipeline | undefined;
  /** The pipeline that produces facts: that of `.input` or `.static`, or the second of `.async`. */
  readonly source: Pipeline | undefined;
  readonly origin: Origin;
}

export type Remark =
  | { readonly kind: 'comment'; readonly text: string; readonly isTrailing: boolean }
  | { readonly kind: 'blank' };

export type Item = Rule | Declaration | Remark;

/** The pattern `*p`, which matches each element of a list, is a call of this function. */
export const FLATTEN = '*';

export const LESS_THAN = 'less_than';

export function plain(value: Expression): HeadArgument {
  return { aggregate: null, of: [value] };
}

export function atom(relation: string, args: readonly Expression[]): Literal {
  return { kind: 'atom', relation, args };
}

export function binary(
  left: Expression,
  operator: Extract<Expression, { kind: 'binary' }>['operator'],
  right: Expression,
): Expression {
  return { kind: 'binary', operator, left, right };
}

export function condition(test: Expression): Literal {
  return { kind: 'condition', test };
}

export function rulesOf(items: readonly { readonly kind: string }[]): readonly Rule[] {
  return items.filter((item): item is Rule => item.kind === 'rule');
}

export function declarationsOf(
  items: readonly Item[],
  ...kinds: readonly Declaration['kind'][]
): readonly Declaration[] {
  return items.filter((item): item is Declaration => kinds.some((kind) => kind === item.kind));
}

/** Returns the atoms of a body, whether they are negated or not. */
export function atomsOf({ body }: Rule): readonly (Literal & Atom)[] {
  return body.filter((literal) => 'relation' in literal);
}

/** Returns the arguments of a head without the address of a send, which has no column. */
export function headColumns({ operator, args }: Rule): readonly HeadArgument[] {
  return operator === ':~' ? args.slice(1) : args;
}

export function isPositive(
  literal: Literal,
): literal is Atom & { readonly kind: 'atom' | 'stable' } {
  return literal.kind === 'atom' || literal.kind === 'stable';
}

function expressionsOf(literal: Literal): readonly Expression[] {
  if (literal.kind === 'condition') return [literal.test];
  return literal.kind === 'each' ? [literal.pattern, literal.list] : literal.args;
}

export function mapLiteral(literal: Literal, map: (each: Expression) => Expression): Literal {
  if (literal.kind === 'condition') return condition(map(literal.test));
  if (literal.kind !== 'each') return { ...literal, args: literal.args.map(map) };
  return { kind: 'each', pattern: map(literal.pattern), list: map(literal.list) };
}

export function mapRule(rule: Rule, map: (each: Expression) => Expression): Rule {
  return {
    ...rule,
    args: rule.args.map((arg) => ({ ...arg, of: arg.of.map(map) })),
    body: rule.body.map((literal) => mapLiteral(literal, map)),
  };
}

export function expressionsOfRule({ args, body }: Rule): readonly Expression[] {
  return [...args.flatMap(({ of }) => of), ...body.flatMap(expressionsOf)];
}

/** Returns the variables that the positive literals of a body bind, in order. */
export function boundIn(body: readonly Literal[]): ReadonlySet<string> {
  const binding = body.filter((literal) => literal.kind === 'each' || isPositive(literal));
  return new Set(binding.flatMap(expressionsOf).flatMap(variablesOf));
}

/** Returns the number of columns with which rules read or locally derive a relation. */
export function arityOf(rules: readonly Rule[], relation: string): number | undefined {
  const heads = rules.filter(({ operator }) => operator !== ':~');
  const uses = [...rules.flatMap(atomsOf), ...heads];
  return uses.find((use) => use.relation === relation)?.args.length;
}
