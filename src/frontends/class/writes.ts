/**
 * Tells the methods that only read from those that may write. A write of an initial value leaves no
 * trace in the instance, and a conditional one does not even run, so the code has to tell.
 */

import ts from 'typescript';
import { changedBy, symbolOf } from './determinism.ts';
import { isStandard, ownFiles, type TypedFile } from './type-check.ts';

/** Built-in names through which code changes an argument. */
const reflective = /^(Reflect|assign|definePropert(y|ies)|setPrototypeOf)$/;

/** Built-in functions that return a new array. */
const copying = /^(slice|map|flatMap|filter|concat|split|from|keys|values|entries)$/;

/** Checks whether code that the method reaches changes an existing object. It is true where it cannot tell. */
export function mayWrite(typed: TypedFile, method: ts.Node): boolean {
  const members = ownFiles(typed).flatMap(membersIn);
  const reached = new Set([method]);
  const visit = (node: ts.Node): boolean => {
    if (ts.isPartOfTypeNode(node)) return false;
    if (ts.isClassLike(node)) return node.members.filter(ts.isConstructorDeclaration).some(visit);
    if (!ts.isMemberName(node)) return isWrite(typed, node) || node.forEachChild(visit) === true;
    // Any member of that name may override or implement the declared one.
    for (const member of members) if (member.name?.getText() === node.text) reached.add(member);
    const symbol = symbolOf(typed, node);
    if (isStandard(typed, symbol)) return reflective.test(node.text);
    if (symbol?.valueDeclaration?.getSourceFile().isDeclarationFile) return true;
    for (const declaration of symbol?.declarations ?? []) reached.add(declaration);
    return false;
  };
  // The loop also visits the declarations that it adds.
  for (const declaration of reached) if (visit(declaration)) return true;
  return false;
}

/** Returns the members of all classes and object literals. */
function membersIn(root: ts.Node): readonly ts.NamedDeclaration[] {
  const members: ts.NamedDeclaration[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isClassElement(node) || ts.isObjectLiteralElement(node)) members.push(node);
    node.forEachChild(visit);
  };
  visit(root);
  return members;
}

function isWrite(typed: TypedFile, node: ts.Node): boolean {
  if (ts.isCallExpression(node)) return symbolOf(typed, node.expression) === undefined;
  const changed = changedBy(typed, node);
  if (changed === null) return false;
  const isMutator = ts.isPropertyAccessExpression(node);
  if (isMutator) return !isNew(typed, changed);
  if (ts.isIdentifier(changed)) return false;
  const isPart = ts.isPropertyAccessExpression(changed) || ts.isElementAccessExpression(changed);
  return !isPart || !isNew(typed, changed.expression);
}

/** Checks whether the call itself has made the object, as it does to build a result. */
function isNew(typed: TypedFile, object: ts.Expression): boolean {
  if (object.kind === ts.SyntaxKind.ThisKeyword)
    return ts.findAncestor(object, ts.isConstructorDeclaration) !== undefined;
  if (ts.isCallExpression(object)) {
    const called = symbolOf(typed, object.expression);
    return isStandard(typed, called) && copying.test(called?.name ?? '');
  }
  if (ts.isIdentifier(object)) {
    const variable = symbolOf(typed, object)?.valueDeclaration;
    if (!variable || !ts.isVariableDeclaration(variable) || !variable.initializer) return false;
    const isConstant = (variable.parent.flags & ts.NodeFlags.Const) !== 0;
    return isConstant && isNew(typed, variable.initializer);
  }
  const isLiteral = ts.isArrayLiteralExpression(object) || ts.isObjectLiteralExpression(object);
  return isLiteral || ts.isNewExpression(object);
}
