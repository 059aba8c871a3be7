/** The entry point of the front end: parses, lowers and checks a source text. */

import { type Diagnostic, hasErrors, inSourceOrder } from '../base/diagnostic.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Source, Span } from '../base/source.ts';
import type { Program } from '../ir/program.ts';
import { validateProgram } from '../ir/validate.ts';
import { checkProgram } from './check/program.ts';
import { expandPatterns } from './lower/expand-patterns.ts';
import { lower } from './lower/program.ts';
import { collectScope } from './lower/scope.ts';
import { parse } from './parse/parser.ts';

export interface LoadOptions {
  /** Values that override the definitions of parameters (`--set f=2`). */
  readonly set?: Readonly<Record<string, number>>;
}

/**
 * Source spans of a program's elements. Each lookup returns undefined if the element has no span.
 */
export interface ProgramSpans {
  readonly clause: (id: string) => Span | undefined;
  readonly role: (name: string) => Span | undefined;
  readonly relation: (role: string, name: string) => Span | undefined;
  readonly channel: (name: string) => Span | undefined;
  readonly invariant: (name: string) => Span | undefined;
  /** Looks up any IR node by identity: an atom, a literal, an expression or a declaration. */
  readonly node: (node: object) => Span | undefined;
}

/** A program without errors, with its source and warnings. */
export interface Checked {
  readonly program: Program;
  readonly source: Source;
  readonly spans: ProgramSpans;
  readonly warnings: readonly Diagnostic[];
}

/** Loads a program. If there is any error, returns all errors and warnings in source order. */
export function loadProgram(
  source: Source,
  options: LoadOptions = {},
): Result<Checked, readonly Diagnostic[]> {
  const ast = parse(source);
  const { scope, diagnostics } = collectScope(ast);
  const { program, lowering } = lower(source, ast, scope, options.set ?? {});
  const spans = spansOf(lowering.declarations, lowering.names.spans);
  const reported: Diagnostic[] = [...ast.diagnostics, ...diagnostics, ...lowering.diagnostics];
  reported.push(...checkProgram({ program, scope, lowering, isErrorFree: reported.length === 0 }));
  const ordered = inSourceOrder(reported);
  if (hasErrors(ordered)) return err(ordered);
  const { spans: nodes } = lowering.names;
  const expanded = expandPatterns(program, (from, to) => {
    const span = nodes.get(from);
    if (span !== undefined) nodes.set(to, span);
  });
  validateProgram(expanded);
  return ok({ program: expanded, source, spans, warnings: ordered });
}

function spansOf(
  declarations: ReadonlyMap<string, Span>,
  nodes: ReadonlyMap<object, Span>,
): ProgramSpans {
  const local = (role: string, name: string): Span | undefined =>
    declarations.get(`relation ${role} ${name}`) ??
    declarations.get(`static ${role} ${name}`) ??
    declarations.get(`timer ${role} ${name}`);
  return {
    clause: (id) => declarations.get(`clause ${id}`),
    role: (name) => declarations.get(`role ${name}`),
    relation: local,
    channel: (name) => declarations.get(`channel ${name}`),
    invariant: (name) => declarations.get(`invariant ${name}`),
    node: (node) => nodes.get(node),
  };
}
