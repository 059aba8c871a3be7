/** Tells where the statements and variables of a bundle come from. */

import { realpathSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import ts from 'typescript';
import type { DeclaredName, JsonSchema } from '../../language/ir/method.ts';
import { lookUpIn, type Mapped } from './places.ts';
import type { StoredClass } from './stored-types.ts';

/** Returns the module of each top-level statement, relative to the folder of the class. */
function modulesOf(file: ts.SourceFile): ReadonlyMap<ts.Node, string> {
  const modules = new Map<ts.Node, string>();
  let path = '';
  for (const statement of file.statements) {
    // The bundler puts the path of each module into a comment before its code.
    const comments = file.text.slice(statement.pos, statement.getStart());
    path = /^\/\/ (.+\.\w+)$/m.exec(comments)?.[1] ?? path;
    modules.set(statement, path);
  }
  return modules;
}

/** Names a module alike on every machine. The main file has no name, because each version may have its own. */
function moduleName(path: string, main: string): string {
  if (path === realpathSync(main)) return '';
  return relative(realpathSync(dirname(main)), path).replace(
    /.*(node_modules|class\/guest)\//,
    '$1/',
  );
}

/**
 * Returns what the sources call each top-level variable. The bundler numbers equal names in the order
 * of the imports, so its names may mean something else in the next version. `symbols` has the variable
 * of each private member.
 */
export function declaredNames(
  main: string,
  file: ts.SourceFile,
  bundle: Mapped,
  symbols: ReadonlyMap<ts.Node, string>,
): Readonly<Record<string, DeclaredName>> {
  const lookUp = lookUpIn(bundle);
  const sources: string = JSON.parse(bundle.map).sourcesContent.join();
  const sourceName = (variable: ts.Identifier): string => {
    const { line, character } = file.getLineAndCharacterOfPosition(variable.getStart());
    const { generatedLine, generatedColumn, name } = lookUp(line, character);
    const isMapped = generatedLine === line && generatedColumn === character;
    const declared = (isMapped && name) || variable.text;
    // The bundler invents a name for an anonymous default export.
    return /_default\d*$/.test(declared) && !sources.includes(declared) ? 'default' : declared;
  };
  const folder = realpathSync(dirname(main));
  const names: Record<string, DeclaredName> = {};
  for (const [statement, path] of modulesOf(file)) {
    const module = moduleName(resolve(folder, path), main);
    const variables = variablesDeclaredBy(statement);
    for (const each of variables) names[each.text] = [module, '', sourceName(each)];
    for (const [member, symbol] of symbols) {
      if (member.pos < statement.pos || member.end > statement.end) continue;
      names[symbol] = [module, variables.map(sourceName).join(), nameOf(member)];
    }
  }
  return names;
}

/** Returns the fields of each class, by the name of its prototype among the constants. */
export function fieldsByPrototype(
  main: string,
  classes: readonly StoredClass[],
  names: Readonly<Record<string, DeclaredName>>,
): Readonly<Record<string, JsonSchema>> {
  const entries = classes.flatMap(({ file, path: [name, ...inner], fields }) => {
    const declared = `${[moduleName(realpathSync(file), main), '', name]}`;
    const variables = Object.keys(names).filter((each) => `${names[each]}` === declared);
    return variables.map((each) => [[each, ...inner, 'prototype'].join('.'), fields]);
  });
  return Object.fromEntries(entries);
}

export function nameOf(declaration: ts.Node): string {
  return ts.getNameOfDeclaration(declaration as ts.Declaration)?.getText() ?? '';
}

/** Returns the top-level statements that load a module in `node_modules`. */
export function statementsOfPackages(file: ts.SourceFile): ReadonlySet<ts.Node> {
  const statements = new Set<ts.Node>();
  const declared = new Set<string | undefined>();
  for (const [statement, path] of modulesOf(file)) {
    if (!path.includes('node_modules/') && !declared.has(loaderIn(statement))) continue;
    statements.add(statement);
    for (const name of namesDeclaredBy(statement)) declared.add(name);
  }
  return statements;
}

/** Returns the function by which a statement of the bundler loads a CommonJS module. */
export function loaderIn(statement: ts.Node): string | undefined {
  return /^var \S+ = __toESM\((\w+)/.exec(statement.getText())?.[1];
}

export function namesDeclaredBy(statement: ts.Node): readonly string[] {
  return variablesDeclaredBy(statement).map(({ text }) => text);
}

/** The bundler has turned each class into a variable. */
function variablesDeclaredBy(node: ts.Node): readonly ts.Identifier[] {
  if (ts.isIdentifier(node)) return [node];
  if (ts.isVariableStatement(node))
    return node.declarationList.declarations.flatMap(variablesDeclaredBy);
  if (ts.isObjectBindingPattern(node) || ts.isArrayBindingPattern(node)) {
    return node.elements.flatMap(variablesDeclaredBy);
  }
  const isNamed =
    ts.isVariableDeclaration(node) || ts.isBindingElement(node) || ts.isFunctionDeclaration(node);
  return isNamed && node.name ? variablesDeclaredBy(node.name) : [];
}
