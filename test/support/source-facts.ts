/** Extracts the imports, exports and used globals of a file, for `test/architecture.test.ts`. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { root } from './files.ts';

export type SourceFacts = {
  /** Path from the root of the project, with forward slashes. */
  readonly path: string;
  readonly text: string;
  /** Imported files of the project by path, packages and `node:` modules by name. */
  readonly imports: readonly string[];
  /** The exported functions, classes and constants, each as `path#name`. */
  readonly exports: readonly string[];
  /** The exports that the file itself mentions again. */
  readonly usedExports: readonly string[];
  /** The names that the file imports, each as `path#name`, or `path#*` for a namespace. */
  readonly importedNames: readonly string[];
  /** Files that are started by name (`new URL('./worker.mjs', import.meta.url)`). */
  readonly started: readonly string[];
  /** Members of globals and globals called, such as `Math.random`, `console.log`, `setTimeout`. */
  readonly uses: readonly string[];
  /** True if the file re-exports names of other files. */
  readonly reexports: boolean;
};

export function readFacts(path: string): SourceFacts {
  return factsOf(path, readFileSync(join(root, path), 'utf8'));
}

export function factsOf(path: string, text: string): SourceFacts {
  const imports = new Set<string>();
  const started = new Set<string>();
  const uses = new Set<string>();
  const importedNames: string[] = [];
  const identifiers: string[] = [];
  let reexports = false;
  const visit = (node: ts.Node): void => {
    if (ts.isIdentifier(node)) identifiers.push(node.text);
    const specifier = importSpecifier(node);
    if (specifier !== undefined) {
      const target = resolve(path, specifier);
      imports.add(target);
      importedNames.push(...namesImportedBy(node).map((name) => `${target}#${name}`));
    }
    if (ts.isExportDeclaration(node) && node.moduleSpecifier !== undefined) reexports = true;
    const entry = startedFile(node);
    if (entry !== undefined) started.add(resolve(path, entry));
    for (const use of globalUses(node)) uses.add(use);
    ts.forEachChild(node, visit);
  };
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  visit(file);
  const exported = file.statements.flatMap(exportedValues);
  const used = exported.filter((name) => identifiers.indexOf(name) < identifiers.lastIndexOf(name));
  return {
    path,
    text,
    imports: [...imports],
    exports: exported.map((name) => `${path}#${name}`),
    usedExports: used.map((name) => `${path}#${name}`),
    importedNames,
    started: [...started],
    uses: [...uses],
    reexports,
  };
}

function exportedValues(statement: ts.Statement): readonly string[] {
  if (!statement.getText().startsWith('export ')) return [];
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  }
  const isValue = ts.isFunctionDeclaration(statement) || ts.isClassDeclaration(statement);
  return isValue && statement.name !== undefined ? [statement.name.text] : [];
}

/**
 * The names in `import { a }`, `export { a } from`, `const { a } = await import(...)` and
 * `(await import(...)).a`.
 */
function namesImportedBy(node: ts.Node): readonly string[] {
  const access = ts.isCallExpression(node) ? node.parent.parent.parent : node;
  if (ts.isPropertyAccessExpression(access)) return [access.name.text];
  const names: string[] = [];
  const visit = (each: ts.Node): void => {
    if (ts.isImportSpecifier(each) || ts.isExportSpecifier(each) || ts.isBindingElement(each)) {
      names.push((each.propertyName ?? each.name).getText());
    }
    if (ts.isNamespaceImport(each)) names.push('*');
    ts.forEachChild(each, visit);
  };
  visit(ts.isCallExpression(node) ? node.parent.parent : node);
  return names;
}

/**
 * Calls whose first argument names a module. A call that names the solver loads it, whatever its
 * name.
 */
const loaders = ['import', 'require', 'require.resolve', 'import.meta.resolve'];

function importSpecifier(node: ts.Node): string | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) {
    return node.moduleSpecifier === undefined ? undefined : literal(node.moduleSpecifier);
  }
  if (ts.isCallExpression(node)) {
    const name = literal(node.arguments[0]);
    const loads = loaders.includes(node.expression.getText()) || name?.startsWith('z3-solver/');
    return loads === true ? name : undefined;
  }
  return ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)
    ? literal(node.argument.literal)
    : undefined;
}

function startedFile(node: ts.Node): string | undefined {
  const isUrl = ts.isNewExpression(node) && node.expression.getText() === 'URL';
  if (!isUrl || node.arguments?.[1]?.getText() !== 'import.meta.url') return undefined;
  return literal(node.arguments[0]);
}

/** Names are not resolved: a local variable called `process` counts as the global one. */
function globalUses(node: ts.Node): readonly string[] {
  if (ts.isPropertyAccessExpression(node)) {
    const member = node.name.text;
    const owner = ts.isIdentifier(node.expression) ? [`${node.expression.text}.${member}`] : [];
    return [...owner, `.${member}`];
  }
  if (ts.isCallExpression(node) && ts.isIdentifier(node.expression)) return [node.expression.text];
  if (ts.isNewExpression(node)) return [`new ${node.expression.getText()}`];
  return [];
}

function literal(node: ts.Node | undefined): string | undefined {
  return node !== undefined && ts.isStringLiteralLike(node) ? node.text : undefined;
}

function resolve(from: string, specifier: string): string {
  return specifier.startsWith('.') ? posix.join(posix.dirname(from), specifier) : specifier;
}
