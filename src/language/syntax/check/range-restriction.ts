/**
 * Checks range restriction (Datalog safety): every variable must be bound by a positive atom, or
 * computed or enumerated from variables that are. All inputs are erased.
 */

import { at } from '../../../base/assert.ts';
import type { Clause, Literal } from '../../ir/clause.ts';
import { type Expression, subexpressions, variablesOf } from '../../ir/expression.ts';
import { boundBy, computedIn } from '../../ir/pattern.ts';
import type { UnboundUse } from '../messages/name.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, type Membership, spanOf } from './context.ts';

export function checkRangeRestriction(clause: Clause, context: Context): void {
  const bound = boundVariables(clause.body, context);
  const requireIn = (expression: Expression, use: UnboundUse): void =>
    requireBound(expression, bound, use, context);
  for (const literal of clause.body) checkLiteral(literal, requireIn);
  const { head } = clause;
  if (head.destination !== null) requireIn(head.destination, 'head');
  for (const argument of head.args) {
    if (argument.kind === 'plain') requireIn(argument.value, 'head');
    else for (const of of argument.of) requireIn(of, 'head');
  }
}

/**
 * Returns the variables that a body binds, by positive atoms, `x = ..` or `x in ..`. Reports
 * bindings that are redundant or depend on unbound variables.
 */
export function boundVariables(body: readonly Literal[], context: Context): Set<string> {
  const bound = new Set(body.flatMap(boundByAtom));
  const pending = newBinds(body, bound, context);
  const memberships = new Set(body.flatMap((literal) => membershipOf(literal, context) ?? []));
  const defined = new Set([...pending].map(({ variable }) => variable));
  for (let changed = true; changed; ) {
    changed = false;
    for (const each of memberships) {
      if (!variablesOf(each.collection).every((name) => bound.has(name))) continue;
      for (const name of boundBy(each.pattern)) if (!defined.has(name)) bound.add(name);
      memberships.delete(each);
      changed = true;
    }
    for (const literal of pending) {
      if (!variablesOf(literal.value).every((name) => bound.has(name))) continue;
      bound.add(literal.variable);
      pending.delete(literal);
      changed = true;
    }
  }
  // Report the unbound inputs of the remaining bindings, but treat their results as bound, to avoid
  // follow-on errors.
  for (const { collection, pattern } of memberships) {
    requireBound(collection, bound, 'condition', context);
    for (const name of boundBy(pattern)) bound.add(name);
  }
  for (const literal of pending) requireBound(literal.value, bound, 'condition', context);
  for (const literal of pending) bound.add(literal.variable);
  return bound;
}

/** Takes apart a literal `contains(collection, pattern)` that may enumerate. Null for any other. */
export function membershipOf(
  literal: Literal,
  context: Context,
): (Membership & { readonly collection: Expression; readonly pattern: Expression }) | null {
  if (literal.kind !== 'condition') return null;
  const found = context.memberships.get(literal.expression);
  if (found === undefined) return null;
  const args = subexpressions(literal.expression);
  return { ...found, collection: at(args, 0), pattern: at(args, 1) };
}

/** Returns the variables that a positive atom binds. */
export function boundByAtom(literal: Literal): readonly string[] {
  if (literal.kind !== 'atom' && literal.kind !== 'stable' && literal.kind !== 'expired') return [];
  const { args, at: holder } = literal.atom;
  const names = args.flatMap(boundBy);
  return holder?.kind === 'variable' ? [...names, holder.name] : names;
}

type Bind = Extract<Literal, { readonly kind: 'bind' }>;

/** Returns the `x = ..` literals that define a new variable, and reports the others. */
function newBinds(
  body: readonly Literal[],
  bound: ReadonlySet<string>,
  context: Context,
): Set<Bind> {
  const binds = new Map<string, Bind>();
  for (const literal of body) {
    if (literal.kind !== 'bind') continue;
    if (!bound.has(literal.variable) && !binds.has(literal.variable)) {
      binds.set(literal.variable, literal);
      continue;
    }
    context.diagnostics.push(
      syntaxMessages.report('IR0211', spanOf(context, literal), { name: literal.variable }),
    );
  }
  return new Set(binds.values());
}

function checkLiteral(
  literal: Literal,
  requireIn: (expression: Expression, use: UnboundUse) => void,
): void {
  switch (literal.kind) {
    case 'negated':
      for (const arg of literal.atom.args) requireIn(arg, 'negated');
      break;
    case 'condition':
      requireIn(literal.expression, 'condition');
      break;
    case 'expired':
      requireIn(literal.delayMs, 'delay');
      for (const arg of literal.atom.args.flatMap(computedIn)) requireIn(arg, 'argument');
      break;
    case 'atom':
    case 'stable':
      for (const arg of literal.atom.args.flatMap(computedIn)) requireIn(arg, 'argument');
      break;
    case 'bind':
      break;
  }
}

/**
 * Reports each unbound variable of the expression, and adds it to `bound` so that it is reported
 * only once.
 */
export function requireBound(
  expression: Expression,
  bound: Set<string>,
  use: UnboundUse,
  context: Context,
): void {
  if (expression.kind === 'variable') {
    if (bound.has(expression.name)) return;
    bound.add(expression.name);
    const parameters = { name: expression.name, use };
    context.diagnostics.push(
      syntaxMessages.report('IR0210', spanOf(context, expression), parameters),
    );
    return;
  }
  for (const sub of subexpressions(expression)) requireBound(sub, bound, use, context);
}
