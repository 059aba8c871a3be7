/** Describes TypeScript types as JSON Schema, and finds those that cannot be serialized. */

import ts from 'typescript';
import { at } from '../../base/assert.ts';
import type { JsonSchema } from '../../language/ir/method.ts';
import { typedArrays } from './guest/containers.ts';
import { isOfApi, isStandard, type TypedFile } from './type-check.ts';

const { TypeFlags, SymbolFlags } = ts;

const scalars: readonly (readonly [ts.TypeFlags, JsonSchema])[] = [
  [TypeFlags.Any | TypeFlags.Unknown, {}],
  [TypeFlags.NonPrimitive, { type: 'object', additionalProperties: {} }],
  [TypeFlags.VoidLike | TypeFlags.Never, { type: 'null', format: 'undefined' }],
  [TypeFlags.Null, { type: 'null' }],
  [TypeFlags.Boolean, { type: 'boolean' }],
  [TypeFlags.NumberLike, { type: 'number' }],
  [TypeFlags.StringLike, { type: 'string' }],
  [TypeFlags.BigIntLike, { type: 'string', format: 'bigint' }],
];

/** A generic type can expand without ever repeating itself. */
const depthMax = 24;

/** A named part of an object. */
export interface Property {
  readonly name: string;
  readonly schema: JsonSchema;
  readonly isOptional: boolean;
}

export function objectSchema(
  all: readonly Property[],
  others: JsonSchema | false = false,
): JsonSchema {
  return {
    type: 'object',
    properties: Object.fromEntries(all.map(({ name, schema }) => [name, schema])),
    required: all.filter(({ isOptional }) => !isOptional).map(({ name }) => name),
    additionalProperties: others,
  };
}

export function includesUndefined(type: ts.Type): boolean {
  const cases = type.isUnion() ? type.types : [type];
  return cases.some(({ flags }) => flags & (TypeFlags.VoidLike | TypeFlags.Never));
}

/** Checks whether the instances of a class get the member from its prototype. */
export function isOnPrototype({ flags, valueDeclaration }: ts.Symbol): boolean {
  const isCode = (flags & (SymbolFlags.Method | SymbolFlags.Accessor)) !== 0;
  return isCode && valueDeclaration !== undefined && ts.isClassLike(valueDeclaration.parent);
}

export type Use = 'field' | 'parameter' | 'result';

/** Describes the type of one field, parameter or result. */
export class SchemaBuilder {
  /** The first part that cannot be serialized, and what to do about it. */
  unsupported: { readonly type: ts.Type; readonly help: string } | null = null;
  readonly #typed: TypedFile;
  readonly #use: Use;
  readonly #open = new Set<ts.Type>();
  readonly #anchors = new Map<ts.Type, number>();
  readonly #known = new Map<ts.Type, JsonSchema>();

  constructor(typed: TypedFile, use: Use) {
    this.#typed = typed;
    this.#use = use;
  }

  of(type: ts.Type): JsonSchema {
    const { checker } = this.#typed;
    const isGeneric = type.flags & TypeFlags.Instantiable && !(type.flags & TypeFlags.StringLike);
    if (isGeneric)
      return this.of(checker.getBaseConstraintOfType(type) ?? checker.getUnknownType());
    if (this.#open.has(type)) return this.#referenceTo(type);
    if (this.#open.size > depthMax || this.unsupported !== null) return {};
    this.#open.add(type);
    const schema = this.#known.get(type) ?? this.#describe(type);
    this.#open.delete(type);
    this.#known.set(type, schema);
    const anchor = this.#anchors.get(type);
    return anchor === undefined ? schema : { ...schema, 'x-anchor': anchor };
  }

  /** Describes the fields that a class adds to its built-in base. One that cannot be stored has any type. */
  ofInstance(type: ts.Type): JsonSchema {
    const members = this.#typed.checker.getPropertiesOfType(type);
    const own = members.filter((each) => !isStandard(this.#typed, each));
    const properties = own.flatMap((each) =>
      new SchemaBuilder(this.#typed, this.#use).#properties([each]),
    );
    return objectSchema(properties);
  }

  #referenceTo(type: ts.Type): JsonSchema {
    const anchor = this.#anchors.get(type) ?? this.#anchors.size;
    this.#anchors.set(type, anchor);
    return { 'x-ref': anchor };
  }

  #describe(type: ts.Type): JsonSchema {
    const { checker } = this.#typed;
    if (type.isStringLiteral()) return { const: type.value };
    if (type.isNumberLiteral() && Number.isFinite(type.value)) {
      // An upgrade must notice if the number of a variant has got another meaning.
      const isVariant = this.#use === 'field' && (type.flags & TypeFlags.EnumLiteral) !== 0;
      return { const: type.value, ...(isVariant && { title: type.symbol.name }) };
    }
    if (type.flags & TypeFlags.BooleanLiteral)
      return { const: checker.typeToString(type) === 'true' };
    const scalar = scalars.find(([flags]) => type.flags & flags);
    if (scalar !== undefined) return scalar[1];
    if (type.isUnion()) {
      const cases = type.types.map((each) => this.of(each));
      // JSON that fits several cases is taken as it is, so `null` stays `null`.
      return { anyOf: cases.toSorted((a, b) => Number('format' in a) - Number('format' in b)) };
    }
    if (type.isIntersection()) {
      const branded = type.types.find(({ flags }) => !(flags & TypeFlags.StructuredOrInstantiable));
      return branded === undefined ? this.#record(type) : this.of(branded);
    }
    if (!(type.flags & TypeFlags.Object)) return this.#refuse(type);
    if (checker.isTupleType(type)) return this.#tuple(type as ts.TupleTypeReference);
    if (this.#use === 'result' && isOfApi(this.#typed, type.symbol, 'Reply')) {
      return this.of(at(checker.getTypeArguments(type as ts.TypeReference), 0));
    }
    const isBuiltIn =
      isStandard(this.#typed, type.symbol) &&
      type.symbol.flags & (SymbolFlags.Interface | SymbolFlags.Class);
    return isBuiltIn ? this.#builtIn(type as ts.TypeReference) : this.#record(type);
  }

  #builtIn(type: ts.TypeReference): JsonSchema {
    const part = (index: number) => this.of(at(this.#typed.checker.getTypeArguments(type), index));
    switch (type.symbol.name.replace(/^Readonly/, '')) {
      case 'Array':
        return { type: 'array', items: part(0) };
      case 'RegExpMatchArray':
      case 'RegExpExecArray':
        // A stored match would lose its `index` and `groups`.
        if (this.#use !== 'result') return this.#refuse(type);
        return { type: 'array', items: { type: 'string' } };
      case 'Set':
        return { type: 'array', format: 'set', items: part(0) };
      case 'Map': {
        const prefixItems = [part(0), part(1)];
        const entry = { type: 'array', prefixItems, minItems: 2, items: false } as const;
        return { type: 'array', format: 'map', items: entry };
      }
      case 'Date':
        return { type: 'string', format: 'date-time' };
      default: {
        const isStorable = [RegExp, ...typedArrays].some(({ name }) => name === type.symbol.name);
        return isStorable && this.#use === 'field' ? {} : this.#refuse(type);
      }
    }
  }

  #tuple(type: ts.TupleTypeReference): JsonSchema {
    const { fixedLength, minLength } = type.target;
    const parts = this.#typed.checker.getTypeArguments(type).map((each) => this.of(each));
    const rest = parts.slice(fixedLength);
    const items = rest.length > 0 && { anyOf: rest };
    return { type: 'array', prefixItems: parts.slice(0, fixedLength), minItems: minLength, items };
  }

  #record(type: ts.Type): JsonSchema {
    const { checker } = this.#typed;
    const isCallable = type.getCallSignatures().length + type.getConstructSignatures().length > 0;
    const isInstance = ((type.getSymbol()?.flags ?? 0) & SymbolFlags.Class) !== 0;
    if (isCallable) return this.#refuse(type, 'make the function a method, and pass only data');
    if (isInstance && this.#use === 'parameter') return this.#refuse(type);
    const members = checker.getPropertiesOfType(type);
    // Its JSON is then that of a built-in base class, or whatever `toJSON` returns.
    const hasOwnForm = (each: ts.Symbol) => isStandard(this.#typed, each) || each.name === 'toJSON';
    if (isInstance && members.some(hasOwnForm)) return {};
    const properties = this.#properties(members);
    const [index] = checker.getIndexInfosOfType(type);
    // The type `{}` allows any properties.
    if (members.length === 0 && index === undefined) return objectSchema([], {});
    return objectSchema(properties, index !== undefined && this.of(index.type));
  }

  #properties(members: readonly ts.Symbol[]): readonly Property[] {
    const { checker } = this.#typed;
    return (
      members
        .filter((each) => !isOnPrototype(each))
        // A class may implement the interface. A call throws if it stores a function instead.
        .filter(
          (each) => this.#use === 'parameter' || !each.declarations?.some(ts.isMethodSignature),
        )
        .filter(({ name }) => this.#use === 'field' || !name.startsWith('#'))
        .map((each) => ({
          name: each.name,
          schema: this.of(checker.getTypeOfSymbol(each)),
          isOptional:
            (each.flags & SymbolFlags.Optional) !== 0 ||
            includesUndefined(checker.getTypeOfSymbol(each)),
        }))
    );
  }

  #refuse(type: ts.Type, help = 'use scalars, records, arrays, Map, Set or Date'): JsonSchema {
    this.unsupported ??= { type, help };
    return {};
  }
}
