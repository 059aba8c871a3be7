/** Bundles a class, its imports and the folder `guest` into one JavaScript expression. */

import { basename, dirname, join } from 'node:path';
import { type BuildOptions, build, transform } from 'esbuild';
import ts from 'typescript';
import { at, defined } from '../../base/assert.ts';
import { claimName } from '../../base/unused-name.ts';
import type { CodePlace, Declarations } from '../../language/ir/method.ts';
import {
  declaredNames,
  fieldsByPrototype,
  loaderIn,
  nameOf,
  namesDeclaredBy,
  statementsOfPackages,
} from './bundled-names.ts';
import type { Signature } from './guest/host.ts';
import { codePlaces, type Mapped, positionMark } from './places.ts';
import type { ExportedClass } from './read.ts';
import { apiFile } from './type-check.ts';

/** Reading a global variable of a `vm` context is slow, so these become local ones. */
const frequentGlobals = 'Array, ArrayBuffer, JSON, Map, Math, Number, Object, Reflect, Set, String';

/** Returns an expression of the type `Host`, and its places. Rejects if an import cannot be bundled. */
export async function bundleClass(
  path: string,
  { methods, workload, fields, mappings, classes, variants }: ExportedClass,
): Promise<{ code: string; places: readonly CodePlace[] }> {
  const guest = await bundled({
    entryPoints: [join(dirname(apiFile), 'host.ts')],
    format: 'iife',
    globalName: '$guest',
    minify: true,
  });
  const functions = mappings.map((name) => `${name}: main.${name}`);
  const exported = `{ Class: main.default, mappings: { ${functions} }, workload: ${workload && 'main.workload'} }`;
  const contents = `import * as main from ${JSON.stringify(`./${basename(path)}`)}; $exports = ${exported};`;
  const modules = await bundled({
    stdin: { contents, resolveDir: dirname(path) },
    absWorkingDir: dirname(path),
    alias: { 'compart/class': apiFile },
    define: { 'process.env.NODE_ENV': '"production"' },
    keepNames: true,
  });
  const signatures = methods.map(
    ({ name, parameters, hasRest, onlyReads }): Signature => ({
      name,
      parameters,
      hasRest,
      onlyReads,
    }),
  );
  const file = ts.createSourceFile('bundle.js', modules.code, ts.ScriptTarget.Latest, true);
  const ofPackages = statementsOfPackages(file);
  const own = new Set(
    file.statements.filter((each) => !ofPackages.has(each)).flatMap(namesDeclaredBy),
  );
  // A CommonJS module has no top-level variables, and its exports are getters.
  const packages = [...ofPackages].flatMap((each) =>
    namesDeclaredBy(each).map((name) => (loaderIn(each) ? `${name}: { ...${name} }` : name)),
  );
  const { marked, symbols } = instrumented(file, ofPackages, own);
  const names = declaredNames(path, file, modules, symbols);
  const declarations: Declarations = {
    fields,
    variants,
    names,
    classes: fieldsByPrototype(path, classes, names),
  };
  const minified = await transform(marked, { minifyWhitespace: true, sourcemap: true });
  const variables = `own: { ${[...own]} }, packages: { ${packages} }`;
  const load = '($compartStep, $compartProbes, $service, $exports) => {';
  const body = `${guest.code} return $guest.host(${JSON.stringify(signatures)}, ${JSON.stringify(declarations)}, ${load}`;
  const prefix = `(() => { 'use strict'; const { ${frequentGlobals} } = globalThis; ${body} `;
  const code = `${prefix}${minified.code}; return { ...$exports, variables: { ${variables} } }; }); })()`;
  return { code, places: codePlaces(modules, marked, minified, prefix) };
}

async function bundled(options: BuildOptions): Promise<Mapped> {
  const { outputFiles } = await build({
    bundle: true,
    platform: 'neutral',
    mainFields: ['module', 'main'],
    target: 'es2023',
    tsconfigRaw: {},
    logLevel: 'silent',
    outfile: 'bundle.js',
    sourcemap: 'external',
    ...options,
    write: false,
  });
  return { map: at(outputFiles, 0).text, code: at(outputFiles, 1).text };
}

/**
 * Inserts the calls of `step` and `probes`. It also replaces each `#name` by a symbol, because no code
 * outside its class could store the field. It adds the symbols to `variables`.
 */
function instrumented(
  file: ts.SourceFile,
  ofPackages: ReadonlySet<ts.Node>,
  variables: Set<string>,
): { marked: string; symbols: ReadonlyMap<ts.Node, string> } {
  const { text } = file;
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
      return withProbe(node, `${print(node.expression)}${dot}${print(node.name)}`);
    }
    if (ts.isIdentifier(node) || node.kind === ts.SyntaxKind.ThisKeyword) {
      const mark = positionMark(file.getLineAndCharacterOfPosition(node.getStart()));
      return withProbe(node, node.getFullText() + mark);
    }
    let printed = '';
    let from = node.pos;
    node.forEachChild((child) => {
      printed += text.slice(from, child.pos) + print(child);
      from = child.end;
    });
    return withProbe(node, printed + text.slice(from, node.end));
  };
  let code = '';
  let isInPackage = false;
  for (const statement of file.statements) {
    if (ofPackages.has(statement) !== isInPackage) {
      isInPackage = !isInPackage;
      code += `$compartProbes.loading(${isInPackage});`;
    }
    code += print(statement);
  }
  const declarations = Array.from(
    symbols,
    ([member, name]) =>
      `const ${name} = Symbol(${JSON.stringify(nameOf(member.parent) + nameOf(member))});`,
  );
  return { marked: declarations.join('') + code, symbols };
}

function withProbe(node: ts.Node, code: string): string {
  const { parent } = node;
  if (ts.isThrowStatement(parent)) return ` $compartProbes.thrown=(${code})`;
  if (ts.isTryStatement(parent) && parent.tryBlock === node)
    return `{try${code}catch(thrown){throw $compartProbes.caught(thrown)}}`;
  if (ts.isIterationStatement(parent, false) && parent.statement === node)
    return `{$compartStep();${code}}`;
  if (!ts.isFunctionLike(parent) || !('body' in parent) || parent.body !== node) return code;
  if (!ts.isBlock(node)) return `($compartStep(),${code})`;
  return `{$compartStep();${code.slice(node.getLeadingTriviaWidth() + 1)}`;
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
