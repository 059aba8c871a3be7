/** Decides which changes of a type keep the meaning of stored values. */

import { canonicalJson } from '../../base/digest.ts';
import {
  EMPTY_SET,
  type Fact,
  makeSet,
  type SetValue,
  type Value,
} from '../../engine/exec/value.ts';
import type { Field, ValueType } from '../client/service.ts';
import { padded } from '../client/shape.ts';

type Convert<T> = (old: T) => T;

/**
 * Returns the conversion of facts, or null if there is no obvious one. Columns, fields and variants are
 * matched by name. An added column or field gets the zero of its type, as in Protocol Buffers.
 */
export function factConversion(from: readonly Field[], to: readonly Field[]): Convert<Fact> | null {
  if (from.some((old) => to.every(({ name }) => name !== old.name))) return null;
  const columns: ((fact: Fact) => Value)[] = [];
  for (const { name, type } of to) {
    const index = from.findIndex((old) => old.name === name);
    const old = from[index];
    const convert = old === undefined ? toZero(type) : valueConversion(old.type, type);
    if (convert === null) return null;
    columns.push((fact) => convert(fact[index] as Value));
  }
  return (fact) => columns.map((column) => column(fact));
}

function valueConversion(from: ValueType, to: ValueType): Convert<Value> | null {
  if (canonicalJson(from) === canonicalJson(to)) return (same) => same;
  if (from.kind === 'id' && to.kind === 'id') {
    return from.role === to.role && from.count <= to.count ? (same) => same : null;
  }
  if (from.kind === 'enum' && to.kind === 'enum') {
    const numbers = from.variants.map((name) => to.variants.indexOf(name));
    return numbers.includes(-1) ? null : (old) => numbers[old as number] as number;
  }
  if (from.kind === 'record' && to.kind === 'record') {
    const convert = factConversion(from.fields, to.fields);
    return convert && ((old) => padded(convert(old as Fact), 0));
  }
  const item = 'item' in from && 'item' in to ? valueConversion(from.item, to.item) : null;
  if (item === null || from.kind !== to.kind) return null;
  if (to.kind === 'list') return (old) => (old as Fact).map(item);
  return (old) => makeSet((old as SetValue).items.map(item));
}

function toZero({ kind }: ValueType): (() => Value) | null {
  const zeros: Partial<Record<ValueType['kind'], Value>> = {
    int: 0,
    enum: 0,
    bool: false,
    string: '',
    list: [],
    set: EMPTY_SET,
    map: EMPTY_SET,
  };
  const zero = zeros[kind];
  return zero === undefined ? null : () => zero;
}
