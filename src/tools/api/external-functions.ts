/** Loads and checks the JavaScript implementations of a program's `extern` functions. */

import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type ExternalFunctions, implementationOf } from '../../engine/exec/functions.ts';
import type { FunctionDeclaration, Program } from '../../language/ir/program.ts';
import { printType, type Type } from '../../language/ir/type.ts';
import { apiMessages } from './messages.ts';

/** Imports a JavaScript module, which runs its code, and returns the functions that it exports. */
export async function readFunctions(file: string): Promise<Result<ExternalFunctions, Diagnostic>> {
  const fail = (problem: string) => err(apiMessages.report('CF0008', undefined, { file, problem }));
  let exported: Readonly<Record<string, unknown>>;
  try {
    exported = await import(pathToFileURL(resolve(file)).href);
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : String(thrown);
    return fail(message.split('\n')[0] ?? '');
  }
  const functions = Object.entries(exported).filter(([, value]) => typeof value === 'function');
  if (functions.length === 0) return fail('it exports no function');
  return ok(Object.fromEntries(functions) as ExternalFunctions);
}

/** Returns an error that lists the `extern` functions without an implementation, or null. */
export function missingFunctions(
  program: Program,
  functions: ExternalFunctions,
): Diagnostic | null {
  const missing = program.functions.filter(
    (each) => each.body === null && implementationOf(each, functions) === undefined,
  );
  if (missing.length === 0) return null;
  const names = missing.map(({ name }) => name);
  return apiMessages.report('CF0017', undefined, { names, stubs: missing.map(stubOf) });
}

/** Writes a JavaScript stub for the function, with its types in a trailing comment. */
function stubOf({ name, parameters, result }: FunctionDeclaration): string {
  const names = parameters.map((each) => each.name).join(', ');
  const types = parameters.map((each) => `${each.name}: ${printType(each.type)}`).join(', ');
  return `export function ${name}(${names}) { return ${exampleOf(result)}; } // (${types}): ${printType(result)}`;
}

/** Returns JavaScript source for some value of the type. */
function exampleOf(type: Type): string {
  switch (type.kind) {
    case 'int':
    case 'id':
      return '0';
    case 'bool':
      return 'false';
    case 'string':
    case 'opaque':
      return "''";
    case 'tuple':
      return `[${type.items.map(exampleOf).join(', ')}]`;
    case 'list':
      return '[]';
    case 'lattice':
      return latticeExample(type);
  }
}

function latticeExample({ lattice }: Extract<Type, { readonly kind: 'lattice' }>): string {
  switch (lattice.kind) {
    case 'max':
    case 'min':
      return exampleOf(lattice.of);
    case 'or':
      return 'false';
    case 'set':
      return 'new Set()';
    case 'map':
      return 'new Map()';
    case 'lex':
      return `[${exampleOf(lattice.version)}, ${latticeExample({ kind: 'lattice', lattice: lattice.value })}]`;
    case 'declared':
      return '0';
  }
}
