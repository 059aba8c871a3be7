/**
 * The Rust types of values, and their inference by unification. Rust needs the type of each `[]` and
 * `{}`, which the IR does not record.
 */

import { assertNever, defined } from '../../../base/assert.ts';
import { builtins, isBuiltin, type Shape, type Signature } from '../../../language/ir/builtins.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import { LIST } from '../../../language/ir/notation.ts';
import type { Program } from '../../../language/ir/program.ts';
import { type Lattice, latticeType, type Type } from '../../../language/ir/type.ts';
import { elementOf } from '../../../language/ir/typing.ts';
import { tupleType } from './rust-source.ts';

type Constructor =
  | 'i64'
  | 'bool'
  | 'Text'
  | 'Packed'
  | 'Id'
  | 'Any'
  | 'tuple'
  | 'List'
  | 'Set'
  | 'Map';

/** A type whose lattices are replaced by their elements. A `hole` is not known yet. */
export type RustType =
  | { readonly kind: Constructor; readonly args: readonly RustType[] }
  | { readonly kind: 'hole'; readonly args: readonly []; value: RustType | null };

export function typeNamed(kind: Constructor, ...args: readonly RustType[]): RustType {
  return { kind, args };
}

function hole(): RustType {
  return { kind: 'hole', args: [], value: null };
}

export function rustTypeOf(type: Type, program: Program): RustType {
  const of = (inner: Type): RustType => rustTypeOf(inner, program);
  const ofLattice = (lattice: Lattice): RustType => {
    if (lattice.kind === 'or') return typeNamed('bool');
    if (lattice.kind === 'set') return typeNamed('Set', of(lattice.of));
    if (lattice.kind !== 'map') return of(elementOf(lattice, program));
    return typeNamed('Map', of(lattice.key), of(latticeType(lattice.value)));
  };
  if (type.kind === 'tuple') return typeNamed('tuple', ...type.items.map(of));
  if (type.kind === 'string' && type.packs) return typeNamed('Packed', of(type.packs));
  if (type.kind === 'list') return typeNamed('List', of(type.item));
  return type.kind === 'lattice' ? ofLattice(type.lattice) : typeNamed(scalars[type.kind]);
}

const scalars = { int: 'i64', bool: 'bool', string: 'Text', id: 'Id', opaque: 'Any' } as const;

function resolved(type: RustType): RustType {
  return type.kind === 'hole' && type.value !== null ? resolved(type.value) : type;
}

/** Prints a type. A hole that is left has no values, so any type will do for it. */
export function printRustType(type: RustType): string {
  const { kind, args } = resolved(type);
  if (kind === 'hole') return 'i64';
  if (kind === 'Packed') return 'Text';
  if (kind === 'tuple') return args.length === 0 ? 'Unit' : rowType(args);
  return args.length === 0 ? kind : `${kind}<${args.map(printRustType).join(', ')}>`;
}

/** Prints the type of a fact with these columns. */
export function rowType(columns: readonly RustType[]): string {
  return tupleType(columns.map(printRustType));
}

/** Whether generated code passes the values by value, and not by reference. */
export function isScalar(type: RustType): boolean {
  return ['i64', 'bool', 'Id', 'hole'].includes(resolved(type).kind);
}

export function itemTypes(type: RustType): readonly RustType[] {
  return resolved(type).args.map(resolved);
}

/** The program has been checked, so types that differ need no error here. */
function unify(one: RustType, other: RustType): void {
  const [a, b] = [resolved(one), resolved(other)];
  if (a === b) return;
  if (a.kind === 'hole') a.value = b;
  else if (b.kind === 'hole') b.value = a;
  else if (a.kind === b.kind) {
    for (const [at, arg] of a.args.entries()) unify(arg, b.args[at] ?? arg);
  }
}

/** An expression, and the type that its place requires if there is one. */
export interface Constraint {
  readonly expression: Expression;
  readonly type?: RustType | undefined;
}

/** The types of the expressions of one clause or function. */
export class Typing {
  readonly #program: Program;
  /** The types of the empty literals, by identity. */
  readonly #literals = new Map<Expression, RustType>();
  /** True once nothing more can be learned, so that an open choice may be made freely. */
  #isFinal = false;

  constructor(
    program: Program,
    constraints: readonly Constraint[],
    parameters: ReadonlyMap<string, RustType> = new Map(),
  ) {
    this.#program = program;
    const variables = new Map(parameters);
    const solve = (): void => {
      for (const { expression, type } of constraints) {
        const found = this.typeOf(expression, variables);
        if (type !== undefined) unify(found, type);
      }
    };
    if (!constraints.some(({ expression }) => hasEmptyLiteral(expression))) return;
    // A component or an overload may need a type that a later constraint gives.
    for (let round = 0; round <= constraints.length; round++) solve();
    this.#isFinal = true;
    solve();
    // A `{}` that nothing constrains is a set.
    for (const type of this.#literals.values()) unify(type, typeNamed('Set', hole()));
  }

  /** Returns the type of an expression. It adds unknown variables to `variables`. */
  typeOf(expression: Expression, variables: Map<string, RustType>): RustType {
    return resolved(this.#infer(expression, variables));
  }

  #infer(expression: Expression, variables: Map<string, RustType>): RustType {
    const of = (sub: Expression): RustType => this.typeOf(sub, variables);
    const common = (items: readonly Expression[]): RustType => {
      const type = hole();
      for (const item of items) unify(type, of(item));
      return type;
    };
    if (isEmptyLiteral(expression)) {
      const fresh = expression.kind === 'call' ? typeNamed('List', hole()) : hole();
      return remembered(this.#literals, expression, fresh);
    }
    switch (expression.kind) {
      case 'variable':
        return remembered(variables, expression.name, hole());
      case 'wildcard':
        return hole();
      case 'int':
      case 'parameter':
        return typeNamed('i64');
      case 'bool':
      case 'string':
        return typeNamed(scalars[expression.kind]);
      case 'me':
        return typeNamed('Id');
      case 'unary':
        return of(expression.operand);
      case 'binary':
        common([expression.left, expression.right]);
        return typeNamed('+-*/%'.includes(expression.operator) ? 'i64' : 'bool');
      case 'if':
        of(expression.condition);
        return common([expression.then, expression.otherwise]);
      case 'tuple':
        return typeNamed('tuple', ...expression.items.map(of));
      case 'component':
        return of(expression.of).args[expression.index] ?? hole();
      case 'set':
        return typeNamed('Set', common(expression.items));
      case 'map': {
        const keys = common(expression.entries.map(({ key }) => key));
        return typeNamed('Map', keys, common(expression.entries.map(({ value }) => value)));
      }
      case 'call':
        if (expression.function === LIST) return typeNamed('List', common(expression.args));
        return this.#resultOf(expression.function, expression.args.map(of));
      default:
        return assertNever(expression);
    }
  }

  #resultOf(name: string, args: readonly RustType[]): RustType {
    const declared = this.#program.functions.find((each) => each.name === name);
    if (declared !== undefined) {
      for (const [at, { type }] of declared.parameters.entries()) {
        unify(defined(args[at], 'an argument'), rustTypeOf(type, this.#program));
      }
      return rustTypeOf(declared.result, this.#program);
    }
    const signatures: readonly Signature[] = isBuiltin(name) ? builtins[name].signatures : [];
    const fitting = signatures.filter(({ parameters: [first] }) => {
      const expected = first && instantiate(first.shape, new Map()).kind;
      const actual = args[0]?.kind;
      return expected === actual || expected === 'hole' || actual === 'hole';
    });
    const [signature] = fitting;
    if (signature === undefined || (fitting.length > 1 && !this.#isFinal)) return hole();
    const bound = new Map<string, RustType>();
    for (const [at, { shape }] of signature.parameters.entries()) {
      unify(defined(args[at], 'an argument'), instantiate(shape, bound));
    }
    return instantiate(signature.result, bound);
  }
}

function instantiate(shape: Shape, bound: Map<string, RustType>): RustType {
  const of = (inner: Shape): RustType => instantiate(inner, bound);
  if (shape === 'T' || shape === 'K' || shape === 'V') return remembered(bound, shape, hole());
  if (typeof shape === 'string') return typeNamed(scalars[shape]);
  if ('list' in shape) return typeNamed('List', of(shape.list));
  if ('packed' in shape) return typeNamed('Packed', of(shape.packed));
  if ('set' in shape) return typeNamed('Set', of(shape.set));
  if ('map' in shape) return typeNamed('Map', ...shape.map.map(of));
  return typeNamed('tuple', ...shape.tuple.map(of));
}

function remembered<K>(types: Map<K, RustType>, key: K, fresh: RustType): RustType {
  if (!types.has(key)) types.set(key, fresh);
  return types.get(key) ?? fresh;
}

/** Whether the expression is `[]` or `{}`. */
export function isEmptyLiteral(expression: Expression): boolean {
  const isList = expression.kind === 'call' && expression.function === LIST;
  const isCollection = isList || expression.kind === 'set' || expression.kind === 'map';
  return isCollection && subexpressions(expression).length === 0;
}

function hasEmptyLiteral(expression: Expression): boolean {
  return isEmptyLiteral(expression) || subexpressions(expression).some(hasEmptyLiteral);
}
