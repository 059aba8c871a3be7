/** Lowers and checks one namespace of declarations: the main program, a log or a template. */

import { type Diagnostic, hasErrors } from '../../base/diagnostic.ts';
import type { Source, Span } from '../../base/source.ts';
import type { Program } from '../ir/program.ts';
import type { SourceTypes } from '../ir/type.ts';
import { validateProgram } from '../ir/validate.ts';
import type { Ast } from './ast.ts';
import type { TypeListener } from './check/context.ts';
import { checkProgram } from './check/program.ts';
import { expandPatterns } from './lower/expand-patterns.ts';
import { lower } from './lower/program.ts';
import { collectScope, type Scope } from './lower/scope.ts';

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

/** What is known about a namespace, even if it has errors. */
export interface Unit {
  /** Null if there are errors, here or in the syntax of any file. */
  readonly program: Program | null;
  /** The program with its records and enums, and with the types of its undeclared relations. */
  readonly typed: Program;
  readonly scope: Scope;
  readonly spans: ProgramSpans;
  readonly types: SourceTypes;
  /** The errors and warnings, except those of the syntax. */
  readonly diagnostics: readonly Diagnostic[];
}

/** Checks the items of `ast`. `set` overrides parameters, and must name only declared ones. */
export function checkUnit(
  source: Source,
  ast: Ast,
  set: Readonly<Record<string, number>>,
  onType?: TypeListener,
): Unit {
  const { scope, diagnostics: duplicates } = collectScope(ast);
  const { program: written, lowering } = lower(source, ast, scope, set);
  const { spans: nodes } = lowering.names;
  const reported = [...duplicates, ...lowering.diagnostics];
  const isErrorFree = reported.length + ast.diagnostics.length === 0;
  const checked = checkProgram({ program: written, lowering, isErrorFree, onType });
  const diagnostics = [...reported, ...checked.diagnostics];
  const types: SourceTypes = {
    channels: new Map(written.channels.map(({ name, columns }) => [name, columns])),
    records: lowering.types.records,
    enums: enumsOf(scope),
    methods: new Map(
      [...scope.channels].flatMap(([name, { method }]) => (method ? [[name, method]] : [])),
    ),
    lattices: new Map(written.lattices.map(({ name, element }) => [name, element])),
  };
  const known = {
    typed: checked.typed,
    scope,
    spans: spansOf(lowering.declarations, nodes),
    types,
    diagnostics,
  };
  if (hasErrors([...ast.diagnostics, ...diagnostics])) return { ...known, program: null };
  const program = expandPatterns(checked.program, (from, to) => {
    const span = nodes.get(from);
    if (span !== undefined) nodes.set(to, span);
  });
  validateProgram(program);
  return { ...known, program };
}

function enumsOf({ types }: Scope): SourceTypes['enums'] {
  const enums = new Map<string, readonly string[]>();
  for (const [name, item] of types) {
    if (item.kind !== 'type' || item.definition?.kind !== 'enum') continue;
    enums.set(
      name,
      item.definition.variants.map(({ text }) => text),
    );
  }
  return enums;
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
