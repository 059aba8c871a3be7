/**
 * Expressions that have their own notation, but are stored as calls. No program can declare their
 * function names, so every analysis treats them as uninterpreted functions.
 *
 * Only list literals occur in a checked program. The checker replaces the others.
 */

import type { Expression } from './expression.ts';

export type Call = Extract<Expression, { readonly kind: 'call' }>;

/** `[a, b]`, whose arguments are the items. */
export const LIST = '[]';

/** `x in xs`, whose arguments are in that order. */
export const IN = ' in ';

/** `e.name` */
export function fieldAccess(of: Expression, name: string): Call {
  return { kind: 'call', function: `.${name}`, args: [of] };
}

/** Returns the name of the field that an expression reads, or null if it is no field access. */
export function accessedField(expression: Expression): string | null {
  const isAccess = expression.kind === 'call' && expression.function.startsWith('.');
  return isAccess ? expression.function.slice(1) : null;
}

/** One `name: value` of a record literal. `key` is a string, so it counts as no variable. */
export type Field = { readonly key: Expression; readonly value: Expression };

/** `Type {a: 1, b: 2}` */
export function recordLiteral(type: string, fields: readonly Field[]): Call {
  const args = fields.flatMap(({ key, value }) => [key, value]);
  return { kind: 'call', function: `{}${type}`, args };
}

/** Takes `Type {a: 1, b: 2}` apart. Returns null for any other expression. */
export function recordParts(
  expression: Expression,
): { readonly type: string; readonly fields: readonly Field[] } | null {
  if (expression.kind !== 'call' || !expression.function.startsWith('{}')) return null;
  const fields = expression.args.flatMap((key, at) => {
    const value = expression.args[at + 1];
    return at % 2 === 0 && value !== undefined ? [{ key, value }] : [];
  });
  return { type: expression.function.slice(2), fields };
}

/** Returns true for a call that is written `f(..)`. */
export function isNamedCall(call: Call): boolean {
  return /^\w/.test(call.function);
}

export function isCallOf(name: string, expression: Expression): boolean {
  return expression.kind === 'call' && expression.function === name;
}
