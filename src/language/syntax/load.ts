/** The entry point of the front end: parses, lowers and checks a source text. */

import { at } from '../../base/assert.ts';
import { type Diagnostic, hasErrors, inSourceOrder } from '../../base/diagnostic.ts';
import { filesOf } from '../../base/linked-source.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source, Span } from '../../base/source.ts';
import type { Program } from '../ir/program.ts';
import type { SourceTypes } from '../ir/type.ts';
import { validateProgram } from '../ir/validate.ts';
import type { TypeListener } from './check/context.ts';
import { checkProgram } from './check/program.ts';
import { type ImportReader, inLinkedText, type Linked, parseWithImports } from './link.ts';
import { expandPatterns } from './lower/expand-patterns.ts';
import { lower } from './lower/program.ts';
import { collectScope, type Scope } from './lower/scope.ts';

export interface LoadOptions {
  /** Values that override the definitions of parameters (`--set f=2`). */
  readonly set?: Readonly<Record<string, number>>;
  /** Supplies the imported files that the text does not include yet. */
  readonly readImport?: ImportReader;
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
  /** The flat program that runs, in which `once` and `replicated by` are expanded. */
  readonly program: Program;
  /** The flat program without replication. It is `program` if nothing is replicated. */
  readonly specification: Program;
  /** The program before any expansion. It is `program` if there is nothing to expand. */
  readonly written: Program;
  /** The text that all spans refer to. It includes the imported files; see `locationOf`. */
  readonly source: Source;
  readonly spans: ProgramSpans;
  readonly types: SourceTypes;
  readonly warnings: readonly Diagnostic[];
}

/** Loads a program. If there is any error, returns all errors and warnings in source order. */
export function loadProgram(
  main: Source,
  { set = {}, readImport = noImports }: LoadOptions = {},
): Result<Checked, readonly Diagnostic[]> {
  const linked = parseWithImports(main, readImport);
  if (linked.errors.length > 0) return err(inSourceOrder(linked.errors));
  return checkLinked(linked, set).loaded;
}

/** The result of loading, and what is known about the program even if it has errors. */
export interface Inspection {
  readonly loaded: Result<Checked, readonly Diagnostic[]>;
  readonly scope: Scope;
  /** The program with its records and enums, and with the types of its undeclared relations. */
  readonly typed: Program;
}

/** Lowers and checks a parsed program. */
export function checkLinked(
  { source, ast }: Linked,
  set: Readonly<Record<string, number>>,
  onType?: TypeListener,
): Inspection {
  const { scope, diagnostics } = collectScope(ast);
  const { program: written, lowering } = lower(source, ast, scope, set);
  const spans = spansOf(lowering.declarations, lowering.names.spans);
  const reported = [...ast.diagnostics, ...diagnostics, ...lowering.diagnostics];
  const isErrorFree = reported.length === 0;
  const checked = checkProgram({ program: written, lowering, isErrorFree, onType });
  const { program, typed, diagnostics: found } = checked;
  // A program need not use every function and parameter of a file that it imports.
  const mainEnd = at(filesOf(source), 0).end;
  const relevant = found.filter(
    ({ code, span }) => code !== 'IR0704' || (span?.start ?? 0) < mainEnd,
  );
  const ordered = inLinkedText(inSourceOrder([...reported, ...relevant]), source);
  if (hasErrors(ordered)) return { loaded: err(ordered), scope, typed };
  const { spans: nodes } = lowering.names;
  const expanded = expandPatterns(program, (from, to) => {
    const span = nodes.get(from);
    if (span !== undefined) nodes.set(to, span);
  });
  validateProgram(expanded);
  const enums = new Map<string, readonly string[]>();
  for (const [name, item] of scope.types) {
    if (item.kind !== 'type' || item.definition?.kind !== 'enum') continue;
    const variants = item.definition.variants.map(({ text }) => text);
    enums.set(name, variants);
  }
  const types: SourceTypes = {
    channels: new Map(written.channels.map(({ name, columns }) => [name, columns])),
    records: lowering.types.records,
    enums,
    lattices: new Map(written.lattices.map(({ name, element }) => [name, element])),
  };
  const loaded = ok({
    program: expanded,
    specification: expanded,
    written: expanded,
    source,
    spans,
    types,
    warnings: ordered,
  });
  return { loaded, scope, typed };
}

const noImports: ImportReader = () => err({ reason: 'this text is loaded without other files' });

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
