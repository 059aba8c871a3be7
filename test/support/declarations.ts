/** Follows references between the top-level declarations of the source files. */

import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { reachable } from '../../src/base/graph.ts';
import { root } from './files.ts';

type Uses = ReadonlyMap<string, readonly string[]>;

const parsed = new Map<string, Uses>();

/** Returns the values, as `path#name`, that the files declare or use, directly or through others. */
export function valuesReachedFrom(paths: readonly string[]): ReadonlySet<string> {
  const starts = paths.flatMap((path) => [...usesIn(path).keys()]);
  return reachable(starts, (value) => usesIn(value.replace(/#.*/, '')).get(value) ?? []);
}

/** Maps each value of a file to the values that it mentions. Shadowing is ignored. */
function usesIn(path: string): Uses {
  const known = parsed.get(path);
  if (known !== undefined) return known;
  const text = readFileSync(join(root, path), 'utf8');
  const { statements } = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const declared = statements.flatMap((each): readonly ts.NamedDeclaration[] => {
    if (ts.isVariableStatement(each)) return each.declarationList.declarations;
    return ts.isFunctionDeclaration(each) || ts.isClassDeclaration(each) ? [each] : [];
  });
  const idOf = ({ name }: ts.NamedDeclaration): string => `${path}#${name?.getText()}`;
  const visible = new Map(declared.map((each) => [each.name?.getText(), idOf(each)]));
  for (const { importClause, moduleSpecifier } of statements.filter(ts.isImportDeclaration)) {
    const from = moduleSpecifier.getText().slice(1, -1);
    const bindings = importClause?.namedBindings;
    if (!from.endsWith('.ts') || bindings === undefined) continue;
    const target = posix.join(posix.dirname(path), from);
    if (ts.isNamespaceImport(bindings)) visible.set(`${bindings.name.text}.`, target);
    else {
      for (const { name, propertyName = name } of bindings.elements)
        visible.set(name.text, `${target}#${propertyName.text}`);
    }
  }
  const mentionedIn = (node: ts.Node): readonly string[] => {
    if (ts.isTypeNode(node) && !ts.isExpressionWithTypeArguments(node)) return [];
    if (ts.isIdentifier(node)) return [visible.get(node.text) ?? []].flat();
    if (!ts.isPropertyAccessExpression(node)) return childrenOf(node).flatMap(mentionedIn);
    const module = visible.get(`${node.expression.getText()}.`);
    return module ? [`${module}#${node.name.text}`] : mentionedIn(node.expression);
  };
  const uses = new Map(declared.map((each) => [idOf(each), mentionedIn(each)]));
  parsed.set(path, uses);
  return uses;
}

function childrenOf(node: ts.Node): readonly ts.Node[] {
  const children: ts.Node[] = [];
  node.forEachChild((child) => void children.push(child));
  return children;
}
