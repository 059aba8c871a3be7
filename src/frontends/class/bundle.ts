/** Bundles a class, its imports and the folder `guest` into one JavaScript expression. */

import { basename, dirname, join } from 'node:path';
import { type BuildOptions, build } from 'esbuild';
import ts from 'typescript';
import { at, defined } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import type { Signature } from './guest/host.ts';
import type { ExportedClass } from './read.ts';
import { apiFile } from './type-check.ts';

/** Reading a global variable of a `vm` context is slow, so these become local ones. */
const frequentGlobals = 'Array, JSON, Map, Math, Number, Object, Reflect, Set, String';

/** Returns an expression of the type `Host`. Rejects if an import cannot be bundled. */
export async function bundleClass(
  path: string,
  { methods, workload }: ExportedClass,
): Promise<string> {
  const guest = await bundled({
    entryPoints: [join(dirname(apiFile), 'host.ts')],
    format: 'iife',
    globalName: '$guest',
    minify: true,
  });
  const exported = `{ Class: main.default, workload: ${workload && 'main.workload'} }`;
  const contents = `import * as main from ${JSON.stringify(`./${basename(path)}`)}; $exports = ${exported};`;
  const modules = await bundled({
    stdin: { contents, resolveDir: dirname(path) },
    absWorkingDir: dirname(path),
    minifyWhitespace: true,
    alias: { 'compart/class': apiFile },
    keepNames: true,
  });
  const signatures = methods.map(
    ({ name, parameters, hasRest }): Signature => ({ name, parameters, hasRest }),
  );
  const { code, variables } = instrumented(modules);
  const load = `($compartStep, $service, $exports) => { ${code}; return { ...$exports, variables: { ${variables} } }; }`;
  const body = `${guest} return $guest.host(${JSON.stringify(signatures)}, ${load});`;
  return `(() => { 'use strict'; const { ${frequentGlobals} } = globalThis; ${body} })()`;
}

async function bundled(options: BuildOptions): Promise<string> {
  const { outputFiles } = await build({
    bundle: true,
    platform: 'neutral',
    mainFields: ['module', 'main'],
    target: 'es2023',
    tsconfigRaw: {},
    logLevel: 'silent',
    ...options,
    write: false,
  });
  return at(outputFiles, 0).text;
}

/**
 * Counts a step in each function and loop. It also replaces each `#name` by a symbol, because no code
 * outside its class could store the field. Returns the code with its top-level variables.
 */
function instrumented(text: string): {
  readonly code: string;
  readonly variables: readonly string[];
} {
  const file = ts.createSourceFile('bundle.js', text, ts.ScriptTarget.Latest, true);
  const variables = new Set(file.statements.flatMap(namesDeclaredBy));
  const symbols = new Map<ts.Node, string>();
  const symbolOf = (name: ts.PrivateIdentifier): string => {
    const member = declarationOf(name);
    const symbol = symbols.get(member) ?? claimName(`$private_${name.text.slice(1)}`, variables);
    symbols.set(member, symbol);
    return symbol;
  };
  const print = (node: ts.Node): string => {
    if (ts.isPrivateIdentifier(node)) {
      return ts.isBinaryExpression(node.parent) ? `(${symbolOf(node)})` : `[${symbolOf(node)}]`;
    }
    if (ts.isPropertyAccessExpression(node) && ts.isPrivateIdentifier(node.name)) {
      const dot = node.questionDotToken ? '?.' : '';
      return withStep(node, `${print(node.expression)}${dot}${print(node.name)}`);
    }
    let printed = '';
    let from = node.pos;
    node.forEachChild((child) => {
      printed += text.slice(from, child.pos) + print(child);
      from = child.end;
    });
    return withStep(node, printed + text.slice(from, node.end));
  };
  const code = print(file);
  const declarations = Array.from(symbols.values(), (name) => `const ${name} = Symbol();`);
  return { code: declarations.join('') + code, variables: [...variables] };
}

function withStep(node: ts.Node, code: string): string {
  if (ts.isSourceFile(node)) return code;
  const { parent } = node;
  if (ts.isIterationStatement(parent, false) && parent.statement === node)
    return `{$compartStep();${code}}`;
  if (!ts.isFunctionLike(parent) || !('body' in parent) || parent.body !== node) return code;
  return ts.isBlock(node) ? code.replace('{', '{$compartStep();') : `($compartStep(),${code})`;
}

/** A class and its subclass may each have their own field of one private name. */
function declarationOf(name: ts.PrivateIdentifier): ts.Node {
  const memberOf = (node: ts.Node | undefined) =>
    node && ts.isClassLike(node)
      ? node.members.find((each) => each.name?.getText() === name.getText())
      : undefined;
  const owner = ts.findAncestor(name, (each) => memberOf(each) !== undefined);
  return defined(memberOf(owner), 'a class declares each private name');
}

/** The bundler has turned each class into a variable. */
function namesDeclaredBy(node: ts.Node): readonly string[] {
  if (ts.isIdentifier(node)) return [node.text];
  if (ts.isVariableStatement(node))
    return node.declarationList.declarations.flatMap(namesDeclaredBy);
  if (ts.isObjectBindingPattern(node) || ts.isArrayBindingPattern(node)) {
    return node.elements.flatMap(namesDeclaredBy);
  }
  const isNamed =
    ts.isVariableDeclaration(node) || ts.isBindingElement(node) || ts.isFunctionDeclaration(node);
  return isNamed && node.name ? namesDeclaredBy(node.name) : [];
}
