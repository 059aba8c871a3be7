/** Type-checks a file with its imports, against the standard library of JavaScript alone. */

import { isBuiltin } from 'node:module';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { defined } from '../../base/assert.ts';
import { globalDeclarations } from './globals.ts';
import type { Finding } from './messages.ts';

/** The path is the same from the bundled chunks, because the build copies the folder. */
export const apiFile: string = fileURLToPath(
  new URL('../../frontends/class/guest/api.ts', import.meta.url),
);

const options: ts.CompilerOptions = {
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es2023.d.ts'],
  types: [],
  paths: { 'compart/class': [apiFile] },
  module: ts.ModuleKind.Preserve,
  allowImportingTsExtensions: true,
  allowJs: true,
  skipLibCheck: true,
};

const globalsFile = '/compart-globals.d.ts';

export interface TypedFile {
  readonly program: ts.Program;
  readonly checker: ts.TypeChecker;
  readonly file: ts.SourceFile;
  readonly errors: readonly Finding[];
}

/** `path` is absolute, and `text` is its content. Imports are read from the disk. */
export function typeCheck(path: string, text: string): TypedFile {
  const host = ts.createCompilerHost(options, true);
  const given = new Map([
    [path, text],
    [globalsFile, globalDeclarations],
  ]);
  host.readFile = (name) => given.get(name) ?? ts.sys.readFile(name);
  const program = ts.createProgram([...given.keys()], options, host);
  const file = defined(program.getSourceFile(path), 'its text is given');
  const syntactic = program.getSyntacticDiagnostics();
  const found = syntactic.length > 0 ? syntactic : program.getSemanticDiagnostics();
  const errors = found.map((each) => findingOf(each, file));
  return { program, checker: program.getTypeChecker(), file, errors };
}

function findingOf(diagnostic: ts.Diagnostic, main: ts.SourceFile): Finding {
  const { file = main, start = 0, length = 0, messageText } = diagnostic;
  const place = { file, start, end: start + length };
  const message = ts.flattenDiagnosticMessageText(messageText, ' ').replace(/\.$/, '');
  const [, name = ''] = /^Cannot find (?:name|module) '([^']+)'/.exec(message) ?? [];
  const isImport = /^['"]/.test(file.text.slice(start));
  const isOfNode = isImport ? isBuiltin(name) : name in globalThis || name === 'require';
  if (!isOfNode) return { ...place, code: 'CL0001', problem: message, help: '' };
  return {
    ...place,
    code: 'CL0004',
    problem: `\`${name}\` belongs to Node.js, and a class cannot use it`,
    help: 'let the caller do this, and pass the result as an argument',
  };
}

/** Checks whether JavaScript's own library, or `globals.ts`, declares the symbol. */
export function isStandard({ program }: TypedFile, symbol: ts.Symbol | undefined): boolean {
  const file = symbol?.declarations?.[0]?.getSourceFile();
  return (
    file !== undefined &&
    (program.isSourceFileDefaultLibrary(file) || file.fileName === globalsFile)
  );
}

/** Follows imports and exports to the symbol that they stand for. */
export function resolved({ checker }: TypedFile, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

/** Checks whether the symbol is this export of `compart/class`. */
export function isOfApi(
  { program }: TypedFile,
  symbol: ts.Symbol | undefined,
  name: string,
): boolean {
  const file = symbol?.valueDeclaration?.getSourceFile();
  return symbol?.name === name && file !== undefined && file === program.getSourceFile(apiFile);
}

/** Checks whether some module mentions this export of `compart/class`. */
export function usesApi(typed: TypedFile, name: string): boolean {
  const { checker } = typed;
  const mentions = (node: ts.Node): boolean =>
    ts.isIdentifier(node) && node.text === name
      ? isOfApi(typed, checker.getTypeAtLocation(node).symbol, name)
      : node.forEachChild(mentions) === true;
  return ownFiles(typed).some(mentions);
}

/** Returns the modules that the user has written. */
export function ownFiles({ program }: TypedFile): readonly ts.SourceFile[] {
  const api = program.getSourceFile(apiFile);
  return program.getSourceFiles().filter((file) => !file.isDeclarationFile && file !== api);
}
