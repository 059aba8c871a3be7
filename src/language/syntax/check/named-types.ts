/** Checks the expressions of records and enums, and records how each is erased. */

import { at } from '../../../base/assert.ts';
import { nearestName } from '../../../base/suggest.ts';
import { type Expression, int, subexpressions, variablesOf } from '../../ir/expression.ts';
import { type Field, recordParts } from '../../ir/notation.ts';
import { printExpression } from '../../ir/print/expression.ts';
import { inheritSpan } from '../lower/resolve-expression.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, type Environment, type Expectation, spanOf, termOfType } from './context.ts';
import { padded } from './erase.ts';
import { describeTerm, hole, resolved, type Term, typeNameOf } from './unification.ts';

/** A record literal or pattern, with the name of its type. */
export interface WrittenRecord {
  readonly expression: Expression;
  readonly type: string;
  readonly fields: readonly Field[];
}

/**
 * Returns the record that an expression denotes, or null if it is none. `{a: 1}` may be a map too.
 * The expected type decides if it is known, and otherwise the keys do.
 */
export function asRecord(
  expression: Expression,
  expected: Term | undefined,
  { context, variables }: Environment,
): WrittenRecord | null {
  const { records, aliases } = context.lowering.types;
  const named = recordParts(expression);
  if (named !== null) {
    const alias = aliases.get(named.type);
    return { ...named, expression, type: alias?.kind === 'opaque' ? alias.name : named.type };
  }
  if (expression.kind !== 'map') return null;
  const fields = expression.entries;
  const names = fields.map(({ key }) => key);
  if (!names.every((key) => key.kind === 'variable' || key.kind === 'parameter')) return null;
  if (expected !== undefined && resolved(expected).kind === 'constructed') {
    const type = typeNameOf(expected) ?? '';
    return records.has(type) ? { expression, type, fields } : null;
  }
  const candidates = [...records].map(([type, columns]) => {
    const matches = columns.filter(({ name }) => names.some((key) => key.name === name)).length;
    return { type, matches, isExact: matches === columns.length && matches === names.length };
  });
  const exact = candidates.filter(({ isExact }) => isExact);
  if (exact.length > 1) {
    const choices = exact.map(({ type }) => `${type} {..}`);
    const parameters = { name: printExpression(expression), choices };
    context.diagnostics.push(
      syntaxMessages.report('IR0220', spanOf(context, expression), parameters),
    );
  }
  // With an unbound key this is no valid map, so errors are best reported for the nearest record.
  const isMap = names.flatMap(variablesOf).every((name) => variables.has(name));
  const similar = candidates.filter(({ matches }) => matches > 0);
  const [nearest] = similar.sort((a, b) => b.matches - a.matches);
  const chosen = exact[0] ?? (isMap ? undefined : nearest);
  return chosen === undefined ? null : { expression, type: chosen.type, fields };
}

/**
 * Checks each field with `check`, and returns the record's type. Only a pattern may omit fields.
 */
export function checkRecord(
  { expression, type, fields }: WrittenRecord,
  use: 'value' | 'pattern',
  check: (value: Expression, expected: Expectation) => void,
  context: Context,
): Term {
  const { diagnostics, lowering, scope } = context;
  const span = spanOf(context, expression);
  const columns = lowering.types.records.get(type);
  const known = (columns ?? []).map(({ name }) => name);
  const names = fields.map(({ key }) => (key.kind === 'string' ? key.value : printExpression(key)));
  const declared = scope.types.get(type)?.name.span ?? null;
  if (columns === undefined) reportNoRecord(expression, type, context);
  // The positions of the fields that are errors. They stay, so that their variables are bound.
  const strays: number[] = [];
  for (const [index, { key, value }] of fields.entries()) {
    const name = at(names, index);
    const column = columns?.find((each) => each.name === name);
    const first = spanOf(context, at(fields, names.indexOf(name)).key);
    const isRepeated = names.indexOf(name) < index;
    if (column === undefined || isRepeated) strays.push(index);
    if (column === undefined && columns !== undefined) {
      const parameters = { name, type, kind: 'field', known } as const;
      diagnostics.push(syntaxMessages.report('IR0219', spanOf(context, key), parameters));
    } else if (isRepeated && first !== undefined) {
      diagnostics.push(syntaxMessages.report('IR0205', spanOf(context, key), { name, first }));
    }
    const expected = column === undefined ? hole() : termOfType(context, column.type);
    check(value, { type: expected, of: `field \`${name}\` of \`${type}\``, declared });
  }
  const missing = known.filter((name) => !names.includes(name));
  if (use === 'value' && missing.length > 0 && strays.length === 0) {
    diagnostics.push(syntaxMessages.report('IR0321', span, { type, missing }));
  }
  context.erasures.set(expression, (erased) => {
    // The operands alternate between keys and values. An omitted field matches anything.
    const values = subexpressions(erased).filter((_, index) => index % 2 === 1);
    const omitted = () => inheritSpan<Expression>(expression, { kind: 'wildcard' }, lowering.names);
    const positions = [...known.map((name) => names.indexOf(name)), ...strays];
    const items = positions.map((position) => values[position] ?? omitted());
    return { kind: 'tuple', items: padded(items, int(0)) };
  });
  const term = columns === undefined ? hole() : termOfType(context, { kind: 'opaque', name: type });
  context.onType?.(span, term);
  return term;
}

function reportNoRecord(expression: Expression, name: string, context: Context): void {
  const { diagnostics, lowering, scope } = context;
  if (scope.unparsedNames.has(name) || lowering.types.unknown.has(name)) return;
  const span = spanOf(context, expression);
  const nearest = nearestName(name, lowering.types.records.keys()) ?? null;
  diagnostics.push(
    scope.types.has(name)
      ? syntaxMessages.report('IR0322', span, { text: name, found: 'a type', expected: 'record' })
      : syntaxMessages.report('IR0202', span, { name, nearest }),
  );
}

/** Returns the type of `expression`, which reads the field `name` of a value of type `whole`. */
export function inferField(
  expression: Expression,
  name: string,
  whole: Term,
  context: Context,
): Term {
  const type = typeNameOf(whole) ?? '';
  const columns = context.lowering.types.records.get(type);
  const index = columns?.findIndex((column) => column.name === name) ?? -1;
  const operand = (of: Expression): Expression => at(subexpressions(of), 0);
  const span = spanOf(context, expression);
  if (columns === undefined) {
    const text = printExpression(operand(expression));
    const parameters = { text, found: describeTerm(whole), expected: 'record' } as const;
    const list = resolved(whole).kind === 'hole' ? context.unexplained : context.diagnostics;
    list.push(syntaxMessages.report('IR0322', span, parameters));
    return hole();
  }
  if (index < 0) {
    const parameters = {
      name,
      type,
      kind: 'field',
      known: columns.map((each) => each.name),
    } as const;
    const nameSpan = span && { start: span.end - name.length, end: span.end };
    context.diagnostics.push(syntaxMessages.report('IR0219', nameSpan, parameters));
    return hole();
  }
  context.erasures.set(expression, (erased) => ({ kind: 'component', of: operand(erased), index }));
  return termOfType(context, at(columns, index).type);
}

/**
 * Returns the type of `Leader` or `Status.Leader`. The expected type selects among several enums.
 */
export function inferVariant(
  expression: Extract<Expression, { readonly kind: 'parameter' }>,
  expected: Term | undefined,
  context: Context,
): Term {
  const { name } = expression;
  const variants = context.scope.variants.get(name) ?? [];
  const wanted = expected && typeNameOf(expected);
  const variant =
    variants.length === 1 ? variants[0] : variants.find(({ type }) => type === wanted);
  if (variant !== undefined) {
    context.erasures.set(expression, () => int(variant.index));
    return termOfType(context, { kind: 'opaque', name: variant.type });
  }
  const [type = '', member = ''] = name.split('.');
  const choices = variants.map((each) => `${each.type}.${name}`);
  if (variants.length === 0) reportNoVariant(expression, member, type, context);
  else
    context.diagnostics.push(
      syntaxMessages.report('IR0220', spanOf(context, expression), { name, choices }),
    );
  return hole();
}

/**
 * Reports a capitalized variable that resembles a variant of its type. It would match any value.
 */
export function rejectMisspelledVariant(
  expression: Expression,
  expected: Term,
  context: Context,
): void {
  if (expression.kind !== 'variable' || !/^[A-Z]\w\w/.test(expression.name)) return;
  const type = typeNameOf(expected) ?? '';
  if (nearestName(expression.name, variantNames(type, context)) === undefined) return;
  reportNoVariant(expression, expression.name, type, context);
  context.erasures.set(expression, () => int(0));
}

function reportNoVariant(node: Expression, name: string, type: string, context: Context): void {
  const parameters = { name, type, kind: 'variant', known: variantNames(type, context) } as const;
  context.diagnostics.push(syntaxMessages.report('IR0219', spanOf(context, node), parameters));
}

function variantNames(type: string, { scope }: Context): readonly string[] {
  const item = scope.types.get(type);
  const definition = item?.kind === 'type' ? item.definition : null;
  return definition?.kind === 'enum' ? definition.variants.map(({ text }) => text) : [];
}
