/** The methods of Rust's standard library and of the `lattices` crate. */

import { difference, refuse, unsupported } from '../messages.ts';
import {
  apply,
  argumentsOf,
  binary,
  connected,
  constant,
  not,
  sameTerm,
  type Term,
} from '../terms.ts';
import { ANY, BOOL, halves, INT, NATURAL, STRING, type Type, unify } from '../types.ts';
import {
  collection,
  commonType,
  conform,
  contentOf,
  defaultOf,
  equal,
  fresh,
  invoke,
  isOptional,
  literal,
  NONE,
  type Place,
  type Product,
  pack,
  pairOf,
  revealed,
  type Scalar,
  scalar,
  some,
  tuple,
  typeOf,
  UNIT,
  type Value,
} from '../values.ts';
import { type Context, isScalar, panic } from './context.ts';
import {
  checkDivisor,
  compare,
  extreme,
  itemOf,
  merged,
  operate,
  primitive,
  truth,
} from './operations.ts';
import type { Node } from './syntax.ts';

export interface MethodCall {
  readonly context: Context;
  readonly name: string;
  readonly place: Place;
  /** The first and the second argument, or `()`. */
  readonly a: Value;
  readonly b: Value;
  /** The type after `::<`, or `_`. */
  readonly type: Type;
  readonly at: Node;
}

/** Each table returns undefined if it has no such method. */
type Methods = Readonly<Record<string, () => Value | undefined>>;

/** These change only the ownership or the representation of a value. */
const transparent =
  /^(clone|cloned|copied|to_owned|into|into_owned|as_ref|as_str|as_slice|as_deref|borrow|to_vec|iter|into_iter|as_millis)$/;

export function callMethod(call: MethodCall): Value {
  const { name, at } = call;
  const self = call.place.get();
  if (transparent.test(name)) return self;
  const tables = [
    isOptional(self) ? optionMethods(call, self) : {},
    self.kind === 'product' && self.name === 'Ordering' ? orderingMethods(call, self) : {},
    self.kind === 'scalar' ? collectionMethods(call, self) : {},
    self.kind === 'scalar' ? primitiveMethods(call, self) : {},
    generalMethods(call, self),
    iteratorMethods(call, self),
  ];
  for (const table of tables) {
    const result = Object.hasOwn(table, name) ? table[name]?.() : undefined;
    if (result !== undefined) return result;
  }
  if (/^(insert|entry|remove|pop|clear|retain|get_mut|take|borrow_mut|lock)$/.test(name)) {
    refuse(
      at,
      `\`${name}\` on this value`,
      'the result of changing it in place depends on the order of the items',
      'stream `(key, value)` pairs into `fold_keyed` or `reduce_keyed`, and delete with `anti_join`',
    );
  }
  unsupported(at, `the method \`${name}\` on this value`);
}

function condition(term: Term): Value {
  return scalar(term, BOOL);
}

function generalMethods({ context, place, a, at }: MethodCall, self: Value): Methods {
  const ordering = (): Value => {
    const is = (op: string): boolean => context.path.holds(compare(context, op, self, a, at));
    if (is('<')) return tuple([], 'Ordering', 'Less');
    return tuple([], 'Ordering', is('>') ? 'Greater' : 'Equal');
  };
  const comparison = (op: string) => (): Value => operate(context, op, self, a, at);
  const unwrapped = (): Value => self;
  return {
    max: () => (a === UNIT ? undefined : extreme(context, 'max', self, a, at)),
    min: () => (a === UNIT ? undefined : extreme(context, 'min', self, a, at)),
    cmp: ordering,
    partial_cmp: () => some(ordering()),
    eq: comparison('=='),
    ne: comparison('!='),
    lt: comparison('<'),
    le: comparison('<='),
    gt: comparison('>'),
    ge: comparison('>='),
    merge: () => {
      place.set(merged(self, a, at), at);
      return UNIT;
    },
    merge_owned: () => merged(self, a, at),
    into_reveal: () => revealed(self),
    as_reveal_ref: () => revealed(self),
    // A captured variable of unknown type is taken to be the address or number itself.
    unwrap: unwrapped,
    expect: unwrapped,
  };
}

function orderingMethods({ a, at }: MethodCall, self: Product): Methods {
  const isEqual = self.variant === 'Equal';
  return {
    then: () => (isEqual ? a : self),
    then_with: () => (isEqual ? invoke(a, [], at) : self),
    is_gt: () => literal(self.variant === 'Greater'),
    is_lt: () => literal(self.variant === 'Less'),
  };
}

function optionMethods({ context, a, b, at }: MethodCall, self: Product): Methods {
  const content = contentOf(self);
  const applied = (callee: Value): Value | undefined => content && invoke(callee, [content], at);
  const unwrap = (): Value => content ?? panic(context, at);
  return {
    unwrap,
    expect: unwrap,
    unwrap_or: () => content ?? a,
    unwrap_or_else: () => content ?? invoke(a, [...self.fields.values()], at),
    unwrap_or_default: () => content ?? defaultOf(self.absent ?? ANY, at),
    is_some: () => literal(content !== undefined),
    is_ok: () => literal(content !== undefined),
    is_none: () => literal(content === undefined),
    is_err: () => literal(content === undefined),
    is_some_and: () => applied(a) ?? literal(false),
    is_none_or: () => applied(a) ?? literal(true),
    ok: () => (content ? some(content) : NONE),
    map: () => (content ? tuple([invoke(a, [content], at)], self.name, self.variant) : self),
    map_or: () => applied(b) ?? a,
    and_then: () => applied(a) ?? self,
    or: () => (content ? self : a),
    filter: () => (content && context.path.holds(truth(applied(a), at)) ? self : NONE),
  };
}

function primitiveMethods({ context, place, a, b, at }: MethodCall, self: Scalar): Methods {
  const int = (value: Value): Term => primitive(value, INT, at).term;
  const arithmetic = (op: string) => (): Value => operate(context, op, self, a, at);
  const when = (value: () => Value): Value =>
    context.path.holds(truth(self, at)) ? some(value()) : NONE;
  const distance = (): Term => binary('-', int(self), int(a));
  const isNatural = self.type.kind === 'int' && self.type.natural;
  return {
    to_string: () => displayed(self, at),
    to_uppercase: () => tabulated(self, (text) => text.toUpperCase(), at),
    to_lowercase: () => tabulated(self, (text) => text.toLowerCase(), at),
    abs: () => scalar(apply('abs', int(self)), NATURAL),
    abs_diff: () => scalar(apply('abs', distance()), NATURAL),
    clamp: () => extreme(context, 'min', extreme(context, 'max', self, a, at), b, at),
    push_str: () => {
      place.set(operate(context, '+', self, a, at), at);
      return UNIT;
    },
    checked_sub: () => {
      const isNegative = isNatural && context.path.holds(binary('<', int(self), int(a)));
      return isNegative ? NONE : some(scalar(distance(), self.type));
    },
    saturating_add: arithmetic('+'),
    saturating_sub: () =>
      isNatural ? scalar(binary('max', distance(), constant(0)), NATURAL) : undefined,
    rem_euclid: () => {
      checkDivisor(context, int(a), at);
      return scalar(binary('%', int(self), apply('abs', int(a))), NATURAL);
    },
    then: () => when(() => invoke(a, [], at)),
    then_some: () => when(() => a),
  };
}

/** Converts a value to the text that `{}` prints. */
export function displayed(value: Value, at: Node): Scalar {
  if (isScalar(value, 'int') || isScalar(value, 'bool'))
    return scalar(apply('str', value.term), STRING);
  return primitive(value, STRING, at);
}

/** Applies a function that we do not have to a string that is one of a few known constants. */
function tabulated(self: Scalar, transform: (text: string) => string, at: Node): Value {
  const among = self.type.kind === 'string' ? self.type.among : undefined;
  if (among === undefined) unsupported(at, 'a change of case of a string that is not a constant');
  const results = among.map(transform);
  // The last result needs no test, so it is the innermost `else`.
  const term = results.map(constant).reduceRight((otherwise, result, index) => {
    return apply('if', binary('==', self.term, constant(among[index] ?? '')), result, otherwise);
  });
  return scalar(term, { kind: 'string', among: results });
}

function collectionMethods(call: MethodCall, self: Scalar): Methods {
  const { context, name, place, a, b, at } = call;
  const { term, type } = self;
  if (name === 'insert' && b === UNIT) unify(type, { kind: 'set', item: ANY });
  if (name === 'push') unify(type, { kind: 'list', item: ANY });
  const size = apply('size', term);
  const sized: Methods = {
    is_empty: () => condition(binary('==', size, constant(0))),
    len: () => {
      if (type.kind === 'string') {
        const help = 'Rust counts bytes; the two agree on ASCII text';
        context.warn(difference(at, 'the length of a string counts its characters', help));
      }
      return scalar(size, NATURAL);
    },
  };
  if (type.kind === 'string') return sized;
  if (type.kind !== 'list' && type.kind !== 'set' && type.kind !== 'map') return {};
  const update = (op: string, other: Value): Value | undefined => {
    if (other.kind === 'iterator') return undefined;
    const both = commonType([type, typeOf(other, at)], at);
    place.set(scalar(apply(op, term, pack(other, at)), both), at);
    return UNIT;
  };
  const has = (): Term => {
    const element = type.kind === 'map' ? halves(type.item)[0] : type.item;
    unify(element, typeOf(a, at));
    return apply('contains', term, pack(a, at));
  };
  const sorted = (): Value => {
    place.set(scalar(apply('toList', term), { kind: 'list', item: type.item }), at);
    return UNIT;
  };
  const common: Methods = { ...sized, contains: () => condition(has()) };
  if (type.kind === 'set') {
    return {
      ...common,
      insert: () => update('union', collection('set', [a], at)) && condition(not(has())),
      extend: () => update('union', conform(a, type, at)),
      union: () => merged(self, a, at),
      // A set that is collected into a `Vec` stays a set until it gets an order.
      sort: sorted,
      sort_unstable: sorted,
    };
  }
  if (type.kind === 'list') {
    return {
      ...common,
      push: () => update('concat', collection('list', [a], at)),
      extend: () => update('concat', a),
      get: () => elementAt(context, self, a, at),
      first: () => elementAt(context, self, literal(0), at),
    };
  }
  const half = (index: 0 | 1) => (): Value => ({
    kind: 'iterator',
    next: () => pairOf(itemOf(context, self, at), 'this entry', at)[index],
  });
  return {
    ...sized,
    contains_key: () => condition(has()),
    get: () => elementAt(context, self, a, at),
    keys: half(0),
    into_keys: half(0),
    values: half(1),
    into_values: half(1),
    insert: () => {
      if (argumentsOf(term, '{:}')?.length !== 0) {
        refuse(
          at,
          '`insert` into a map that may have entries',
          'it replaces the value of a key, and our maps can only merge values',
          'stream `(key, value)` pairs into `fold_keyed` or `reduce_keyed`',
        );
      }
      place.set(collection('map', [tuple([a, b])], at), at);
      return UNIT;
    },
  };
}

/** Returns the element of a list or the value of a key, as an `Option`. */
export function elementAt(context: Context, self: Value, index: Value, at: Node): Value {
  const { path } = context;
  if (self.kind === 'sequence') {
    const found = self.items.find((_, i) => path.holds(equal(index, literal(i), at)));
    return found === undefined ? NONE : some(found);
  }
  if (self.kind === 'iterator' && self.nth !== undefined && self.size !== undefined) {
    const position = primitive(index, INT, at).term;
    const isModuloSize = sameTerm(self.size, argumentsOf(position, '%')?.[1]);
    const isInside = isModuloSize || path.holds(binary('<', position, self.size));
    return isInside ? some(self.nth(position)) : NONE;
  }
  if (self.kind !== 'scalar' || (self.type.kind !== 'list' && self.type.kind !== 'map')) {
    unsupported(at, 'an index into this value');
  }
  const isMap = self.type.kind === 'map';
  const type = isMap ? halves(self.type.item)[1] : self.type.item;
  const key = pack(index, at);
  const exists = isMap
    ? apply('contains', self.term, key)
    : binary('<', key, apply('size', self.term));
  if (type.kind === 'any' || !path.holds(exists)) return { ...NONE, absent: type };
  const found = fresh(type);
  const of = isMap ? self.term : apply('indexed', self.term);
  path.body.push({ kind: 'each', pattern: apply('()', key, pack(found, at)), of });
  return some(found);
}

function iteratorMethods({ context, a, type, at }: MethodCall, self: Value): Methods {
  const { path } = context;
  const item = (): Value => itemOf(context, self, at);
  const accepts = (value: Value): boolean => path.holds(truth(invoke(a, [value], at), at));
  const lazy = (next: () => Value): Value => ({ kind: 'iterator', next });
  const flattened = (): Value => lazy(() => itemOf(context, invoke(a, [item()], at), at));
  const filtered = (keeps: (value: Value) => boolean) => (): Value => {
    const value = item();
    return keeps(value) ? value : path.discard();
  };
  const total = (next: () => Value): Value => context.aggregate('sum', next, at) ?? literal(0);
  const count = (next: () => Value): Value => total(() => next() && literal(1));
  const exists = (keeps: (value: Value) => boolean): Term =>
    compare(context, '>', count(filtered(keeps)), literal(0), at);
  const extremum = (op: 'min' | 'max') => (): Value => {
    const found = context.aggregate(op, item, at);
    return found === undefined ? NONE : some(found);
  };
  // The methods of a sequence run at import time.
  const known = self.kind === 'sequence' ? self.items : undefined;
  const iteratorSize = self.kind === 'iterator' ? self.size : undefined;
  const size = known ? constant(known.length) : iteratorSize;
  const length = (): Value => (size === undefined ? count(item) : scalar(size, NATURAL));
  const isIterable = self.kind !== 'scalar' || /list|set|map|hole/.test(self.type.kind);
  if (!isIterable || (self.kind === 'product' && !isOptional(self))) return {};
  return {
    map: () =>
      known
        ? { kind: 'sequence', items: known.map((each) => invoke(a, [each], at)) }
        : lazy(() => invoke(a, [item()], at)),
    filter: () =>
      known ? { kind: 'sequence', items: known.filter(accepts) } : lazy(filtered(accepts)),
    filter_map: flattened,
    flat_map: flattened,
    flatten: () => lazy(() => itemOf(context, item(), at)),
    chain: () => lazy(() => (path.choose(2) === 0 ? item() : itemOf(context, a, at))),
    enumerate: () =>
      known && { kind: 'sequence', items: known.map((v, i) => tuple([literal(i), v])) },
    collect: () => conform(self, type, at),
    get: () => elementAt(context, self, a, at),
    len: length,
    count: length,
    is_empty: () => operate(context, '==', length(), literal(0), at),
    sum: () => total(item),
    min: extremum('min'),
    max: extremum('max'),
    any: () => condition(exists(accepts)),
    all: () => condition(not(exists((value) => !accepts(value)))),
    contains: () => {
      const isWanted = (value: Value): Term => equal(value, a, at);
      if (known) return condition(connected('||', known.map(isWanted)));
      return condition(exists((value) => path.holds(isWanted(value))));
    },
  };
}
