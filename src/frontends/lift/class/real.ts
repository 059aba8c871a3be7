/** Runs the real class in JavaScript. It shares no logic with symbolic execution, which it tests. */

import { createContext, runInContext } from 'node:vm';
import ts from 'typescript';
import { camelCase } from '../../../base/unused-name.ts';
import type { Invocation } from '../histories.ts';
import type { ClassModel } from '../model.ts';
import { constantsIn, isStatic } from './interpreter.ts';

/**
 * Compiles a class, with the functions and constants of its file. Constants become getters, and
 * other statements are left out. Only the code that a method reaches can therefore run.
 */
export function executable(declaration: ts.ClassDeclaration): string {
  const file = declaration.getSourceFile();
  const getter = ({ name, initializer }: ts.VariableDeclaration | ts.PropertyDeclaration) =>
    `get ${name.getText()}() { return ${initializer?.getText()}; }`;
  const isPlain = ({ name }: ts.NamedDeclaration) => name === undefined || ts.isMemberName(name);
  const constants = constantsIn(file).filter(isPlain).map(getter);
  const functions = file.statements.filter(ts.isFunctionDeclaration).filter(({ name }) => name);
  const members = declaration.members.filter(isPlain).map((each) => {
    const isConstant = ts.isPropertyDeclaration(each) && isStatic(each);
    return isConstant ? `static ${getter(each)}` : each.getText();
  });
  const text = [
    `Object.defineProperties(globalThis, Object.getOwnPropertyDescriptors({ ${constants} }));`,
    ...functions.map((each) => each.getText().replace(/^export\s+(default\s+)?/, '')),
    `class ${declaration.name?.text ?? '$Class'} { ${members.join(';\n')} }`,
    declaration.name?.text ?? '$Class',
  ].join('\n');
  // ES2021 assigns fields in the constructor, where they can read its parameter properties.
  const compilerOptions = { target: ts.ScriptTarget.ES2021, alwaysStrict: true };
  const transformers = { before: [watchArithmetic] };
  return ts.transpileModule(text, { compilerOptions, transformers }).outputText;
}

const watchFunction = `function $watch(value) {
  if (Number.isFinite(value) && !Number.isSafeInteger(value)) $overflowed = true;
  return value;
}`;

/** Passes each sum, difference and product through the function `$watch`. */
const watchArithmetic: ts.TransformerFactory<ts.SourceFile> = (context) => {
  const watch = ts.factory.createIdentifier('$watch');
  const visit = (node: ts.Node): ts.Node => {
    const inner = ts.visitEachChild(node, visit, context);
    const isArithmetic =
      ts.isBinaryExpression(inner) &&
      /^[-+*]=?$/.test(`${ts.tokenToString(inner.operatorToken.kind)}`);
    return isArithmetic ? ts.factory.createCallExpression(watch, undefined, [inner]) : inner;
  };
  return (file) => ts.visitEachChild(file, visit, context);
};

/** The columns of a reply by name, such as `value` and `threw`. Absent ones are left out. */
export type Answer = ReadonlyMap<string, unknown>;

/**
 * Returns a function that makes calls on a new object, and returns the answer to the last one. It
 * returns `overflow` if a result exceeded 2^53, after which nothing is claimed.
 */
export function realClass(
  model: ClassModel,
): (calls: readonly Invocation[]) => Answer | 'overflow' {
  // The context gets no object of ours, through which the class could reach the process.
  const context: { $overflowed?: boolean } = createContext(Object.create(null));
  runInContext(watchFunction, context);
  const Class = runInContext(model.code, context);
  const callers = new Map(
    model.methods.map(({ name, code }) => [
      name,
      runInContext(`(object, args) => ${code}`, context),
    ]),
  );
  return (calls) => {
    context.$overflowed = false;
    const object = new Class();
    let columns: readonly [string, unknown][] = [];
    for (const { method, args } of calls) {
      try {
        const returned = callers.get(method.name)(object, [...args.values()]);
        columns = returned === object ? [] : columnsOf(returned, []);
      } catch {
        columns = [['threw', true]];
      }
    }
    return context.$overflowed ? 'overflow' : new Map(columns);
  };
}

function columnsOf(value: unknown, path: readonly string[]): readonly [string, unknown][] {
  if (value == null) return [];
  const isDefined: [string, unknown] = [camelCase('defined', ...path), true];
  if (value === Infinity || value === -Infinity) {
    return [isDefined, [camelCase('infinity', ...path), Math.sign(value)]];
  }
  if (typeof value !== 'object') return [isDefined, [camelCase('value', ...path), value]];
  const fields = Object.entries(value);
  return [isDefined, ...fields.flatMap(([name, field]) => columnsOf(field, [...path, name]))];
}
