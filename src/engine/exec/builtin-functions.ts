/** Implementations of the built-in functions that `ir/builtins.ts` declares. */

import { type BuiltinName, isBuiltin } from '../../language/ir/builtins.ts';
import { LIST } from '../../language/ir/notation.ts';
import { EvaluationAbort } from './fault.ts';
import { entriesOf, itemsOf } from './lattice.ts';
import { hashText48 } from './route.ts';
import {
  compareValues,
  equalValues,
  isTuple,
  keyOfValue,
  makeSet,
  pack,
  unpack,
  type Value,
} from './value.ts';

type Implementation = (a: Value, b: Value, c: Value) => Value;

/**
 * Returns the implementation of a built-in, or null for an unknown name. The checker has already
 * verified the number of arguments.
 */
export function builtinImplementation(name: string): ((args: readonly Value[]) => Value) | null {
  if (name === LIST) return (args) => [...args];
  if (!isBuiltin(name)) return null;
  const implementation = builtinFunctions[name];
  return (args) => implementation(args[0] as Value, args[1] as Value, args[2] as Value);
}

export const builtinFunctions: Readonly<Record<BuiltinName, Implementation>> = {
  // 48 bits leave room for further arithmetic within the 53 bits of an exact integer.
  hash: (value) => hashText48(keyOfValue(value)),
  sign: signature,
  verify: (signer, value, given) => equalValues(given, signature(signer, value)),
  size: (of) => sizeOf(of),
  contains: (of, item) => elementsOf(of).some((element) => equalValues(element, item)),
  get: (of, at, otherwise) => lookUp(of, at) ?? otherwise,
  first: (of, otherwise) => listOf(of)[0] ?? otherwise,
  last: (of, otherwise) => listOf(of).at(-1) ?? otherwise,
  single: (of) => {
    const [item, other] = listOf(of);
    if (item !== undefined && other === undefined) return item;
    throw new EvaluationAbort('expression', '`single` needs a list of size 1');
  },
  slice: (of, from, to) =>
    listOf(of).slice(Math.max(0, integerOf(from)), Math.max(0, integerOf(to))),
  indexed: (of) => listOf(of).map((item, index) => [index, item]),
  toList: (of) =>
    typeof of === 'object' && !isTuple(of) && of.kind === 'map' ? of.entries : itemsOf(of),
  union: (a, b) => makeSet([...itemsOf(a), ...itemsOf(b)]),
  concat: concatenation,
  pack,
  unpack: (of) => unpack(of as string),
  str: (value) => textOf(value),
  abs: (value) => Math.abs(integerOf(value)),
  min: (a, b) => (compareValues(a, b) <= 0 ? a : b),
  max: (a, b) => (compareValues(a, b) >= 0 ? a : b),
  ordinal: (member) => member,
  // The evaluators catch the failure of the operand. An operand that arrives here has a value.
  defined: () => true,
};

/** Repeated doubling would otherwise exhaust the memory long before any limit on facts. */
const lengthMax = { string: 2 ** 26, list: 2 ** 22 };

function concatenation(a: Value, b: Value): Value {
  if (typeof a === 'string' && typeof b === 'string') {
    if (a.length + b.length <= lengthMax.string) return a + b;
  } else if (listOf(a).length + listOf(b).length <= lengthMax.list) {
    return [...listOf(a), ...listOf(b)];
  }
  throw new EvaluationAbort('expression', 'a value is too large');
}

/**
 * A symbolic signature. It is injective, so it cannot be forged unless a program builds the string
 * by hand.
 */
function signature(signer: Value, value: Value): string {
  return `signed(${keyOfValue(signer)},${keyOfValue(value)})`;
}

function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return value ? 'true' : 'false';
  return keyOfValue(value);
}

function sizeOf(of: Value): number {
  if (typeof of !== 'string') return elementsOf(of).length;
  // Strings are well-formed, so each low surrogate is the second half of a character.
  let size = of.length;
  for (let at = 0; at < of.length; at++) {
    const isLowSurrogate = (of.charCodeAt(at) & 0xfc00) === 0xdc00;
    if (isLowSurrogate) size -= 1;
  }
  return size;
}

/** The elements of a list or set, or the keys of a map. */
function elementsOf(of: Value): readonly Value[] {
  if (typeof of === 'object') {
    if (isTuple(of)) return of;
    return of.kind === 'set' ? of.items : of.entries.map(([key]) => key);
  }
  throw new EvaluationAbort('expression', 'a list, set or map was expected');
}

function listOf(of: Value): readonly Value[] {
  if (typeof of === 'object' && isTuple(of)) return of;
  throw new EvaluationAbort('expression', 'a list was expected');
}

function lookUp(of: Value, at: Value): Value | undefined {
  if (typeof of === 'object' && isTuple(of)) return of[integerOf(at)];
  return entriesOf(of).find(([key]) => equalValues(key, at))?.[1];
}

function integerOf(value: Value): number {
  if (typeof value === 'number') return value;
  throw new EvaluationAbort('expression', 'an integer was expected');
}
