/**
 * Erases what exists only in the source. Records become tuples, variants become integers,
 * and `in` becomes `contains`. Type inference has recorded how, so a node is erased after its
 * check.
 */

import type { Expression } from '../../ir/expression.ts';
import { INT, type Type } from '../../ir/type.ts';
import { inheritSpan } from '../lower/resolve-expression.ts';
import type { Context } from './context.ts';

/** Erases any part of a program. Unchanged nodes keep their identity, and new ones get a span. */
export function erase<Node>(node: Node, context: Context): Node {
  const { erasures, lowering, scope } = context;
  if (erasures.size + lowering.types.records.size + scope.variants.size === 0) return node;
  const visit = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    const rebuilt = mapChildren(value, visit);
    const erased = erasures.get(value)?.(rebuilt as Expression) ?? eraseType(rebuilt, context);
    return erased === value ? value : inheritSpan(value, erased, lowering.names);
  };
  return visit(node) as Node;
}

/** Maps the items of an array or the fields of an object. Returns `node` itself if none changes. */
function mapChildren(node: object, change: (child: unknown) => unknown): object {
  const before = Object.values(node);
  const after = before.map((child) => change(child));
  if (after.every((child, at) => child === before[at])) return node;
  if (Array.isArray(node)) return after;
  return Object.fromEntries(Object.keys(node).map((key, at) => [key, after[at]]));
}

function eraseType(node: object, context: Context): object {
  const type = node as Type;
  if (type.kind !== 'opaque') return node;
  const { types, names } = context.lowering;
  const fields = types.records.get(type.name);
  if (fields === undefined) return names.isEnum(type.name) ? INT : node;
  const items = fields.map((field) => erase(field.type, context));
  return { kind: 'tuple', items: padded(items, INT) };
}

/** Adds a second item to those of a record with one field, because no tuple has only one. */
export function padded<Item>(items: readonly Item[], filler: Item): readonly Item[] {
  return items.length === 1 ? [...items, filler] : items;
}
