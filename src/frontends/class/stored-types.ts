/**
 * Lists the classes and enums of all modules, for upgrades. The type of a field does not show them all:
 * it may hold a subclass, or use variants as keys or as bits.
 */

import ts from 'typescript';
import type { JsonSchema } from '../../language/ir/method.ts';
import { SchemaBuilder } from './schema.ts';
import { ownFiles, type TypedFile } from './type-check.ts';

export interface StoredClass {
  /** The absolute path of its module. */
  readonly file: string;
  /** Its name, after those of the namespaces around it. */
  readonly path: readonly string[];
  readonly fields: JsonSchema;
}

export interface StoredTypes {
  readonly classes: StoredClass[];
  /** By `Enum.Variant`. Several modules may declare that name. */
  readonly variants: Record<string, unknown[]>;
}

export function storedTypesOf(typed: TypedFile): StoredTypes {
  const { checker } = typed;
  const types: StoredTypes = { classes: [], variants: {} };
  const visit = (node: ts.Node, outer: readonly string[]): void => {
    const name = () => ts.getNameOfDeclaration(node as ts.Declaration)?.getText() ?? 'default';
    const instance = instanceTypeOf(checker, node);
    if (instance !== undefined) {
      const fields = new SchemaBuilder(typed, 'field').ofInstance(instance);
      types.classes.push({ file: node.getSourceFile().fileName, path: [...outer, name()], fields });
    } else if (ts.isEnumMember(node)) {
      const key = [...outer, name()].join('.');
      types.variants[key] = [...(types.variants[key] ?? []), checker.getConstantValue(node)];
    } else if (!ts.isFunctionLike(node)) {
      const isScope = ts.isModuleDeclaration(node) || ts.isEnumDeclaration(node);
      node.forEachChild((child) => visit(child, isScope ? [...outer, name()] : outer));
    }
  };
  for (const file of ownFiles(typed)) visit(file, []);
  return types;
}

/** A variable holds the class of an expression or of a mixin. */
function instanceTypeOf(checker: ts.TypeChecker, node: ts.Node): ts.Type | undefined {
  if (ts.isClassDeclaration(node)) return checker.getTypeAtLocation(node);
  if (!ts.isVariableDeclaration(node)) return undefined;
  return checker.getTypeAtLocation(node).getConstructSignatures()[0]?.getReturnType();
}
