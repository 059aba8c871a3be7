/**
 * Resolves the calls in expressions to built-in, declared or external functions, and validates the
 * values that external functions return.
 */
import { defined } from '../../base/assert.ts';
import { isWellFormed } from '../../base/unicode.ts';
import type { FunctionDeclaration, Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';
import { type Lattice, latticeType, printType, type Type } from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import { builtinImplementation } from './builtin-functions.ts';
import {
  type Apply,
  compileExpression,
  type Evaluate,
  type ExpressionScope,
  frameOf,
} from './closures/expression.ts';
import { variableTable } from './closures/join.ts';
import { embeddedFunction } from './embedded-function.ts';
import { EvaluationAbort } from './fault.ts';
import { opaqueDepthMax } from './message-limits.ts';
import { isTuple, makeMap, makeSet, printValue, type Value } from './value.ts';

/**
 * The functions of `--functions FILE.mjs`, by name. Every result is checked against the declared
 * type.
 */
export type ExternalFunctions = Readonly<Record<string, (...args: Value[]) => unknown>>;

/**
 * Returns a memoized lookup from a function's name to its implementation. Calling an external
 * function that is unbound, throws or returns a wrong type throws `EvaluationAbort`.
 */
export function functionTable(
  program: Program,
  external: ExternalFunctions,
): (name: string) => Apply {
  const compiled = new Map<string, Apply>();
  const resolve = (name: string): Apply => {
    const declaration = program.functions.find((each) => each.name === name);
    if (declaration === undefined) {
      return defined(builtinImplementation(name), `the checker resolves the function \`${name}\``);
    }
    const { body } = declaration;
    if (body === null) {
      return externalFunction(declaration, implementationOf(declaration, external), program);
    }
    const table = variableTable();
    for (const parameter of declaration.parameters) table.at(parameter.name);
    // Compile at the first call, so that functions may be declared in any order.
    let evaluate: Evaluate | null = null;
    return (args) => {
      evaluate ??= compileExpression(body, scopeOf(program, table.at, lookUp));
      return evaluate(frameOf([...args]));
    };
  };
  const lookUp = (name: string): Apply => {
    const found = compiled.get(name);
    if (found !== undefined) return found;
    const resolved = resolve(name);
    compiled.set(name, resolved);
    return resolved;
  };
  return lookUp;
}

/** Returns the given implementation of an `extern` function, or else the one that it embeds. */
export function implementationOf(
  { name, code }: FunctionDeclaration,
  external: ExternalFunctions,
): ExternalFunctions[string] | undefined {
  if (Object.hasOwn(external, name)) return external[name];
  return code === undefined ? undefined : embeddedFunction(code);
}

/** Builds the scope for compiling an expression of the program. */
export function scopeOf(
  program: Program,
  variable: (name: string) => number,
  call: (name: string) => Apply,
): ExpressionScope {
  return {
    variable,
    call,
    parameter: (name) =>
      defined(
        program.parameters.find((each) => each.name === name),
        `the checker resolves the parameter \`${name}\``,
      ).value,
  };
}

function externalFunction(
  { name, result: type }: FunctionDeclaration,
  implementation: ExternalFunctions[string] | undefined,
  program: Program,
): Apply {
  return (args) => {
    if (implementation === undefined) {
      throw new EvaluationAbort('function', `the external function \`${name}\` isn't bound`);
    }
    let result: unknown;
    try {
      result = implementation(...args);
    } catch (thrown) {
      const reason = thrown instanceof Error ? thrown.message : String(thrown);
      throw new EvaluationAbort('function', `\`${name}\` failed: ${reason}`);
    }
    if (result instanceof Promise) {
      // An unhandled rejection would end the process.
      result.catch(() => undefined);
      throw new EvaluationAbort(
        'function',
        `\`${name}\` returned a promise; it must be synchronous`,
      );
    }
    const value = asValue(result);
    if (value !== null && isOfType(value, type, program)) return value;
    const returned =
      value === null ? 'something that is not a value of the language' : printValue(value);
    throw new EvaluationAbort(
      'function',
      `\`${name}\` returned ${returned}, and its type is ${printType(type)}`,
    );
  };
}

/**
 * Converts JavaScript data, including `Set` and `Map`, to a value. Returns null if that is
 * impossible.
 */
export function asValue(data: unknown): Value | null {
  if (typeof data === 'boolean') return data;
  if (typeof data === 'string') return isWellFormed(data) ? data : null;
  if (typeof data === 'number') return Number.isSafeInteger(data) ? data + 0 : null;
  if (Array.isArray(data)) return allValues(data);
  if (data instanceof Set) {
    const items = allValues([...data]);
    return items === null ? null : makeSet(items);
  }
  if (data instanceof Map) {
    const keys = allValues([...data.keys()]);
    const values = allValues([...data.values()]);
    if (keys === null || values === null) return null;
    return makeMap(keys.map((key, at) => [key, values[at] as Value]));
  }
  if (typeof data !== 'object' || data === null) return null;
  if ('items' in data && Array.isArray(data.items)) {
    const items = allValues(data.items);
    return items === null ? null : makeSet(items);
  }
  if (!('entries' in data) || !Array.isArray(data.entries)) return null;
  const pairs = allValues(data.entries);
  if (pairs === null) return null;
  const entries = pairs.filter((pair) => typeof pair === 'object' && isTuple(pair));
  return makeMap(entries.map((pair) => [pair[0] as Value, pair[1] as Value]));
}

function allValues(data: readonly unknown[]): readonly Value[] | null {
  // The copy belongs to our context, even if an embedded function made the array.
  const values = [...data].map(asValue);
  return values.every((value) => value !== null) ? values : null;
}

/**
 * Whether a value has the type. An opaque `type T` accepts every value that can be sent.
 */
function isOfType(value: Value, type: Type, program: Program): boolean {
  switch (type.kind) {
    case 'int':
      return typeof value === 'number';
    case 'id':
      return typeof value === 'number' && value >= 0 && value < idLimit(program, type.role);
    case 'bool':
      return typeof value === 'boolean';
    case 'string':
      return typeof value === 'string';
    case 'opaque':
      return depthOf(value) <= opaqueDepthMax;
    case 'list':
      return typeof value === 'object' && isTuple(value) && areOfType(value, type.item, program);
    case 'tuple':
      return (
        typeof value === 'object' &&
        isTuple(value) &&
        value.length === type.items.length &&
        type.items.every((item, at) => isOfType(value[at] as Value, item, program))
      );
    case 'lattice':
      return isOfLattice(value, type.lattice, program);
  }
}

/** Returns the number of ids of a role. Only a deployment knows how many clients it has. */
function idLimit(program: Program, role: string): number {
  const declared = roleNamed(program, role);
  return declared?.external === true && declared.size === null ? 2 ** 32 : membersOf(program, role);
}

function depthOf(value: Value): number {
  if (typeof value !== 'object') return 0;
  let parts: readonly Value[];
  if (isTuple(value)) parts = value;
  else parts = value.kind === 'set' ? value.items : value.entries.flat();
  return parts.reduce<number>((depth, part) => Math.max(depth, 1 + depthOf(part)), 0);
}

function areOfType(values: readonly Value[], type: Type, program: Program): boolean {
  return values.every((value) => isOfType(value, type, program));
}

function isOfLattice(value: Value, lattice: Lattice, program: Program): boolean {
  switch (lattice.kind) {
    case 'or':
      return typeof value === 'boolean';
    case 'set':
      return (
        typeof value === 'object' &&
        !isTuple(value) &&
        value.kind === 'set' &&
        areOfType(value.items, lattice.of, program)
      );
    case 'map': {
      if (typeof value !== 'object' || isTuple(value)) return false;
      // The empty map is the empty set.
      if (value.kind === 'set') return value.items.length === 0;
      const keys = value.entries.map(([key]) => key);
      const values = value.entries.map(([, held]) => held);
      return (
        areOfType(keys, lattice.key, program) &&
        areOfType(values, latticeType(lattice.value), program)
      );
    }
    default:
      return isOfType(value, elementOf(lattice, program), program);
  }
}
