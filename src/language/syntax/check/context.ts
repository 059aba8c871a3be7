/** The state that all checks share: the program, its source spans and the diagnostics so far. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import type { Expression } from '../../ir/expression.ts';
import type { Channel, FunctionDeclaration, Program } from '../../ir/program.ts';
import type { Type } from '../../ir/type.ts';
import type { Lowering } from '../lower/context.ts';
import type { Scope } from '../lower/scope.ts';
import { syntaxMessages } from '../messages.ts';
import { type Term, termOf } from './unification.ts';

export interface Context {
  readonly program: Program;
  /** The program's channels and functions, by name. */
  readonly channels: ReadonlyMap<string, Channel>;
  readonly functions: ReadonlyMap<string, FunctionDeclaration>;
  readonly scope: Scope;
  readonly lowering: Lowering;
  readonly diagnostics: Diagnostic[];
  /** Errors about types that stayed unknown. They are dropped if another error may be the cause. */
  readonly unexplained: Diagnostic[];
  /** How `erase` replaces each source-level expression, given it with its operands erased. */
  readonly erasures: Map<object, (expression: Expression) => Expression>;
  /** The erased `contains(..)` conditions of clauses, each of which may enumerate. */
  readonly memberships: Map<Expression, Membership>;
  /** The types of the variables of each clause that has a membership, by clause id. */
  readonly variables: Map<string, ReadonlyMap<string, Term>>;
  readonly onType?: TypeListener | undefined;
}

/** Receives the type of each expression. Its holes are filled as the check continues. */
export type TypeListener = (span: Span | undefined, type: Term) => void;

export interface Membership {
  /** `keys` are those of a map. Its entries are a list after erasure. */
  readonly of: 'list' | 'set' | 'keys';
  /** The type of the elements, or of the entries for `keys`. */
  readonly item: Term;
  /** True if it was written `x in xs`. */
  readonly isInfix: boolean;
}

export interface Environment {
  readonly context: Context;
  /** The types of variables. A variable gets a fresh hole at its first use. */
  readonly variables: Map<string, Term>;
  /** The type of `me`, or null where `me` is not allowed. */
  readonly me: Term | null;
  /** Collects the checks of computed arguments, which must wait until all variables have types. */
  readonly deferred?: (() => void)[];
}

/** An expected type, with its origin for the error message. */
export interface Expectation {
  readonly type: Term;
  /** The thing that requires the type, as a noun phrase such as "the condition of `if`". */
  readonly of: string;
  readonly declared: Span | null;
}

export function newContext(program: Program, lowering: Lowering): Context {
  return {
    program,
    channels: new Map(program.channels.map((channel) => [channel.name, channel])),
    functions: new Map(program.functions.map((declaration) => [declaration.name, declaration])),
    scope: lowering.scope,
    lowering,
    diagnostics: [],
    unexplained: [],
    erasures: new Map(),
    memberships: new Map(),
    variables: new Map(),
  };
}

/** Reports a function of the program that hides a built-in function which generated code calls. */
export function requireBuiltin(name: string, context: Context): void {
  if (!context.functions.has(name)) return;
  const span = declarationSpan(context, 'function', name);
  context.diagnostics.push(syntaxMessages.report('IR0206', span, { name }));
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
