/** The state that all checks share: the program, its source spans and the diagnostics so far. */

import type { Diagnostic } from '../../base/diagnostic.ts';
import type { Span } from '../../base/source.ts';
import type { Channel, FunctionDeclaration, Program } from '../../ir/program.ts';
import type { Type } from '../../ir/type.ts';
import type { Lowering } from '../lower/context.ts';
import type { Scope } from '../lower/scope.ts';
import { type Term, termOf } from './unification.ts';

export interface Context {
  readonly program: Program;
  /** The program's channels and functions, by name. */
  readonly channels: ReadonlyMap<string, Channel>;
  readonly functions: ReadonlyMap<string, FunctionDeclaration>;
  readonly scope: Scope;
  readonly lowering: Lowering;
  readonly diagnostics: Diagnostic[];
}

/** Returns the source span of an IR node, or undefined if it has none. */
export function spanOf(context: Context, node: object): Span | undefined {
  return context.lowering.names.spans.get(node);
}

/** Returns the span of a declared name: `declarationSpan(c, 'relation', 'leader', 'votes')`. */
export function declarationSpan(context: Context, ...key: readonly string[]): Span | undefined {
  return context.lowering.declarations.get(key.join(' '));
}

/** Returns the span of the name of a role's relation, static relation or timer. */
export function localDeclarationSpan(
  context: Context,
  role: string,
  name: string,
): Span | undefined {
  return (
    declarationSpan(context, 'relation', role, name) ??
    declarationSpan(context, 'static', role, name) ??
    declarationSpan(context, 'timer', role, name)
  );
}

export function termOfType(context: Context, type: Type): Term {
  return termOf(type, context.program, context.lowering.types.unknown);
}
