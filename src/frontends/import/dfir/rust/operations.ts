/** Rust's operators, casts, iteration and lattice merges, on symbolic values. */

import { difference, NO_OVERFLOW, refuse, unsupported } from '../messages.ts';
import {
  apply,
  argumentsOf,
  binary,
  connected,
  constant,
  constantOf,
  isComparison,
  not,
  packed,
  type Term,
  variable,
  variablesOf,
} from '../terms.ts';
import {
  ANY,
  BOOL,
  columnTypes,
  INT,
  NATURAL,
  printLattice,
  STRING,
  shapeOf,
  type Type,
  unify,
} from '../types.ts';
import {
  commonType,
  contentOf,
  equal,
  fresh,
  isOptional,
  LARGEST,
  leaves,
  pack,
  pairOf,
  type Scalar,
  scalar,
  typeOf,
  unpack,
  type Value,
} from '../values.ts';
import { type Context, isScalar, panic } from './context.ts';
import { integerTypeName, type Node } from './syntax.ts';

/** Returns a value that must be of a primitive type. */
export function primitive(value: Value | undefined, type: Type, at: Node): Scalar {
  if (value?.kind === 'scalar') unify(value.type, type);
  if (isScalar(value, type.kind) || isScalar(value, 'any')) return value;
  unsupported(at, `this operation on a value that is not of type \`${type.kind}\``);
}

export function truth(value: Value | undefined, at: Node): Term {
  return primitive(value, BOOL, at).term;
}

/** Applies a binary operator other than `&&` and `||`. */
export function operate(context: Context, op: string, a: Value, b: Value, at: Node): Value {
  if (isComparison(op)) return scalar(compare(context, op, a, b, at), BOOL);
  unify(typeOf(a, at), typeOf(b, at));
  if (op === '+' && isScalar(a, 'string')) {
    return scalar(apply('concat', a.term, primitive(b, STRING, at).term), STRING);
  }
  if (isScalar(a, 'bool') && (op === '|' || op === '&')) {
    return scalar(connected(op === '|' ? '||' : '&&', [a.term, truth(b, at)]), BOOL);
  }
  if (!'+-*/%'.includes(op)) unsupported(at, `the operator \`${op}\``);
  const [left, right] = [primitive(a, INT, at), primitive(b, INT, at)];
  const natural = [left, right].every(({ type }) => type.kind === 'int' && type.natural);
  if (op === '/' || op === '%') checkDivisor(context, right.term, at);
  // Rust rounds a quotient towards zero, and we round it down.
  const exact = natural ? op : ({ '/': 'quotient', '%': 'remainder' }[op] ?? op);
  const result = binary(exact, left.term, right.term);
  const isNarrow = [left, right].some(({ type }) => type.kind === 'int' && type.isNarrow);
  if (isNarrow && (op === '+' || op === '*' || (op === '-' && !natural))) {
    const help = 'Rust panics or wraps around; check that the results fit their types';
    context.warn(difference(at, NO_OVERFLOW, help));
  }
  if (op !== '-' || !natural) return scalar(result, natural ? NATURAL : INT);
  if (context.path.showsAtLeast(left.term, right.term)) return scalar(result, NATURAL);
  if (result.kind !== 'constant') {
    const help =
      'Rust panics or wraps around; compare the operands first, or use `saturating_sub` or `checked_sub`';
    context.warn(difference(at, 'an unsigned subtraction that underflows is negative', help));
  }
  return scalar(result, INT);
}

/** Ends the path on which a divisor is zero, even if nothing uses the result. */
export function checkDivisor(context: Context, divisor: Term, at: Node): void {
  const { path } = context;
  // Parameters and the sizes of roles are the same for all items, so they select no item.
  const isFixed = divisor.kind !== 'constant' && variablesOf(divisor).length === 0;
  if (isFixed || path.showsAtLeast(divisor, constant(1))) return;
  if (!path.holds(binary('!=', divisor, constant(0)))) panic(context, at);
}

export function compare(context: Context, op: string, a: Value, b: Value, at: Node): Term {
  if (op === '==') return equal(a, b, at);
  if (op === '!=') return not(equal(a, b, at));
  const [left, right] = [typeOf(a, at), typeOf(b, at)];
  unify(left, right);
  const isPartial = columnTypes(left).some(({ kind }) => /set|map|lex|min/.test(kind));
  const isCustom = a.kind === 'product' && context.crate.implementation('PartialOrd', a.name);
  if (isPartial || isCustom || shapeOf(left) !== shapeOf(right)) {
    refuse(
      at,
      'this comparison',
      'we order only integers, strings, the members of one role, and tuples and structs of these',
      'compare the revealed values or the fields',
    );
  }
  return binary(op, pack(a, at), pack(b, at));
}

/** Returns the greater or the smaller of two values. */
export function extreme(context: Context, op: 'max' | 'min', a: Value, b: Value, at: Node): Value {
  const greater = compare(context, '>', a, b, at);
  if (a.kind !== 'scalar' || b.kind !== 'scalar') {
    return context.path.holds(greater) === (op === 'max') ? a : b;
  }
  const type = commonType([a.type, b.type], at);
  return scalar(extremeTerm(op, a.term, b.term, type), type);
}

function extremeTerm(op: 'max' | 'min', a: Term, b: Term, type: Type): Term {
  return type.kind === 'bool' ? connected(op === 'max' ? '||' : '&&', [a, b]) : binary(op, a, b);
}

/** The term for a merge that only a lattice column can compute. */
export const MERGE = 'merge';

/** Returns the least upper bound of two elements of a lattice. */
export function merged(a: Value, b: Value, at: Node): Value {
  if (a.kind === 'default') return b;
  unify(typeOf(a, at), typeOf(b, at));
  const type = commonType([typeOf(a, at), typeOf(b, at)], at);
  if (a.kind !== 'scalar' || b.kind !== 'scalar' || printLattice(type) === null) {
    refuse(
      at,
      'a merge of this type',
      'we have `Max`, `Min`, `SetUnion`, `MapUnion`, and `DomPair` with a `Max` as its key; a struct of these cannot be nested in another lattice',
      'keep each part in a stream of its own, with one of these lattices',
    );
  }
  if (type.kind === 'max' || type.kind === 'min') {
    return scalar(extremeTerm(type.kind, a.term, b.term, type.item), type);
  }
  return scalar(apply(type.kind === 'set' ? 'union' : MERGE, a.term, b.term), type);
}

export function cast(context: Context, value: Value, target: Node): Value {
  const [, sign, width] = integerTypeName.exec(target.text) ?? [];
  if (sign === undefined) unsupported(target, `a cast to \`${target.text}\``);
  const type = sign === 'u' ? NATURAL : INT;
  if (isScalar(value, 'bool'))
    return scalar(apply('if', value.term, constant(1), constant(0)), type);
  const { term, type: from } = primitive(value, INT, target);
  if (width === 'size' || Number(width) >= 64) {
    const isNatural =
      (from.kind === 'int' && from.natural) || context.path.showsAtLeast(term, constant(0));
    const mayNotFit = sign === 'u' ? !isNatural : constantOf(term) === LARGEST;
    if (mayNotFit) {
      const message = `a cast to \`${target.text}\` keeps the value and its sign`;
      const help = 'Rust wraps a value that does not fit around; check its range first';
      context.warn(difference(target, message, help));
    }
    return scalar(term, type);
  }
  // A narrow integer wraps around. The offset shifts a signed range to start at 0.
  const offset = constant(sign === 'u' ? 0 : 2 ** (Number(width) - 1));
  const wrapped = binary('%', binary('+', term, offset), constant(2 ** Number(width)));
  return scalar(sign === 'u' ? wrapped : binary('-', wrapped, offset), type);
}

/** Returns an item of a collection, an `Option` or an iterator. Every item is on some path. */
export function itemOf(context: Context, value: Value, at: Node): Value {
  const { path } = context;
  if (value.kind === 'iterator') return value.next();
  if (value.kind === 'sequence') return value.items[path.choose(value.items.length)] ?? value;
  if (isOptional(value)) return contentOf(value) ?? path.discard();
  if (value.kind === 'scalar') unify(value.type, { kind: 'list', item: ANY });
  if (value.kind !== 'scalar' || !('item' in value.type) || !/list|set|map/.test(value.type.kind)) {
    unsupported(at, 'an iteration over this value');
  }
  const { term, type } = value;
  if (type.item.kind === 'any') path.discard();
  const [only, another] = argumentsOf(term, '{}') ?? [];
  if (only !== undefined && another === undefined) return unpack(only, type.item);
  const item = fresh(type.item);
  if (leaves(item, at).some((leaf) => leaf.type.kind === 'enum')) {
    const why = 'each variant is a relation of its own';
    refuse(at, 'an enum inside a collection', why, 'send the items one by one');
  }
  const parts = type.kind === 'map' ? pairOf(item, 'this entry', at) : [item];
  const pattern = packed(parts.map((part) => pack(part, at)));
  if (type.kind === 'list' && context.countsItems) {
    const index = variable('i', NATURAL);
    path.body.push({ kind: 'each', pattern: packed([index, pattern]), of: apply('indexed', term) });
    path.positions.push(index);
  } else {
    path.body.push({ kind: 'each', pattern, of: term });
    path.positions.push(pack(parts[0] ?? item, at));
  }
  return item;
}

/** Returns the value of an integer that must be known at import time. */
export function constantInteger(value: Value | undefined, what: string, at: Node): number {
  const known = constantOf(primitive(value, INT, at).term);
  return typeof known === 'number' ? known : unsupported(at, `${what} that is not a constant`);
}
