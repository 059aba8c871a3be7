/**
 * The registry of built-in functions. The type checker uses their signatures, the analyses and the
 * SMT encoder use their functional dependencies and monotonicity, `exec` implements them, and
 * docs/reference/language.md lists them.
 */

import { assertNever } from '../../base/assert.ts';
import type { Dependency } from './program.ts';
import { BOOL, INT, latticeType, STRING, type Type } from './type.ts';

/**
 * The type of a parameter or result. `T`, `K` and `V` are type variables, scoped to one signature.
 */
export type Shape =
  | 'int'
  | 'bool'
  | 'string'
  /** The logical id of a member of any role. */
  | 'id'
  | 'T'
  | 'K'
  | 'V'
  | { readonly list: Shape }
  | { readonly packed: Shape }
  | { readonly set: Shape }
  | { readonly tuple: readonly Shape[] }
  | { readonly map: readonly [Shape, Shape] };

export interface Signature {
  readonly parameters: readonly { readonly name: string; readonly shape: Shape }[];
  readonly result: Shape;
  /**
   * The parameters in which the function is monotone while the others stay fixed. Integers are
   * ordered by value, sets and maps by inclusion, and `false` comes before `true`.
   */
  readonly growsIn: readonly string[];
}

export interface Builtin {
  /** The overloads, which are resolved by the types of the arguments. */
  readonly signatures: readonly Signature[];
  /** Functional dependencies other than the trivial one from all arguments to the result. */
  readonly dependencies: readonly Dependency[];
  /** The description in docs/reference/language.md. */
  readonly doc: string;
}

export const builtinNames = [
  'hash',
  'sign',
  'verify',
  'size',
  'contains',
  'get',
  'first',
  'last',
  'single',
  'slice',
  'indexed',
  'toList',
  'union',
  'concat',
  'pack',
  'unpack',
  'str',
  'abs',
  'min',
  'max',
  'ordinal',
  'defined',
] as const;

export type BuiltinName = (typeof builtinNames)[number];

export const builtins: Readonly<Record<BuiltinName, Builtin>> = {
  hash: {
    signatures: [signature({ value: 'T' }, 'int')],
    dependencies: [],
    doc: 'A deterministic digest of `value`, as an integer from 0 to 2^48 - 1. Different values may collide.',
  },
  sign: {
    signatures: [signature({ signer: 'K', value: 'T' }, 'string')],
    dependencies: [{ from: ['result'], to: ['signer', 'value'] }],
    doc: 'The signature of `value` by `signer` (usually `me`). Different signers or values give different signatures.',
  },
  verify: {
    signatures: [signature({ signer: 'K', value: 'T', signature: 'string' }, 'bool')],
    dependencies: [],
    doc: 'True if `signature` is `sign(signer, value)`.',
  },
  size: {
    signatures: [
      signature({ of: { set: 'T' } }, 'int', ['of']),
      signature({ of: { map: ['K', 'V'] } }, 'int', ['of']),
      signature({ of: { list: 'T' } }, 'int'),
      signature({ of: 'string' }, 'int'),
      signature({ of: { packed: 'T' } }, 'int'),
    ],
    dependencies: [],
    doc: 'The number of elements of a set or list, of keys of a map, or of characters of a string or a packed sequence.',
  },
  contains: {
    signatures: [
      signature({ of: { set: 'T' }, item: 'T' }, 'bool', ['of']),
      signature({ of: { map: ['T', 'V'] }, item: 'T' }, 'bool', ['of']),
      signature({ of: { list: 'T' }, item: 'T' }, 'bool'),
    ],
    dependencies: [],
    doc: 'True if `item` is an element of a set or list, or a key of a map.',
  },
  get: {
    signatures: [
      signature({ of: { map: ['K', 'V'] }, at: 'K', otherwise: 'V' }, 'V', ['of']),
      signature({ of: { list: 'T' }, at: 'int', otherwise: 'T' }, 'T'),
    ],
    dependencies: [],
    doc: 'The value of key `at` in a map, or the element at index `at` (from 0) of a list. Returns `otherwise` if there is none.',
  },
  first: {
    signatures: [signature({ of: { list: 'T' }, otherwise: 'T' }, 'T')],
    dependencies: [],
    doc: 'The first element of a list, or `otherwise` if it is empty.',
  },
  last: {
    signatures: [signature({ of: { list: 'T' }, otherwise: 'T' }, 'T')],
    dependencies: [],
    doc: 'The last element of a list, or `otherwise` if it is empty.',
  },
  single: {
    signatures: [signature({ of: { list: 'T' } }, 'T')],
    dependencies: [],
    doc: 'The element of a list of size 1. It is undefined for any other list.',
  },
  slice: {
    signatures: [signature({ of: { list: 'T' }, from: 'int', to: 'int' }, { list: 'T' })],
    dependencies: [],
    doc: 'The elements whose index is at least `from` and less than `to`.',
  },
  indexed: {
    signatures: [signature({ of: { list: 'T' } }, { list: { tuple: ['int', 'T'] } })],
    dependencies: [],
    doc: 'The elements of a list, each paired with its index (from 0).',
  },
  toList: {
    signatures: [
      signature({ of: { set: 'T' } }, { list: 'T' }),
      signature({ of: { map: ['K', 'V'] } }, { list: { tuple: ['K', 'V'] } }),
    ],
    dependencies: [],
    doc: 'The elements of a set, or the entries of a map, in ascending order.',
  },
  union: {
    signatures: [signature({ a: { set: 'T' }, b: { set: 'T' } }, { set: 'T' }, ['a', 'b'])],
    dependencies: [],
    doc: 'The union of the sets `a` and `b`.',
  },
  concat: {
    signatures: [
      signature({ a: 'string', b: 'string' }, 'string'),
      signature({ a: { list: 'T' }, b: { list: 'T' } }, { list: 'T' }),
      signature({ a: { packed: 'T' }, b: { packed: 'T' } }, { packed: 'T' }),
    ],
    dependencies: [],
    doc: 'The string, list or packed sequence `a` followed by `b`.',
  },
  pack: {
    signatures: [signature({ value: 'T' }, { packed: 'T' })],
    dependencies: [{ from: ['result'], to: ['value'] }],
    doc: 'The packed sequence whose only element is `value`.',
  },
  unpack: {
    signatures: [signature({ of: { packed: 'T' } }, { list: 'T' })],
    dependencies: [],
    doc: 'The elements of a packed sequence.',
  },
  str: {
    signatures: [signature({ value: 'T' }, 'string')],
    dependencies: [{ from: ['result'], to: ['value'] }],
    doc: '`value` as a string. Different values of one type give different strings, and a string is returned unchanged.',
  },
  abs: {
    signatures: [signature({ value: 'int' }, 'int')],
    dependencies: [],
    doc: 'The absolute value.',
  },
  min: {
    signatures: [signature({ a: 'T', b: 'T' }, 'T', ['a', 'b'])],
    dependencies: [],
    doc: 'The smaller of `a` and `b` in the order of `<`. (The aggregate is written `min<..>`.)',
  },
  max: {
    signatures: [signature({ a: 'T', b: 'T' }, 'T', ['a', 'b'])],
    dependencies: [],
    doc: 'The larger of `a` and `b` in the order of `<`. (The aggregate is written `max<..>`.)',
  },
  ordinal: {
    signatures: [signature({ member: 'id' }, 'int')],
    dependencies: [{ from: ['result'], to: ['member'] }],
    doc: 'The index of a member within its role, counted from 0.',
  },
  defined: {
    signatures: [signature({ value: 'T' }, 'bool')],
    dependencies: [],
    doc: 'True if evaluating `value` raises no fault. It is never undefined itself.',
  },
};

/**
 * Checks whether a program may not declare a function of this name. The built-in `sign` and `verify`
 * are symbolic stand-ins, which a program may replace with real ones. The other exceptions were
 * added to the language later, so programs may already use their names.
 */
export function isReservedFunction(name: string): boolean {
  const later = ['single', 'slice', 'indexed', 'toList', 'pack', 'unpack'];
  return isBuiltin(name) && !['sign', 'verify', ...later].includes(name);
}

export function isBuiltin(name: string): name is BuiltinName {
  return Object.hasOwn(builtins, name);
}

/** Prints a shape in the syntax of types. */
function printShape(shape: Shape): string {
  if (typeof shape === 'string') return shape;
  if ('list' in shape) return `list<${printShape(shape.list)}>`;
  if ('packed' in shape) return `packed<${printShape(shape.packed)}>`;
  if ('set' in shape) return `set<${printShape(shape.set)}>`;
  if ('tuple' in shape) return `(${shape.tuple.map(printShape).join(', ')})`;
  return `map<${shape.map.map(printShape).join(', ')}>`;
}

/** Prints a signature, for example `contains(of: set<T>, item: T): bool`. */
export function printSignature(name: string, signature: Signature): string {
  const parameters = signature.parameters.map((p) => `${p.name}: ${printShape(p.shape)}`);
  return `${name}(${parameters.join(', ')}): ${printShape(signature.result)}`;
}

/**
 * Returns true if a call can be a body literal by itself. A function with a generic result, such as
 * `get`, cannot, even where that result is a boolean.
 */
export function isCondition(name: BuiltinName): boolean {
  return builtins[name].signatures.some(({ result }) => result === 'bool');
}

/** Returns the result type of a call with these argument types, or null if no signature matches. */
export function builtinResult(name: string, args: readonly Type[]): Type | null {
  if (!isBuiltin(name)) return null;
  for (const { parameters, result } of builtins[name].signatures) {
    const bound = new Map<string, Type>();
    const fits =
      parameters.length === args.length &&
      parameters.every(({ shape }, index) => {
        const arg = args[index];
        return arg !== undefined && accepts(shape, arg, bound);
      });
    if (fits) return instantiate(result, bound);
  }
  return null;
}

/**
 * Matches a type against a shape and binds type variables. The first binding of a variable wins.
 */
function accepts(shape: Shape, type: Type, bound: Map<string, Type>): boolean {
  if (typeof shape === 'string') {
    if (shape === 'T' || shape === 'K' || shape === 'V') {
      if (!bound.has(shape)) bound.set(shape, type);
      return true;
    }
    return carrierKind(type) === shape;
  }
  if ('list' in shape) return type.kind === 'list' && accepts(shape.list, type.item, bound);
  if ('packed' in shape)
    return type.kind === 'string' && !!type.packs && accepts(shape.packed, type.packs, bound);
  // Only results have tuple shapes.
  if ('tuple' in shape || type.kind !== 'lattice') return false;
  const { lattice } = type;
  if ('set' in shape) return lattice.kind === 'set' && accepts(shape.set, lattice.of, bound);
  return (
    lattice.kind === 'map' &&
    accepts(shape.map[0], lattice.key, bound) &&
    accepts(shape.map[1], latticeType(lattice.value), bound)
  );
}

/** Returns the kind of the underlying values of a type, for example `int` for `max<int>`. */
function carrierKind(type: Type): string {
  if (type.kind === 'string' && type.packs !== undefined) return 'packed';
  if (type.kind !== 'lattice') return type.kind;
  if (type.lattice.kind === 'max' || type.lattice.kind === 'min')
    return carrierKind(type.lattice.of);
  return type.lattice.kind === 'or' ? 'bool' : type.lattice.kind;
}

function instantiate(shape: Shape, bound: ReadonlyMap<string, Type>): Type | null {
  if (typeof shape === 'string') {
    switch (shape) {
      case 'int':
        return INT;
      case 'bool':
        return BOOL;
      case 'string':
        return STRING;
      case 'T':
      case 'K':
      case 'V':
        return bound.get(shape) ?? null;
      case 'id':
        return null;
      default:
        return assertNever(shape);
    }
  }
  if ('list' in shape) {
    const item = instantiate(shape.list, bound);
    return item && { kind: 'list', item };
  }
  if ('packed' in shape) {
    const packs = instantiate(shape.packed, bound);
    return packs && { kind: 'string', packs };
  }
  if ('set' in shape) {
    const of = instantiate(shape.set, bound);
    return of && { kind: 'lattice', lattice: { kind: 'set', of } };
  }
  if ('map' in shape) return null;
  const items = shape.tuple.map((item) => instantiate(item, bound));
  return items.every((item) => item !== null) ? { kind: 'tuple', items } : null;
}

function signature(
  parameters: Readonly<Record<string, Shape>>,
  result: Shape,
  growsIn: readonly string[] = [],
): Signature {
  const list = Object.entries(parameters).map(([name, shape]) => ({ name, shape }));
  return { parameters: list, result, growsIn };
}
