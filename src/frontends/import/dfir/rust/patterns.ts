/** Matches symbolic values against Rust's patterns. */

import { unsupported } from '../messages.ts';
import { connected, constant, type Term } from '../terms.ts';
import { ANY, tupleType, unify } from '../types.ts';
import { conform, equal, fieldPlace, type Place, placeFor, type Value } from '../values.ts';
import type { Context, Scope } from './context.ts';
import { compare } from './operations.ts';
import { child, type Node, operand, operands, optional, segments } from './syntax.ts';

export interface Matcher {
  readonly context: Context;
  /** Receives the names that the pattern binds. */
  readonly scope: Scope;
  /** Evaluates a literal or a constant. */
  readonly evaluate: (node: Node) => Value;
}

const ALWAYS = constant(true);
const NEVER = constant(false);

/** Binds the names of a pattern, and returns the condition under which it matches. */
export function matchPattern(matcher: Matcher, pattern: Node, place: Place): Term {
  const { context, evaluate } = matcher;
  switch (pattern.type) {
    case '_':
      return ALWAYS;
    case 'parameter':
      return matchTyped(matcher, pattern, place);
    case 'mut_pattern':
    case 'reference_pattern':
      return matchPattern(matcher, operand(pattern), placeFor(place.get()));
    case 'ref_pattern': {
      const name = pattern.text.replace(/^ref\s+(mut\s+)?/, '');
      return bind(matcher, name, { ...place, borrowed: true });
    }
    case 'captured_pattern':
      bind(matcher, operand(pattern).text, place);
      return matchPattern(matcher, operand(pattern, 1), place);
    case 'or_pattern':
      return matchAlternatives(matcher, pattern, place);
    case 'range_pattern': {
      const isInclusive = pattern.text.includes('..=') || pattern.text.includes('...');
      const upper = isInclusive ? '<=' : '<';
      const ends = operands(pattern).map((end) => {
        const op = end.field === 'left' ? '>=' : upper;
        return compare(context, op, place.get(), evaluate(end), end);
      });
      return connected('&&', ends);
    }
    case 'tuple_pattern':
    case 'tuple_struct_pattern':
    case 'struct_pattern':
    case 'identifier':
    case 'scoped_identifier':
      return matchStructure(matcher, pattern, place);
    default:
      if (!pattern.type.endsWith('_literal')) unsupported(pattern, 'this pattern');
      return equal(place.get(), evaluate(pattern), pattern);
  }
}

/** Matches a parameter or a `let`, which may have a type. */
export function matchTyped(matcher: Matcher, node: Node, place: Place): Term {
  const type = matcher.context.crate.typeAt(optional(node, 'type'), matcher.scope.generics);
  const value = conform(place.get(), type, node);
  return matchPattern(matcher, child(node, 'pattern'), place.borrowed ? place : placeFor(value));
}

function matchAlternatives(matcher: Matcher, pattern: Node, place: Place): Term {
  // Names are bound by the alternative that matches, so that has to be decided here.
  const matches = operands(pattern).some((each) =>
    matcher.context.path.holds(matchPattern(matcher, each, place)),
  );
  return constant(matches);
}

function bind({ scope }: Matcher, name: string, place: Place): Term {
  const value = place.get();
  if (value.kind === 'scalar' && value.term.kind === 'variable' && value.term.name === '') {
    value.term.name = name.replace(/^r#|^_+/, '');
  }
  scope.names.set(name, place.borrowed ? place : placeFor(value));
  return ALWAYS;
}

function matchStructure(matcher: Matcher, pattern: Node, place: Place): Term {
  const { context, scope } = matcher;
  const isPath = pattern.type.endsWith('identifier');
  const path = isPath ? pattern : optional(pattern, 'type');
  const parts = isPath ? [] : operands(pattern).filter(({ field }) => field !== 'type');
  const hasComma = pattern.children.some(({ type }) => type === ',');
  const isParenthesized = path === undefined && parts.length === 1 && !hasComma;
  if (isParenthesized) return matchPattern(matcher, operand(pattern), place);
  // A capitalized name is a constant or a variant, and any other name binds a variable.
  if (pattern.type === 'identifier' && !/^[A-Z]/.test(pattern.text)) {
    return bind(matcher, pattern.text, place);
  }
  const found = path && context.crate.constructorAt(segments(path), scope.generics, path);
  if (path !== undefined && found === undefined) {
    return isPath ? equal(place.get(), matcher.evaluate(path), path) : undefinedType(path);
  }
  const value = place.get();
  if (value.kind === 'scalar') unify(value.type, found?.whole ?? tupleType(parts.map(() => ANY)));
  if (value.kind !== 'product') unsupported(pattern, 'a pattern for this kind of value');
  if (found !== undefined && found.type.variant !== value.variant) return NEVER;
  const rest = parts.findIndex(({ type }) => type === 'remaining_field_pattern');
  const conditions = parts.map((part, index) => {
    if (index === rest) return ALWAYS;
    if (part.type !== 'field_pattern') {
      const followsRest = rest >= 0 && index > rest;
      const position = followsRest ? value.fields.size - (parts.length - index) : index;
      return matchPattern(matcher, part, fieldPlace(place, String(position), part));
    }
    const { text } = child(part, 'name');
    const inner = optional(part, 'pattern');
    const field = fieldPlace(place, text, part);
    if (inner !== undefined) return matchPattern(matcher, inner, field);
    return bind(matcher, text, { ...field, borrowed: field.borrowed || /^ref\s/.test(part.text) });
  });
  return connected('&&', conditions);
}

export function undefinedType(path: Node): never {
  unsupported(path, `\`${path.text}\`, which none of the given files defines,`);
}
