/**
 * Patterns in the arguments of body atoms: the variables that they bind, and the desugaring of
 * tuple patterns.
 */

import { unusedName } from '../../base/unused-name.ts';
import {
  type Atom,
  type Clause,
  expressionsIn,
  type Head,
  type Literal,
  variablesIn,
} from './clause.ts';
import { type Expression, variable, variablesOf } from './expression.ts';

/**
 * Returns the variables that an argument binds: the argument itself, or the variables of a tuple
 * pattern.
 */
export function boundBy(arg: Expression): readonly string[] {
  if (arg.kind === 'variable') return [arg.name];
  return arg.kind === 'tuple' ? arg.items.flatMap(boundBy) : [];
}

/** Returns the non-constant expressions of an argument that must be evaluated before matching. */
export function computedIn(arg: Expression): readonly Expression[] {
  if (arg.kind === 'variable' || arg.kind === 'wildcard') return [];
  if (arg.kind === 'tuple') return arg.items.flatMap(computedIn);
  return variablesOf(arg).length > 0 || hasWildcard(arg) ? [arg] : [];
}

/** Returns true for `_`, and for a tuple pattern that contains one. */
export function hasWildcard(expression: Expression): boolean {
  if (expression.kind === 'wildcard') return true;
  return expression.kind === 'tuple' && expression.items.some(hasWildcard);
}

function positiveAtom(literal: Literal): Atom | null {
  const isPositive =
    literal.kind === 'atom' || literal.kind === 'stable' || literal.kind === 'expired';
  return isPositive ? literal.atom : null;
}

/** Returns true if the literal is a positive atom with a tuple argument. */
export function hasPattern(literal: Literal): boolean {
  return positiveAtom(literal)?.args.some((arg) => arg.kind === 'tuple') ?? false;
}

/**
 * Returns the body of a clause with its tuple patterns desugared. For example, `run((c, id, _), s)`
 * becomes `run(x, s), c = x.0, id = x.1`.
 *
 * New variables are named after the relation's columns, as given by `columns`, and avoid the names
 * in `parameters`.
 */
export function expandBody(
  clause: Clause,
  columns: (relation: string) => readonly string[],
  parameters: ReadonlySet<string>,
): readonly Literal[] {
  const inHead = headExpressions(clause.head).flatMap(variablesOf);
  const taken = new Set([...parameters, ...variablesIn(clause.body), ...inHead]);
  // If a variable is bound elsewhere in the body, a tuple pattern compares with it instead of
  // binding it.
  const matched = clause.body.flatMap((literal) => positiveAtom(literal)?.args ?? []);
  const bound = new Set(matched.filter(({ kind }) => kind !== 'tuple').flatMap(boundBy));
  for (const literal of clause.body) if (literal.kind === 'bind') bound.add(literal.variable);
  return clause.body.flatMap((literal): readonly Literal[] => {
    const atom = positiveAtom(literal);
    if (atom === null || !hasPattern(literal)) return [literal];
    const added: Literal[] = [];
    const names = columns(atom.relation);
    const args = atom.args.map((arg, index): Expression => {
      if (arg.kind !== 'tuple') return arg;
      const whole = variable(reserveName(names[index] ?? 'whole', taken));
      destructure(arg, whole, bound, added);
      return whole;
    });
    return [{ ...literal, atom: { ...atom, args } } as Literal, ...added];
  });
}

function destructure(
  pattern: Extract<Expression, { readonly kind: 'tuple' }>,
  whole: Expression,
  bound: Set<string>,
  added: Literal[],
): void {
  for (const [index, item] of pattern.items.entries()) {
    const value: Expression = { kind: 'component', of: whole, index };
    if (item.kind === 'wildcard') continue;
    if (item.kind === 'tuple') destructure(item, value, bound, added);
    else if (item.kind === 'variable' && !bound.has(item.name)) {
      bound.add(item.name);
      added.push({ kind: 'bind', variable: item.name, value });
    } else {
      const expression = { kind: 'binary', operator: '==', left: value, right: item } as const;
      added.push({ kind: 'condition', expression });
    }
  }
}

function reserveName(wanted: string, taken: Set<string>): string {
  const name = unusedName(wanted, taken);
  taken.add(name);
  return name;
}

/** Returns all expressions of a head, including its destination and its `default … over` parts. */
export function headExpressions(head: Head): readonly Expression[] {
  const args = head.args.flatMap((argument): readonly Expression[] => {
    if (argument.kind === 'plain') return [argument.value];
    if (argument.kind === 'index' || argument.fallback === null) return argument.of;
    return [...argument.of, argument.fallback.value, ...argument.fallback.over.args];
  });
  return head.destination === null ? args : [head.destination, ...args];
}

/** Returns the top-level expressions of a clause: those of its body, and then those of its head. */
export function expressionsOf({ head, body }: Clause): readonly Expression[] {
  return [...body.flatMap(expressionsIn), ...headExpressions(head)];
}
